import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { crc32c } from "@node-rs/crc32";

/**
 * The few requests that the load generator needs, encoded by hand: with Moldau's codec it would share the codec's
 * mistakes.
 */
const apiKeys = { produce: 0, fetch: 1, metadata: 3, offsetFetch: 9, createTopics: 19 } as const;

function text(value: string): Buffer {
  const bytes = Buffer.from(value);
  const out = Buffer.alloc(2 + bytes.length);
  out.writeInt16BE(bytes.length);
  bytes.copy(out, 2);
  return out;
}

function int8(value: number): Buffer {
  return Buffer.from([value & 0xff]);
}

function int16(value: number): Buffer {
  const out = Buffer.alloc(2);
  out.writeInt16BE(value);
  return out;
}

function int32(value: number): Buffer {
  const out = Buffer.alloc(4);
  out.writeInt32BE(value);
  return out;
}

function int64(value: number): Buffer {
  const out = Buffer.alloc(8);
  out.writeBigInt64BE(BigInt(value));
  return out;
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let left = (value << 1) ^ (value >> 31);
  while ((left & ~0x7f) !== 0) {
    bytes.push((left & 0x7f) | 0x80);
    left >>>= 7;
  }
  bytes.push(left);
  return Buffer.from(bytes);
}

/** A record batch of format v2 without compression, with these values and no keys. */
export function recordBatch(values: readonly Buffer[], nowMs = Date.now()): Buffer {
  const records = values.map((value, index) => {
    const body = Buffer.concat([
      int8(0),
      varint(0),
      varint(index),
      varint(-1),
      varint(value.length),
      value,
      varint(0),
    ]);
    return Buffer.concat([varint(body.length), body]);
  });
  const afterCrc = Buffer.concat([
    int16(0),
    int32(values.length - 1),
    int64(nowMs),
    int64(nowMs),
    int64(-1),
    int16(-1),
    int32(-1),
    int32(values.length),
    ...records,
  ]);
  const crc = Buffer.alloc(4);
  crc.writeUInt32BE(crc32c(afterCrc));
  const afterLength = Buffer.concat([int32(-1), int8(2), crc, afterCrc]);
  return Buffer.concat([int64(0), int32(afterLength.length), afterLength]);
}

/** Produce v3, acks as given, to these partitions of one topic. */
export function produceRequest(
  topic: string,
  acks: number,
  partitions: readonly (readonly [number, Buffer])[],
): Buffer {
  const head = [int16(-1), int16(acks), int32(30_000), int32(1), text(topic)];
  const body = partitions.flatMap(([partition, batch]) => [
    int32(partition),
    int32(batch.length),
    batch,
  ]);
  return request(apiKeys.produce, 3, Buffer.concat([...head, int32(partitions.length), ...body]));
}

/** The error codes of a Produce v3 response, and the first base offset. */
export function produceErrors(response: Buffer): { readonly errors: number[]; offset: number } {
  const errors: number[] = [];
  let offset = -1;
  let at = 8;
  for (let topics = response.readInt32BE(4); topics > 0; topics -= 1) {
    at += 2 + response.readInt16BE(at);
    const partitions = response.readInt32BE(at);
    at += 4;
    for (let left = partitions; left > 0; left -= 1) {
      errors.push(response.readInt16BE(at + 4));
      if (errors.length === 1) offset = Number(response.readBigInt64BE(at + 6));
      at += 4 + 2 + 8 + 8;
    }
  }
  return { errors, offset };
}

/** Fetch v4 of one partition, or of several. They have one offset, or one each. */
export function fetchRequest(
  topic: string,
  wanted: number | readonly number[],
  offset: number | readonly number[],
  limits: {
    readonly maxWaitMs: number;
    readonly maxBytes: number;
    readonly partitionMaxBytes?: number;
  },
): Buffer {
  const { partitionMaxBytes = limits.maxBytes } = limits;
  const partitions = [wanted].flat();
  const body = Buffer.concat([
    int32(-1),
    int32(limits.maxWaitMs),
    int32(1),
    int32(limits.maxBytes),
    int8(0),
    int32(1),
    text(topic),
    int32(partitions.length),
    ...partitions.flatMap((partition, index) => [
      int32(partition),
      int64(typeof offset === "number" ? offset : offset[index]!),
      int32(partitionMaxBytes),
    ]),
  ]);
  return request(apiKeys.fetch, 4, body);
}

/** The partitions of a Fetch v4 response for one topic, with their error codes. */
export function fetchedRecords(
  response: Buffer,
): { readonly partition: number; readonly error: number; readonly records: Buffer }[] {
  let at = 4 + 4 + 4;
  at += 2 + response.readInt16BE(at) + 4;
  return Array.from({ length: response.readInt32BE(at - 4) }, () => {
    const [partition, error] = [response.readInt32BE(at), response.readInt16BE(at + 4)];
    at += 4 + 2 + 8 + 8;
    at += 4 + Math.max(response.readInt32BE(at), 0) * 16;
    const length = Math.max(response.readInt32BE(at), 0);
    at += 4 + length;
    return { partition, error, records: response.subarray(at - length, at) };
  });
}

/** The size of the complete batches, and the offset after the last one. */
export function wholeBatches(records: Buffer): { bytes: number; endOffset: number | undefined } {
  let [bytes, last] = [0, -1];
  while (bytes + 61 <= records.length) {
    const size = 12 + records.readInt32BE(bytes + 8);
    if (bytes + size > records.length) break;
    last = bytes;
    bytes += size;
  }
  if (last < 0) return { bytes, endOffset: undefined };
  const endOffset = Number(records.readBigInt64BE(last)) + records.readInt32BE(last + 23) + 1;
  return { bytes, endOffset };
}

/** Reads to the end, with one fetch at a time and the sizes of Kafka's Java client. It copies nothing, and resolves with the bytes. */
export async function readTopic(
  port: number,
  topic: string,
  partitions: readonly number[],
): Promise<number> {
  const limits = { maxWaitMs: 0, maxBytes: 50 << 20, partitionMaxBytes: 1 << 20 };
  const memory = Buffer.allocUnsafeSlow((partitions.length + 1) * limits.partitionMaxBytes);
  const offsets = partitions.map(() => 0);
  let [filled, bytes] = [0, 0];
  const callback = (length: number): boolean => {
    filled += length;
    if (filled >= 4 && filled === 4 + memory.readInt32BE(0)) {
      filled = 0;
      socket.emit("response");
    }
    return true;
  };
  const onread = { buffer: () => memory.subarray(filled), callback };
  const socket = connect({ host: "127.0.0.1", port, noDelay: true, onread });
  for (let before = -1; bytes > before;) {
    before = bytes;
    socket.write(fetchRequest(topic, partitions, offsets, limits));
    await once(socket, "response");
    for (const { partition, error, records } of fetchedRecords(memory.subarray(4))) {
      if (error !== 0) throw new Error(`fetching ${topic}: error ${error}`);
      const whole = wholeBatches(records);
      bytes += whole.bytes;
      if (whole.endOffset !== undefined) offsets[partitions.indexOf(partition)] = whole.endOffset;
    }
  }
  socket.destroy();
  return bytes;
}

/** OffsetFetch v1 of one partition. */
export function offsetFetchRequest(group: string, topic: string, partition: number): Buffer {
  const body = [text(group), int32(1), text(topic), int32(1), int32(partition)];
  return request(apiKeys.offsetFetch, 1, Buffer.concat(body));
}

/** The offset in an OffsetFetch v1 response for one partition; -1 with an error. */
export function committedOffsetIn(response: Buffer): number {
  const name = response.readInt16BE(4 + 4);
  return Number(response.readBigInt64BE(4 + 4 + 2 + name + 4 + 4));
}

/** CreateTopics v2 of one topic. */
export function createTopicRequest(topic: string, partitions: number): Buffer {
  const one = [text(topic), int32(partitions), int16(1), int32(0), int32(0)];
  return request(
    apiKeys.createTopics,
    2,
    Buffer.concat([int32(1), ...one, int32(30_000), int8(0)]),
  );
}

/** The error code of a CreateTopics v2 response. */
export function createTopicError(response: Buffer): number {
  const name = response.readInt16BE(4 + 4 + 4);
  return response.readInt16BE(4 + 4 + 4 + 2 + name);
}

/** Metadata v4 of one topic; creates it if it does not exist. */
export function metadataRequest(topic: string): Buffer {
  return request(apiKeys.metadata, 4, Buffer.concat([int32(1), text(topic), int8(1)]));
}

/** The number of partitions with a leader; 0 if the topic has an error. */
export function leadersIn(response: Buffer): number {
  let at = 4 + 4;
  const skipText = (): void => {
    at += 2 + Math.max(response.readInt16BE(at), 0);
  };
  let brokers = response.readInt32BE(at);
  at += 4;
  for (; brokers > 0; brokers -= 1) {
    at += 4;
    skipText();
    at += 4;
    skipText();
  }
  skipText();
  at += 4 + 4;
  if (response.readInt16BE(at) !== 0) return 0;
  at += 2;
  skipText();
  at += 1;
  let partitions = response.readInt32BE(at);
  at += 4;
  let leaders = 0;
  for (; partitions > 0; partitions -= 1) {
    if (response.readInt16BE(at) === 0 && response.readInt32BE(at + 6) >= 0) leaders += 1;
    at += 2 + 4 + 4;
    at += 4 + response.readInt32BE(at) * 4;
    at += 4 + response.readInt32BE(at) * 4;
  }
  return leaders;
}

/** Frame, header v1 with correlation id 0 and client id "bench", body. */
function request(key: number, version: number, body: Buffer): Buffer {
  const head = Buffer.concat([int16(key), int16(version), int32(0), text("bench")]);
  return Buffer.concat([int32(head.length + body.length), head, body]);
}

type Waiting = readonly [(response: Buffer) => void, (error: Error) => void];

/** One connection. Responses arrive in the order of the requests. */
export class WireConnection {
  readonly #socket: Socket;
  readonly #waiting: Waiting[] = [];
  #chunks: Buffer[] = [];
  #received = 0;
  #wanted = 4;
  #error: Error | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#take(chunk));
    socket.on("error", (error) => this.#fail(error));
    socket.on("close", () => this.#fail(new Error("the connection was closed")));
  }

  /** With `ca`, the certificate of an authority, the connection uses TLS. */
  static open(port: number, ca?: Buffer): Promise<WireConnection> {
    return new Promise((resolve, reject) => {
      const address = { host: "127.0.0.1", port };
      const socket: Socket = ca === undefined ? connect(address) : connectTls({ ...address, ca });
      socket.once("error", reject);
      socket.once(ca === undefined ? "connect" : "secureConnect", () => {
        socket.off("error", reject);
        resolve(new WireConnection(socket));
      });
    });
  }

  /** Sends a request; resolves with the response without its length. */
  send(frame: Buffer): Promise<Buffer> {
    const answer = new Promise<Buffer>((resolve, reject) => {
      if (this.#error !== undefined) {
        reject(this.#error);
        return;
      }
      this.#waiting.push([resolve, reject]);
      this.#socket.write(frame);
    });
    // When the connection fails, only the first of several requests in flight is awaited.
    answer.catch(() => undefined);
    return answer;
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(chunk: Buffer): void {
    this.#chunks.push(chunk);
    this.#received += chunk.length;
    if (this.#received < this.#wanted) return;
    let bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks);
    while (bytes.length >= 4) {
      const end = 4 + bytes.readInt32BE(0);
      if (bytes.length < end) {
        this.#wanted = end;
        break;
      }
      this.#wanted = 4;
      this.#waiting.shift()?.[0](bytes.subarray(4, end));
      bytes = bytes.subarray(end);
    }
    this.#chunks = bytes.length === 0 ? [] : [bytes];
    this.#received = bytes.length;
  }

  #fail(error: Error): void {
    this.#error ??= error;
    for (const [, reject] of this.#waiting.splice(0)) reject(this.#error);
  }
}
