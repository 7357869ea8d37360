import { formatEvent } from "../../../../server/backup/history/events.ts";
import { requestReason } from "../../../../server/backup/history/thinning.ts";
import { requestBackup } from "../../../admin/backup.ts";
import { BackupAction, type DescribedPoint } from "../../../../common/protocol/backup-request.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import { field, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { durationText } from "../../parsing/duration.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { queryCommand } from "../query-command.ts";

const pointShape = shape("RecoveryPoint", "one recovery point", {
  point: field.text("its name, such as 1.42"),
  time: field.text("it has everything that was committed before this time; ISO 8601"),
  complete: field.boolean("whether it has every partition, and only whole transactions"),
  expiring: field.boolean("whether it leaves the bucket with the next point"),
  remainingMs: field.integer(
    "what is left of its retention; without events or a request it may be thinned out earlier",
  ),
  events: field.rows("what happened between this point and the next", {
    reason: field.text("such as topic-deleted"),
    topics: field.list(field.text(""), "the first ten topics"),
    topicCount: field.integer("number of all topics"),
  }),
  holds: field.list(field.text(""), "the names of its holds"),
  reasons: field.list(field.text(""), "why it is kept, such as hourly"),
});

type PointRow = ItemOf<typeof pointShape>;

export const backupList = queryCommand({
  name: "backup list",
  about: "List the recovery points, and why each is kept",
  args: [],
  options: {},
  examples: [["moldau backup list", "the points of the running cluster"]],
  shape: pointShape,
  async run({ terminal, options }): Promise<ExitCode> {
    const { points } = await withCluster(terminal, options, (cluster) =>
      requestBackup(cluster, { action: BackupAction.DESCRIBE }),
    );
    await printItems<PointRow>(terminal, options, {
      items: points.map(toRow),
      id: ({ point }) => point,
      empty: "There are no recovery points.",
      columns,
    });
    return ExitCode.ok;
  },
});

function toRow(point: DescribedPoint): PointRow {
  return {
    point: point.name,
    time: new Date(point.timeMs).toISOString(),
    complete: point.isComplete,
    expiring: point.isExpiring,
    remainingMs: point.remainingMs,
    events: point.events,
    holds: point.holds,
    reasons: point.reasons,
  };
}

const columns: readonly Column<PointRow>[] = [
  { field: "point" },
  { field: "time" },
  {
    field: "complete",
    text: ({ complete }) => (complete ? "yes" : "no"),
    color: ({ complete }) => (complete ? undefined : "yellow"),
  },
  { field: "expiring", programsOnly: true },
  { field: "remainingMs", title: "kept for", text: formatRemaining },
  { title: "holds", of: ({ holds }) => holds.join(", ") },
  {
    title: "last point before",
    field: "events",
    of: ({ events }) => events.map(formatEvent).join("; "),
    shrinks: true,
  },
  { title: "why kept", field: "reasons", of: ({ reasons }) => reasons.join(", "), shrinks: true },
];

function formatRemaining({ holds, expiring, events, remainingMs, reasons }: PointRow): string {
  if (holds.length > 0) return "held";
  if (expiring) return "expiring";
  if (remainingMs === 0) return "until replaced";
  const isRequested = reasons.some((reason) => reason.startsWith(requestReason("")));
  return `${events.length > 0 || isRequested ? "" : "up to "}${durationText(remainingMs)}`;
}
