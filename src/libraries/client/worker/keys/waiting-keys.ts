import { settingsOf } from "../../calls/topic-retention.ts";
import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { GroupDelivery } from "../group/group-delivery.ts";
import type { GroupContext, PartitionWork } from "../group/partition-work.ts";
import { KeyLanes, type KeyContext } from "./key-lanes.ts";
import { SecondReader } from "./second-reader.ts";

/** The lanes that are aside have the first claim to this share of the slots. Retries may take half, so others keep a quarter. */
const ASIDE_SHARE = 0.25;
/** A lane keeps its slot for this long, so that a healthy key does not wait behind slow ones for each record. */
const TURN_MS = 1_000;
const TEND_MS = 500;
const SETTINGS_AGE_MS = 60_000;
/** Kafka's defaults, for a worker that may not read the settings of its topic. */
const DEFAULTS = {
  "cleanup.policy": "delete",
  "retention.ms": "604800000",
  "delete.retention.ms": "86400000",
};

/** What the waiting keys need of their source. */
export interface KeySource extends GroupContext {
  workOf(partition: AssignedPartition): PartitionWork<GroupDelivery>;
  readonly isForeignLetter: (record: ConsumerRecord) => boolean;
  /** A delivery waits for {@link WaitingKeys.take}. */
  onEnqueued(): void;
  fail(thrown: unknown): void;
}

/** Serves the lanes that are aside in all partitions of a source. They take turns, so that they cannot keep all slots. */
export class WaitingKeys implements KeyContext {
  readonly #source: KeySource;
  readonly #core: ConsumerCore;
  readonly #claimMax: number;
  readonly #waiting: GroupDelivery[] = [];
  /** This many of them go before all other lanes. */
  #urgent = 0;
  /** When the turn of each running delivery ends. */
  readonly #running = new Map<GroupDelivery, number>();
  readonly #turnMs: number;
  /** The names of the partitions that the second reader is reading. */
  readonly #reading = new Set<string>();
  readonly #retentions = new Map<string, { waitMaxMs: number; askedMs: number }>();
  #reader: SecondReader | undefined;
  #hasClaimed = false;
  #tendedMs = -Infinity;

  constructor(source: KeySource, concurrency: number) {
    this.#source = source;
    this.#core = source.core;
    this.#claimMax = Math.ceil(concurrency * ASIDE_SHARE);
    this.#turnMs = concurrency > 1 ? TURN_MS : 0;
  }

  get isEmpty(): boolean {
    return this.#allLanes().every(({ lowest }) => lowest === Infinity);
  }

  /** A delivery that goes before those of the other lanes, which get at least every second turn. */
  claim(): GroupDelivery | undefined {
    if (this.#urgent > 0) return this.take();
    this.#hasClaimed = !this.#hasClaimed && this.#running.size < this.#claimMax;
    return this.#hasClaimed ? this.take() : undefined;
  }

  take(): GroupDelivery | undefined {
    const delivery = this.#waiting.shift();
    if (this.#urgent > 0) this.#urgent--;
    if (delivery?.hasFailed === false) this.#running.set(delivery, this.#nowMs + this.#turnMs);
    return delivery;
  }

  /** Call this while a slot is free. Returns how long the source may wait for a new record. */
  tend(): number {
    const nowMs = this.#nowMs;
    if (nowMs - this.#tendedMs >= TEND_MS) {
      this.#tendedMs = nowMs;
      for (const lanes of this.#allLanes()) {
        if (lanes.lowest === Infinity) continue;
        lanes.makeRoom(nowMs);
        this.#source.workOf(lanes.partition).updateHold();
        this.refill(lanes);
      }
    }
    return this.#waiting.length > 0 ? 0 : 2 * TEND_MS;
  }

  enqueue(delivery: GroupDelivery, isUrgent: boolean): void {
    if (isUrgent) this.#waiting.splice(this.#urgent++, 0, delivery);
    else this.#waiting.push(delivery);
    this.#source.onEnqueued();
  }

  extendTurn(ended: GroupDelivery, following: GroupDelivery): boolean {
    const endMs = this.#running.get(ended) ?? -Infinity;
    if (this.#nowMs >= endMs) return false;
    this.#running.set(following, endMs);
    return true;
  }

  release(delivery: GroupDelivery): void {
    this.#running.delete(delivery);
  }

  refill(lanes: KeyLanes): void {
    const source = this.#source;
    const { partition } = lanes;
    if (this.#reading.has(partition.name) || partition.isGone || !lanes.needsRecords) return;
    const work = source.workOf(partition);
    if (work.isEnding) return;
    this.#reading.add(partition.name);
    this.#reader ??= new SecondReader(source.core, source.decoding, source.isForeignLetter);
    this.#reader.refill(lanes, work).then(
      () => {
        this.#reading.delete(partition.name);
        this.refill(lanes);
      },
      (thrown: unknown) => {
        this.#reading.delete(partition.name);
        if (!work.isEnding) source.fail(thrown);
      },
    );
  }

  /** Half of the retention. A compacted topic counts `delete.retention.ms`, to save its tombstones. */
  waitMaxMs(topic: string): number {
    const { cluster, deadLetter, closing: signal } = this.#core;
    const known = this.#retentions.get(topic) ?? { waitMaxMs: Infinity, askedMs: -Infinity };
    const nowMs = this.#nowMs;
    if (deadLetter === undefined || nowMs - known.askedMs < SETTINGS_AGE_MS) return known.waitMaxMs;
    known.askedMs = nowMs;
    this.#retentions.set(topic, known);
    settingsOf(cluster, topic, { signal }).then(
      (settings) => (known.waitMaxMs = retentionMs(settings) / 2),
      () => undefined,
    );
    return known.waitMaxMs;
  }

  /** The waiting deliveries stay unfinished. */
  end(): void {
    void this.#reader?.close();
    for (const delivery of this.#waiting.splice(0)) delivery.end();
  }

  get #nowMs(): number {
    return this.#core.cluster.platform.clock.monotonicMs();
  }

  #allLanes(): KeyLanes[] {
    return Array.from(this.#core.partitions.values(), ({ progress }) => progress.keys).filter(
      (keys) => keys instanceof KeyLanes,
    );
  }
}

function retentionMs(settings?: ReadonlyMap<string, string | null>): number {
  const valueOf = (name: keyof typeof DEFAULTS): string => settings?.get(name) ?? DEFAULTS[name];
  const limitOf = (policy: string, name: keyof typeof DEFAULTS): number =>
    valueOf("cleanup.policy").includes(policy) && Number(valueOf(name)) > 0
      ? Number(valueOf(name))
      : Infinity;
  return Math.min(limitOf("delete", "retention.ms"), limitOf("compact", "delete.retention.ms"));
}
