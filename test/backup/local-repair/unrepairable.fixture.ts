import assert from "node:assert/strict";
import { batchAt, transact } from "../../tiering/reader.fixture.ts";
import type { DamagedNode } from "./damaged-node.fixture.ts";

export const OPTIONS = {
  configs: { "remote.log.copy.disable": true, "local.retention.bytes": -2, "retention.ms": -1 },
  set: [
    "rsm.config.backup.enable=false",
    "rsm.config.backup.interval.ms=300000",
    "remote.log.manager.task.interval.ms=30000",
    "broker.heartbeat.interval.ms=20000",
    "broker.session.timeout.ms=60000",
    "metadata.max.idle.interval.ms=0",
  ],
};

/**
 * Loses the offsets 3 and 4 of 28, in the middle of a segment and of an aborted transaction.
 * Resolves with their time, shortly before the uploads continue.
 */
export async function loseRecords(node: DamagedNode): Promise<number> {
  const { tiered, disk } = node;
  const lostMs = Math.floor(node.backup.nowMs) + 1000;
  await transact(tiered, 7, 0);
  await tiered.append(batchAt([1, 1]));
  const { file, sizeBytes } = tiered.leader().log.segments[0]!;
  for (const timeMs of [lostMs, lostMs + 1]) await tiered.append(batchAt([timeMs, timeMs]));
  tiered.roll();
  await transact(tiered, 7, "abort");
  await tiered.writeSegments(2);
  disk.flipBits(file.path, sizeBytes + 100, 1);
  await tiered.alter({ "remote.log.copy.disable": false, "local.retention.bytes": 0 });
  await node.until("unrepairable");
  await tiered.cluster.pause(14 * 60_000);
  assert.deepEqual(tiered.objects(), []);
  return lostMs;
}
