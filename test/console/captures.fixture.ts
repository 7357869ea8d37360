import { topic, type Kafka } from "../../src/libraries/client/index.ts";
import type { CaptureReport } from "../../src/libraries/postgres/capture/capture-report.ts";

/** Stores the note of a capture that streams and has just made progress, unless `report` says otherwise. */
export async function noteReport(
  { admin, cluster }: Kafka,
  name: string,
  report: Partial<CaptureReport> = {},
): Promise<void> {
  const group = `${name}.capture`;
  const nowMs = cluster.platform.clock.nowMs();
  const note = { report: { timeMs: nowMs, progressMs: nowMs, state: "streaming", ...report } };
  const metadata = `moldau-capture 1 ${JSON.stringify(note)}`;
  await admin.ensure(topic(group, { partitions: 1 }));
  await admin.alterGroupOffsets(group, [{ topic: group, partition: 0, offset: 0, metadata }]);
}
