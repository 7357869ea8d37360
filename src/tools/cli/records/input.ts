import * as fs from "node:fs";
import { setImmediate } from "node:timers/promises";
import type { RawRecord } from "../../../libraries/client/producer/records/producer-record.ts";
import { asBuffer, decodeText, utf8Chunks } from "../../../common/core/text-encoding.ts";
import { unescapeText } from "../parsing/escapes.ts";
import { unreadable } from "../files/read-file.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { HeldRecords } from "./held-records.ts";
import { isChosenLine } from "./line-ranges.ts";
import { LineSplitter } from "./lines.ts";
import { isBlank, RecordMaker, type InputOptions, type MadeRecord } from "./record-maker.ts";

/** The records of an input, in runs: one per chunk of bytes, created while they are iterated. */
export type RecordRuns = AsyncIterable<Iterable<RawRecord>>;

/** The current position in the input, updated by the reader; an import reports it when it stops. */
export class InputPosition {
  /** The current file and the ones after it; empty for standard input. */
  files: readonly string[] = [];
  fileNumber = 1;
  /** Line of the last record; 0 before the first. */
  line = 0;
  /** Whether the input is a file, which can be read again. */
  isFile = false;
}

/** The first records of files, by the index of the file. */
export type HeldFiles = Map<number, HeldRecords>;

/** Reads the records of files, or of stdin without any. A file is read only after its `held` records. */
export async function* recordRunsIn(
  terminal: Pick<Terminal, "stdin">,
  files: readonly string[],
  options: InputOptions,
  position = new InputPosition(),
  held?: HeldFiles,
): AsyncGenerator<Iterable<RawRecord>> {
  const isRedirected = terminal.stdin instanceof fs.ReadStream;
  if (files.length === 0) {
    position.isFile = isRedirected;
    yield* runsOf(terminal.stdin, "stdin", options, position);
    return;
  }
  for (const [index, file] of files.entries()) {
    position.files = files.slice(index);
    position.fileNumber = index + 1;
    position.line = 0;
    const records = held?.get(index);
    position.isFile = records !== undefined || (file === "-" ? isRedirected : isPlainFile(file));
    for (const run of records?.take(position) ?? []) {
      yield run;
      // Responses and signals get their turn, as they do while a file is read.
      await setImmediate();
    }
    if (records?.isComplete === true) continue;
    const bytes = file === "-" ? terminal.stdin : fs.createReadStream(file);
    const firstLine = index === 0 ? options.fromLine : undefined;
    const own = {
      ...options,
      fromLine: records?.lastLine === undefined ? firstLine : records.lastLine + 1,
    };
    try {
      yield* runsOf(bytes, file === "-" ? "stdin" : file, own, position);
    } catch (thrown) {
      throw unreadable(file, thrown, `list its files: -l ${file}/a -l ${file}/b`);
    }
  }
}

/** A script may leave a pipe open without ever writing to it. */
const INPUT_WAIT_MS = 250;

/** Whether a file or a pipe on stdin has more than blanks. This uses stdin up. */
export async function hasInput({ stdin, platform }: Terminal): Promise<boolean> {
  if (stdin.isTTY === true) return false;
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const timer = platform.clock.setTimer(INPUT_WAIT_MS, () => resolve(false));
  // A file always ends, however slow its disk is.
  if (stdin instanceof fs.ReadStream) timer.cancel();
  for (const event of ["end", "error"]) stdin.on(event, () => resolve(false));
  stdin.on("data", (chunk: unknown) => isBlank(asBuffer(chunk)) || resolve(true));
  try {
    return await promise;
  } finally {
    timer.cancel();
    stdin.destroy();
  }
}

async function* runsOf(
  bytes: AsyncIterable<unknown>,
  name: string,
  options: InputOptions,
  position: InputPosition,
): AsyncGenerator<Iterable<MadeRecord>> {
  if (options.format === "whole") {
    const all = Buffer.concat(await Array.fromAsync(bytes, asBuffer));
    const isText = options.encodeValue !== undefined;
    const value = isText ? Buffer.from(decodeText(all, { name })) : all;
    yield [new RecordMaker(options).value(value)];
    return;
  }
  if (options.format === "csv") {
    const { csvRecordRuns } = await import("./csv/csv-records.ts");
    yield* csvRecordRuns(utf8Chunks(bytes, { name, remedy: CSV_REMEDY }), name, options, position);
    return;
  }
  const reader = new LineReader(name, options, position);
  const text = { name, remedy: LINES_REMEDY, allowsZeros: separatesWithZeros(options) };
  for await (const chunk of utf8Chunks(bytes, text)) yield reader.push(chunk);
  yield reader.end();
}

const CSV_REMEDY = 'save it as "CSV UTF-8"';
const LINES_REMEDY =
  "save it as UTF-8; moldau produce sends binary data with -f whole, or as valueBase64 with -f ndjson";

function separatesWithZeros({ delimiter, keySeparator, headers }: InputOptions): boolean {
  const separators = [delimiter, keySeparator, ...Object.values({ ...headers })];
  return separators.some((text = "") => unescapeText(text).includes("\0"));
}

const NOTHING = Buffer.alloc(0);

/** Turns the lines of one input into records. */
class LineReader {
  readonly #name: string;
  readonly #options: InputOptions;
  readonly #position: InputPosition;
  readonly #maker: RecordMaker;
  readonly #splitter: LineSplitter;
  readonly #fromLine: number;
  #line = 0;
  /** Empty lines of a file that only count if another line follows: editors add some at the end. */
  #blanks = 0;

  constructor(name: string, options: InputOptions, position: InputPosition) {
    const { delimiter } = options;
    const mark = delimiter === undefined ? undefined : Buffer.from(unescapeText(delimiter));
    this.#name = name;
    this.#options = options;
    this.#position = position;
    this.#maker = new RecordMaker(options);
    this.#splitter = new LineSplitter(mark);
    this.#fromLine = options.fromLine ?? 1;
  }

  push(chunk: Buffer): Generator<MadeRecord> {
    return this.#records(this.#splitter.push(chunk));
  }

  end(): Generator<MadeRecord> {
    return this.#records(this.#splitter.end());
  }

  *#records(lines: readonly Buffer[]): Generator<MadeRecord> {
    const isLines = this.#options.format === "lines";
    for (const line of lines) {
      this.#line++;
      if (this.#line < this.#fromLine) continue;
      if (line.length === 0 && isLines && this.#position.isFile) {
        this.#blanks++;
        continue;
      }
      for (; this.#blanks > 0; this.#blanks--) {
        const blank = this.#record(NOTHING, this.#line - this.#blanks);
        if (blank !== undefined) yield blank;
      }
      const record = this.#record(line, this.#line);
      if (record !== undefined) yield record;
    }
  }

  #record(content: Buffer, number: number): MadeRecord | undefined {
    if (!isChosenLine(this.#options.lines, number, this.#position.fileNumber)) return undefined;
    this.#position.line = number;
    const line = withoutMark(content);
    const where = `line ${number} of ${this.#name}`;
    if (this.#options.format !== "ndjson") return this.#maker.line(line, where);
    return isBlank(line) ? undefined : this.#maker.json(line, where);
  }
}

/** Concatenated files have a byte-order mark at the start of each. */
function withoutMark(line: Buffer): Buffer {
  const isMarked = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf;
  return isMarked ? line.subarray(3) : line;
}

/** At most this much of the input is checked before the first record is written: more would take too long. */
export const CHECKED_BYTES_MAX = 256 * 1024 * 1024;

/** Checked records are held up to this size. Later ones are read a second time. */
const HELD_BYTES_MAX = 256 * 1024 * 1024;

/**
 * Checks files before an import: reads them as {@link recordRunsIn} does and throws the same problems. Pipes are skipped,
 * because they can be read only once. Puts the records into `held`, so that they need not be parsed and encoded again.
 */
export async function checkFiles(
  files: readonly string[],
  options: InputOptions,
  limits: { readonly count: number; readonly check: RecordCheck; readonly heldBytesMax?: number },
  held: HeldFiles,
): Promise<void> {
  const position = new InputPosition();
  let { count: left, heldBytesMax: room = HELD_BYTES_MAX } = limits;
  let bytes = 0;
  for (const [index, file] of files.entries()) {
    if (file === "-" || !isPlainFile(file) || options.format === "whole") continue;
    position.files = files.slice(index);
    position.fileNumber = index + 1;
    const own = index === 0 ? options : { ...options, fromLine: undefined };
    position.isFile = true;
    const source = fs.createReadStream(file);
    const bytesRead = (): number => source.bytesRead - source.readableLength;
    const records = new HeldRecords(bytesRead);
    held.set(index, records);
    for await (const run of runsOf(source, file, own, position)) {
      for (const record of run) {
        limits.check(record, position);
        if (records.sizeBytes < room) records.add(record, position.line);
        if (--left <= 0) return;
      }
      if (bytes + bytesRead() >= CHECKED_BYTES_MAX) return;
    }
    bytes += source.bytesRead;
    room -= records.sizeBytes;
    records.isComplete = room > 0;
  }
}

/** Throws for a record that cannot be written. */
export type RecordCheck = (record: RawRecord, position: InputPosition) => void;

export function isPlainFile(file: string): boolean {
  try {
    return fs.statSync(file).isFile();
  } catch (thrown) {
    throw unreadable(file, thrown);
  }
}
