import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type {
  ConnectorDetail,
  ConnectorList,
  ConnectorRow,
  ConnectorTask,
} from "../../shared/connect-api.ts";
import { overallState } from "../../shared/connector-state.ts";
import { Code } from "../parts/code/code.tsx";
import { Button } from "../parts/common/button.tsx";
import { Search } from "../parts/common/field.tsx";
import { FormDialog } from "../parts/common/form-dialog.tsx";
import { Table } from "../parts/common/table.tsx";
import { ConnectorConfigDialog } from "../parts/connectors/connector-config-dialog.tsx";
import { NameLink } from "../parts/common/name-link.tsx";
import { Card, Facts, LoadState, Page } from "../parts/common/page.tsx";
import { showToast } from "../parts/common/toast.tsx";
import { apiPath, call, useGet, useReload } from "../state/api.ts";
import * as format from "../state/format.ts";
import { go, linkTo } from "../state/router.ts";

const RELOAD_MS = 3000;

/** The connectors of the Connect cluster. */
export function Connectors(): JSX.Element {
  const { value, problem, reload } = useGet<ConnectorList>("api/connectors");
  useReload(reload, RELOAD_MS);
  const [search, setSearch] = useState("");
  const [isNew, setNew] = useState(false);
  const shown = value?.connectors.filter(({ name }) =>
    name.toLowerCase().includes(search.toLowerCase()),
  );
  return (
    <Page
      title="Connectors"
      actions={
        value?.worker === undefined ? null : (
          <Button data-changes kind="primary" onClick={() => setNew(true)}>
            Create a connector
          </Button>
        )
      }
    >
      <LoadState what="connectors" value={value} problem={problem} />
      {value !== undefined && value.worker === undefined ? <NoConnect /> : null}
      {value?.worker === undefined || shown === undefined ? null : (
        <>
          <Facts
            facts={[
              { name: "Worker", value: value.worker },
              { name: "Connectors", value: format.count(value.connectors.length) },
              { name: "Failed", value: format.count(value.connectors.filter(hasFailed).length) },
            ]}
          />
          <Card title="Connectors" flush>
            <div style={{ padding: "10px 16px" }}>
              <Search label="Search for connectors" value={search} onInput={setSearch} />
            </div>
            <ConnectorTable rows={shown} />
          </Card>
        </>
      )}
      {isNew ? (
        <ConnectorConfigDialog
          onClose={() => setNew(false)}
          onDone={(name) => go(linkTo(["connectors", name]))}
        />
      ) : null}
    </Page>
  );
}

function hasFailed({ state, tasks }: ConnectorRow): boolean {
  return state === "FAILED" || tasks.some((task) => task.state === "FAILED");
}

function ConnectorTable({ rows }: { rows: readonly ConnectorRow[] }): JSX.Element {
  return (
    <Table
      label="Connectors"
      rows={rows}
      keyOf={({ name }) => name}
      empty="There are no such connectors."
      columns={[
        {
          title: "Connector",
          class: "cell-name",
          cell: ({ name }) => <NameLink href={linkTo(["connectors", name])} name={name} />,
        },
        {
          title: "State",
          cell: ({ state, tasks }) => <State of={overallState({ state, tasks })} />,
        },
        { title: "Tasks", class: "hide-narrow", cell: ({ tasks }) => <TaskStates tasks={tasks} /> },
        { title: "Type", class: "hide-narrow", cell: ({ type }) => type },
      ]}
    />
  );
}

const colors: Readonly<Record<string, string>> = {
  RUNNING: "good",
  FAILED: "bad",
  DEGRADED: "warn",
  PAUSED: "warn",
  STOPPED: "warn",
};

function State({ of }: { of: string }): JSX.Element {
  return <span class={`badge ${colors[of] ?? ""}`}>{of.toLowerCase()}</span>;
}

/** `2 running, 1 failed`. */
function TaskStates({ tasks }: { tasks: readonly ConnectorTask[] }): JSX.Element {
  const counts = new Map<string, number>();
  for (const { state } of tasks) counts.set(state, (counts.get(state) ?? 0) + 1);
  if (counts.size === 0) return <span class="muted">none</span>;
  return (
    <>
      {[...counts].map(([state, count]) => (
        <span key={state} class={`badge ${colors[state] ?? ""}`} style={{ marginRight: "6px" }}>
          {count} {state.toLowerCase()}
        </span>
      ))}
    </>
  );
}

function NoConnect(): JSX.Element {
  return (
    <Card title="The console has no Connect cluster">
      <p>Name the address of one of its workers:</p>
      <Code
        label="command for Kafka Connect"
        text="moldau console -b broker:9092 --connect http://worker:8083"
      />
    </Card>
  );
}

/** A connector with its tasks and its configuration. */
export function Connector({ name }: { name: string }): JSX.Element {
  const { value, problem, reload } = useGet<ConnectorDetail>(apiPath(["connectors", name]));
  useReload(reload, RELOAD_MS);
  const [dialog, setDialog] = useState<"config" | "delete" | undefined>(undefined);
  const close = (): void => setDialog(undefined);
  const act = async (path: readonly string[], done: string): Promise<void> => {
    await call("POST", apiPath(["connectors", name, ...path]), {}).finally(reload);
    showToast(done);
  };
  const isPaused = value?.state === "PAUSED" || value?.state === "STOPPED";
  return (
    <Page
      title={name}
      crumbs={<a href={linkTo(["connectors"])}>Connectors</a>}
      badge={value === undefined ? null : <State of={overallState(value)} />}
      actions={
        value === undefined ? null : (
          <>
            <Button
              data-changes
              onClick={() =>
                isPaused ? act(["resume"], `${name} resumes`) : act(["pause"], `${name} pauses`)
              }
            >
              {isPaused ? "Resume" : "Pause"}
            </Button>
            <Button
              data-changes
              onClick={() => act(["restart"], `${name} restarts with its tasks`)}
            >
              Restart
            </Button>
            <Button data-changes kind="danger" onClick={() => setDialog("delete")}>
              Delete
            </Button>
          </>
        )
      }
    >
      <LoadState what="the connector" value={value} problem={problem} />
      {value === undefined ? null : (
        <>
          {value.trace === undefined ? null : <Trace of="the connector" text={value.trace} />}
          <Tasks
            tasks={value.tasks}
            onRestart={(task) => act(["tasks", String(task), "restart"], `Task ${task} restarts`)}
          />
          {value.topics.length === 0 ? null : (
            <Card title="Topics">
              <p class="row">
                {value.topics.map((topic) => (
                  <a key={topic} href={linkTo(["topics", topic])}>
                    {topic}
                  </a>
                ))}
              </p>
            </Card>
          )}
          <Configuration config={value.config} onChange={() => setDialog("config")} />
        </>
      )}
      {dialog === "delete" ? <DeleteConnectorDialog name={name} onClose={close} /> : null}
      {dialog === "config" && value !== undefined ? (
        <ConnectorConfigDialog
          name={name}
          config={value.config}
          onClose={close}
          onDone={() => {
            close();
            reload();
          }}
        />
      ) : null}
    </Page>
  );
}

function Tasks({
  tasks,
  onRestart,
}: {
  tasks: readonly ConnectorTask[];
  onRestart: (task: number) => Promise<void>;
}): JSX.Element {
  return (
    <Card title="Tasks">
      <div class="page">
        {tasks.length === 0 ? <p class="muted">It has no tasks.</p> : null}
        {tasks.map(({ id, state, worker, trace }) => (
          <section key={id} aria-label={`Task ${id}`}>
            <div class="row spread">
              <span class="row">
                <strong>Task {id}</strong> <State of={state} />
                <span class="muted small">{worker}</span>
              </span>
              <Button
                data-changes
                kind="small"
                aria-label={`Restart task ${id}`}
                onClick={() => onRestart(id)}
              >
                Restart
              </Button>
            </div>
            {trace === undefined ? null : <Trace of={`task ${id}`} text={trace} />}
          </section>
        ))}
      </div>
    </Card>
  );
}

/** The first line of a stack trace, which opens to all of it. */
function Trace({ of, text }: { of: string; text: string }): JSX.Element {
  const [first = ""] = text.split("\n");
  // The causes say more than the first exception, which is often a general one.
  const causes = text.split("\n").filter((line) => line.startsWith("Caused by: "));
  return (
    <details class="notice error" style={{ marginTop: "6px" }}>
      <summary style={{ overflowWrap: "anywhere" }}>
        <strong>{first}</strong>
        {causes.length === 0 ? null : <div>{causes.at(-1)}</div>}
      </summary>
      <Code label={`error of ${of}`} text={text.trimEnd()} />
    </details>
  );
}

function Configuration({
  config,
  onChange,
}: {
  config: ConnectorDetail["config"];
  onChange: () => void;
}): JSX.Element {
  return (
    <Card
      title="Configuration"
      flush
      actions={
        <Button data-changes onClick={onChange}>
          Change
        </Button>
      }
    >
      <Table
        label="Configuration"
        class="even names"
        rows={Object.entries(config).sort(([a], [b]) => (a < b ? -1 : 1))}
        columns={[
          { class: "mono cell-name", cell: ([key]) => key },
          { class: "mono", cell: ([, value]) => value ?? "null" },
        ]}
      />
    </Card>
  );
}

/** Deletes a connector, after a confirmation. */
function DeleteConnectorDialog({
  name,
  onClose,
}: {
  name: string;
  onClose: () => void;
}): JSX.Element {
  const run = async (): Promise<void> => {
    await call("DELETE", apiPath(["connectors", name]));
    showToast(`Connector ${name} deleted`);
    go("#/connectors");
  };
  return (
    <FormDialog
      title="Delete the connector"
      confirm={{ noun: "connector", name }}
      submit={{ label: "Delete", kind: "danger", run }}
      onClose={onClose}
    >
      <p>
        This stops <strong>{name}</strong> and deletes its configuration. Its topics stay.
      </p>
    </FormDialog>
  );
}
