import type { JSX } from "preact";
import type {
  StreamInstance,
  StreamProgram,
  StreamStep,
} from "../../../../libraries/client/admin/stream-programs/program-types.ts";
import type { ProgramRow } from "../../shared/streams-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { programSnippets, programsSnippets } from "../parts/code/snippets.ts";
import { Dialog } from "../parts/common/dialog.tsx";
import { Table, type TableColumn } from "../parts/common/table.tsx";
import { Figure, Unknown } from "../parts/common/figure.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { Card, LoadState, Page } from "../parts/common/page.tsx";
import { FigureFacts, figureColumns } from "../parts/streams/figures.tsx";
import { titleOf, TopologyPicture } from "../parts/streams/topology-picture.tsx";
import { apiPath, useFresh } from "../state/api.ts";
import * as format from "../state/format.ts";
import { groups } from "../state/live.ts";
import { linkTo, route, setQuery } from "../state/router.ts";
import { FailureNotice, StreamTimes, WaitingSteps } from "../parts/streams/standstill.tsx";
import { HealthBadge, HealthNotice } from "../parts/streams/health.tsx";

const REFRESH_MS = 2000;

function PhaseBadge({ of }: { of: string }): JSX.Element {
  return <span class={`badge ${of === "running" ? "good" : "warn"}`}>{of}</span>;
}

const programColumns: readonly TableColumn<ProgramRow>[] = [
  {
    title: "Program",
    cell: ({ name }) => <NameLink href={linkTo(["streams", name])} name={name} />,
  },
  {
    title: "State",
    cell: ({ health }) =>
      health === undefined ? (
        <Unknown isNotAllowed />
      ) : (
        <>
          <HealthBadge of={health} />
          {health.state === "running" ? null : (
            <div class="muted small reason">{health.reason}</div>
          )}
        </>
      ),
  },
  {
    title: "Instances",
    cell: (row) => <Figure of={row.instances} as={format.count} isNotAllowed={row.isNotAllowed} />,
  },
  ...figureColumns,
];

/** The programs of `moldau/streams`. */
export function Programs(): JSX.Element {
  const { value: rows, problem } = useFresh<readonly ProgramRow[]>("api/streams", REFRESH_MS);
  return (
    <Page
      title="Streams"
      about="Programs that process streams with moldau/streams. Kafka Streams programs are listed under Groups."
      actions={<AsCode of={programsSnippets()} />}
    >
      <LoadState what="the programs" value={rows} problem={problem} />
      {rows === undefined ? null : (
        <Card flush>
          <Table
            label="Programs"
            class="figure-table"
            rows={rows}
            keyOf={({ name }) => name}
            columns={programColumns}
            empty="A program appears here after its first start, if you may see its topics."
          />
        </Card>
      )}
    </Page>
  );
}

export function Program({ name }: { name: string }): JSX.Element {
  const { value, problem } = useFresh<StreamProgram>(apiPath(["streams", name]), REFRESH_MS);
  return (
    <Page
      title={name}
      crumbs={<a href="#/streams">Streams</a>}
      badge={
        value &&
        (problem === undefined ? <HealthBadge of={value.health} /> : <PhaseBadge of="unknown" />)
      }
      actions={
        value && (
          <>
            {groups.value.has(name) ? (
              <a class="button" href={linkTo(["groups", name])}>
                Open the group
              </a>
            ) : null}
            <AsCode of={programSnippets(name)} />
          </>
        )
      }
    >
      <LoadState what="the program" value={value} problem={problem} />
      {value === undefined ? null : <Details of={value} />}
    </Page>
  );
}

function Details({
  of: { name, state, health, figures, steps, instances, failure },
}: {
  of: StreamProgram;
}): JSX.Element {
  const chosen = steps.find(({ id }) => id === route.value.query.get("step"));
  return (
    <>
      {failure === undefined ? <HealthNotice of={health} /> : <FailureNotice failure={failure} />}
      {state === "running" || state === "restoring" ? <FigureFacts of={figures} /> : null}
      <Card
        title="Topology"
        actions={
          <>
            <span class="badge accent">topic</span>
            <span class="badge violet">with state</span>
          </>
        }
      >
        {steps.length === 0 ? (
          <p class="muted">No instance has reported its topology lately.</p>
        ) : (
          <TopologyPicture program={name} steps={steps} />
        )}
      </Card>
      <WaitingSteps instances={instances} />
      <StreamTimes instances={instances} />
      {instances.length === 0 ? null : <Instances of={instances} />}
      {chosen === undefined ? null : <StepDialog step={chosen} steps={steps} />}
    </>
  );
}

const instanceColumns: readonly TableColumn<StreamInstance>[] = [
  {
    title: "Client",
    cell: ({ memberId, clientId, endpoint, host }) => (
      <span title={memberId}>
        {clientId} <span class="muted small">{endpoint ?? host}</span>
      </span>
    ),
  },
  {
    title: "State",
    cell: ({ tasks = [], phase, readiness }) => (
      <>
        <PhaseBadge
          of={tasks.some(({ stall }) => stall && stall.cause !== "quiet") ? "stalled" : phase}
        />
        {readiness === "loading" ? <span class="muted small"> not ready</span> : null}
      </>
    ),
  },
  { title: "Tasks", cell: ({ tasks }) => (tasks === undefined ? <Unknown /> : tasksText(tasks)) },
  ...figureColumns,
];

function Instances({ of }: { of: readonly StreamInstance[] }): JSX.Element {
  return (
    <Card title="Instances" flush>
      <Table label="Instances" class="figure-table" rows={of} columns={instanceColumns} />
    </Card>
  );
}

/** Such as `4 active, 2 restoring (12K records behind)`. */
function tasksText(tasks: NonNullable<StreamInstance["tasks"]>): string {
  const parts = [...new Set(tasks.map(({ role }) => role))].sort().map((role) => {
    const own = tasks.filter((task) => task.role === role);
    const behind = own.reduce((sum, { restoreLag }) => sum + (restoreLag ?? NaN), 0);
    return `${own.length} ${role}${behind > 0 ? ` (${format.short(behind)} behind)` : ""}`;
  });
  return parts.length === 0 ? "none" : parts.join(", ");
}

function StepDialog({
  step,
  steps,
}: {
  step: StreamStep;
  steps: readonly StreamStep[];
}): JSX.Element {
  const { kind, detail, topic, reads, hasState, inputs, figures } = step;
  const before = steps.filter(({ id }) => inputs.includes(id)).map(titleOf);
  return (
    <Dialog title={titleOf(step)} onClose={() => setQuery({ step: undefined })} isViewer>
      <p>
        <code>{kind}</code>
        {detail === undefined ? "" : ` (${detail})`}
        {before.length === 0 ? "" : ` after ${before.join(" and ")}`}.{" "}
        {topic === undefined ? null : (
          <>
            It {reads ? "reads" : "writes"} the topic{" "}
            <a href={linkTo(["topics", topic])}>{topic}</a>.
          </>
        )}
      </p>
      <FigureFacts
        of={figures}
        without={{ lag: !reads, stateBytes: !hasState, early: kind !== "lookup" }}
      />
      <p class="muted small">
        Late records came after their window had closed. Skipped ones lacked a key or a value. For
        failed ones a codec or a callback threw. Early lookups found no row, although their key has
        a later one. Each instance counts from its start.
      </p>
    </Dialog>
  );
}
