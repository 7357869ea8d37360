import { formatEvent } from "../../../backup/history/events.ts";
import { requestReason } from "../../../backup/history/thinning.ts";
import { requestBackup } from "../../../client/admin/backup.ts";
import { BackupAction, type DescribedPoint } from "../../../protocol/backup-request.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import type { Column } from "../../output/table.ts";
import { durationText } from "../../parsing/duration.ts";
import type { PointRow } from "../../shapes/backup.ts";
import type { backupList } from "../../specs/backup.ts";
import type { Options } from "../../specs/command-spec.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";

/** `moldau backup list`. */
export async function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof backupList>,
): Promise<ExitCode> {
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
}

function toRow(point: DescribedPoint): PointRow {
  const {
    name,
    timeMs,
    isComplete: complete,
    isExpiring: expiring,
    remainingMs,
    events,
    holds,
  } = point;
  return {
    point: name,
    time: new Date(timeMs).toISOString(),
    complete,
    expiring,
    remainingMs,
    events,
    holds,
    reasons: point.reasons,
  };
}

const columns: readonly Column<PointRow>[] = [
  { title: "point", of: ({ point }) => point },
  { title: "time", of: ({ time }) => time },
  {
    title: "complete",
    of: ({ complete }) => complete,
    text: ({ complete }) => (complete ? "yes" : "no"),
    color: ({ complete }) => (complete ? undefined : "yellow"),
  },
  { title: "expiring", of: ({ expiring }) => expiring, programsOnly: true },
  {
    title: "kept for",
    field: "remainingMs",
    of: ({ remainingMs }) => remainingMs,
    text: formatRemaining,
  },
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
