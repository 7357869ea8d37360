import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type {
  LogDirRow,
  NodeRow,
  NodesInfo,
  QuorumInfo,
  WorkRow,
} from "../../shared/cluster-api.ts";
import { AsCode } from "../parts/code/code.tsx";
import { ConfigTable } from "../parts/topics/config-table.tsx";
import { MoveDialog, type MoveKind } from "../parts/nodes/move-dialog.tsx";
import { Moves } from "../parts/nodes/moves.tsx";
import { Card, Facts, LoadState, Page, Pair } from "../parts/common/page.tsx";
import { Button } from "../parts/common/button.tsx";
import { Table } from "../parts/common/table.tsx";
import { Requests } from "../parts/nodes/requests.tsx";
import { nodesSnippets } from "../parts/code/snippets.ts";
import { showToast } from "../parts/common/toast.tsx";
import { apiPath, call, useGet, useReload } from "../state/api.ts";
import { Warnings } from "../parts/common/warnings.tsx";
import * as format from "../state/format.ts";
import { cluster } from "../state/live.ts";
import { Unknown } from "../parts/common/figure.tsx";

/** How often the nodes are fetched while the page is open. */
const REFRESH_MS = 2000;
/** A disk with less free space than this share is nearly full. */
const FREE_SHARE_MIN = 0.1;

/** A change that the user has begun. */
interface Begun {
  readonly kind: MoveKind;
  readonly node?: number;
}

export function Nodes(): JSX.Element {
  const { value, problem, reload } = useGet<NodesInfo>("api/nodes");
  useReload(reload, REFRESH_MS);
  const [begun, begin] = useState<Begun | undefined>(undefined);
  return (
    <Page
      title="Nodes"
      actions={
        <>
          {value === undefined ? null : (
            <Button data-changes onClick={() => begin({ kind: "move" })}>
              Move partitions
            </Button>
          )}
          <AsCode of={nodesSnippets()} />
        </>
      }
    >
      <LoadState what="nodes" value={value} problem={problem} />
      {value === undefined ? null : (
        <>
          <Warnings of={value.health.warnings} />
          <Overview info={value} onElected={reload} />
          <Moves info={value} onChange={reload} />
          <div class="columns">
            {value.nodes.map((node) => (
              <Node
                key={node.id}
                node={node}
                all={value}
                onBegin={(kind) => begin({ kind, node: node.id })}
                onChange={reload}
              />
            ))}
          </div>
          {value.quorum === undefined ? null : <Quorum quorum={value.quorum} atMs={value.atMs} />}
          {cluster.value?.product === "moldau" ? <Requests /> : null}
        </>
      )}
      {begun === undefined || value === undefined ? null : (
        <MoveDialog
          kind={begun.kind}
          node={begun.node}
          nodes={value.nodes}
          onClose={() => begin(undefined)}
          onDone={reload}
        />
      )}
    </Page>
  );
}

function Overview({ info, onElected }: { info: NodesInfo; onElected: () => void }): JSX.Element {
  const { nodes, quorum, awayFromPreferred, health } = info;
  const brokers = nodes.filter(({ roles }) => roles.includes("broker"));
  const down = brokers.filter(({ state, isSilent }) => state === "fenced" || isSilent === true);
  const waiting = down.filter(({ preferredLeaders }) => preferredLeaders > 0).map(({ id }) => id);
  const unknown = <Unknown isNotAllowed={info.isLimited} />;
  const elect = async (): Promise<void> => {
    const { elected } = await call<{ elected: number }>("POST", "api/elections", {});
    showToast(`${format.plural(elected, "partition")} got the preferred leader`);
    onElected();
  };
  return (
    <>
      <Facts
        facts={[
          {
            name: "Brokers",
            value:
              down.length === 0
                ? format.count(health.brokers)
                : `${health.brokersUp} of ${health.brokers}`,
            note: "in service",
          },
          {
            name: "Active controller",
            value:
              health.controller === "no controller"
                ? "none"
                : quorum === undefined
                  ? unknown
                  : `node ${quorum.leaderId}`,
            note: quorum === undefined ? undefined : `epoch ${quorum.leaderEpoch}`,
          },
          {
            name: "Voters",
            value: quorum === undefined ? unknown : format.count(quorum.voters.length),
          },
          {
            name: "Preferred leaders",
            value: awayFromPreferred === 0 ? "all lead" : `${awayFromPreferred} do not lead`,
          },
          { name: "Cluster", value: cluster.value?.clusterId ?? "…" },
        ]}
      />
      {awayFromPreferred === 0 ? null : (
        <div class="notice warning">
          <strong>
            {format.plural(awayFromPreferred, "partition")}{" "}
            {awayFromPreferred === 1 ? "has" : "have"} a leader other than the preferred one.
          </strong>
          <span>
            {waiting.length === 0
              ? "By default the preferred leaders lead again within five minutes after they are in sync."
              : `${waiting.length === 1 ? `Broker ${waiting.join()} is` : `Brokers ${waiting.join(", ")} are`} down. Others lead until the preferred leaders are back and in sync.`}
          </span>
          <div class="row" data-changes>
            <Button onClick={elect}>Elect preferred leaders</Button>
          </div>
        </div>
      )}
    </>
  );
}

function Node({
  node,
  all,
  onBegin,
  onChange,
}: {
  node: NodeRow;
  all: NodesInfo;
  onBegin: (kind: MoveKind) => void;
  onChange: () => void;
}): JSX.Element {
  const [isOpen, open] = useState(false);
  const isBroker = node.roles.includes("broker");
  const others = all.nodes.filter(({ id, roles }) => id !== node.id && roles.includes("broker"));
  return (
    <Card
      title={
        <>
          Node {node.id}{" "}
          {node.isActive ? <span class="badge accent">active controller</span> : null}{" "}
          {node.state === "fenced" ? <span class="badge bad">fenced</span> : null}
          {node.state !== "fenced" && node.isSilent === true ? (
            <span class="badge bad">no answer</span>
          ) : null}
        </>
      }
      actions={
        isBroker && node.state !== "fenced" ? (
          <Button aria-expanded={isOpen} onClick={() => open(!isOpen)}>
            Settings
          </Button>
        ) : undefined
      }
    >
      <div class="page">
        <dl class="pairs">
          <Pair name="Roles">{node.roles.join(", ")}</Pair>
          {node.address === undefined ? null : (
            <Pair name="Address">
              <code>{node.address}</code>
            </Pair>
          )}
          {node.rack === undefined ? null : <Pair name="Rack">{node.rack}</Pair>}
          {isBroker ? (
            <>
              <Pair name="Partitions">
                leads {format.count(node.leaders)} of {format.count(node.replicas)}
                {all.isLimited === true ? " that you may see" : ""}
              </Pair>
              <Pair name="Lag">
                <Lag node={node} />
              </Pair>
              <Damage node={node} />
              {node.work?.map((work) => (
                <Work key={work.name} work={work} />
              ))}
            </>
          ) : null}
        </dl>
        {node.logDirs?.map((dir) => (
          <LogDir key={dir.path} dir={dir} />
        ))}
        {isBroker && node.logDirs === undefined ? (
          <p class="muted">
            {all.isLimited === true
              ? "You are not allowed to see its directories."
              : "Its directories are unknown while it does not answer."}
          </p>
        ) : null}
        {isBroker && others.length > 0 ? (
          <div class="row" data-changes>
            {node.state !== "fenced" && node.replicas < shareOf(all) ? (
              <Button kind="small" onClick={() => onBegin("add")}>
                Add replicas
              </Button>
            ) : null}
            {node.replicas > 0 ? (
              <Button kind="small" onClick={() => onBegin("remove")}>
                Remove
              </Button>
            ) : null}
            {node.state === "fenced" && node.replicas === 0 ? (
              <Unregister id={node.id} onDone={onChange} />
            ) : null}
          </div>
        ) : null}
        {isOpen ? <ConfigTable noun="broker" name={String(node.id)} /> : null}
      </div>
    </Card>
  );
}

/** How many replicas a broker in service has if all have the same number. */
function shareOf({ nodes }: NodesInfo): number {
  const replicas = nodes.reduce((sum, node) => sum + node.replicas, 0);
  return Math.floor(replicas / nodes.filter(({ state }) => state === "in service").length);
}

function Lag({ node }: { node: NodeRow }): JSX.Element {
  const { outOfSync, behindBytes } = node;
  if (outOfSync === 0 && node.isSilent === true) return <Unknown />;
  if (outOfSync === 0) return <span>all replicas in sync</span>;
  const by = behindBytes === undefined ? "" : ` by ${format.bytes(behindBytes)}`;
  return (
    <span class="badge warn">
      {format.plural(outOfSync, "replica")} behind{by}
    </span>
  );
}

function Damage({ node: { damage } }: { node: NodeRow }): JSX.Element {
  if (damage === undefined)
    return (
      <Pair name="Damage">
        <Unknown />
      </Pair>
    );
  const { damaged, repairs, acceptedLosses, scrubAgeMs, scrubShare } = damage;
  return (
    <>
      <Pair name="Damage">
        {damaged === 0 ? (
          "none known"
        ) : (
          <span class="badge bad">{format.plural(damaged, "damaged replica")}</span>
        )}
        {repairs === 0 ? "" : `, ${format.plural(repairs, "repair")} since the start`}
        {acceptedLosses === 0
          ? ""
          : `, ${format.plural(acceptedLosses, "loss", "losses")} accepted`}
      </Pair>
      <Pair name="Last scrub">
        {scrubAgeMs === undefined ? "none yet" : `${format.roughly(scrubAgeMs)} ago`}
        {scrubShare === undefined ? "" : `; one is running (${Math.floor(scrubShare * 100)} %)`}
        {damage.isScrubScheduled ? "" : "; the schedule is off"}
      </Pair>
    </>
  );
}

function Work({ work: { name, causes, successAgeMs } }: { work: WorkRow }): JSX.Element {
  return (
    <Pair name={name.charAt(0).toUpperCase() + name.slice(1)}>
      {causes.length === 0 ? null : <span class="badge warn">stalled: {causes.join(", ")}</span>}{" "}
      {successAgeMs === undefined
        ? "no success since the start"
        : `last success ${format.roughly(successAgeMs)} ago`}
    </Pair>
  );
}

/** Removes the registration of a broker that has stopped and has no replicas. */
function Unregister({ id, onDone }: { id: number; onDone: () => void }): JSX.Element {
  const unregister = async (): Promise<void> => {
    await call("DELETE", apiPath(["nodes", id]));
    showToast(`Node ${id} is not part of the cluster any more`);
    onDone();
  };
  return (
    <Button kind="small danger" onClick={unregister}>
      Unregister
    </Button>
  );
}

function LogDir({ dir }: { dir: LogDirRow }): JSX.Element {
  const { path, usedBytes, totalBytes, freeBytes, error } = dir;
  return (
    <div>
      <div class="row spread">
        <code class="path">{path}</code>
        <span class="num">
          {format.bytes(usedBytes)} of records
          {freeBytes === undefined ? "" : `, ${format.bytes(freeBytes)} free`}
        </span>
      </div>
      {totalBytes === undefined || freeBytes === undefined ? null : (
        <div
          class={`meter${freeBytes < totalBytes * FREE_SHARE_MIN ? " warn" : ""}`}
          role="img"
          aria-label={`${format.bytes(freeBytes)} free of ${format.bytes(totalBytes)}`}
        >
          <span style={{ width: `${(1 - freeBytes / totalBytes) * 100}%` }} />
        </div>
      )}
      {error === undefined ? null : <p class="badge bad">{error}</p>}
    </div>
  );
}

function Quorum({ quorum, atMs }: { quorum: QuorumInfo; atMs: number }): JSX.Element {
  const { leaderId, voters, observers } = quorum;
  const rows = [
    ...voters.map((one) => ({ ...one, role: one.id === leaderId ? "leader" : "voter" })),
    ...observers.map((one) => ({ ...one, role: "observer" })),
  ];
  return (
    <Card title="Quorum" flush>
      <Table
        label="Quorum"
        rows={rows}
        columns={[
          { title: "Node", class: "cell-name", cell: ({ id }) => id },
          { title: "Role", cell: ({ role }) => role },
          { title: "Records behind", class: "num", cell: ({ lag }) => format.count(lag) },
          {
            title: "Caught up",
            class: "num hide-narrow",
            cell: ({ lastCaughtUpMs }) =>
              lastCaughtUpMs === undefined ? "–" : format.ago(lastCaughtUpMs, atMs),
          },
        ]}
      />
    </Card>
  );
}
