import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { MoveRow, NodesInfo } from "../../../shared/cluster-api.ts";
import { call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { Card } from "../common/page.tsx";
import { Button } from "../common/button.tsx";
import { Input } from "../common/field.tsx";
import { Table, type TableColumn } from "../common/table.tsx";
import { Progress } from "../common/progress.tsx";
import { showProblem, showToast } from "../common/toast.tsx";

/** Rows shown at once. */
const ROWS_MAX = 20;
const MIB = 1024 ** 2;

const columns: readonly TableColumn<MoveRow>[] = [
  { title: "Partition", class: "cell-name", cell: format.partition },
  { title: "From", cell: ({ removing }) => removing.join(", ") || "–" },
  { title: "To", cell: ({ adding }) => adding.join(", ") || "–" },
  {
    title: "Copied",
    class: "num",
    cell: ({ copiedBytes = 0, totalBytes = 0 }) =>
      `${format.bytes(copiedBytes)} of ${format.bytes(totalBytes)}`,
  },
];

/** Partitions that move to other nodes, with progress, limit and cancel. */
export function Moves({
  info,
  onChange,
}: {
  info: NodesInfo;
  onChange: () => void;
}): JSX.Element | null {
  const { moves, throttle } = info;
  if (moves.length === 0 && throttle === undefined) return null;
  const send = async (method: "PUT" | "DELETE", path: string, done: string, body?: unknown) => {
    await call(method, path, body);
    showToast(done);
    onChange();
  };
  const limit = (bytesPerSecond: string | null): Promise<void> =>
    send("PUT", "api/throttle", bytesPerSecond === null ? "Limit removed" : "Limit changed", {
      bytesPerSecond,
    });
  if (moves.length === 0) {
    return (
      <div class="notice">
        <strong>Copying between brokers is limited to {format.bytes(throttle ?? 0)}/s.</strong>
        <span>No partition is moving. Remove the limit, so that it does not slow down others.</span>
        <div class="row" data-changes>
          <Button onClick={() => limit(null)}>Remove the limit</Button>
        </div>
      </div>
    );
  }
  const copied = moves.reduce((sum, { copiedBytes = 0 }) => sum + copiedBytes, 0);
  const total = moves.reduce((sum, { totalBytes = 0 }) => sum + totalBytes, 0);
  return (
    <Card
      title={`${format.plural(moves.length, "partition")} moving`}
      actions={
        <div class="row" data-changes>
          <Limit now={throttle} onLimit={limit} />
          <Button kind="danger" onClick={() => send("DELETE", "api/moves", "Moves cancelled")}>
            Cancel all
          </Button>
        </div>
      }
      flush
    >
      <div class="card-body">
        <Progress copied={copied} total={total} />
      </div>
      <Table label="Moving partitions" rows={moves} rowsMax={ROWS_MAX} columns={columns} />
    </Card>
  );
}

/** The limit of the copying, which can be changed while partitions move. */
function Limit({
  now,
  onLimit,
}: {
  now: number | undefined;
  onLimit: (bytesPerSecond: string | null) => Promise<void>;
}): JSX.Element {
  const [draft, setDraft] = useState<string | undefined>(undefined);
  const shown = draft ?? (now === undefined ? "" : String(Math.round((now / MIB) * 100) / 100));
  const submit = (event: Event): void => {
    event.preventDefault();
    onLimit(shown === "" ? null : `${shown}MiB`).catch(showProblem);
    setDraft(undefined);
  };
  return (
    <form class="row" onSubmit={submit}>
      <label class="check">
        Limit
        <Input
          type="number"
          min={0.01}
          step="any"
          placeholder="none"
          style={{ width: "84px" }}
          value={shown}
          onInput={setDraft}
        />
        MiB/s
      </label>
      {draft === undefined ? null : <Button type="submit">Set</Button>}
    </form>
  );
}
