import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { crc32c } from "../../../common/core/crc32c.ts";
import {
  decodeRequestBody,
  decodeRequestHead,
  encodeRequest,
} from "../../../common/protocol/framing.ts";
import { metadataRequest } from "../../../common/protocol/messages/metadata.ts";
import { produceRequest } from "../../../common/protocol/messages/produce.ts";
import { Reader } from "../../../common/protocol/reader.ts";
import type { BatchRules } from "../../../common/records/batch-rules.ts";
import { buildBatch } from "../../../common/records/build.ts";
import { validateBatch } from "../../../common/records/validate.ts";
import { VerifiedBatches } from "./verified-batches.ts";
import { verifyBatches } from "./verify-batches.ts";

const NOW_MS = 1_700_000_000_000;
const VERSION = 9;
const HEAD = { correlationId: 1, clientId: "test" };
/** The checksum of a batch lies here, and covers all bytes after it. */
const CHECKSUM_AT = 17;

/** Returns the frame of a produce request, and its batches as the main thread decodes them. */
function requestWith(batches: readonly Buffer[]): { frame: Buffer; received: Buffer[] } {
  const partitionData = batches.map((records, index) => ({ index, records }));
  const body = { acks: 1, topicData: [{ name: "orders", partitionData }] };
  const frame = Buffer.concat(encodeRequest(produceRequest, VERSION, HEAD, body)).subarray(4);
  const reader = new Reader(frame);
  decodeRequestHead(reader);
  const { topicData } = decodeRequestBody(produceRequest, VERSION, reader);
  return { frame, received: topicData[0]!.partitionData.map(({ records }) => records!) };
}

const batch = fc
  .record({
    records: fc.array(
      fc.record({
        timestamp: fc.integer({ min: NOW_MS - 2000, max: NOW_MS + 2000 }),
        key: fc.option(fc.uint8Array()),
        value: fc.uint8Array(),
      }),
      { minLength: 1, maxLength: 5 },
    ),
    compression: fc.constantFrom("none", "none", "gzip"),
    damage: fc.constantFrom("none", "none", "byte", "byte with a new checksum", "cut", "tail"),
    at: fc.nat(),
  })
  .map(({ records, compression, damage, at }) => {
    const bytes = Buffer.from(buildBatch(records, { compression }));
    if (damage === "cut") return bytes.subarray(0, at % bytes.length);
    if (damage === "tail") return Buffer.concat([bytes, bytes.subarray(0, at % bytes.length)]);
    if (damage !== "none") bytes[at % bytes.length]! ^= 1 << (at % 7);
    if (damage === "byte with a new checksum") {
      bytes.writeUInt32BE(crc32c(bytes, CHECKSUM_AT + 4), CHECKSUM_AT);
    }
    return bytes;
  });

const rules: fc.Arbitrary<BatchRules> = fc.record({
  isCompacted: fc.boolean(),
  timestampType: fc.constantFrom("CreateTime", "LogAppendTime"),
  timestampBeforeMaxMs: fc.constantFrom(1000, Infinity),
  timestampAfterMaxMs: fc.constantFrom(1000, Infinity),
  batchBytesMax: fc.constantFrom(120, 1 << 20),
  decompressedBytesMax: fc.constantFrom(30, 1 << 20),
});

test("a batch gets the same verdict with the findings of a network thread as without them", async () => {
  await fc.assert(
    fc.property(fc.array(batch, { minLength: 1, maxLength: 4 }), rules, (batches, topicRules) => {
      const { frame, received } = requestWith(batches);
      const verified = new VerifiedBatches(frame, verifyBatches(frame) ?? new Float64Array());
      for (const records of received) {
        const found = verified.find(records);
        const allowed = {
          zstd: true,
          transactional: true,
          ...found,
          isChecksumVerified: found !== undefined,
        };
        assert.deepEqual(
          validateBatch(records, 0, records.length, topicRules, NOW_MS, allowed),
          validateBatch(records, 0, records.length, topicRules, NOW_MS),
        );
      }
    }),
    { numRuns: 500 },
  );
});

test("findings belong to the sound batches of their own frame, and compressed records are not scanned", () => {
  const records = [{ timestamp: NOW_MS, key: null, value: Buffer.from("value") }];
  const damaged = Buffer.from(buildBatch(records));
  damaged[damaged.length - 2]! ^= 1;
  const batches = [buildBatch(records), damaged, buildBatch(records, { compression: "gzip" })];
  const { frame, received } = requestWith(batches);
  const verified = new VerifiedBatches(frame, verifyBatches(frame)!);
  const elsewhere = Buffer.from(
    new ArrayBuffer(frame.buffer.byteLength),
    received[0]!.byteOffset,
    received[0]!.length,
  );
  assert.equal(verified.find(elsewhere), undefined);
  assert.equal(verified.find(received[0]!)?.scanned?.nullKeys, 1);
  assert.equal(verified.find(received[1]!), undefined);
  assert.deepEqual(verified.find(received[2]!), { scanned: undefined });
});

test("other requests and malformed ones are left to the main thread", () => {
  const other = Buffer.concat(encodeRequest(metadataRequest, VERSION, HEAD, {})).subarray(4);
  const { frame } = requestWith([
    buildBatch([{ timestamp: NOW_MS, key: null, value: Buffer.from("value") }]),
  ]);
  for (const bytes of [other, frame.subarray(0, 40), Buffer.alloc(100, 0xff)]) {
    assert.equal(verifyBatches(bytes), undefined);
  }
});
