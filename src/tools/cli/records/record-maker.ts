import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import type { HeaderValue } from "../../../libraries/client/topics/headers.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { OffsetSpans } from "../../selection/offset-spans.ts";
import { unescapeText } from "../parsing/escapes.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { CsvOptions } from "./csv/csv-options.ts";
import { parseRecordJson } from "./parse-record-json.ts";
import { checkMilliseconds } from "./timestamps.ts";
import type { Encoder } from "./types.ts";

/** How to turn input into records. */
export interface InputOptions {
  readonly format: "lines" | "ndjson" | "csv" | "whole";
  readonly csv?: CsvOptions;
  /** The text after each record; undefined for a new line. */
  readonly delimiter?: string | undefined;
  readonly keySeparator?: string | undefined;
  /** Headers such as `a:1,b:2` before key and value, as in kafka-console-producer. */
  readonly headers?: HeaderSyntax | undefined;
  /** Parts that are the same for all records. */
  readonly fixed: FixedParts;
  readonly encodeKey?: Encoder | undefined;
  readonly encodeValue?: Encoder | undefined;
  readonly emptyIsNull: boolean;
  /** Keys, values and headers with this text become null. */
  readonly nullMarker?: string | undefined;
  /** A line without a separator is only a value, not an error. */
  readonly lenient: boolean;
  /** Also use the partition of an ndjson line that was consumed, which is where the record came from. */
  readonly keepPartitions?: boolean;
  /** Called for each ndjson line whose key is replaced by the key of all records. */
  readonly onKeyReplaced?: () => void;
  /** Skip the lines of the first file before this one. */
  readonly fromLine?: number | undefined;
  /** Skip all other lines. */
  readonly lines?: OffsetSpans | undefined;
}

/** Every line is a value. */
export const PLAIN_INPUT: InputOptions = {
  format: "lines",
  fixed: { key: undefined, partition: undefined, timestamp: undefined, headers: [] },
  emptyIsNull: false,
  lenient: false,
};

export interface HeaderSyntax {
  /** Between the headers and the rest. */
  readonly delimiter: string;
  /** Between headers. */
  readonly separator: string;
  /** Between name and value. */
  readonly keySeparator: string;
}

export interface FixedParts {
  readonly key: Buffer | null | undefined;
  readonly partition: number | undefined;
  readonly timestamp: number | undefined;
  readonly headers: readonly (readonly [name: string, value: HeaderValue])[];
}

/** A record of an input. */
export interface MadeRecord extends RawRecord {
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers?: FixedParts["headers"];
}

/** Creates records from lines. */
export class RecordMaker {
  readonly #options: InputOptions;
  readonly #separator: Buffer | undefined;
  readonly #null: Buffer | undefined;

  constructor(options: InputOptions) {
    this.#options = options;
    const { keySeparator, nullMarker } = options;
    this.#separator = keySeparator === undefined ? undefined : bytesOf(keySeparator);
    this.#null = nullMarker === undefined ? undefined : Buffer.from(nullMarker);
  }

  /** A record with only a value, and the key of all records. */
  value(bytes: Buffer): MadeRecord {
    const { fixed, encodeValue } = this.#options;
    return this.record(fixed.key ?? null, this.#part(bytes, encodeValue, "the value"), []);
  }

  /**
   * A record from a line: headers if there is a syntax for them, a key if there is a separator, and a value. `undefined`
   * for a blank line where a key is required.
   */
  line(bytes: Buffer, where: string): MadeRecord | undefined {
    const { headers: syntax, fixed, encodeKey, encodeValue, lenient } = this.#options;
    let rest = bytes;
    let headers: readonly (readonly [string, HeaderValue])[] = [];
    if (syntax !== undefined) {
      const [head, tail] = this.#split(rest, bytesOf(syntax.delimiter), where, "headers");
      headers = head === undefined ? [] : this.#headers(head, syntax, where);
      rest = tail;
    }
    if (this.#separator === undefined) {
      const value = this.#part(rest, encodeValue, where);
      return this.record(fixed.key ?? null, value, headers);
    }
    const at = rest.indexOf(this.#separator);
    if (at < 0 && !lenient && fixed.key === undefined) {
      if (isBlank(bytes)) return undefined;
      throw usageProblem(
        `${where} has no key: it does not contain "${this.#options.keySeparator}"`,
        "write key, separator, value; or remove -K for lines with only a value",
      );
    }
    // The key of a line takes precedence over that of all records.
    const key = at < 0 ? fixed.key : this.#part(rest.subarray(0, at), encodeKey, where);
    const value = at < 0 ? rest : rest.subarray(at + this.#separator.length);
    return this.record(key ?? null, this.#part(value, encodeValue, where), headers);
  }

  /** A record from a line of ndjson. */
  json(line: Buffer, where: string): MadeRecord {
    const { fixed, keepPartitions = false, encodeKey, encodeValue } = this.#options;
    const parsed = parseRecordJson(line.toString("utf8"), where, { encodeKey, encodeValue });
    const { key, value, headers, wasRead } = parsed;
    const timestamp = fixed.timestamp ?? parsed.timestamp;
    if (timestamp !== undefined && !wasRead) checkMilliseconds(timestamp, where);
    // The partition in another topic does not matter here, unless the option says so.
    const partition = wasRead && !keepPartitions ? undefined : parsed.partition;
    const pairs = headers.map((header) => [header.key, header.value] as const);
    if (key !== null && fixed.key?.equals(key) === false) this.#options.onKeyReplaced?.();
    const made = this.record(
      fixed.key === undefined ? this.#orNull(key) : fixed.key,
      this.#orNull(value),
      pairs,
    );
    return { ...made, timestamp, partition: fixed.partition ?? partition };
  }

  #orNull(bytes: Buffer | null): Buffer | null {
    if (bytes === null || (this.#options.emptyIsNull && bytes.length === 0)) return null;
    return this.#null?.equals(bytes) === true ? null : bytes;
  }

  /** A record from parts that are already encoded. */
  record(
    key: Buffer | null,
    value: Buffer | null,
    headers: readonly (readonly [string, HeaderValue])[],
  ): MadeRecord {
    const { fixed } = this.#options;
    const all = headers.length === 0 ? fixed.headers : [...headers, ...fixed.headers];
    return {
      key,
      value,
      partition: fixed.partition,
      timestamp: fixed.timestamp,
      ...(all.length === 0 ? {} : { headers: all }),
    };
  }

  #part(bytes: Buffer, encode: Encoder | undefined, where: string): Buffer | null {
    if (encode === undefined || this.#orNull(bytes) === null) return this.#orNull(bytes);
    try {
      return encode(bytes.toString("utf8"));
    } catch (thrown) {
      throw usageProblem(`${where}: ${messageOf(thrown)}`);
    }
  }

  #split(
    bytes: Buffer,
    mark: Buffer,
    where: string,
    what: string,
  ): readonly [head: Buffer | undefined, tail: Buffer] {
    const at = bytes.indexOf(mark);
    if (at >= 0) return [bytes.subarray(0, at), bytes.subarray(at + mark.length)];
    if (this.#options.lenient) return [undefined, bytes];
    throw usageProblem(`${where} has no ${what}: it does not contain "${mark.toString()}"`);
  }

  #headers(
    bytes: Buffer,
    syntax: HeaderSyntax,
    where: string,
  ): readonly (readonly [string, HeaderValue])[] {
    const text = bytes.toString("utf8");
    if (text === "" || text === this.#options.nullMarker) return [];
    return text.split(unescapeText(syntax.separator)).map((pair) => {
      const mark = unescapeText(syntax.keySeparator);
      const at = pair.indexOf(mark);
      if (at < 0 && this.#options.lenient) return [pair, null] as const;
      if (at < 0)
        throw usageProblem(`${where}: the header "${pair}" has no "${syntax.keySeparator}"`);
      const value = pair.slice(at + mark.length);
      return [pair.slice(0, at), value === this.#options.nullMarker ? null : value] as const;
    });
  }
}

function bytesOf(text: string): Buffer {
  return Buffer.from(unescapeText(text), "utf8");
}

const BLANKS: ReadonlySet<number> = new Set(Buffer.from(" \t\r\n"));

/** Whether a line has only white space. */
export function isBlank(line: Buffer): boolean {
  for (const byte of line) if (!BLANKS.has(byte)) return false;
  return true;
}
