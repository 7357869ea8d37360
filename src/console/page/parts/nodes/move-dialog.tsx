import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { MovePlan, NewMoves, NodeRow } from "../../../shared/cluster-api.ts";
import { call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { topicList } from "../../state/live.ts";
import { movesSnippets } from "../code/change-snippets.ts";
import { AsCode } from "../code/code.tsx";
import { Dialog } from "../common/dialog.tsx";
import { showProblem, showToast } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";

export type MoveKind = NewMoves["kind"];

const MIB = 1024 ** 2;
/** Rows of the preview. */
const ROWS_MAX = 200;

const words: Readonly<
  Record<MoveKind, { title: (node: number) => string; about: string; none: string }>
> = {
  add: {
    title: (node) => `Add replicas to node ${node}`,
    about: "The node gets its equal share of all replicas.",
    none: "The replicas are already evenly distributed.",
  },
  remove: {
    title: (node) => `Remove node ${node}`,
    about:
      "All its replicas move to the other nodes. After that you can stop the node and unregister it here.",
    none: "No partition has a replica on this node.",
  },
  move: {
    title: () => "Move partitions",
    about: "All replicas of the topics move to the chosen nodes.",
    none: "All replicas are already there.",
  },
};

/** Moves replicas between nodes, after a preview. */
export function MoveDialog({
  kind,
  node,
  nodes,
  onClose,
  onDone,
}: {
  kind: MoveKind;
  /** For `add` and `remove`. */
  node: number | undefined;
  nodes: readonly NodeRow[];
  onClose: () => void;
  onDone: () => void;
}): JSX.Element {
  const brokers = nodes.filter(
    ({ roles, state }) => roles.includes("broker") && state === "in service",
  );
  const [topic, setTopic] = useState("");
  const [to, setTo] = useState<readonly number[]>([]);
  const [limit, setLimit] = useState("");
  const [plan, setPlan] = useState<MovePlan | undefined>(undefined);
  const [isBusy, setBusy] = useState(false);
  const { title, about, none } = words[kind];
  const moves = (dryRun: boolean): NewMoves => ({
    kind,
    brokers: node === undefined ? to : [node],
    ...(kind === "move" ? { topics: [topic] } : {}),
    ...(limit === "" ? {} : { bytesPerSecond: Math.max(1, Math.round(Number(limit) * MIB)) }),
    dryRun,
  });
  const send = async (dryRun: boolean): Promise<void> => {
    setBusy(true);
    try {
      const answer = await call<MovePlan>("POST", "api/moves", moves(dryRun));
      if (dryRun) {
        setPlan(answer);
        return;
      }
      const failed = answer.rows.filter(({ error }) => error !== undefined);
      const [first] = failed;
      if (first === undefined)
        showToast(`${format.plural(answer.rows.length, "partition")} moving`);
      else showToast(`${format.plural(failed.length, "partition")} cannot move`, first.error, true);
      onDone();
    } catch (thrown) {
      showProblem(thrown);
    } finally {
      setBusy(false);
    }
  };
  const change = (next: () => void): void => {
    setPlan(undefined);
    next();
  };
  const isReady = kind !== "move" || (topic !== "" && to.length > 0);
  const isUseful = plan !== undefined && plan.rows.length > 0;
  return (
    <Dialog title={title(node ?? -1)} onClose={onClose} wide>
      <p class="muted">{about}</p>
      <div class="fields">
        {kind === "move" ? (
          <label class="field">
            <span>Topic</span>
            <select
              class="input"
              value={topic}
              onChange={(event) => change(() => setTopic(event.currentTarget.value))}
            >
              <option value="">choose a topic</option>
              {topicList.value.map(({ name }) => (
                <option key={name}>{name}</option>
              ))}
            </select>
          </label>
        ) : null}
        <label class="field">
          <span>Copy rate limit in MiB/s</span>
          <input
            class="input"
            type="number"
            min={0.01}
            step="any"
            placeholder="none"
            value={limit}
            onInput={(event) => setLimit(event.currentTarget.value)}
          />
        </label>
      </div>
      {kind === "move" ? (
        <fieldset class="choices">
          <legend>To the nodes</legend>
          {brokers.map(({ id, rack }) => (
            <label key={id} class="check">
              <input
                type="checkbox"
                checked={to.includes(id)}
                onChange={() =>
                  change(() =>
                    setTo(to.includes(id) ? to.filter((one) => one !== id) : [...to, id]),
                  )
                }
              />
              {id}
              {rack === undefined ? "" : ` (${rack})`}
            </label>
          ))}
        </fieldset>
      ) : null}
      {plan === undefined ? null : plan.rows.length === 0 ? <p>{none}</p> : <Plan plan={plan} />}
      <LossNotice losses={plan?.warnings ?? []} />
      <div class="row">
        <button
          type="button"
          class={isUseful ? "button" : "button primary"}
          disabled={!isReady || isBusy}
          onClick={() => void send(true)}
        >
          Preview
        </button>
        <button
          type="button"
          class={isUseful ? "button primary" : "button"}
          disabled={!isUseful || isBusy}
          onClick={() => void send(false)}
        >
          Start
        </button>
        {isUseful ? <AsCode of={movesSnippets(moves(false), plan)} /> : null}
      </div>
    </Dialog>
  );
}

function Plan({ plan }: { plan: MovePlan }): JSX.Element {
  return (
    <div class="table-wrap" tabIndex={0} role="region" aria-label="Preview">
      <table>
        <thead>
          <tr>
            <th>{format.plural(plan.rows.length, "partition")}</th>
            <th>Replicas now</th>
            <th>Then</th>
          </tr>
        </thead>
        <tbody>
          {plan.rows.slice(0, ROWS_MAX).map(({ topic, partition, before, after }) => (
            <tr key={`${topic} ${partition}`}>
              <td class="cell-name">
                {topic}-{partition}
              </td>
              <td>{before.join(", ")}</td>
              <td>{after.join(", ")}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
