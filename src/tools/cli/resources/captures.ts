import { bytesText, countText } from "../../../common/core/quantity-text.ts";
import { listGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { captureHealthOf, captureReportOf, mayBeCapture } from "../../admin/capture-health.ts";
import { field, optional, type ValueOf } from "../output/shape.ts";
import { formatLines } from "../terminal/control-characters.ts";
import { paintFor, type Terminal } from "../terminal/terminal.ts";

const fields = {
  name: field.text(""),
  state: field.text("waiting, copying or streaming; if unhealthy, silent, failing or stalled"),
  isHealthy: field.boolean(""),
  reason: optional(field.text("why it is not healthy")),
  remedy: optional(field.text("")),
  error: optional(field.text("the last error")),
  timeMs: field.integer("time of its last report, in milliseconds since 1970"),
  progressMs: field.integer("time of its last progress"),
  retainedBytes: optional(field.integer("the log that the database keeps for it")),
  copy: optional(
    field.object(
      {
        topic: field.text(""),
        rows: field.integer(""),
        estimatedRows: field.integer(""),
        tablesLeft: field.integer(""),
      },
      "the table that it copies",
    ),
  ),
};

export const captureField = optional(
  field.object(fields, "only for the group of a capture of moldau/postgres"),
);

type Capture = ValueOf<typeof fields>;

/** The captures among these groups, by the name of the group. */
export async function capturesOf(
  cluster: Cluster,
  groups: readonly string[],
): Promise<ReadonlyMap<string, Capture>> {
  const found = await listGroupOffsets(cluster, groups.filter(mayBeCapture));
  const nowMs = cluster.platform.clock.nowMs();
  const captures = new Map<string, Capture>();
  for (const { name, value = [] } of found) {
    const report = captureReportOf(name, value);
    if (report !== undefined) captures.set(name, captureHealthOf(report, nowMs));
  }
  return captures;
}

export function captureColor({ isHealthy }: Capture): "green" | "red" {
  return isHealthy ? "green" : "red";
}

/** Replaces the members and the offsets, which say nothing about a capture. */
export function captureText(terminal: Terminal, group: string, capture: Capture): string {
  const { name, state, isHealthy, reason, error, remedy, retainedBytes, copy } = capture;
  const paint = paintFor(terminal, terminal.stdout);
  const health = paint[captureColor(capture)](`${state}, ${isHealthy ? "healthy" : "not healthy"}`);
  const estimate = copy && copy.estimatedRows > copy.rows ? ` of about ${copy.estimatedRows}` : "";
  const lines = [
    `Retained log: ${retainedBytes === undefined ? "unknown" : bytesText(retainedBytes)}`,
    copy &&
      `Copy of ${copy.topic}: ${countText(copy.rows, "row")}${estimate}, ${countText(copy.tablesLeft, "table")} left`,
    error && `Last error: ${error}`,
    reason,
    remedy,
  ];
  const head = `${paint.bold(group)}  ${health}  ${paint.dim(`capture ${name} of moldau/postgres`)}`;
  return `${head}\n\n${formatLines(lines.filter((line) => line !== undefined))}`;
}
