/** Loads that take little CPU time themselves, because they share the cores with the broker and the store. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { connect } from "node:net";
import {
  listObjects,
  type ByteRange,
  type ObjectStore,
} from "../../src/common/platform/object-store.ts";
import { parseObjectKey } from "../../src/server/tiering/objects/object-keys.ts";
import {
  fetchedRecords,
  fetchRequest,
  produceErrors,
  produceRequest,
  recordBatch,
  WireConnection,
} from "../wire.ts";

export const TOPIC = "events";
const MIB = 1024 * 1024;
const BATCH_RECORDS = 64;
const RECORD_BYTES = 1000;
/** Random, and more than a compressor in the store could recognise as repeated. */
const batches = Array.from({ length: 64 }, () =>
  recordBatch(Array.from({ length: BATCH_RECORDS }, () => randomBytes(RECORD_BYTES))),
);
const BATCH_BYTES = batches[0]!.length;
/** The defaults of Kafka's clients. */
const PRODUCES_IN_FLIGHT = 5;
const FETCH_LIMITS = { maxWaitMs: 500, maxBytes: MIB };
/** As the broker does for one reader. */
const DOWNLOAD_BYTES = 4 * MIB;
const DOWNLOADS_IN_FLIGHT = 8;

/** The size of so many records in the log. */
function bytesOfRecords(count: number): number {
  return (count / BATCH_RECORDS) * BATCH_BYTES;
}

/** Writes as fast as the broker acknowledges. All loads resolve with their bytes. */
export async function produce(port: number, bytes: number): Promise<number> {
  const frames = batches.map((batch) => produceRequest(TOPIC, -1, [[0, batch]]));
  const connection = await WireConnection.open(port);
  let sent = 0;
  const send = async (): Promise<void> => {
    while (sent * BATCH_BYTES < bytes) {
      const response = await connection.send(frames[sent++ % frames.length]!);
      assert.equal(produceErrors(response).errors[0], 0, "the error code of a Produce");
    }
  };
  await Promise.all(Array.from({ length: PRODUCES_IN_FLIGHT }, send)).finally(() =>
    connection.close(),
  );
  return sent * BATCH_BYTES;
}

/** Reads a range of the log, one fetch at a time, and checks the offset of every batch. */
export async function replay(
  port: number,
  { fromOffset, toOffset }: { readonly fromOffset: number; readonly toOffset: number },
): Promise<number> {
  const frame = Buffer.alloc(2 * FETCH_LIMITS.maxBytes);
  let filled = 0;
  let response = Promise.withResolvers<Buffer>();
  const callback = (count: number): boolean => {
    filled += count;
    if (filled >= 4 && filled === 4 + frame.readInt32BE(0)) {
      response.resolve(frame.subarray(4, filled));
      filled = 0;
    }
    return true;
  };
  const socket = connect({
    host: "127.0.0.1",
    port,
    noDelay: true,
    onread: { buffer: () => frame.subarray(filled), callback },
  });
  socket.on("error", (error) => response.reject(error));
  socket.on("close", () => response.reject(new Error("the broker has closed the connection")));
  let offset = fromOffset;
  try {
    while (offset < toOffset) {
      response = Promise.withResolvers();
      socket.write(fetchRequest(TOPIC, 0, offset, FETCH_LIMITS));
      const { error, records } = fetchedRecords(await response.promise)[0]!;
      assert.equal(error, 0, "the error code of a Fetch");
      for (let at = 0; at < records.length; at += BATCH_BYTES, offset += BATCH_RECORDS) {
        assert.equal(Number(records.readBigInt64BE(at)), offset);
      }
    }
  } finally {
    socket.destroy();
  }
  return bytesOfRecords(offset - fromOffset);
}

/** Downloads the same segments without a broker, and drops them unchecked. */
export async function download(store: ObjectStore, toOffset: number): Promise<number> {
  const parts: { readonly key: string; readonly range: ByteRange }[] = [];
  for await (const { key, sizeBytes } of listObjects(store, "")) {
    const name = parseObjectKey(key);
    if (name?.kind !== "log" || name.segment.startOffset >= toOffset) continue;
    for (let position = 0; position < sizeBytes; position += DOWNLOAD_BYTES) {
      parts.push({ key, range: { position, length: DOWNLOAD_BYTES } });
    }
  }
  const left = parts.values();
  let bytes = 0;
  const get = async (): Promise<void> => {
    const into = Buffer.alloc(DOWNLOAD_BYTES);
    for (const { key, range } of left) {
      const { length } = await store.get(key, { range, into });
      bytes += length;
    }
  };
  await Promise.all(Array.from({ length: DOWNLOADS_IN_FLIGHT }, get));
  return bytes;
}
