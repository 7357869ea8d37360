import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogConfig } from "../../config/log-config.ts";
import type { Clock } from "../../platform/clock.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import { buildBatch, buildControlBatch, type BatchOptions } from "../../records/build.ts";
import { anyBatchesIn } from "../../records/legacy.ts";
import type { CompressionCodec } from "../../records/compression.ts";
import { SimWorld, type SimHost } from "../../simulator/sim-platform.ts";
import { silentLogger } from "../../telemetry/logger.ts";
import { LogManager } from "../log-manager.ts";
import type { Log } from "../log.ts";
import { logConfig, settings, TOPIC_ID } from "../storage.fixture.ts";
import { cleanableRange } from "./cleanable-range.ts";
import { CleanerPace } from "./cleaner-pace.ts";
import { LogCompaction } from "./log-compaction.ts";

const topicPartition = { topic: "accounts", partition: 0 };
const MINUTE_MS = 60_000;

/** A compacted log on a simulated disk. */
class Setting {
  readonly world: SimWorld;
  readonly host: SimHost;
  readonly config: LogConfig;
  manager!: LogManager;
  log!: Log;

  constructor(changes: Partial<LogConfig> = {}, world = new SimWorld({ seed: 1 })) {
    this.world = world;
    this.host = world.host("a");
    this.config = logConfig({
      compact: true,
      delete: false,
      segmentBytes: 2000,
      indexIntervalBytes: 300,
      minCleanableDirtyRatio: 0,
      fileDeleteDelayMs: 1000,
      ...changes,
    });
  }

  async open(): Promise<void> {
    this.manager = LogManager.open({
      platform: this.host.start().platform,
      logger: silentLogger,
      // The tests start the cleaner themselves.
      settings: settings("/data", { cleaner: { ...settings("/data").cleaner, enable: false } }),
      nodeId: 1,
      format: { clusterId: "c" },
      poisonReleasedMemory: true,
    });
    await this.world.clock.wait(this.manager.loadLogs(() => this.config));
    this.log =
      this.manager.logOf(topicPartition) ??
      this.manager.createLog(topicPartition, { topicId: TOPIC_ID, config: this.config });
    this.log.assignLeaderEpoch(this.log.leaderEpochs.latestEpoch ?? 0);
    this.log.advanceHighWatermark(this.log.logEndOffset);
  }

  /** Appends records; a value of `null` is a tombstone. Returns the first offset. */
  append(
    records: readonly (readonly [string, string | null])[],
    options: BatchOptions = {},
  ): number {
    const timestamp = this.world.clock.nowMs();
    const batch = buildBatch(
      records.map(([key, value]) => ({
        timestamp,
        key: Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
      })),
      options,
    );
    return this.appendBatch(batch);
  }

  appendBatch(batch: Buffer, origin: "client" | "coordinator" = "client"): number {
    const nowMs = this.world.clock.nowMs();
    const result = this.log.appendAsLeader(batch, 0, { origin, nowMs });
    assert.ok(result.errorCode === ErrorCode.NONE, JSON.stringify(result));
    this.log.advanceHighWatermark(this.log.logEndOffset);
    return result.firstOffset;
  }

  async compact(): Promise<void> {
    this.log.roll();
    await this.world.clock.wait(this.log.flush());
    await this.world.clock.wait(this.manager.compactLogs());
  }

  /** All records of the log. Checks that each batch is found by its offsets. */
  records(): [offset: number, key: string, value: string | null][] {
    const found: [number, string, string | null][] = [];
    const { log } = this;
    for (let offset = log.logStartOffset; offset < log.logEndOffset;) {
      const result = log.read(offset, {
        maxBytes: 1,
        upToOffset: log.logEndOffset,
        minOneBatch: true,
      });
      assert.equal(result.errorCode, ErrorCode.NONE);
      if (result.sizeBytes === 0) break;
      for (const batch of anyBatchesIn(Buffer.concat(result.chunks))) {
        assert.ok(batch.verifyChecksum());
        if ("isControl" in batch && batch.isControl) continue;
        for (const { offset: at, key, value } of batch.records()) {
          found.push([at, String(key), value === null ? null : String(value)]);
        }
      }
      result.release?.();
      assert.ok(result.nextOffset > offset);
      offset = result.nextOffset;
    }
    return found;
  }
}

for (const compression of ["none", "gzip", "snappy", "lz4", "zstd"] satisfies CompressionCodec[]) {
  test(`the newest record of each key stays at its offset (${compression})`, async () => {
    const setting = new Setting();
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
  const setting = new Setting({ segmentBytes: 1_000_000 });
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
  const setting = new Setting({ segmentBytes: 1_000_000 });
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
  const setting = new Setting({ deleteRetentionMs: MINUTE_MS });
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
  const setting = new Setting({ minCompactionLagMs: 5000 });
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
  const setting = new Setting({ deleteRetentionMs: 0 });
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
  const setting = new Setting();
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
  const setting = new Setting({ segmentBytes: 100_000 });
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
  const setting = new Setting();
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

const SEEDS = 60;
const LIVES = 4;

/** Uses the log until the process is killed, then checks its records. */
async function live(seed: number): Promise<void> {
  const world = new SimWorld({ seed });
  const { random } = world;
  const setting = new Setting({ deleteRetentionMs: 1000, segmentBytes: 600 }, world);
  /** By offset; `undefined` where a power failure took unflushed records. */
  const history: (readonly [string, string | null] | undefined)[] = [];
  let durable = 0;
  let hasLostPower = false;
  for (let life = 0; life < LIVES; life++) {
    await setting.open();
    const { log } = setting;
    assert.ok(log.logEndOffset >= durable, `${log.logEndOffset} of ${durable} records are left`);
    history.length = log.logEndOffset;
    const left = new Set(setting.records().map(([offset]) => offset));
    for (let at = durable; hasLostPower && at < history.length; at++) {
      if (!left.has(at)) history[at] = undefined;
    }
    check(setting, history);
    let isAlive = true;
    setting.host.disk.interruptAfter(random.below(400), () => {
      isAlive = false;
      hasLostPower = random.below(2) === 0;
      if (hasLostPower) setting.host.losePower();
      else setting.host.kill();
    });
    try {
      while (isAlive) {
        const records = Array.from({ length: random.between(1, 4) }, () => {
          const value = random.below(5) === 0 ? null : `${random.below(1e9)}`;
          return [`key-${random.below(8)}`, value] as [string, string | null];
        });
        history.push(...records);
        const compression = random.pick<CompressionCodec>(["none", "gzip"]);
        setting.append(records, { compression });
        if (random.below(6) === 0) {
          const end = log.logEndOffset;
          await world.clock.wait(log.flush());
          if (isAlive) durable = end;
        }
        if (random.below(8) === 0) await world.clock.advance(random.below(3000));
        if (random.below(8) === 0) {
          await world.clock.wait(setting.manager.compactLogs());
          if (isAlive) check(setting, history);
        }
      }
    } catch (error) {
      // After a kill any error is possible.
      if (isAlive) throw error;
    }
    setting.host.disk.clearInterruption();
  }
}

/** Reading all records gives the newest value of each key, and no record has changed. */
function check(
  setting: Setting,
  history: readonly (readonly [string, string | null] | undefined)[],
): void {
  const wanted = new Map<string, string | null>(history.filter((entry) => entry !== undefined));
  const found = new Map<string, string | null>();
  for (const [offset, key, value] of setting.records()) {
    assert.deepEqual([key, value], history[offset], `record ${offset}`);
    found.set(key, value);
  }
  for (const [key, value] of wanted) assert.equal(found.get(key) ?? null, value, key);
}

test(`compaction loses no key through ${SEEDS} seeds of crashes`, async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      await live(seed);
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
});
