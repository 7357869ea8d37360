import { unchecked, whole } from "../../client/options/kinds.ts";
import { checkArgument, declareOptions } from "../../client/options/options.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { TopicDecoder } from "../../client/reading/topic-decoder.ts";
import { chosenPartition } from "../../client/producer/records/producer-record.ts";
import { headersToWrite, type HeadersInput } from "../../client/topics/headers.ts";
import { topic as declareTopic, type AnyTopic, type Topic } from "../../client/topics/topic.ts";
import { planOf, type App } from "../app.ts";
import { createKeyForm } from "../keys/key-form.ts";
import { findCommittedKey } from "../keys/key-index.ts";
import { partitionCounts } from "../manifest/partition-counts.ts";
import { UsageError } from "../operators/callback.ts";
import type { AnyCodec } from "../operators/row-codec.ts";
import { decideMoves } from "../placement/decide-moves.ts";
import { byAddress } from "../state/row-order.ts";
import type { DroppedRecord } from "../task/contract.ts";
import type { KeyInput, Queryable, Windowed } from "../topology/api.ts";
import { hasClockLimit } from "../topology/clock-limit.ts";
import { queryPlanOf } from "../topology/compile.ts";
import { withMoves } from "../topology/moved-sources.ts";
import type { Plan } from "../topology/plan.ts";
import { spanMs } from "../topology/windows.ts";
import { LocalTasks } from "./local-tasks.ts";
import { ManualClock } from "./manual-clock.ts";
import { WriteTimes } from "./write-times.ts";

/** A record for a source of the program. */
export interface TestInput<K, V> {
  readonly key?: K | null;
  readonly value: V;
  /** The timestamp of the record. Default: the time of the test's wall clock. */
  readonly timestamp?: number;
  readonly headers?: HeadersInput;
  /**
   * The partition of the record. Default: the partition that Kafka's default partitioner chooses for the key.
   */
  readonly partition?: number;
}

/** The options of {@link testStreams}. */
export interface StreamsTestOptions {
  /** The start of the wall clock, which only `advance` then moves. By default the clock follows the records. */
  readonly startMs?: number;
  /** The partition count of all topics, or counts by the names of topics. Default: 1. */
  readonly partitions?: number | Readonly<Record<string, number>>;
  /** Decides which tasks are ahead of the others in a `backlog`. Default: 0. */
  readonly seed?: number;
}

/** A program that runs without a broker, with a commit after each record. */
export interface StreamsTest {
  /** The records that were late, were skipped or have failed. */
  readonly dropped: readonly DroppedRecord[];
  /** The number of lookups that found no row, although their key has a later record in the table. */
  readonly earlyLookups: number;
  /** Resolves when the records have had all their effects. With the name of a topic, keys and values are sent as they are. */
  send<K, V>(topic: Topic<K, unknown, V>, ...records: NoInfer<TestInput<K, V>>[]): Promise<void>;
  send(
    topic: string,
    ...records: TestInput<string | Uint8Array, string | Uint8Array | null>[]
  ): Promise<void>;
  /**
   * Pauses the program while `write` sends records. Then its tasks catch up at different speeds, as
   * after a first start or an outage.
   */
  backlog(write: () => Promise<unknown>): Promise<void>;
  /** The records that the program has written to a topic since the last call. */
  read<K, V, H>(topic: Topic<never, K, never, V, H>): Promise<ConsumerRecord<K | null, V, H>[]>;
  read(topic: string): Promise<ConsumerRecord[]>;
  get<K, V>(table: Queryable<K, V>, key: KeyInput<NoInfer<K>>): Promise<V | undefined>;
  /** All rows of a table, in the order of the bytes of their keys. */
  rows<K, V>(table: Queryable<K, V>): Promise<{ key: K; value: V }[]>;
  /** Moves the wall clock, for wall timers and `idleMs`. */
  advance(ms: number): Promise<void>;
  /** Moves stream time to `time`, which closes windows and fires timers. */
  advanceStreamTime(time: number): Promise<void>;
  /** Drops all memory and restores the state from its changelogs. */
  restart(): Promise<void>;
}

const partitionCount = whole({ min: 1, max: 1_000 });
const testOptions = declareOptions({
  startMs: spanMs,
  partitions: unchecked("a number, or numbers by topic"),
  seed: whole({ min: 0 }),
});
const inputFields = declareOptions({
  key: unchecked("a key"),
  value: unchecked("a value").required(),
  timestamp: unchecked("milliseconds since 1970"),
  headers: unchecked("headers"),
  partition: whole({ min: 0 }),
});

/**
 * Runs a program in a unit test, on the same steps and stores as `start`. The wall clock follows the times of the
 * records. With `startMs` it starts there and only `advance` moves it.
 */
export function testStreams(app: App, options: StreamsTestOptions = {}): StreamsTest {
  testOptions.check(options);
  // The codecs of the topics and tables give the values their types.
  return new Driver(placeSources(planOf(app), options.partitions), options) as StreamsTest;
}

class Driver {
  readonly #plan: Plan;
  readonly #clock: ManualClock;
  readonly #tasks: LocalTasks;
  readonly #sources: readonly string[];
  readonly #followsRecords: boolean;
  readonly #partitionsOf: (topic: string) => number;
  readonly #writeTimes = new WriteTimes();
  /** The records whose timestamp is a time of writing. */
  readonly #stamped = new WeakSet<ConsumerRecord>();
  #isPaused = false;
  #lastRecordMs: number;
  #last: Promise<unknown> = Promise.resolve();

  constructor(plan: Plan, { startMs, partitions, seed = 0 }: StreamsTestOptions) {
    this.#followsRecords = startMs === undefined;
    this.#plan = this.#followsRecords
      ? { ...plan, options: { ...plan.options, futureMsMax: Infinity } }
      : plan;
    this.#lastRecordMs = startMs ?? 0;
    this.#clock = new ManualClock(this.#lastRecordMs);
    this.#sources = [...plan.stages, ...plan.globals].flatMap(({ inputs }) =>
      inputs.flatMap(({ declared }) => declared?.name ?? []),
    );
    const partitionsOf = (this.#partitionsOf = decidePartitions(plan, this.#sources, partitions));
    const hasLimit = hasClockLimit(plan);
    const limitsClock = (record: ConsumerRecord): boolean => hasLimit && this.#stamped.has(record);
    this.#tasks = new LocalTasks(this.#plan, {
      clock: this.#clock,
      partitionsOf,
      seed,
      limitsClock,
    });
  }

  get dropped(): readonly DroppedRecord[] {
    return this.#tasks.dropped;
  }

  get earlyLookups(): number {
    return this.#tasks.earlyLookups;
  }

  async send(topic: AnyTopic | string, ...records: TestInput<unknown, unknown>[]): Promise<void> {
    const declared = typeof topic === "string" ? declareTopic(topic) : topic;
    if (!this.#sources.includes(declared.name))
      throw unusedTopic(declared.name, "read", this.#sources);
    const existing = whole({ min: 0, max: this.#partitionsOf(declared.name) - 1 });
    for (const record of records) {
      inputFields.check(record);
      checkArgument(existing, chosenPartition(record) ?? 0, "partition");
    }
    await this.#inTurn(async () => {
      for (const record of records) await this.#send(declared, record);
    });
  }

  async backlog(write: () => Promise<unknown>): Promise<void> {
    await this.#inTurn(() => void (this.#isPaused = true));
    try {
      await write();
    } finally {
      await this.#inTurn(() => {
        this.#isPaused = false;
        return this.#tasks.settle("uneven");
      });
    }
  }

  async read(topic: AnyTopic | string): Promise<unknown[]> {
    await this.#ended();
    const name = typeof topic === "string" ? topic : topic.name;
    const records = this.#tasks.written.get(name)?.splice(0);
    if (records === undefined) throw unusedTopic(name, "write", [...this.#tasks.written.keys()]);
    const decoder = new TopicDecoder(
      typeof topic === "string" ? declareTopic(topic, { tombstones: true }) : topic,
    );
    for (const record of records) await decoder.decode(record);
    return records;
  }

  async get(table: object, key: unknown): Promise<unknown> {
    await this.#ended();
    const query = queryPlanOf(this.#plan, table);
    const window = query.isWindowed ? (key as Windowed<unknown>) : undefined;
    const wanted = window === undefined ? key : window.key;
    if (wanted === null) return undefined;
    const { indexSlot, hasCanonicalKeys } = query;
    const keys = createKeyForm(query.keyCodec);
    const bytes = await (hasCanonicalKeys ? keys.encodeCanonical(wanted) : keys.encode(wanted));
    const identity = await keys.identity(bytes);
    const [row] = this.#tasks.statesOf(query.stage).flatMap((state) => {
      const store = state.committed(query.store);
      const stored =
        indexSlot === undefined
          ? bytes
          : findCommittedKey(store, { key: bytes, identity, indexSlot });
      return store.get(stored ?? bytes, query.slotOf(window)) ?? [];
    });
    const found = row && query.rowOf(await keys.decode(row.key), row.slot, row.value);
    return found?.end === window?.end ? (found?.value ?? undefined) : undefined;
  }

  async rows(table: object): Promise<unknown[]> {
    await this.#ended();
    const query = queryPlanOf(this.#plan, table);
    const rows = [];
    const all = this.#tasks
      .statesOf(query.stage)
      .flatMap((state) => state.committed(query.store).range({ limit: Number.MAX_SAFE_INTEGER }));
    for (const stored of all.sort(byAddress)) {
      if (query.isHidden(stored)) continue;
      const key = await createKeyForm(query.keyCodec).decode(stored.key);
      const row = query.rowOf(key, stored.slot, stored.value);
      if (row.value === null) continue;
      rows.push({
        key: query.isWindowed ? { key, start: row.start, end: row.end } : key,
        value: row.value,
      });
    }
    return rows;
  }

  async advance(ms: number): Promise<void> {
    checkArgument(spanMs.required(), ms, "ms");
    await this.#inTurn(async () => {
      const nowMs = this.#clock.nowMs() + ms;
      await this.#moveClock(nowMs);
      const { idleMs = Infinity } = this.#plan.options;
      if (nowMs - this.#lastRecordMs >= idleMs) await this.#reach(nowMs - idleMs);
    });
  }

  async advanceStreamTime(time: number): Promise<void> {
    checkArgument(spanMs.required(), time, "time");
    await this.#inTurn(async () => {
      if (this.#followsRecords) await this.#moveClock(time);
      await this.#reach(time);
    });
  }

  restart(): Promise<void> {
    return this.#inTurn(() => this.#tasks.restart());
  }

  /** After a failure the program has stopped, so all later calls reject too. */
  #inTurn(action: () => void | Promise<void>): Promise<void> {
    const result = this.#last.then(action);
    this.#last = result;
    return result;
  }

  #ended(): Promise<unknown> {
    return this.#last.catch(() => undefined);
  }

  async #send(topic: AnyTopic, input: TestInput<unknown, unknown>): Promise<void> {
    const output = {
      topic: topic.name,
      key: await encoded(topic.key, input.key ?? null),
      value: await encoded(topic.value, input.value),
      timestamp: input.timestamp ?? this.#clock.nowMs(),
      headers: headersToWrite(input.headers),
    };
    const { timestamp } = input;
    if (this.#followsRecords) {
      const time = await this.#tasks.timeOf(output);
      if (timestamp !== undefined) this.#writeTimes.note(topic.name, { time, timestamp });
      await this.#moveClock(time);
    }
    this.#lastRecordMs = this.#clock.nowMs();
    const record = this.#tasks.append(
      { ...output, timestamp: input.timestamp ?? this.#lastRecordMs },
      chosenPartition(input),
    );
    if (timestamp !== undefined && (!this.#followsRecords || this.#writeTimes.areGiven))
      this.#stamped.add(record);
    if (!this.#isPaused) await this.#tasks.settle();
  }

  async #moveClock(toMs: number): Promise<void> {
    while (!this.#isPaused && this.#tasks.nextWallMs <= toMs) {
      this.#clock.moveTo(this.#tasks.nextWallMs);
      await this.#tasks.settle();
    }
    this.#clock.moveTo(toMs);
  }

  async #reach(time: number): Promise<void> {
    this.#tasks.reach(time);
    if (!this.#isPaused) await this.#tasks.settle();
  }
}

/** Repartitions the joined sources whose partition counts differ, as `start` does. */
function placeSources(plan: Plan, given: StreamsTestOptions["partitions"]): Plan {
  if (given === undefined) return plan;
  const partitionsOf = (topic: string): number =>
    typeof given === "number" ? given : (given?.[topic] ?? 1);
  return withMoves(plan, decideMoves(plan, { partitionsOf }).moves);
}

/** Repartition topics get the counts that `start` would give them. */
function decidePartitions(
  plan: Plan,
  sources: readonly string[],
  given: StreamsTestOptions["partitions"],
): (topic: string) => number {
  if (given === undefined) return () => 1;
  const topics = [...sources, ...plan.sinks.map(({ name }) => name), ...plan.deadLetterTopics];
  const isByTopic = typeof given === "object" && given !== null;
  const chosen = new Map(topics.map((topic) => [topic, isByTopic ? 1 : given]));
  for (const [topic, count] of isByTopic ? Object.entries(given) : []) {
    if (!chosen.has(topic)) throw unusedTopic(topic, "use", topics);
    chosen.set(topic, count);
  }
  for (const count of chosen.values())
    checkArgument(partitionCount.required(), count, "partitions");
  const counts = partitionCounts(plan, { sources: chosen, existing: new Map() });
  return (topic) => counts.get(topic) ?? 1;
}

async function encoded(codec: AnyCodec, value: unknown): Promise<Uint8Array | null> {
  return value === null ? null : codec.encode(value);
}

function unusedTopic(
  name: string,
  verb: "read" | "write" | "use",
  known: readonly string[],
): UsageError {
  return new UsageError(
    `the program does not ${verb} the topic "${name}"`,
    `It ${verb}s: ${known.join(", ") || "no topic"}.`,
  );
}
