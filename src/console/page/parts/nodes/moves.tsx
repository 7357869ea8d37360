import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { MoveRow, NodesInfo } from "../../../shared/cluster-api.ts";
import { call } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { Card } from "../common/page.tsx";
import { Progress } from "../common/progress.tsx";
import { showProblem, showToast } from "../common/toast.tsx";

/** Rows shown at once. */
const ROWS_MAX = 20;
const MIB = 1024 ** 2;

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
    try {
      await call(method, path, body);
      showToast(done);
      onChange();
    } catch (thrown) {
      showProblem(thrown);
    }
  };
  const limit = (bytesPerSecond: number | null): Promise<void> =>
    send("PUT", "api/throttle", bytesPerSecond === null ? "Limit removed" : "Limit changed", {
      bytesPerSecond,
    });
  if (moves.length === 0) {
    return (
      <div class="notice">
        <strong>Copying between brokers is limited to {format.bytes(throttle ?? 0)}/s.</strong>
        <span>No partition is moving. Remove the limit, so that it does not slow down others.</span>
        <div class="row" data-changes>
          <button type="button" class="button" onClick={() => void limit(null)}>
            Remove the limit
          </button>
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
          <button
            type="button"
            class="button danger"
            onClick={() => void send("DELETE", "api/moves", "Moves cancelled")}
          >
            Cancel all
          </button>
        </div>
      }
      flush
    >
      <div class="card-body">
        <Progress copied={copied} total={total} />
      </div>
      <div class="table-wrap" tabIndex={0} role="region" aria-label="Moving partitions">
        <table>
          <thead>
            <tr>
              <th>Partition</th>
              <th>From</th>
              <th>To</th>
              <th class="num">Copied</th>
            </tr>
          </thead>
          <tbody>
            {moves.slice(0, ROWS_MAX).map((move) => (
              <Row key={`${move.topic} ${move.partition}`} move={move} />
            ))}
          </tbody>
        </table>
      </div>
      {moves.length > ROWS_MAX ? (
        <p class="card-foot muted">and {format.count(moves.length - ROWS_MAX)} more</p>
      ) : null}
    </Card>
  );
}

function Row({ move }: { move: MoveRow }): JSX.Element {
  const { topic, partition, adding, removing, copiedBytes = 0, totalBytes = 0 } = move;
  return (
    <tr>
      <td class="cell-name">
        {topic}-{partition}
      </td>
      <td>{removing.length === 0 ? "–" : removing.join(", ")}</td>
      <td>{adding.length === 0 ? "–" : adding.join(", ")}</td>
      <td class="num">
        {format.bytes(copiedBytes)} of {format.bytes(totalBytes)}
      </td>
    </tr>
  );
}

/** The limit of the copying, which can be changed while partitions move. */
function Limit({
  now,
  onLimit,
}: {
  now: number | undefined;
  onLimit: (bytesPerSecond: number | null) => Promise<void>;
}): JSX.Element {
  const [draft, setDraft] = useState<string | undefined>(undefined);
  const shown = draft ?? (now === undefined ? "" : String(Math.round((now / MIB) * 100) / 100));
  const submit = (event: Event): void => {
    event.preventDefault();
    const rate = Number(shown);
    void onLimit(shown === "" ? null : Math.max(1, Math.round(rate * MIB)));
    setDraft(undefined);
  };
  return (
    <form class="row" onSubmit={submit}>
      <label class="check">
        Limit
        <input
          class="input"
          type="number"
          min={0.01}
          step="any"
          placeholder="none"
          style={{ width: "84px" }}
          value={shown}
          onInput={(event) => setDraft(event.currentTarget.value)}
        />
        MiB/s
      </label>
      {draft === undefined ? null : (
        <button type="submit" class="button">
          Set
        </button>
      )}
    </form>
  );
}
