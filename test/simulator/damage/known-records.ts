import { only } from "../../../src/libraries/client/calls/outcome.ts";
import { KafkaError } from "../../../src/libraries/client/errors/errors.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import type { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { replicationFactorOf } from "../knobs/cluster-plan.ts";
import type { Scene } from "../workloads/scene.ts";
import { untilTransactionsAreComplete } from "../workloads/transactional-programs.ts";

export const KNOWN = "known";
export const KNOWN_TOPICS = [KNOWN, "_schemas"] as const;
/** DeleteRecords removes the first batch of {@link KNOWN}. */
export const KNOWN_START = 2;
const PLACE = { topic: KNOWN, partition: 0 };
const RESOURCE = { type: "topic", name: KNOWN } as const;
/** A setting whose value counts the changes of the metadata. */
const COUNTER = "max.message.bytes";
const COUNTER_START = 2_000_000;
const FIRST_BATCHES = 14;
const SCHEMA_KEYS = 9;
const SEARCHES = 4;
/** The first records are later than the markers between them, so that a search by time finds no marker. */
const AHEAD_MS = 5 * 60_000;
const CHECKPOINT_MS = 1000;
const CALL_MS_MAX = 8000;
const CALL = { timeoutMs: CALL_MS_MAX };

interface KnownRecord {
  readonly topic: string;
  readonly key: string;
  readonly offset: number;
  /** Searches by time ask for the records that have one. */
  timestamp: number | undefined;
  readonly value: string;
  readonly isTransactional: boolean;
  /** Compaction or an accepted loss may have removed an `optional` record. */
  state: "due" | "optional" | "aborted";
}

interface OffsetRange {
  readonly fromOffset: number;
  readonly toOffset: number;
}

/**
 * Records, offsets and a setting that use every kind of file, with the right answer to each question about them. The
 * other programs mostly read the ends of their logs, and would seldom meet damage.
 */
export class KnownRecords {
  readonly #scene: Scene;
  readonly #kafka: Kafka;
  readonly #random: SimRandom;
  readonly #victim: { readonly hasLostKnownStart: boolean };
  readonly #records: KnownRecord[] = [];
  /** Values whose sends have no known outcome. */
  readonly #unsure = new Set<string>();
  readonly #groups: { readonly name: string; readonly offset: number; isDue: boolean }[] = [];
  #producerIds: readonly unknown[] = [];
  #counter = 0;
  #sent = 0;

  constructor(scene: Scene, kafka: Kafka, victim: { readonly hasLostKnownStart: boolean }) {
    this.#victim = victim;
    this.#scene = scene;
    this.#kafka = kafka;
    this.#random = scene.random("known records");
  }

  /** Writes several segments with transactions and overwritten keys, before the first fault. */
  async create(): Promise<void> {
    const { admin } = this.#kafka;
    const random = this.#random;
    for (const name of KNOWN_TOPICS) {
      const configs = {
        "internal.segment.bytes": random.pick(["1100", "2000"]),
        "index.interval.bytes": "100",
        ...(name === KNOWN
          ? {}
          : { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0.01" }),
      };
      const replicationFactor = replicationFactorOf(this.#scene.plan);
      const [outcome] = await admin.createTopics([
        { name, partitions: 1, replicationFactor, configs },
      ]);
      if (outcome?.error !== undefined && outcome.error.code !== "TOPIC_ALREADY_EXISTS")
        throw outcome.error;
    }
    const plain = this.#kafka.producer();
    const transactional = this.#kafka.transactionalProducer(KNOWN);
    const firstMs = Math.floor(this.#scene.world.clock.nowMs()) + AHEAD_MS;
    for (let index = 0; index < FIRST_BATCHES; index++) {
      const transaction = index % 3 === 2 ? await transactional.begin() : undefined;
      const state = transaction !== undefined && random.chance(0.6) ? "aborted" : "due";
      const traits = {
        timestamp: firstMs + 1000 * index,
        state,
        isTransactional: transaction !== undefined,
      } as const;
      await Promise.all([
        this.#send(transaction ?? plain, KNOWN, traits),
        this.#send(transaction ?? plain, KNOWN, traits),
        this.#send(plain, "_schemas", { key: `subject ${random.below(SCHEMA_KEYS)}` }),
      ]);
      await (state === "aborted" ? transaction?.abort() : transaction?.commit());
    }
    await untilTransactionsAreComplete(this.#scene, this.#kafka);
    only(await admin.deleteRecords([{ ...PLACE, before: KNOWN_START }]));
    this.#producerIds = await this.#readProducerIds();
    await this.add();
    await this.#scene.sleep(CHECKPOINT_MS);
  }

  /** Tries to add a record to each topic, a committed offset, and a change of the metadata. Returns the first error. */
  async add(): Promise<string | undefined> {
    const { admin } = this.#kafka;
    const producer = this.#kafka.producer({
      deliveryTimeoutMs: CALL_MS_MAX,
      blockTimeoutMs: CALL_MS_MAX,
    });
    const count = ++this.#sent;
    const commit = async (): Promise<void> => {
      const name = `${KNOWN}-${count}`;
      only(await admin.alterGroupOffsets(name, [{ ...PLACE, offset: count }], CALL));
      this.#groups.push({ name, offset: count, isDue: true });
    };
    const change = async (): Promise<void> => {
      await admin.alterConfigs(RESOURCE, { [COUNTER]: String(COUNTER_START + count) }, CALL);
      this.#counter = COUNTER_START + count;
    };
    const error = await firstError([
      ...KNOWN_TOPICS.map((topic) => this.#send(producer, topic)),
      commit(),
      change(),
    ]);
    await firstError([producer.close({ drainMs: 0 })]);
    return error;
  }

  /** Asks every question once. A wrong answer fails the run. Returns the first error instead of an answer. */
  check(): Promise<string | undefined> {
    return firstError([
      ...KNOWN_TOPICS.map((topic) => this.#read(topic)),
      ...Array.from({ length: SEARCHES }, () => this.#search()),
      this.#checkProducers(),
      this.#checkGroups(),
    ]);
  }

  /** Reads the records before and after a damaged range. Returns the first error. */
  checkAround(partition: string | undefined, damaged: OffsetRange): Promise<string | undefined> {
    return firstError(
      KNOWN_TOPICS.flatMap((topic) => {
        if (`${topic}-0` !== partition) return [this.#read(topic)];
        const before = { fromOffset: startOf(topic), toOffset: damaged.fromOffset };
        const after = { fromOffset: damaged.toOffset, toOffset: Infinity };
        return [this.#read(topic, before), this.#read(topic, after)];
      }),
    );
  }

  /** A broker may answer from older metadata, so only a lasting difference is wrong. */
  async whyMetadataIsOld(): Promise<string | undefined> {
    let found = 0;
    const read = async (): Promise<void> => {
      const configs = await this.#kafka.admin.describeConfigs(RESOURCE, CALL);
      found = Number(configs.find(({ name }) => name === COUNTER)?.value);
    };
    const error = await firstError([read()]);
    return (
      error ??
      (found >= this.#counter
        ? undefined
        : `${COUNTER} of ${KNOWN} is ${found} instead of ${this.#counter}`)
    );
  }

  /** The operator has accepted this loss. */
  lose(
    partition: string,
    loss: { readonly lost: readonly OffsetRange[]; readonly abortedTransactions: number },
  ): void {
    if (partition.startsWith("__consumer_offsets"))
      for (const group of this.#groups) group.isDue = false;
    if (partition === `${KNOWN}-0`) this.#producerIds = [];
    for (const record of this.#records) {
      if (`${record.topic}-0` !== partition) continue;
      const isLost = loss.lost.some((range) => isIn(range, record.offset));
      if (isLost) record.timestamp = undefined;
      const isAborted = record.isTransactional && loss.abortedTransactions > 0;
      if (record.state === "due" && (isLost || isAborted)) record.state = "optional";
    }
  }

  async #send(
    producer: {
      send(
        topic: string,
        record: { key: string; value: string; timestamp?: number },
      ): Promise<{ offset: number }>;
    },
    topic: string,
    traits: Partial<KnownRecord> = {},
  ): Promise<void> {
    const id = ++this.#sent;
    const { key = `subject of ${id}`, timestamp, state = "due", isTransactional = false } = traits;
    const value = JSON.stringify({ id, schema: "x".repeat(this.#random.between(40, 150)) });
    this.#unsure.add(value);
    const { offset } = await producer.send(topic, {
      key,
      value,
      ...(timestamp === undefined ? {} : { timestamp }),
    });
    this.#unsure.delete(value);
    for (const earlier of this.#records.filter((record) => record.topic === topic)) {
      if (earlier.offset >= offset)
        this.#fail(`${topic} gives out offset ${offset} after offset ${earlier.offset}`);
      if (earlier.key === key) earlier.state = "optional";
    }
    this.#records.push({ topic, key, value, offset, timestamp, state, isTransactional });
  }

  /** Reads up to the last record that is due. With a range, it also reads aborted records. */
  async #read(topic: string, range?: OffsetRange): Promise<void> {
    const wanted = range ?? { fromOffset: startOf(topic), toOffset: Infinity };
    const records = this.#records.filter((one) => one.topic === topic && isIn(wanted, one.offset));
    const due = records.filter(({ state }) => state === "due");
    if (due.length === 0) return;
    const consumer = this.#kafka.consume(
      topic,
      range === undefined
        ? { from: "earliest" }
        : { from: { offset: range.fromOffset }, isolation: "read_uncommitted" },
    );
    const timer = this.#scene.world.clock.setTimer(CALL_MS_MAX, () => void consumer.close());
    try {
      for await (const { offset, key, value } of consumer) {
        // An accepted loss of schemas leaves a record in its gap that reserves their ids.
        if (String(key).includes('"NOOP"') && offset < due[0]!.offset) continue;
        if (this.#mayReturn(topic, offset, String(value))) continue;
        const known = records.find((record) => record.offset === offset);
        if (offset > due[0]!.offset)
          this.#fail(`a consumer of ${topic} skips offset ${due[0]!.offset}, and gets ${offset}`);
        if (known === undefined ? !this.#unsure.has(String(value)) : known.value !== String(value))
          this.#fail(`a consumer of ${topic} gets a wrong or deleted record at offset ${offset}`);
        if (known?.state === "aborted" && range === undefined)
          this.#fail(`a consumer of ${topic} gets the aborted offset ${offset}`);
        if (known === due[0]) due.shift();
        if (due.length === 0) return;
      }
    } finally {
      timer.cancel();
      await consumer.close();
    }
    throw new NoAnswerError(`a consumer of ${topic} does not get offset ${due[0]!.offset}`);
  }

  /** Whether this is a deleted record, unchanged, and the node has lost the start of its log. */
  #mayReturn(topic: string, offset: number, value: string): boolean {
    if (offset >= startOf(topic) || !this.#victim.hasLostKnownStart) return false;
    return this.#records.some((one) => one.offset === offset && one.value === value);
  }

  async #search(): Promise<void> {
    const timed = this.#records.filter(
      (one) => one.timestamp !== undefined && one.offset >= KNOWN_START,
    );
    if (timed.length === 0) return;
    const timestamp = this.#random.pick(timed).timestamp!;
    const first = timed.find((record) => record.timestamp === timestamp)!;
    const { offset } = only(
      await this.#kafka.admin.listOffsets([{ ...PLACE, at: { timestamp } }], CALL),
    );
    if (offset !== first.offset)
      this.#fail(`a search by time finds offset ${offset} instead of ${first.offset}`);
  }

  async #readProducerIds(): Promise<unknown[]> {
    return only(await this.#kafka.admin.describeProducers([PLACE], CALL)).map(
      ({ producerId }) => producerId,
    );
  }

  async #checkProducers(): Promise<void> {
    const found = await this.#readProducerIds();
    if (!this.#producerIds.every((id) => found.includes(id)))
      this.#fail(`the leader of ${KNOWN} has forgotten a producer`);
  }

  async #checkGroups(): Promise<void> {
    for (const { name, offset, isDue } of this.#groups) {
      const [found] = await this.#kafka.admin.groupOffsets(name, CALL);
      if (found === undefined ? isDue : found.offset !== offset)
        this.#fail(`the group ${name} has offset ${found?.offset} instead of ${offset}`);
    }
  }

  #fail(message: string): void {
    this.#scene.history.violate("right-answers", message);
  }
}

class NoAnswerError extends Error {}

function startOf(topic: string): number {
  return topic === KNOWN ? KNOWN_START : 0;
}

function isIn({ fromOffset, toOffset }: OffsetRange, offset: number): boolean {
  return fromOffset <= offset && offset < toOffset;
}

/** Waits for all calls, and returns the message of the first one that the cluster has failed. */
export async function firstError(calls: readonly Promise<unknown>[]): Promise<string | undefined> {
  let first: string | undefined;
  for (const result of await Promise.allSettled(calls)) {
    if (result.status === "fulfilled") continue;
    const error: unknown = result.reason;
    if (!(error instanceof KafkaError || error instanceof NoAnswerError)) throw error;
    first ??= error.message;
  }
  return first;
}
