import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { GroupDelivery } from "./group-delivery.ts";
import type { Lanes } from "./partition-work.ts";

/** A call of this age is slow enough to be blamed if its partition waits for it. */
const SLOW_MS = 5_000;

/** The lanes of a partition in the order of keys. A record without a key has a lane of its own. */
export class KeyLanes implements Lanes<GroupDelivery> {
  readonly #core: ConsumerCore;
  readonly #partition: AssignedPartition;
  readonly #maxAtWork: number;
  /** The last delivery of each lane. The earlier ones lead to it by `following`. */
  readonly #lasts = new Map<string, GroupDelivery>();
  /** The highest offset that the function has got. */
  #begunOffset = -1;
  #hasWarned = false;

  constructor(core: ConsumerCore, partition: AssignedPartition, maxAtWork: number) {
    this.#core = core;
    this.#partition = partition;
    this.#maxAtWork = maxAtWork;
  }

  /** A crash repeats all records from the oldest unfinished one on. */
  get isFull(): boolean {
    return this.#partition.progress.takenAhead >= this.#maxAtWork;
  }

  add(delivery: GroupDelivery): boolean {
    const key = delivery.records[0]!.keyBytes?.toString("latin1");
    delivery.key = key;
    if (key === undefined) return true;
    const last = this.#lasts.get(key);
    this.#lasts.set(key, delivery);
    if (last !== undefined) last.following = delivery;
    return last === undefined;
  }

  next({ key, following, records }: GroupDelivery): GroupDelivery | undefined {
    if (following !== undefined && records.length === 0) return following;
    // No record passes an unfinished one of its key.
    for (let later = following; later !== undefined; later = later.following) later.leave();
    if (key !== undefined) this.#lasts.delete(key);
    return undefined;
  }

  closesGap({ offset }: GroupDelivery): boolean {
    return offset < this.#begunOffset && offset < this.#partition.progress.firstLeft;
  }

  onBegin({ offset }: GroupDelivery): void {
    this.#begunOffset = Math.max(this.#begunOffset, offset);
  }

  /** Only a record that fails or is slow is worth the warning. A backlog of a few keys reaches the limit too. */
  onRunning({ offset }: GroupDelivery, ageMs: number, isOverdue: boolean): void {
    const { firstUnfinished, finishedAhead, takenAhead } = this.#partition.progress;
    const isOvertaken = ageMs >= SLOW_MS && finishedAhead * 2 >= takenAhead;
    if (offset === firstUnfinished && (isOvertaken || isOverdue) && this.isFull) this.onBlocked();
  }

  onBlocked(): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const { topic, partition, progress } = this.#partition;
    const { cluster, options } = this.#core;
    cluster.logger.warn(
      "a partition waits, because it is maxAtWork records past an unfinished one",
      {
        group: options.group,
        topic,
        partition,
        offset: progress.firstUnfinished,
        maxAtWork: this.#maxAtWork,
        remedy:
          "It continues when that record is done. A higher maxAtWork lets more records pass, which a restart then repeats.",
      },
    );
  }
}
