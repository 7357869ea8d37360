import type { OffsetPlace } from "../client/calls/offsets.ts";
import { valueOf } from "../client/calls/outcome.ts";
import type { TopicMetadata } from "../client/cluster/cluster.ts";
import type { StartPlace } from "../client/consumer/consumer-options.ts";
import type { Consumer } from "../client/consumer/consumer.ts";
import { brokerError, throwOnError } from "../client/errors/errors.ts";
import type { Kafka } from "../client/kafka.ts";
import { CONSUMER_NEEDS } from "../client/errors/missing-permission.ts";
import { KIB, MIB } from "../client/options/kinds.ts";
import type { ConsumerRecord } from "../client/reading/consumer-record.ts";
import { missingTopicRemedy } from "../client/errors/create-command.ts";
import type { AnyTopic } from "../client/topics/topic.ts";
import { MoldauError } from "../../common/core/errors.ts";
import type { TopicPartition } from "../../common/core/topic-partition.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import { sleep, untilAborted } from "../../common/platform/waiting.ts";
import type { RowDecoder } from "./row-decoder.ts";
import { Rows, type Row } from "./rows.ts";
import { ALL } from "./selection.ts";
import { named, type Permission } from "../client/errors/permissions.ts";

const PROBE_EVERY_MS = 1_000;
/** A probe begins this long after the viewer that has asked for it, so that further viewers share it. */
const PROBE_DELAY_MS = 20;
const PROBE_TIMEOUT_MS = 5_000;
/** While the consumer is behind, a further probe replaces the newest one. */
const PROBES_MAX = 16;
/** After a longer outage, compaction may have removed tombstones that the consumer has not read. */
const OUTAGE_MS_MAX = 3_600_000;
/** Markers move a position without ending a poll, so polls are short while a probe waits. */
const PROBE_POLL_MS = 25;
/** Pages get changes every 100 ms, so a fetch for each record would only cost CPU time. */
const FETCHES = { fetchWaitMs: 100, fetchMinBytes: 64 * KIB, prefetchMaxBytes: 16 * MIB };

/** The bounds of all partitions, which were requested at `startMs`. */
interface Probe {
  readonly startMs: number;
  readonly bounds: readonly (TopicPartition & { readonly first: number; readonly end: number })[];
}

export interface ReadingPlan {
  readonly kafka: Kafka;
  readonly topic: AnyTopic;
  readonly decoder: RowDecoder;
  readonly keepMs: number | undefined;
  readonly maxBytes: number;
  /** The rows have everything that was committed before this monotonic time. */
  readonly onCurrent: (rows: Rows, asOfMs: number) => void;
  /** The rows have changed, and fit into `maxBytes`. */
  readonly onPut: (rows: Rows) => void;
  /** A probe has failed, and the next one may succeed. */
  readonly onOutage: (error: unknown) => void;
}

/** One reading of a topic from its beginning. Any error ends it, and the view then begins another one. */
export class Reading {
  readonly rows: Rows;
  readonly #plan: ReadingPlan;
  readonly #ended = new AbortController();
  readonly #probes: Probe[] = [];
  #currentAsOfMs = Infinity;
  #endPause = new AbortController();
  #endPoll = new AbortController();

  constructor(plan: ReadingPlan) {
    this.#plan = plan;
    this.rows = new Rows(plan.keepMs);
  }

  /** Rejects with the error that has ended the reading. */
  async run(): Promise<void> {
    const { kafka, topic } = this.#plan;
    const described = await this.#describe();
    const partitions = described.partitions.map((_, partition) => ({
      topic: topic.name,
      partition,
    }));
    const from = await this.#startOf(partitions);
    const consumer = kafka.consume(topic.name, {
      ...FETCHES,
      partitions: partitions.map(({ partition }) => partition),
      from,
      isolation: "read_committed",
      onOutOfRange: "fail",
    });
    const loops = [this.#read(consumer, described), this.#probe(described, partitions)];
    await Promise.race(loops).catch((thrown: unknown) => this.end(thrown));
    await Promise.allSettled([...loops, consumer.close()]);
    throw this.#ended.signal.reason;
  }

  end(reason: unknown): void {
    this.#ended.abort(reason);
    this.#endPause.abort();
    this.#endPoll.abort();
  }

  /** Begins the next probe without the usual pause. */
  probeSoon(): void {
    this.#endPause.abort();
  }

  async #read(consumer: Consumer<string>, { topicId }: TopicMetadata): Promise<void> {
    const { signal } = this.#ended;
    for (;;) {
      if (this.#endPoll.signal.aborted) this.#endPoll = new AbortController();
      signal.throwIfAborted();
      const waitMs = this.#probes.length > 0 ? PROBE_POLL_MS : PROBE_EVERY_MS;
      for (const record of await consumer.poll(waitMs, { signal: this.#endPoll.signal })) {
        if ((record.topicId ?? topicId) !== topicId) throw this.#changed("was re-created");
        const applying = this.#apply(record);
        if (applying !== undefined) await untilAborted(applying, signal);
      }
      signal.throwIfAborted();
      // Only here do the rows have all records before the consumer's positions.
      this.#passProbes(consumer);
    }
  }

  #apply(record: ConsumerRecord): Promise<void> | undefined {
    const row = this.#plan.decoder.rowOf(record, this.#ended.signal);
    if (row instanceof Promise) return row.then((late) => this.#put(late));
    this.#put(row);
    return undefined;
  }

  #put(row: Row | undefined): void {
    if (row === undefined || this.#ended.signal.aborted) return;
    const { kafka, topic, decoder, maxBytes } = this.#plan;
    const { rows } = this;
    const former = rows.get(row.id, ALL);
    if (former !== undefined && former.recordKey !== row.recordKey) decoder.warn("merged", row);
    if (row.json !== undefined && (row.windowStart ?? Infinity) < (former?.windowStart ?? -1))
      decoder.warn("window", row);
    rows.put(row, kafka.cluster.platform.clock.nowMs());
    // The other half is for viewers that are behind.
    rows.limitDeletions((maxBytes - rows.bytes) / 2);
    if (rows.bytes <= maxBytes) {
      this.#plan.onPut(rows);
      return;
    }
    throw new MoldauError(`the rows of topic ${topic.name} take more than ${maxBytes} bytes`, {
      code: "VIEW_TOO_LARGE",
      remedy: "Delete old rows with keepMs, make them smaller with show, or raise maxBytes.",
    });
  }

  /** Positions count and records do not, because a log may end with markers or aborted records. */
  #passProbes(consumer: Consumer<string>): void {
    const isPassed = ({ bounds }: Probe): boolean =>
      bounds.every((one) => (consumer.position(one) ?? -1) >= one.end);
    if (this.#probes.length === 0 || consumer.assignment.length === 0) return;
    const probe = this.#probes.splice(0, this.#probes.findLastIndex(isPassed) + 1).at(-1);
    if (probe === undefined) return;
    if (probe.startMs - this.#currentAsOfMs > OUTAGE_MS_MAX)
      throw this.#changed("may have lost tombstones during an outage");
    this.#currentAsOfMs = probe.startMs;
    for (const { partition, first } of probe.bounds) this.rows.deleteBefore(partition, first);
    this.#plan.onCurrent(this.rows, probe.startMs);
  }

  async #probe(first: TopicMetadata, partitions: readonly TopicPartition[]): Promise<void> {
    const { cluster } = this.#plan.kafka;
    const { clock } = cluster.platform;
    const { signal } = this.#ended;
    for (;;) {
      signal.throwIfAborted();
      const startMs = clock.monotonicMs();
      try {
        const now = await this.#describe();
        if (now.topicId !== first.topicId) throw this.#changed("was re-created");
        if (now.partitions.length > partitions.length) throw this.#changed("has new partitions");
        // The high watermark, because a transaction may have been committed after one that is still open.
        const [firsts, ends] = await Promise.all([
          this.#offsets(partitions, "earliest"),
          this.#offsets(partitions, "latest"),
        ]);
        const bounds = partitions.map((one, at) => ({
          ...one,
          first: firsts[at] ?? 0,
          end: ends[at] ?? Infinity,
        }));
        this.#probes[Math.min(this.#probes.length, PROBES_MAX - 1)] = { startMs, bounds };
        this.#endPoll.abort();
      } catch (thrown) {
        if (!isTransient(thrown)) throw thrown;
        this.#plan.onOutage(thrown);
      }
      await sleep(clock, PROBE_EVERY_MS - PROBE_DELAY_MS, this.#endPause.signal);
      await sleep(clock, PROBE_DELAY_MS, signal);
      if (this.#endPause.signal.aborted) this.#endPause = new AbortController();
    }
  }

  /** Records that are older than `keepMs` are not read. The ends are requested first, so that no later record is missed. */
  async #startOf(partitions: readonly TopicPartition[]): Promise<StartPlace> {
    const { kafka, keepMs = Infinity } = this.#plan;
    const timestamp = Math.floor(kafka.cluster.platform.clock.nowMs() - keepMs);
    if (timestamp <= 0) return "earliest";
    const ends = await this.#offsets(partitions, "latest", true);
    const found = await this.#offsets(partitions, { timestamp });
    const offsetAt = (at: number): number => Math.min(ends[at] ?? 0, found[at] ?? Infinity);
    return { offsets: partitions.map((one, at) => ({ ...one, offset: offsetAt(at) })) };
  }

  async #offsets(
    partitions: readonly TopicPartition[],
    at: OffsetPlace,
    readCommitted = false,
  ): Promise<(number | null)[]> {
    const call = { signal: this.#ended.signal, timeoutMs: PROBE_TIMEOUT_MS, readCommitted };
    const queries = partitions.map((one) => ({ ...one, at }));
    const found = await this.#plan.kafka.admin.listOffsets(queries, call);
    return found.map((one) => valueOf(one).offset);
  }

  async #describe(): Promise<TopicMetadata> {
    const { kafka, topic } = this.#plan;
    const call = { signal: this.#ended.signal, timeoutMs: PROBE_TIMEOUT_MS };
    const [found] = await kafka.cluster.metadataOf([topic.name], call);
    const context = { topic: topic.name };
    if (found === undefined || found.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) {
      const details = { retriable: false, remedy: missingTopicRemedy(topic) };
      const words = `there is no topic ${topic.name}`;
      throw brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, context, words, details);
    }
    throwOnError(found.errorCode, { ...context, api: "Metadata", needs: CONSUMER_NEEDS });
    return found;
  }

  #changed(what: string): MoldauError {
    return new MoldauError(`topic ${this.#plan.topic.name} ${what}`, { code: "TOPIC_CHANGED" });
  }
}

export function viewPermissions(topic: string): Permission[] {
  return [["read", named("topic", topic)]];
}

/** The client may be of another copy of the package, so this does not check the class of the error. */
export function isTransient(thrown: unknown): boolean {
  if (codeOf(thrown) === "TIMED_OUT") return true;
  return thrown instanceof Error && "retriable" in thrown && thrown.retriable === true;
}

export function codeOf(thrown: unknown): unknown {
  return thrown instanceof Error && "code" in thrown ? thrown.code : undefined;
}
