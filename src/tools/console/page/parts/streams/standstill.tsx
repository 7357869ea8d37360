/** The parts of a program's page that explain why it gives no results. */
import type { JSX } from "preact";
import type {
  StreamFailure,
  StreamInstance,
} from "../../../../../libraries/client/admin/stream-programs/program-types.ts";
import {
  formatStreamTime,
  longestWaits,
  slowestTasks,
  WAIT_REMEDY,
} from "../../../../../libraries/client/admin/stream-programs/stream-times.ts";
import { linkTo } from "../../state/router.ts";
import { withAddress } from "../code/snippets.ts";
import { Card } from "../common/page.tsx";
import { Table } from "../common/table.tsx";

export function FailureNotice({ failure }: { failure: StreamFailure }): JSX.Element {
  const { atMs, code, message, remedy } = failure;
  return (
    <div class="notice warning" role="alert">
      <div>
        <p>
          <strong>The last instance failed at {formatStreamTime(atMs)}.</strong>
        </p>
        <p>
          {code === undefined ? null : <code>{code}</code>} {message}
        </p>
        {remedy === undefined ? null : <p>{withAddress(remedy)}</p>}
      </div>
    </div>
  );
}

export function WaitingSteps({
  instances,
}: {
  instances: readonly StreamInstance[];
}): JSX.Element | null {
  const waits = longestWaits(instances);
  if (waits.length === 0) return null;
  return (
    <Card title="Waiting records">
      {waits.map(({ step, oldestTime, waitsFor }) => (
        <p key={step}>
          <code>{step}</code> waits for <code>{waitsFor.join(", ")}</code>. Its oldest record has
          the time {formatStreamTime(oldestTime)}.
        </p>
      ))}
      <p>{WAIT_REMEDY}</p>
    </Card>
  );
}

export function StreamTimes({
  instances,
}: {
  instances: readonly StreamInstance[];
}): JSX.Element | null {
  const tasks = slowestTasks(instances);
  if (tasks.length === 0) return null;
  return (
    <Card title="Stream time" flush>
      <Table
        label="Stream time of each stage"
        rows={tasks}
        keyOf={({ stage }) => stage}
        columns={[
          { title: "Stage", cell: ({ stage }) => stage },
          { title: "Slowest task", class: "hide-narrow", cell: ({ partition }) => partition },
          { title: "Stream time", cell: ({ streamTime }) => formatStreamTime(streamTime) },
          {
            title: "Held back by",
            cell: ({ heldBackBy }) =>
              heldBackBy === undefined ? null : (
                <a href={linkTo(["topics", heldBackBy.topic])}>
                  {heldBackBy.topic}, partition {heldBackBy.partition}
                </a>
              ),
          },
        ]}
      />
    </Card>
  );
}
