import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { NodeRow } from "../../../shared/cluster-api.ts";
import * as format from "../../state/format.ts";
import { topicList } from "../../state/live.ts";
import { Check, Field, toggled } from "../common/field.tsx";
import { FormDialog } from "../common/form-dialog.tsx";
import { Table } from "../common/table.tsx";
import { showToast } from "../common/toast.tsx";
import { LossNotice } from "../topics/loss-notice.tsx";
import { moveReplicas, type PlannedMove } from "../../../../changes/declared/moves.ts";
import { useChange } from "../common/plan.tsx";

export type MoveKind = "add" | "remove" | "move";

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
    about: "All replicas of the topic move to the chosen nodes.",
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
  const { title, about, none } = words[kind];
  const moves = {
    kind,
    brokers: node === undefined ? to : [node],
    topics: kind === "move" ? [topic] : undefined,
    bytesPerSecond: limit === "" ? undefined : `${limit}MiB`,
  };
  const plan = useChange(moveReplicas, moves, "manual");
  const rows = plan.answer?.rows;
  const run = async (): Promise<void> => {
    const answer = await plan.confirm();
    const failed = answer.rows.filter(({ error }) => error !== undefined);
    const [first] = failed;
    if (first === undefined) showToast(`${format.plural(answer.rows.length, "partition")} moving`);
    else showToast(`${format.plural(failed.length, "partition")} cannot move`, first.error, true);
    onClose();
    onDone();
  };
  const isReady = kind !== "move" || (topic !== "" && to.length > 0);
  const isUseful = rows !== undefined && rows.length > 0;
  return (
    <FormDialog
      title={title(node ?? -1)}
      wide
      submit={{ label: "Preview", run: plan.preview, disabled: !isReady }}
      apply={{ label: "Start", run, disabled: !isUseful }}
      code={isUseful ? plan.code : undefined}
      onClose={onClose}
    >
      <p class="muted">{about}</p>
      <div class="fields">
        {kind === "move" ? (
          <Field
            label="Topic"
            options={[["", "choose a topic"], ...topicList.value.map(({ name }) => name)]}
            value={topic}
            onInput={setTopic}
          />
        ) : null}
        <Field
          label="Copy rate limit in MiB/s"
          type="number"
          min={0.01}
          step="any"
          placeholder="none"
          value={limit}
          onInput={setLimit}
        />
      </div>
      {kind === "move" ? (
        <fieldset class="choices">
          <legend>To the nodes</legend>
          {brokers.map(({ id, rack }) => (
            <Check key={id} checked={to.includes(id)} onInput={() => setTo(toggled(to, id))}>
              {id}
              {rack === undefined ? "" : ` (${rack})`}
            </Check>
          ))}
        </fieldset>
      ) : null}
      {rows && (rows.length === 0 ? <p>{none}</p> : <Plan rows={rows} />)}
      <LossNotice losses={plan.warnings} />
    </FormDialog>
  );
}

function Plan({ rows }: { rows: readonly PlannedMove[] }): JSX.Element {
  return (
    <Table
      label="Preview"
      rows={rows}
      rowsMax={ROWS_MAX}
      columns={[
        {
          title: format.plural(rows.length, "partition"),
          class: "cell-name",
          cell: format.partition,
        },
        { title: "Replicas now", cell: ({ before }) => before.join(", ") },
        { title: "Then", cell: ({ after }) => after.join(", ") },
      ]}
    />
  );
}
