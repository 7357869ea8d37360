import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { ConsumerCore } from "../consumer/core/consumer-core.ts";
import { isEndCurrent, isOutOfGroup } from "../consumer/core/known-lag.ts";
import { listOffsets, OffsetSpec } from "../consumer/positions/list-offsets.ts";
import type { AssignedPartition } from "../consumer/state/assigned-partition.ts";
import type { FailureNote } from "../failures/commit-note.ts";

/** What a worker knows of itself. */
export interface WorkerStatus {
  /**
   * For a readiness probe: whether the worker has joined its group and is not stopping. An outage does not change it. A worker of an
   * outbox is also ready while it waits for the group that it replaces.
   */
  readonly ready: boolean;
  /** For a liveness probe: false if the worker has failed, or a stuck call is older than `maxPollIntervalMs`. */
  readonly alive: boolean;
  /** Whether a call is still running five seconds after its timeout. */
  readonly stuck: boolean;
  /**
   * The number of offsets from the first unfinished record to the end, summed over this instance's partitions. It is `undefined`
   * until the brokers have answered for each, while they do not answer, and while the worker has lost its group. With
   * `order: "none"` it is the number of unfinished jobs and reruns of the whole group, and up to ten seconds old.
   */
  readonly lag: number | undefined;
  /** With `order: "key"`, how many keys fail or are set aside. */
  readonly waitingKeys?: number;
  /** With `order: "key"`, the lag without the offsets at which other keys have passed the waiting ones. Scale by this number. */
  readonly unread?: number | undefined;
  /** The record that has been failing for the longest time. */
  readonly oldestFailure: (TopicPartition & FailureNote) | undefined;
  /** How many dead letters this instance has written since its start. `status()` always sets it. */
  readonly deadLetters?: number;
}

/** Measures the records that a worker has not finished. */
export class WorkerBacklog {
  readonly #core: ConsumerCore;
  #ends = new Map<AssignedPartition | undefined, number>();
  #endsMs = -Infinity;

  constructor(core: ConsumerCore) {
    this.#core = core;
  }

  get lag(): number | undefined {
    return this.#lagFrom((partition) => this.#core.doneOffset(partition));
  }

  get keys(): Pick<WorkerStatus, "waitingKeys" | "unread"> {
    const waitingKeys = this.#sources().reduce(
      (sum, { progress }) => sum + progress.keys!.waitingCount,
      0,
    );
    const unread = this.#lagFrom((partition) => {
      const done = this.#core.doneOffset(partition);
      return Math.max(done, partition.progress.keys!.note(done).to);
    });
    return { waitingKeys, unread };
  }

  #lagFrom(startOf: (partition: AssignedPartition) => number): number | undefined {
    const core = this.#core;
    if (isOutOfGroup(core)) return undefined;
    let lag = 0;
    for (const partition of this.#sources()) {
      const listedMs = this.#ends.has(partition) ? this.#endsMs : -Infinity;
      if (!isEndCurrent(core, partition, Math.max(partition.answeredMs, listedMs)))
        return undefined;
      const end = Math.max(
        partition.readableEnd(core.options.readCommitted),
        this.#ends.get(partition) ?? -1,
      );
      if (end < 0 || partition.wanted?.kind === "start") return undefined;
      lag += Math.max(0, end - startOf(partition));
    }
    return lag;
  }

  get oldestFailure(): WorkerStatus["oldestFailure"] {
    let oldest: WorkerStatus["oldestFailure"];
    for (const { topic, partition, progress } of this.#core.partitions.values()) {
      const failure = progress.failures?.report(progress.committable()).failure;
      if (failure !== undefined && failure.sinceMs < (oldest?.sinceMs ?? Infinity))
        oldest = { topic, partition, ...failure };
    }
    return oldest;
  }

  /** A partition that waits is not fetched, so its lag would stop growing just when it matters. Never rejects. */
  async refreshEnds(): Promise<void> {
    const core = this.#core;
    const waiting = this.#sources()
      .filter(
        (one) => one.isBlocked || one.bufferedBytes > 0 || one.highWatermark < 0 || one.isFinished,
      )
      .map(({ topic, partition }) => ({ topic, partition }));
    const options = { readCommitted: core.options.readCommitted, signal: core.closing };
    try {
      const found =
        waiting.length === 0
          ? []
          : await listOffsets(core.cluster, waiting, OffsetSpec.latest, options);
      this.#ends = new Map(
        found.map(({ topic, partition, offset }) => [core.find(topic, partition), offset]),
      );
      this.#endsMs = core.cluster.platform.clock.monotonicMs();
    } catch {
      // The lag becomes unknown, and the client reports the outage.
    }
  }

  #sources(): AssignedPartition[] {
    const { partitions, deadLetter } = this.#core;
    return [...partitions.values()].filter(({ topic }) => topic !== deadLetter);
  }
}
