import assert from "node:assert/strict";
import { test } from "node:test";
import { withBackup } from "./backed-up-cluster.fixture.ts";

const MINUTE_MS = 60_000;
/** The defaults, which the fixtures shorten. */
const SETTINGS = [
  "rsm.config.backup.interval.ms=300000",
  "rsm.config.backup.retention.ms=604800000",
  "remote.log.manager.task.interval.ms=30000",
];

/** The monthly cost in docs/reference/backup-rules.md rests on these rates, so change both. */
for (const [brokers, expected] of [
  [1, { put: 26, list: 44, get: 10, delete: 4 }],
  [2, { put: 46, list: 72, get: 15, delete: 4 }],
] as const) {
  test(`an idle cluster of ${brokers} makes the documented requests in five minutes`, () =>
    withBackup({ brokers, set: SETTINGS }, async ({ cluster, bucket }, backup) => {
      await backup.write("one");
      // The count begins after the record is saved and verified, and between two heartbeats.
      await cluster.pause(3 * MINUTE_MS + 7000);
      const counts: Record<string, number> = {};
      bucket.listeners.add(({ operation }) => (counts[operation] = (counts[operation] ?? 0) + 1));
      await cluster.pause(5 * MINUTE_MS);
      assert.deepEqual(counts, expected);
    }));
}
