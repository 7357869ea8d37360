import { MoldauError } from "../../../common/core/errors.ts";
import { varintBytes } from "../../../common/core/varint.ts";
import { recordBytesMax, type NewField } from "../../../common/records/build.ts";
import type { Output, OutputList, UpdatedRow, ProcessorHost } from "./contract.ts";
import { PackedOutputs } from "./packed-outputs.ts";

/** The outputs of a task since its last commit. */
export class Outputs {
  bytes = 0;
  readonly #host: ProcessorHost;
  #list = new PackedOutputs();
  /** The outputs that a later one may replace: their rows, and their indexes in the list. */
  #rows: UpdatedRow[] = [];
  #indexes: number[] = [];
  #markedRows = 0;
  #markedBytes = 0;
  /** The last topic and its limits, because most outputs go to the same topic as the previous one. */
  #limitTopic: string | undefined;
  #limitBytes = 0;
  #expiredBeforeMs = -Infinity;
  #expired: Set<string> | undefined;

  constructor(host: ProcessorHost) {
    this.#host = host;
  }

  fits(output: Output): boolean {
    const { key, value, headers } = output;
    return (
      estimateRecordBytes(fieldSize(key), fieldSize(value), headers) <=
      this.#recordBytesLimit(output)
    );
  }

  /** Refuses an output that the broker would refuse, because it would fail every retry of the transaction. */
  add(output: Output, row?: UpdatedRow): void {
    this.#host.checkOutput?.(output);
    const limit = this.#recordBytesLimit(output);
    if (output.timestamp < this.#expiredBeforeMs) (this.#expired ??= new Set()).add(output.topic);
    const list = this.#list;
    // Strings are measured by writing them.
    list.push(output);
    const bytes = estimateRecordBytes(list.keyBytes, list.valueBytes, output.headers);
    if (bytes > limit) {
      list.pop();
      throw new MoldauError(
        `a record for "${output.topic}" has ${bytes} bytes, but the limit is ${limit}`,
        {
          code: "MESSAGE_TOO_LARGE",
          remedy: "Make the value smaller, or raise max.message.bytes of the topic.",
        },
      );
    }
    this.bytes += bytes;
    if (row === undefined) return;
    this.#rows.push(row);
    this.#indexes.push(list.length - 1);
  }

  mark(): void {
    this.#list.mark();
    this.#markedRows = this.#rows.length;
    this.#markedBytes = this.bytes;
  }

  undo(): void {
    this.#list.undo();
    this.#rows.length = this.#indexes.length = this.#markedRows;
    this.bytes = this.#markedBytes;
  }

  take(): OutputList {
    const [list, rows, indexes] = [this.#list, this.#rows, this.#indexes];
    this.#list = new PackedOutputs();
    this.#rows = [];
    this.#indexes = [];
    this.bytes = 0;
    this.#limitTopic = undefined;
    const expired = this.#expired;
    this.#expired = undefined;
    const seen = new SeenRows();
    const replaced = new Uint8Array(list.length);
    let { length } = list;
    for (let at = rows.length - 1; at >= 0; at--) {
      if (seen.add(rows[at]!)) continue;
      replaced[indexes[at]!] = 1;
      length--;
    }
    return {
      length,
      expired,
      [Symbol.iterator]: () => list.without(replaced),
      release: () => list.release(),
    };
  }

  #recordBytesLimit({ topic }: Output): number {
    if (topic !== this.#limitTopic) {
      this.#limitTopic = topic;
      this.#limitBytes = this.#host.recordBytesMax?.(topic) ?? Infinity;
      this.#expiredBeforeMs =
        this.#host.clock.nowMs() - (this.#host.retentionMsOf?.(topic) ?? Infinity);
    }
    return this.#limitBytes;
  }
}

/** A set of rows. It concatenates no strings, because the result would be copied and hashed for each record. */
class SeenRows {
  readonly #sinks = new Map<string, Map<string | null, string | Set<string>>>();

  /** Returns whether the row is new. */
  add({ sink, key, slot }: UpdatedRow): boolean {
    let keys = this.#sinks.get(sink);
    if (keys === undefined) this.#sinks.set(sink, (keys = new Map()));
    const slots = keys.get(key);
    if (slots === slot) return false;
    if (typeof slots === "object") return slots.size < slots.add(slot).size;
    keys.set(key, slots === undefined ? slot : new Set<string>().add(slots).add(slot));
    return true;
  }
}

function estimateRecordBytes(
  keyBytes: number,
  valueBytes: number,
  headers: Output["headers"],
): number {
  return (
    recordBytesMax(null, null, headers) +
    extraBytesOverNull(keyBytes) +
    extraBytesOverNull(valueBytes)
  );
}

/** The size of a field, or -1 for null. */
function fieldSize(field: NewField): number {
  return field === null ? -1 : Buffer.byteLength(field);
}

function extraBytesOverNull(fieldBytes: number): number {
  return fieldBytes < 0 ? 0 : fieldBytes + varintBytes(fieldBytes) - 1;
}
