import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import type { Producer } from "../../../libraries/client/producer/producer.ts";
import { refusedBytes } from "../../../libraries/client/producer/records/producer-error.ts";
import { RECORD_ERRORS, REFUSALS_MAX } from "../../changes/copies/topic-writer.ts";
import { cutSpans, joinSpans, type OffsetSpans } from "../../selection/offset-spans.ts";
import { linesText } from "./line-ranges.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { finalCommand } from "../../../common/core/shell-word.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { Problem, problemOf, usageProblem } from "../terminal/problem.ts";
import type { Terminal } from "../terminal/terminal.ts";
import {
  CHECKED_BYTES_MAX,
  type InputPosition,
  type RecordCheck,
  type RecordRuns,
} from "./input.ts";
import type { InputOptions } from "./record-maker.ts";
import { untilStopped } from "./stoppable.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { createTopics } from "../../../libraries/client/calls/topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { refusalOf } from "../../../libraries/client/errors/errors.ts";
import { producerNeeds } from "../../../libraries/client/errors/missing-permission.ts";
import {
  CopyRetention,
  type Copy,
} from "../../../libraries/client/producer/copying/copy-retention.ts";

export interface ImportOptions {
  readonly topic: string;
  readonly position: InputPosition;
  /** Records to send at most. */
  readonly count: number;
  readonly check: RecordCheck;
  /** The lines that the user has chosen. */
  readonly given: Pick<InputOptions, "lines" | "fromLine">;
  /** How to send only some lines, for a command without `--lines`. */
  readonly howToSend?: ((ranges: string) => string) | undefined;
  /** Called with every record before it is sent. */
  readonly before?: ((record: RawRecord) => Promise<void>) | undefined;
  /** Called when a record is acknowledged. */
  readonly after?: ((metadata: RecordMetadata) => void) | undefined;
}

/** Sends the records of an input, and keeps track of the lines that were written. */
export class Import {
  sent = 0;
  failed = 0;
  /** Why not all records are written, and how to send the others. */
  problem: Problem | undefined;
  readonly #options: ImportOptions;
  /** For each code, the error of the largest record, because its remedy serves the others too. */
  readonly #errors = new Map<string, { readonly error: unknown; readonly at: Position }>();
  /** The lines of records that have failed one after the other, and the last of these records. */
  readonly #unwritten: { partition: number; from: number; until: number; record: number }[] = [];
  /** The rest of a file is not sent, because it would fail too. */
  #isHalted = false;
  /** The last record that was handed to the producer. */
  #last: Position = { record: 0, line: 0, files: [], fileNumber: 1 };

  constructor(options: ImportOptions) {
    this.#options = options;
  }

  /** Sends records until the end of the input or an error, and closes the producer. */
  async run(
    terminal: Terminal,
    producer: Producer,
    runs: RecordRuns,
    stop: AbortSignal,
  ): Promise<void> {
    const { position } = this.#options;
    let cause: unknown;
    let isAllSent = false;
    try {
      isAllSent = await this.#sendAll(producer, untilStopped(terminal, runs, stop), stop);
      // A stopped stream is complete as far as it goes; the rest of a file can still be sent.
      if (stop.aborted && position.isFile) cause = new Problem("MLD3006", "stopped");
    } catch (thrown) {
      cause = thrown;
    } finally {
      await producer.close();
    }
    if (cause === undefined && this.failed === 0) return;
    if (this.#last.record === 0) throw cause;
    this.problem = this.#problemOf(cause, cause !== undefined || (position.isFile && !isAllSent));
  }

  /** Returns false if it has left records out. */
  async #sendAll(producer: Producer, runs: RecordRuns, stop: AbortSignal): Promise<boolean> {
    const { position, check, before } = this.#options;
    let left = this.#options.count;
    for await (const run of runs) {
      for (const record of run) {
        if (stop.aborted || (this.#isHalted && position.isFile)) return false;
        check(record, position);
        await before?.(record);
        await producer.ready();
        this.#send(producer, record);
        if (--left <= 0) return true;
      }
    }
    return true;
  }

  #send(producer: Producer, record: RawRecord): void {
    const { topic, after, position } = this.#options;
    const { line, files, fileNumber } = position;
    const at = (this.#last = { record: this.#last.record + 1, line, files, fileNumber });
    producer.send(topic, record).then(
      (metadata) => {
        this.sent++;
        after?.(metadata);
      },
      (thrown: unknown) => this.#fail(thrown, at),
    );
  }

  #fail(error: unknown, at: Position): void {
    const { code } = problemOf(error);
    if (++this.failed >= REFUSALS_MAX || !RECORD_ERRORS.has(code)) this.#isHalted = true;
    const known = this.#errors.get(code);
    if (known === undefined || refusedBytes(error) > refusedBytes(known.error))
      this.#errors.set(code, { error, at });
    // Arguments and whole files have no lines, so they are counted.
    const [partition, from] = at.line === 0 ? [1, at.record] : [at.fileNumber, at.line];
    const span = { partition, from, until: from + 1, record: at.record };
    const before = this.#unwritten.at(-1);
    if (before?.partition !== partition || before.record !== at.record - 1)
      this.#unwritten.push(span);
    else Object.assign(before, span, { from: before.from });
  }

  #problemOf(cause: unknown, hasUnsent: boolean): Problem {
    const problems = cause === undefined ? [] : [problemOf(cause)];
    for (const [code, { error, at }] of this.#errors) {
      const problem = problemOf(error);
      const where = at.line === 0 || !RECORD_ERRORS.has(code) ? "" : `${lineOf(at)}: `;
      problems.push(new Problem(code, where + problem.message, problem));
    }
    const blamed = problems.find((one) => !RECORD_ERRORS.has(one.code)) ?? problems[0]!;
    const { code, remedy } = blamed;
    const written = `${countText(this.sent, "record")} ${this.sent === 1 ? "is" : "are"} written`;
    const parts = problems.map(({ message }) => message);
    parts.push(this.failed === 0 ? written : `${written}, ${this.failed} failed`);
    if (this.sent === 0) return new Problem(code, parts.join("; "), blamed);
    const again = this.#howToContinue(hasUnsent);
    // A command can be pasted only if nothing follows it.
    const endsInCommand = remedy !== undefined && finalCommand(remedy) !== undefined;
    if (endsInCommand) parts.push(`after the fix, ${again}`);
    return new Problem(code, parts.join("; "), {
      remedy: endsInCommand ? remedy : [remedy, again].filter(Boolean).join("; then "),
      exitCode: ExitCode.partial,
      cause: blamed.cause,
    });
  }

  #howToContinue(hasUnsent: boolean): string {
    const { given, count, howToSend } = this.#options;
    const ranges = linesText(this.#rest(hasUnsent));
    if (this.#last.line === 0) return `send only the values that are not written: ${ranges}`;
    const only = "send only the lines that are not written";
    if (howToSend !== undefined) return `${only}: ${howToSend(ranges)}`;
    const limit = count === Infinity ? "" : ` --count ${count - this.sent}`;
    const old = given.fromLine === undefined ? given.lines && "--lines" : "--from-line";
    const replaced = old === undefined ? "" : `without your ${old}, and `;
    return `${only}: repeat the command ${replaced}with --lines ${ranges}${limit}`;
  }

  /** The lines that have failed or were not sent. */
  #rest(hasUnsent: boolean): OffsetSpans {
    const { position, given } = this.#options;
    const { record, line, fileNumber } = this.#last;
    const isSent = line === position.line && fileNumber === position.fileNumber;
    const [first, next, files] =
      line === 0
        ? [1, record + 1, 1]
        : [position.fileNumber, position.line + Number(isSent), position.files.length || 1];
    const unsent = Array.from({ length: hasUnsent ? files : 0 }, (_, index) => ({
      partition: first + index,
      from: (index === 0 && next) || 1,
      until: Infinity,
    }));
    const spans = [...this.#unwritten, ...unsent];
    return given.lines === undefined ? joinSpans(spans) : cutSpans(given.lines, spans);
  }
}

/** The position of a record in the input. */
interface Position extends Pick<InputPosition, "line" | "files" | "fileNumber"> {
  /** Number of the record among all that were sent. */
  readonly record: number;
}

/** The records of an input, each of them checked. */
export async function* checkedRecords(
  input: { readonly runs: RecordRuns; readonly position: InputPosition; readonly count: number },
  check: RecordCheck,
  before?: (record: RawRecord) => Promise<void>,
): AsyncGenerator<RawRecord> {
  let left = input.count;
  for await (const run of input.runs) {
    for (const record of run) {
      check(record, input.position);
      await before?.(record);
      yield record;
      if (--left <= 0) return;
    }
  }
}

/** Adds to a problem that no record was written. */
export function nothingWritten(thrown: unknown): Problem {
  const { code, message, remedy, exitCode } = problemOf(thrown);
  return new Problem(code, `${message}; nothing was written`, { remedy, exitCode, cause: thrown });
}

function lineOf({ files: [file], line }: Pick<Position, "line" | "files">): string {
  return `line ${line} of ${file === undefined || file === "-" ? "stdin" : file}`;
}

/** Refuses records for a partition that the topic does not have: a line can come from another topic. */
function partitionCheck(topic: string, count: number): RecordCheck {
  return ({ partition }, position) => {
    if (partition === undefined || partition < count) return;
    const where = position.line === 0 ? "" : `${lineOf(position)}: `;
    throw usageProblem(
      `${where}${topic} has no partition ${partition}`,
      `it has partitions 0 to ${count - 1}`,
    );
  };
}

/** Finds or creates the topic, and returns the check for its records. A dry run creates nothing. */
export async function prepareTopic(
  cluster: Cluster,
  topic: string,
  {
    create = false,
    "dry-run": isDryRun = false,
  }: { readonly create?: boolean; readonly "dry-run"?: boolean },
): Promise<RecordCheck> {
  const refuse = (thrown: unknown): never => {
    throw refusalOf({ needs: producerNeeds(create) }, thrown);
  };
  const [described] = create ? await describeTopics(cluster, [topic]) : [];
  if (described?.error?.code === "UNKNOWN_TOPIC_OR_PARTITION") {
    if (isDryRun) return () => undefined;
    // Brokers may not create topics automatically, but only they know the settings of an internal one.
    const [made] = topic.startsWith("__") ? [] : await createTopics(cluster, [{ name: topic }]);
    if (made?.error !== undefined && made.error.code !== "TOPIC_ALREADY_EXISTS") refuse(made.error);
  }
  const { partitions } = await cluster.topic(topic, { create: create && !isDryRun }).catch(refuse);
  return partitionCheck(topic, partitions.length);
}

/** As {@link prepareTopic}, for records that have timestamps of their own. */
export async function prepareImport(
  cluster: Cluster,
  copy: Copy,
  options: Parameters<typeof prepareTopic>[2],
): Promise<{ readonly check: RecordCheck; readonly retention: CopyRetention }> {
  const checkPartition = await prepareTopic(cluster, copy.target, options);
  const retention = await CopyRetention.of(cluster, copy);
  const check: RecordCheck = (record, position) => {
    checkPartition(record, position);
    retention.check(record);
  };
  return { check, retention };
}

/** Reads the start of a file, and as much more as the retention needs, before the first record is written. */
export async function checkAhead(
  records: AsyncIterable<RawRecord>,
  retention: CopyRetention,
): Promise<void> {
  let bytes = 0;
  try {
    for await (const record of records) {
      retention.preview(record);
      bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
      if (bytes >= CHECKED_BYTES_MAX && !retention.needsPreview) break;
    }
    retention.endPreview();
  } catch (thrown) {
    throw nothingWritten(thrown);
  }
}
