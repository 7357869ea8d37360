import assert from "node:assert/strict";
import { test } from "node:test";
import type { Clock } from "../../platform/clock.ts";
import { buildControlBatch } from "../../records/build.ts";
import type { CompressionCodec } from "../../records/compression.ts";
import { settings, TOPIC_ID } from "../storage.fixture.ts";
import { cleanableRange } from "./cleanable-range.ts";
import { CleanerPace } from "./cleaner-pace.ts";
import { CompactedLog } from "./compacted-log.fixture.ts";
import { LogCompaction } from "./log-compaction.ts";

const MINUTE_MS = 60_000;

for (const compression of ["none", "gzip", "snappy", "lz4", "zstd"] satisfies CompressionCodec[]) {
  test(`the newest record of each key stays at its offset (${compression})`, async () => {
    const setting = new CompactedLog();
    await setting.open();
    setting.append([["a", "1"], ["b", "1"], ["a", "2"]], { compression }); // prettier-ignore
    setting.append([["c", "1"], ["b", "2"]], { compression }); // prettier-ignore
    setting.append([["a", "3"]], { compression });
    await setting.compact();
    setting.append([["c", "2"]], { compression });
    const wanted = [[3, "c", "1"], [4, "b", "2"], [5, "a", "3"], [6, "c", "2"]]; // prettier-ignore
    assert.deepEqual(setting.records(), wanted);
    assert.equal(setting.log.segments.length, 2);
    await setting.world.clock.wait(setting.manager.close());
    await setting.open();
    assert.deepEqual(setting.records(), wanted);
    assert.equal(setting.log.logEndOffset, 7);
  });
}

test("the records of large compressed batches are compacted too", async () => {
  const setting = new CompactedLog({ segmentBytes: 1_000_000 });
  await setting.open();
  const values = (letter: string): [string, string][] =>
    Array.from({ length: 2000 }, (_, i) => [`key-${i}`, letter.repeat(100)]);
  for (const compression of ["gzip", "snappy", "lz4", "zstd"] as const) {
    setting.append([...values("a"), ["only", compression]], { compression });
  }
  await setting.compact();
  const records = setting.records();
  assert.equal(records.length, 2001);
  assert.deepEqual(records.at(-1), [8003, "only", "zstd"]);
});

test("other events are handled while the records of one batch are compacted", async () => {
  const setting = new CompactedLog({ segmentBytes: 1_000_000 });
  await setting.open();
  const { log, world } = setting;
  setting.append(Array.from({ length: 20_000 }, (_, i) => [`key-${i % 10_000}`, "v"]));
  log.roll();
  await world.clock.wait(log.flush());
  // Each look at this clock finds that the turn is over.
  let [nowMs, turns] = [0, 0];
  const clock: Clock = {
    nowMs: () => nowMs,
    monotonicMs: () => (nowMs += 10),
    setTimer: (delayMs, fire) => world.clock.setTimer(delayMs, fire),
    defer(fire) {
      turns++;
      world.clock.defer(fire);
    },
  };
  const pace = new CleanerPace(clock, {
    bytesPerSecondMax: () => Infinity,
    isStopped: () => false,
  });
  const range = cleanableRange(log, undefined, world.clock.nowMs())!;
  const options = { pace, nowMs: world.clock.nowMs(), mapBytesMax: 1e6, mapLoadFactor: 0.9 };
  await world.clock.wait(new LogCompaction(log, range, options).run());
  assert.equal(setting.records().length, 10_000);
  // Three times through the records: keys, choice and copy.
  assert.ok(turns >= (3 * 20_000) / 300, `${turns} turns`);
});

test("a tombstone is removed delete.retention.ms after the first pass that kept it", async () => {
  const setting = new CompactedLog({ deleteRetentionMs: MINUTE_MS });
  await setting.open();
  setting.append([["a", "1"], ["b", "1"]]); // prettier-ignore
  setting.append([["a", null]]);
  await setting.world.clock.advance(10 * MINUTE_MS);
  await setting.compact();
  assert.deepEqual(setting.records(), [[1, "b", "1"], [2, "a", null]]); // prettier-ignore
  await setting.world.clock.advance(MINUTE_MS - 1000);
  setting.append([["c", "1"]]);
  await setting.compact();
  assert.equal(setting.records().length, 3);
  await setting.world.clock.advance(1000);
  setting.append([["d", "1"]]);
  await setting.compact();
  assert.deepEqual(setting.records(), [[1, "b", "1"], [3, "c", "1"], [4, "d", "1"]]); // prettier-ignore
});

test("young records, open transactions and the active segment are not compacted", async () => {
  const setting = new CompactedLog({ minCompactionLagMs: 5000 });
  await setting.open();
  setting.append([["a", "1"], ["a", "2"]]); // prettier-ignore
  await setting.compact();
  assert.equal(setting.records().length, 2);
  await setting.world.clock.advance(6000);
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  setting.append([["a", "3"]], { ...producer, baseSequence: 0 });
  setting.append([["a", "4"]]);
  await setting.compact();
  await setting.world.clock.advance(6000);
  await setting.compact();
  assert.deepEqual(
    setting.records().map(([offset]) => offset),
    [1, 2, 3],
  );
});

function marker(type: "abort" | "commit", producerId: number): Buffer {
  const key = Buffer.from([0, 0, 0, type === "abort" ? 0 : 1]);
  return buildControlBatch(
    { timestamp: 0, key, value: Buffer.alloc(6) },
    { producerId, producerEpoch: 0, isTransactional: true },
  );
}

test("records of aborted transactions are removed, and do not replace others with their key", async () => {
  const setting = new CompactedLog({ deleteRetentionMs: 0 });
  await setting.open();
  setting.append([["a", "committed"]]);
  const producer = { producerId: 7, producerEpoch: 0, isTransactional: true };
  setting.append([["a", "aborted"]], { ...producer, baseSequence: 0 });
  setting.appendBatch(marker("abort", 7), "coordinator");
  setting.append([["b", "committed, too"]], { ...producer, baseSequence: 1 });
  setting.appendBatch(marker("commit", 7), "coordinator");
  await setting.compact();
  const wanted = [[0, "a", "committed"], [3, "b", "committed, too"]]; // prettier-ignore
  assert.deepEqual(setting.records(), wanted);
  for (let pass = 0; pass < 3; pass++) {
    setting.append([["c", String(pass)]]);
    await setting.world.clock.advance(1000);
    await setting.compact();
  }
  assert.deepEqual(setting.records(), [...wanted, [7, "c", "2"]]);
  assert.deepEqual(setting.log.abortedTransactions(0, 8), []);
});

test("a producer continues its sequence after its records were compacted", async () => {
  const setting = new CompactedLog();
  await setting.open();
  const producer = { producerId: 7, producerEpoch: 0 };
  setting.append([["a", "1"], ["a", "2"]], { ...producer, baseSequence: 0 }); // prettier-ignore
  setting.append([["a", "3"]]);
  await setting.compact();
  await setting.world.clock.wait(setting.log.flush());
  setting.host.losePower();
  // Without snapshots the producer state is rebuilt from the batches.
  const { disk } = setting.host;
  for (const name of disk.list("/data/accounts-0")) {
    if (name.endsWith(".snapshot")) disk.remove(`/data/accounts-0/${name}`);
  }
  await setting.open();
  assert.equal(setting.log.activeProducers()[0]?.lastSequence, 1);
  setting.append([["a", "4"]], { ...producer, baseSequence: 2 });
});

test("keys that exceed the memory are compacted in further passes", async () => {
  const setting = new CompactedLog({ segmentBytes: 100_000 });
  await setting.open();
  const bytes = 24 * 50;
  const cleaner = { ...settings("/data").cleaner, dedupeBufferBytes: bytes };
  setting.manager.update(settings("/data", { cleaner }));
  for (let round = 0; round < 3; round++) {
    for (let i = 0; i < 200; i++) setting.append([[`key-${i}`, String(round)]]);
    setting.log.roll();
  }
  await setting.compact();
  assert.deepEqual(
    setting.records(),
    Array.from({ length: 200 }, (_, i) => [400 + i, `key-${i}`, "2"]),
  );
});

test("a log with damaged records is not compacted, and the others are", async () => {
  const setting = new CompactedLog();
  await setting.open();
  const other = setting.manager.createLog(
    { topic: "accounts", partition: 1 },
    { topicId: TOPIC_ID, config: setting.config },
  );
  setting.append([["a", "1"], ["a", "2"]]); // prettier-ignore
  const healthy = setting.log;
  setting.log = other;
  setting.append([["a", "1"], ["a", "2"]]); // prettier-ignore
  await setting.world.clock.wait(other.flush());
  const file = setting.host.disk.open(other.segments[0]!.file.path, "write");
  file.write(Buffer.from("!"), 0, 1, 65);
  file.close();
  other.roll();
  await setting.world.clock.wait(other.flush());
  setting.log = healthy;
  await setting.compact();
  assert.equal(setting.records().length, 1);
  assert.equal(other.segments[0]!.sizeBytes > 0 && !other.isOffline, true);
});
