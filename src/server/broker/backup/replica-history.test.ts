import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import type { Partition } from "../partition/partition.ts";
import type { BackupContext } from "./backup-context.ts";
import { ReplicaHistory } from "./replica-history.ts";

test("a leader notes the times of its records only if points save its topic", () => {
  const context = { clock: new SimClock(), retentionMs: 1, compactedRetentionMs: 0 };
  const history = new ReplicaHistory(context as unknown as BackupContext);
  const topics = ["orders", "__consumer_offsets", "__transaction_state", "__remote_log_metadata"];
  const noted = topics.filter((topic) => {
    const log = { highWatermark: 0, lastStableOffset: 0, logEndOffset: 0, watermarks: undefined };
    history.update({ log, topic, isLeader: true, leaderEpoch: 0 } as unknown as Partition);
    return log.watermarks !== undefined;
  });
  assert.deepEqual(noted, ["orders", "__consumer_offsets"]);
});
