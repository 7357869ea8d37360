import type {
  RawRecord,
  RecordMetadata,
} from "../../../libraries/client/producer/records/producer-record.ts";
import type { Producer } from "../../../libraries/client/producer/producer.ts";
import { RECORD_ERRORS } from "../../changes/copies/topic-writer.ts";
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
import { untilStopped } from "./stoppable.ts";
import { describeTopics } from "../../../libraries/client/admin/describe-topics.ts";
import { createTopics } from "../../../libraries/client/admin/topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { refusalOf } from "../../../libraries/client/errors.ts";
import { producerNeeds } from "../../../libraries/client/missing-permission.ts";
import {
  CopyRetention,
  type Copy,
} from "../../../libraries/client/producer/copying/copy-retention.ts";

/** Failures that are reported one by one; the others are only counted. */
const REPORTED_FAILURES_MAX = 5;

/** How to continue at a line of the first of these files, as text for the user. */
export type HowToContinue = (line: number, files: readonly string[]) => string;

export interface ImportOptions {
  readonly topic: string;
  readonly position: InputPosition;
  /** Records to send at most. */
  readonly count: number;
  readonly check: RecordCheck;
  readonly howToContinue: HowToContinue;
  /** Called with every record before it is sent. */
  readonly before?: ((record: RawRecord) => Promise<void>) | undefined;
  /** Called when a record is acknowledged. */
  readonly after?: ((metadata: RecordMetadata) => void) | undefined;
}

/** Sends the records of an input, and keeps track of the lines that were written. */
export class Import {
  sent = 0;
  failed = 0;
  /** The first few problems, by their messages. */
  readonly problems = new Map<string, Problem>();
  /** Why the import stopped before the end of the input, and how to continue. */
  stopped: Problem | undefined;
  readonly #options: ImportOptions;
  /** Why no more records can be written. */
  #fatal: Problem | undefined;
  /** Records handed to the producer. */
  #taken = 0;
  #lastTaken: Position = { record: 0, line: 0, files: [] };
  #firstFailed: Position | undefined;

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
    try {
      await this.#sendAll(producer, untilStopped(terminal, runs, stop), stop);
      // A stopped stream is complete as far as it goes; the rest of a file can still be sent.
      if (stop.aborted && position.isFile) cause = new Problem("MLD3006", "stopped");
    } catch (thrown) {
      cause = thrown;
    } finally {
      await producer.close();
    }
    cause ??= position.isFile ? this.#fatal : undefined;
    if (cause === undefined) return;
    if (this.sent === 0 && this.failed === 0) throw cause;
    this.stopped = this.#stoppedBy(cause);
  }

  async #sendAll(producer: Producer, runs: RecordRuns, stop: AbortSignal): Promise<void> {
    const { position, check, before } = this.#options;
    let left = this.#options.count;
    for await (const run of runs) {
      for (const record of run) {
        if (stop.aborted || (this.#fatal !== undefined && position.isFile)) return;
        check(record, position);
        await before?.(record);
        await producer.ready();
        this.#send(producer, record);
        if (--left <= 0) return;
      }
    }
  }

  #send(producer: Producer, record: RawRecord): void {
    const { topic, after, position } = this.#options;
    const at = { record: ++this.#taken, line: position.line, files: position.files };
    this.#lastTaken = at;
    producer.send(topic, record).then(
      (metadata) => {
        this.sent++;
        after?.(metadata);
      },
      (thrown: unknown) => this.#fail(thrown, at),
    );
  }

  #fail(thrown: unknown, at: Position): void {
    this.failed++;
    const problem = problemOf(thrown);
    const { code, message, remedy, exitCode } = problem;
    if (!RECORD_ERRORS.has(code)) {
      this.#fatal ??= problem;
      if (at.record < (this.#firstFailed?.record ?? Infinity)) this.#firstFailed = at;
      // Reported once, as the reason why the import stopped.
      if (this.#options.position.isFile) return;
    }
    if (this.problems.size >= REPORTED_FAILURES_MAX || this.problems.has(message)) return;
    const where = at.line === 0 ? "" : `${lineOf(at)}: `;
    const located = new Problem(code, `${where}${message}`, { remedy, exitCode, cause: thrown });
    this.problems.set(message, located);
  }

  #stoppedBy(cause: unknown): Problem {
    const { position, howToContinue } = this.#options;
    const { code, message, remedy, exitCode } = problemOf(cause);
    const written = `${countText(this.sent, "record")} ${this.sent === 1 ? "is" : "are"} written`;
    const failed = this.failed === 0 ? "" : `, ${this.failed} failed`;
    const next = this.#firstFailed ?? this.#afterLast();
    const from = position.line === 0 ? undefined : howToContinue(next.line, next.files);
    // Partitions fail independently: others may have written records after the first failure.
    const twice = this.#firstFailed === undefined ? 0 : this.#taken - next.record + 1 - this.failed;
    const again =
      twice <= 0 ? "" : ` (${countText(twice, "record")} after it will be written twice)`;
    // A command can be pasted only if nothing follows it.
    const endsInCommand = remedy !== undefined && finalCommand(remedy) !== undefined;
    const later = endsInCommand && from !== undefined ? `; after the fix, ${from}${again}` : "";
    return new Problem(code, `${message}; ${written}${failed}${later}`, {
      remedy: endsInCommand
        ? remedy
        : `${[remedy, from].filter((part) => part !== undefined).join("; then ")}${again}`,
      exitCode: this.sent === 0 ? exitCode : ExitCode.partial,
      cause,
    });
  }

  /** The line that could not be sent, or the one after the last. */
  #afterLast(): Position {
    const { line, files } = this.#options.position;
    const last = this.#lastTaken;
    const isSent = last.line === line && last.files === files;
    return { record: this.#taken + 1, line: isSent ? line + 1 : line, files };
  }
}

/** The position of a record in the input. */
interface Position {
  /** Number of the record among all that were sent. */
  readonly record: number;
  readonly line: number;
  /** The file of the line, and the files after it. */
  readonly files: readonly string[];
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
