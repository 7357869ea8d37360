import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { batchesIn } from "../../../common/records/record-batch.ts";
import { batchAt, controlAt } from "./metadata-log.fixture.ts";
import {
  compareSnapshots,
  parseSnapshotFileName,
  readSnapshot,
  SnapshotBuilder,
  snapshotFileName,
  type SnapshotHeader,
} from "./snapshot.ts";
import { VoterSet } from "../voters/voter-set.ts";

const id = { offset: 42, epoch: 3 };
/** The checksum of a batch covers what follows it. */
const CHECKED_FROM = 21;

function header(kraftVersion = 0): SnapshotHeader {
  const voters = new VoterSet([
    {
      id: 1,
      directoryId: "q2fmqyrqXhVZzTXQHipTGQ",
      endpoints: [{ name: "CONTROLLER", host: "localhost", port: 9093 }],
      kraftVersionMin: 0,
      kraftVersionMax: 1,
    },
  ]);
  return {
    id,
    lastContainedLogTimestampMs: 77,
    kraftVersion,
    voters: kraftVersion === 0 ? undefined : voters,
  };
}

function build(
  values: readonly Buffer[],
  options: { kraft?: number; batchBytesMax?: number },
): Buffer {
  const batches: Buffer[] = [];
  const builder = new SnapshotBuilder(header(options.kraft), {
    nowMs: () => 5,
    write: (batch) => batches.push(batch),
    ...(options.batchBytesMax === undefined ? {} : { batchBytesMax: options.batchBytesMax }),
  });
  for (const value of values) builder.append(value);
  builder.finish();
  return Buffer.concat(batches);
}

test("a snapshot is read as it was written, in batches within their bound", async () => {
  const values = fc.array(
    fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes)),
    { maxLength: 60 },
  );
  await fc.assert(
    fc.property(values, fc.constantFrom(0, 1), (records, kraft) => {
      const bytes = build(records, { kraft, batchBytesMax: 600 });
      const snapshot = readSnapshot(bytes, id, "f");
      assert.deepEqual(snapshot.values, records);
      assert.equal(snapshot.lastContainedLogTimestampMs, 77);
      assert.equal(snapshot.kraftVersion, kraft);
      assert.deepEqual(snapshot.voters?.ids, kraft === 0 ? undefined : [1]);
      let nextOffset = 0;
      for (const batch of batchesIn(bytes)) {
        assert.equal(batch.baseOffset, nextOffset);
        assert.equal(batch.partitionLeaderEpoch, id.epoch);
        assert.ok(batch.sizeBytes <= 600 || batch.count === 1);
        nextOffset = batch.nextOffset;
      }
    }),
    { numRuns: 100 },
  );
});

test("a truncated or damaged snapshot is refused", () => {
  const bytes = build([Buffer.from("a"), Buffer.from("b")], { kraft: 1 });
  for (let length = 0; length < bytes.length; length++) {
    assert.throws(() => readSnapshot(bytes.subarray(0, length), id, "f"), {
      code: "SNAPSHOT_DAMAGED",
    });
  }
  for (const batch of batchesIn(bytes)) {
    // Base offset and epoch stand before the checksum, and say nothing that counts.
    for (let at = batch.at + CHECKED_FROM; at < batch.at + batch.sizeBytes; at += 7) {
      const damaged = Buffer.from(bytes);
      damaged[at]! ^= 0x10;
      const read = (): unknown => readSnapshot(damaged, id, "f");
      assert.throws(read, { code: "SNAPSHOT_DAMAGED" }, `byte ${at}`);
    }
  }
});

test("snapshot names sort by offset and epoch", () => {
  assert.equal(snapshotFileName(id), "00000000000000000042-0000000003.checkpoint");
  assert.deepEqual(parseSnapshotFileName(snapshotFileName(id)), id);
  assert.ok(compareSnapshots(id, { offset: 43, epoch: 2 }) < 0);
  assert.ok(compareSnapshots(id, { offset: 42, epoch: 4 }) < 0);
  const whole = snapshotFileName(id);
  const tooLarge = `9${whole.slice(1)}`;
  for (const name of ["42-3.checkpoint", `${whole}.part`, `0${whole}`, tooLarge, "quorum-state"]) {
    assert.equal(parseSnapshotFileName(name), undefined);
  }
});

test("all records of a batch have the same time, or Apache Kafka does not read the snapshot", () => {
  let nowMs = 5;
  const batches: Buffer[] = [];
  const builder = new SnapshotBuilder(header(1), {
    nowMs: () => nowMs++,
    write: (batch) => batches.push(batch),
  });
  for (const value of ["a", "b", "c"]) builder.append(Buffer.from(value));
  builder.finish();
  for (const batch of batchesIn(Buffer.concat(batches))) {
    assert.equal(batch.baseTimestamp, batch.maxTimestamp);
  }
});

function countsOf(bytes: Buffer): number[] {
  return Array.from(batchesIn(bytes), (batch) => batch.count);
}

test("a batch is filled as long as the next value fits with 32 bytes to spare", () => {
  const values = [Buffer.alloc(10), Buffer.alloc(20)];
  const [, first] = batchesIn(build(values.slice(0, 1), {}));
  const batchBytesMax = first!.sizeBytes + 20 + 32;
  assert.deepEqual(countsOf(build(values, { batchBytesMax })), [1, 2, 1]);
  assert.deepEqual(countsOf(build(values, { batchBytesMax: batchBytesMax - 1 })), [1, 1, 1, 1]);
});

for (const [kraftVersion, voters, controlRecords] of [
  [0, header(1).voters, 1],
  [1, undefined, 2],
  [1, header(1).voters, 3],
] as const) {
  test(`with kraft.version ${kraftVersion} and ${voters?.size ?? 0} voters the first batch has ${controlRecords} records`, () => {
    const batches: Buffer[] = [];
    const options = { nowMs: () => 5, write: (batch: Buffer) => batches.push(batch) };
    const builder = new SnapshotBuilder({ ...header(), kraftVersion, voters }, options);
    builder.finish();
    assert.deepEqual(countsOf(Buffer.concat(batches)), [controlRecords, 1]);
    assert.throws(
      () => builder.append(Buffer.alloc(1)),
      /a finished snapshot must not get more records/,
    );
  });
}

const head = controlAt(0, 3, [{ kind: "snapshot-header", lastContainedLogTimestampMs: 77 }]);
const foot = controlAt(2, 3, [{ kind: "snapshot-footer" }]);
const flipped = batchAt(1, 3, ["a"]);
flipped[flipped.length - 2]! ^= 1;
for (const [batches, reason] of [
  [[batchAt(1, 3, ["a"]), foot], "it has no header"],
  [[head, batchAt(1, 3, ["a"])], "it is truncated"],
  [[head, batchAt(1, 3, [null]), foot], "a record without value"],
  [[head, flipped, foot], `the checksum at byte ${head.length} is wrong`],
] as const) {
  test(`the refusal of a snapshot says: ${reason}`, () => {
    assert.throws(() => readSnapshot(Buffer.concat(batches), id, "f"), {
      message: `the snapshot f cannot be used: ${reason}`,
      remedy: /restore it from another controller/,
    });
  });
}

test("a snapshot with bytes after its footer is refused", () => {
  const bytes = Buffer.concat([head, foot, Buffer.alloc(5)]);
  assert.throws(() => readSnapshot(bytes, id, "f"), { code: "SNAPSHOT_DAMAGED" });
});
