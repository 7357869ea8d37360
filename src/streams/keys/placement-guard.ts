import { partitionOfKey } from "../../client/producer/batches/partitioner.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { MoldauError } from "../../core/errors.ts";
import { resetRemedy } from "../manifest/refusal.ts";
import { PlanOutdated } from "../placement/plan-outdated.ts";
import type { ByteString } from "../state/byte-string.ts";
import type { ProcessorHost } from "../task/contract.ts";
import type { KeyGroup, Plan, StagePlan } from "../topology/plan.ts";
import type { KeyForm } from "./key-form.ts";
import { KeyPlacement, type KeyPlacements } from "./key-placement.ts";

/** Keys with a single encoding are all checked for this many records, and after that only a sample is. */
const FIRST_RECORDS = 1_000;
const SAMPLE_EVERY = 101;

export const SPLIT_KEYS_WARNING = "equal keys may not meet";

/** The task whose keys are handled. */
export interface KeyedTask {
  readonly plan: Plan;
  readonly stage: StagePlan;
  readonly partition: number;
  readonly host: ProcessorHost;
}

interface GuardedInput {
  readonly topic: string;
  readonly group: KeyGroup;
  readonly form: KeyForm;
  readonly partitions: number;
}

/** Stops a program, or warns, if equal keys of an input do not reach the same task. */
export class PlacementGuard {
  readonly #input: GuardedInput;
  readonly #task: KeyedTask;
  readonly #placement: KeyPlacement;
  /**
   * Whether the input is a source that is co-partitioned with a repartition topic, and so must use murmur2
   * too.
   */
  readonly #needsMurmur2: boolean;
  /** Whether a misplaced key leads to a repartition of the input. */
  readonly #isWatched: boolean;
  #records = 0;

  constructor(input: GuardedInput, task: KeyedTask, placements: KeyPlacements) {
    const { topic, group, partitions } = input;
    const usesMurmur2 = task.plan.repartitions.some((planned) =>
      group.topics.includes(planned.topic),
    );
    const isTable = task.stage.inputs.some((planned) => planned.topic === topic && planned.isTable);
    const isSingleStream = group.topics.length === 1 && !isTable;
    const name = group.topics[0]!;
    this.#input = input;
    this.#task = task;
    this.#needsMurmur2 = usesMurmur2 && group.sources.some((source) => source.name === topic);
    this.#isWatched = task.plan.watched?.some((source) => source.topic === topic) === true;
    this.#placement =
      placements.get(name) ?? new KeyPlacement({ partitions, usesMurmur2, isSingleStream });
    placements.set(name, this.#placement);
  }

  /** Checks a record after it was decoded, which has loaded the schema of its key. */
  check(record: ConsumerRecord, key: ByteString): void {
    const { form } = this.#input;
    if (this.#needsMurmur2) this.#checkMurmur2(record);
    const isSampled = ++this.#records <= FIRST_RECORDS || this.#records % SAMPLE_EVERY === 0;
    if (!isSampled && !form.hasSeveralEncodings) return;
    // `SourceWatch` covers the other records.
    if (isSampled && this.#isWatched && !this.#needsMurmur2) this.#checkMurmur2(record);
    const identity = form.identity(key);
    if (identity instanceof Promise) identity.catch(() => undefined);
    else this.observe(key, identity, record);
  }

  observe(key: ByteString, identity: ByteString, record?: ConsumerRecord): void {
    const { topic, form } = this.#input;
    const { partition, host } = this.#task;
    const { shape, style } = form.styleOf(key, identity);
    const found = this.#placement.observe({ topic, partition, key, identity, shape, style });
    if (found === undefined) return;
    if (record !== undefined && this.#isWatched) this.#checkMurmur2(record);
    if (found.isCertain) throw this.#error(found.message);
    host.warn?.(SPLIT_KEYS_WARNING, {
      topic,
      reason: found.message,
      remedy: this.#remedy(),
    });
  }

  #checkMurmur2({ topic, partition, offset, keyBytes }: ConsumerRecord): void {
    const expected = partitionOfKey(keyBytes!, this.#input.partitions);
    if (expected === partition) return;
    if (this.#isWatched) throw new PlanOutdated(topic);
    throw this.#error(
      `the key of the record ${topic}-${partition}@${offset} belongs in partition ${expected}, so a join would miss it`,
    );
  }

  #error(message: string): MoldauError {
    return new MoldauError(message, { code: "WRONG_PARTITION", remedy: this.#remedy() });
  }

  #remedy(): string {
    const sources = this.#input.group.sources.map(({ name }) => `"${name}"`).join(" and ");
    return `Repartition ${sources}: add .repartition("NAME") or keyBy after app.stream, and pass { repartition: true } to app.table. Or write all keys in one encoding with Kafka's default partitioner (librdkafka: partitioner=murmur2_random). Then reset the program. If a topic has keys from both librdkafka and another client, the reset alone is enough. ${resetRemedy(this.#task.plan.name)}`;
  }
}
