import { clientError, withGrant } from "../client/errors/errors.ts";
import type { Kafka } from "../client/kafka.ts";
import { bytes, callback, duration, MIB } from "../client/options/kinds.ts";
import { declareOptions, invalidArgument } from "../client/options/options.ts";
import { TOPIC_APPEARS_MS } from "../client/reading/missing-topics.ts";
import { codecOf, json } from "../client/topics/codec.ts";
import { isTypedTopic, topic as declare, type AnyTopic } from "../client/topics/topic.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Timer } from "../../common/platform/clock.ts";
import { sleep } from "../../common/platform/waiting.ts";
import { Feeds } from "./feeds.ts";
import { codeOf, isTransient, Reading, viewPermissions, type ReadingPlan } from "./reading.ts";
import { RowDecoder, type Callbacks, type LiveRecord } from "./row-decoder.ts";
import type { Rows } from "./rows.ts";
import { ALL, channelId, keyId, type LiveKey, type LiveSelection } from "./selection.ts";
import { identityOf, newSelection } from "./viewer.ts";

const TICK_MS = 1_000;
/** The pause between two readings doubles from the first to the last of these times. */
const RETRY_MS = { first: 100, max: 5_000 };
/** A new reading is the whole remedy for these errors. */
const RECOVERED_CODES: readonly unknown[] = [
  "TOPIC_CHANGED",
  "OFFSET_OUT_OF_RANGE",
  "LOG_TRUNCATED",
];
/** The same problem is logged again after this time. */
const WARN_EVERY_MS = 60_000;

/** The options of {@link liveView}. `R` is the type of the topic's records. */
export interface LiveViewOptions<R extends { readonly key: unknown } = LiveRecord<string>> {
  /** Puts each row into a channel, which a route can select. With `null` or `undefined` the row is in no channel. It runs once for each record, so it must depend on the record alone. */
  readonly channel?: ((record: R) => LiveKey | null | undefined) | undefined;
  /** Returns the value that browsers get, or hides the row with `undefined`, `null` or `false`. `0`, `""` and `NaN` hide it too, and count as errors. It runs once for each record, so it must depend on the record alone. Default: the record's value. */
  readonly show?: ((record: R) => unknown) | undefined;
  /** Returns the key of the row, for a topic whose keys are objects. Different keys need different results. It gets no value, because a tombstone has none. */
  readonly key?: ((record: Pick<R, "key">) => LiveKey) | undefined;
  /** Deletes a row when the timestamp of its record is this old. Default: a row stays as long as its record. */
  readonly keepMs?: number | undefined;
  /** The memory for rows, recent deletions and viewers that are behind. The view stops if the rows alone need more. Default 256 MiB. */
  readonly maxBytes?: number | undefined;
}

const liveViewOptions = declareOptions({
  channel: callback<NonNullable<Callbacks["channel"]>>(),
  show: callback<NonNullable<Callbacks["show"]>>(),
  key: callback<NonNullable<Callbacks["key"]>>(),
  keepMs: duration({ min: 1 }),
  maxBytes: bytes({ min: 1 }).or(256 * MIB),
});

/** The state of a view, for probes and metrics. */
export interface LiveStatus {
  /** `loading` lasts until the topic was read once. A view is `stopped` if it has exceeded `maxBytes`. */
  readonly state: "loading" | "running" | "stopped" | "closed";
  /** Whether the view may lack records that were committed five seconds ago. */
  readonly stale: boolean;
  readonly rows: number;
  /** An estimate of the memory of the rows, which `maxBytes` limits. */
  readonly bytes: number;
  /** The number of selections of this view in open streams. */
  readonly viewers: number;
  /** How often a record was skipped or a row was hidden because of an error. */
  readonly badRecords: number;
  /** The last problem, until the view is current again. */
  readonly error: Error | undefined;
}

/** The newest value of each key of a topic. A route selects the rows that its user may see. */
export interface LiveView extends AsyncDisposable {
  /** Selects all rows. */
  all(): LiveSelection;
  /** Selects the row of one key. Throws `INVALID_ARGUMENT` for anything but a string, a number or a `bigint`. */
  key(key: LiveKey): LiveSelection;
  /** Selects the rows for which the option `channel` returns this name. Throws as `key` does. */
  channel(name: LiveKey): LiveSelection;
  /**
   * Resolves when the topic was read once. Rejects for a problem that needs a change, such as a missing topic or
   * permission. The view keeps trying, so a later call may resolve.
   */
  ready(): Promise<void>;
  /** The state of the view, without a request to the brokers. */
  status(): LiveStatus;
  /** Ends all streams that have this view. Closing the client does the same. */
  close(): Promise<void>;
}

/**
 * Starts to read a topic, and keeps the newest value of each key in memory. A topic that is given by its name must have strings
 * as keys and JSON as values.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for an invalid topic or option
 */
export function liveView<const T extends AnyTopic | string>(
  kafka: Kafka,
  topic: T,
  options: LiveViewOptions<NoInfer<LiveRecord<T>>> = {},
): LiveView {
  const given = liveViewOptions.read(options as Callbacks);
  return new View(kafka, declarationOf(topic, given), given);
}

function declarationOf(topic: AnyTopic | string, { show }: Callbacks): AnyTopic {
  if (typeof topic === "string") return declare(topic, { key: "string", value: json() });
  const remedy = 'Pass a name, or a topic such as topic("sales", { value: json() }).';
  if (!isTypedTopic(topic)) throw invalidArgument({ message: "a view needs one topic", remedy });
  if (topic.value.name === "bytes" && show === undefined)
    throw invalidArgument({ message: `the values of topic ${topic.name} have no codec`, remedy });
  return topic.key.name === "bytes" ? { ...topic, key: codecOf("string") } : topic;
}

class View implements LiveView {
  readonly #plan: ReadingPlan;
  readonly #hasChannels: boolean;
  readonly #identity: string;
  readonly #feeds: Feeds;
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  #state: LiveStatus["state"] = "loading";
  #reading: Reading | undefined;
  #ticker: Timer;
  #error: Error | undefined;
  #warned: { readonly code: unknown; readonly atMs: number } | undefined;
  #retryMs = RETRY_MS.first;
  #ready: PromiseWithResolvers<void> | undefined;

  constructor(kafka: Kafka, topic: AnyTopic, options: ReturnType<typeof liveViewOptions.read>) {
    const { cluster } = kafka;
    this.#plan = {
      kafka,
      topic,
      decoder: new RowDecoder(cluster, topic, options),
      keepMs: options.keepMs,
      maxBytes: options.maxBytes,
      onCurrent: (rows, asOfMs) => this.#onCurrent(rows, asOfMs),
      onPut: (rows) => this.#feeds.makeRoomFor(rows),
      onOutage: (error) => this.#report(error),
    };
    this.#hasChannels = options.channel !== undefined;
    this.#identity = identityOf(topic.name, [options.key, options.channel, options.show]);
    this.#feeds = new Feeds(cluster.platform.clock, options.maxBytes, () =>
      this.#reading?.probeSoon(),
    );
    this.#ticker = cluster.platform.clock.setTimer(TICK_MS, () => this.#tick());
    cluster.dependents.add(this);
    this.#running = this.#run();
  }

  all(): LiveSelection {
    return this.#select("all", ALL);
  }

  key(key: LiveKey): LiveSelection {
    return this.#select("key", keyId(key));
  }

  channel(name: LiveKey): LiveSelection {
    if (this.#hasChannels) return this.#select("channel", channelId(name));
    throw invalidArgument({
      message: `the view of topic ${this.#plan.topic.name} has no channels`,
      remedy: "Create it with the option channel.",
    });
  }

  async ready(): Promise<void> {
    if (this.#state === "closed") throw clientError("CLOSED", "the view was closed");
    if (this.#state === "stopped") throw this.#error!;
    if (this.#state === "loading") await (this.#ready ??= Promise.withResolvers()).promise;
  }

  status(): LiveStatus {
    const { rows, isStale: stale, viewers } = this.#feeds;
    const { size, bytes } = this.#state === "loading" ? (this.#reading?.rows ?? rows) : rows;
    const { badRecords } = this.#plan.decoder;
    const error = this.#error;
    return { state: this.#state, stale, rows: size, bytes, viewers, badRecords, error };
  }

  async close(): Promise<void> {
    this.#shut();
    await this.#running;
    this.#plan.kafka.cluster.dependents.delete(this);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #select(kind: LiveSelection["kind"], id: string): LiveSelection {
    const { kafka, decoder } = this.#plan;
    if (kind !== "all") decoder.checkType(kind, id);
    const { random } = kafka.cluster.platform;
    return newSelection(kind, { view: this.#identity, id, feeds: this.#feeds, random });
  }

  /** There is one recovery: read the topic again. Pages keep the former rows until that is done. */
  async #run(): Promise<void> {
    const { signal } = this.#closing;
    const { clock } = this.#feeds;
    const appearsByMs = clock.monotonicMs() + TOPIC_APPEARS_MS;
    while (!signal.aborted) {
      this.#reading = new Reading(this.#plan);
      const thrown = await this.#reading.run().catch((error: unknown) => error);
      this.#reading = undefined;
      const code = codeOf(thrown);
      if (code === "CLOSED") this.#shut();
      if (signal.aborted) return;
      // Some brokers may not know a topic that was created a moment ago.
      if (code !== "UNKNOWN_TOPIC_OR_PARTITION" || clock.monotonicMs() >= appearsByMs)
        this.#report(thrown);
      if (code === "VIEW_TOO_LARGE") {
        this.#state = "stopped";
        // A reading that is not complete is never served, because its rows may be in channels that they have left.
        this.#feeds.serve(this.#feeds.rows, -Infinity);
        return;
      }
      await sleep(clock, this.#retryMs, signal);
      this.#retryMs = Math.min(2 * this.#retryMs, RETRY_MS.max);
    }
  }

  #onCurrent(rows: Rows, asOfMs: number): void {
    this.#state = "running";
    this.#error = undefined;
    this.#retryMs = RETRY_MS.first;
    rows.expire(this.#feeds.clock.nowMs(), false);
    this.#feeds.serve(rows, asOfMs);
    this.#ready?.resolve();
  }

  #report(thrown: unknown): void {
    const { kafka, topic } = this.#plan;
    const given = thrown instanceof Error ? thrown : new Error(messageOf(thrown));
    const error = withGrant(given, viewPermissions(topic.name));
    const code = codeOf(error);
    const facts = { topic: topic.name, reason: error.message };
    this.#error = error;
    if (RECOVERED_CODES.includes(code)) {
      kafka.cluster.logger.info("a live view reads its topic again", facts);
      return;
    }
    if (!isTransient(error)) this.#rejectReady(error);
    const atMs = this.#feeds.clock.monotonicMs();
    const last = this.#warned;
    if (last !== undefined && last.code === code && atMs - last.atMs < WARN_EVERY_MS) return;
    this.#warned = { code, atMs };
    const own = "remedy" in error && typeof error.remedy === "string" ? error.remedy : undefined;
    // The client's remedy may name an option that a view does not have.
    const remedy = isTransient(error) ? "Check the brokers. The view keeps trying." : own;
    kafka.cluster.logger.warn("a live view cannot read its topic", { ...facts, remedy });
  }

  #rejectReady(error: Error): void {
    this.#ready?.reject(error);
    this.#ready = undefined;
  }

  #tick(): void {
    const feeds = this.#feeds;
    this.#ticker = feeds.clock.setTimer(TICK_MS, () => this.#tick());
    feeds.rows.expire(feeds.clock.nowMs(), !feeds.isStale);
    this.#reading?.rows.expire(feeds.clock.nowMs(), false);
    feeds.tick();
  }

  #shut(): void {
    if (this.#state === "closed") return;
    const error = clientError("CLOSED", "the view was closed");
    this.#state = "closed";
    this.#closing.abort();
    this.#reading?.end(error);
    this.#ticker.cancel();
    this.#feeds.close();
    this.#rejectReady(error);
  }
}
