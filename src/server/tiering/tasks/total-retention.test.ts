import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { segmentOf } from "../catalogue/segments.fixture.ts";
import { arrange, NOW_MS, tenRecords, type Situation } from "./retained-log.fixture.ts";
import { retainedStart } from "./total-retention.ts";

const OLD = { retentionMs: 99, keepsOldRecords: false };
const OVERLAPPING = [0, 5, 10, 20, 30].map((offset) => tenRecords(offset));
const ON_THE_DISK_TOO = {
  localStartOffset: 15,
  segments: [
    { baseOffset: 10, sizeBytes: 20 },
    { baseOffset: 30, sizeBytes: 10 },
  ],
};

const ROWS: [name: string, given: Situation, start?: number, reason?: RegExp][] = [
  ["nothing expires without limits", {}],
  ["segments expire after retention.ms", { config: OLD }, 30, /retention.ms=99/],
  ["segments stay for retention.ms", { config: { retentionMs: 100 } }],
  [
    "a new segment protects the later ones",
    {
      config: OLD,
      finished: [tenRecords(0), { ...tenRecords(10), maxTimestampMs: NOW_MS }, tenRecords(20)],
    },
    10,
  ],
  [
    "without timestamps the upload counts",
    { config: OLD, finished: [{ ...tenRecords(0), maxTimestampMs: -1 }] },
  ],
  [
    "the timestamp 0 counts",
    { config: OLD, finished: [{ ...tenRecords(0), maxTimestampMs: 0 }] },
    10,
  ],
  [
    "by default the upload counts for a segment that had expired before it",
    { config: { retentionMs: 99 }, finished: [{ ...tenRecords(0), maxTimestampMs: 0 }] },
  ],
  ["retention.bytes remain", { config: { retentionBytes: 30 } }, 10, /retention.bytes=30/],
  ["no less than retention.bytes remain", { config: { retentionBytes: 21 } }, 10],
  ["retention.bytes=0 keeps no tiered segment", { config: { retentionBytes: 0 } }, 30],
  ["overlapping segments count once", { config: { retentionBytes: 31 }, finished: OVERLAPPING }],
  ["records on the disk count once", { config: { retentionBytes: 21 }, log: ON_THE_DISK_TOO }, 10],
  ["records on the disk count fully", { config: { retentionBytes: 20 }, log: ON_THE_DISK_TOO }, 20],
  ["deleted records do not count", { start: 5, config: { retentionBytes: 30 } }, 10],
  [
    "nothing expires without the policy delete",
    { config: { ...OLD, retentionBytes: 0, delete: false } },
  ],
  ["the start stays below the high watermark", { config: OLD, log: { highWatermark: 29 } }, 20],
  [
    "records that are only on the disk are not skipped",
    { config: OLD, finished: [tenRecords(20)], log: ON_THE_DISK_TOO },
  ],
  ["a catalogue that is behind drops nothing", { finished: [tenRecords(20)] }],
  [
    "the start follows a former leader's deletion",
    { finished: [tenRecords(20)], deleting: [tenRecords(0)] },
    10,
    /former leader/,
  ],
  ["the deletion of a duplicate drops nothing", { deleting: [tenRecords(0)] }],
  ["a deletion drops no local records", { finished: [], deleting: [tenRecords(30)] }, 30],
];

for (const [name, given, offset, reason = /^/] of ROWS) {
  test(name, async () => {
    const { log, catalogue } = arrange(given);
    const start = await retainedStart(log, catalogue, new SimClock({ startMs: NOW_MS }));
    assert.equal(start?.offset, offset);
    assert.match(start?.reason ?? "", reason);
  });
}

test("a decision is dropped if the settings or the log start change meanwhile", async () => {
  for (const change of [{ logStartOffset: 1 }, { config: arrange({}).log.config }]) {
    const { log, catalogue } = arrange({ config: { retentionBytes: 0 } });
    const deciding = retainedStart(log, catalogue, new SimClock());
    Object.assign(log, change);
    assert.equal(await deciding, undefined);
  }
});

test("one decision covers at most 1,000 segments, and counting more of them takes turns", async (t) => {
  const { log, catalogue } = arrange({
    config: { retentionBytes: 0 },
    finished: Array.from({ length: 1002 }, (_, offset) => segmentOf(offset, [1])),
    log: {
      localStartOffset: 1002,
      highWatermark: 1002,
      logEndOffset: 1002,
      segments: [{ baseOffset: 1002, sizeBytes: 0 }],
    },
  });
  const clock = new SimClock();
  const defer = t.mock.method(clock, "defer");
  assert.equal((await clock.wait(retainedStart(log, catalogue, clock)))?.offset, 1000);
  assert.equal(defer.mock.callCount(), 2, "the count must take one turn, which defers twice");
  const roomy = { ...log, config: { ...log.config, retentionBytes: 1002 } };
  assert.equal(await clock.wait(retainedStart(roomy, catalogue, clock), 0), undefined);
});
