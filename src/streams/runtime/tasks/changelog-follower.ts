import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import { DUE_HEADER } from "../../state/changelog-record.ts";
import type { TaskState } from "../../state/state.ts";
import type { RuntimeContext } from "../context.ts";
import type { LoggedStore, TaskSpec } from "../layout.ts";
import { highWatermarks, type OffsetOf } from "../reading/log-bounds.ts";
import { isOutOfRange, fetchLag, type Reader } from "../reading/reader.ts";
import { retry } from "../retries.ts";

const SLICE_RECORDS = 256;

interface FollowedChangelog {
  readonly store: LoggedStore;
  fetched: AssignedPartition;
  /** The end offset as it was last listed. */
  end: number;
}

/** Applies the committed records of a task's changelogs to its state, for a restore or a standby. */
export class ChangelogFollower {
  readonly #context: RuntimeContext;
  readonly #reader: Reader;
  readonly #state: TaskState;
  readonly #followed: readonly FollowedChangelog[];

  constructor(
    context: RuntimeContext,
    reader: Reader,
    { stores, partition }: TaskSpec,
    state: TaskState,
  ) {
    this.#context = context;
    this.#reader = reader;
    this.#state = state;
    this.#followed = stores.map((store) => {
      const offset = state.committed(store.name).offset(partition);
      return {
        store,
        fetched: reader.open({ topic: store.changelog.topic, partition }, offset),
        end: Infinity,
      };
    });
  }

  get lag(): number | undefined {
    return fetchLag(this.#followed.map(({ fetched }) => fetched));
  }

  /** Whether the state has all records before the ends that {@link listEnds} has found. */
  get isAtEnds(): boolean {
    return this.#followed.every(({ fetched, end }) => fetched.position >= end);
  }

  /**
   * Lists the end offsets. `committedEndOf` guards against a former leader, whose high watermark lacks the
   * last commits.
   */
  async listEnds(
    signal: AbortSignal,
    committedEndOf?: (store: LoggedStore) => number,
  ): Promise<void> {
    const before = this.#followed.map((changelog) => ({
      changelog,
      position: changelog.fetched.position,
    }));
    const endOf = await this.#highWatermarks(signal);
    signal.throwIfAborted();
    for (const { changelog, position } of before) {
      changelog.end = Math.max(endOf(changelog.fetched), committedEndOf?.(changelog.store) ?? 0);
      if (position > changelog.end) this.#restoreFromStart(changelog);
    }
  }

  /** Whether a changelog ends before the offset to reach, as after an unclean election. */
  async lacksCommits(signal: AbortSignal): Promise<boolean> {
    const endOf = await this.#highWatermarks(signal);
    return this.#followed.some(({ fetched, end }) => endOf(fetched) < end);
  }

  #highWatermarks(signal: AbortSignal): Promise<OffsetOf> {
    const partitions = this.#followed.map(({ fetched }) => fetched);
    return retry(this.#context, "listing offsets", signal, () =>
      highWatermarks(this.#context.cluster, partitions, signal),
    );
  }

  /** Applies a slice of records, and returns whether there may be more. */
  step(): boolean {
    let hasMore = false;
    for (const changelog of this.#followed) {
      if (isOutOfRange(changelog.fetched)) this.#restoreFromStart(changelog);
      hasMore = this.#apply(changelog) || hasMore;
    }
    return hasMore;
  }

  #apply({ store: { name: store }, fetched }: FollowedChangelog): boolean {
    const from = fetched.position;
    for (let count = 0; count < SLICE_RECORDS; count++) {
      const record = this.#reader.next(fetched);
      if (record === undefined) break;
      const { keyBytes: key, valueBytes: value, timestamp, headers } = record;
      if (key !== null)
        this.#state.restore(store, {
          key,
          value,
          timestamp,
          due: headers.get(DUE_HEADER) ?? undefined,
        });
    }
    const { partition, position: offset } = fetched;
    if (offset > from) this.#state.restoredTo({ store, partition, offset });
    return offset > from;
  }

  #restoreFromStart(changelog: FollowedChangelog): void {
    const { topic, partition, position: offset } = changelog.fetched;
    this.#context.cluster.logger.warn(
      "a store is restored from the start, because its offset is not in the changelog",
      { topic, partition, offset },
    );
    this.#reader.remove([changelog.fetched]);
    this.#state.clear(changelog.store.name);
    changelog.fetched = this.#reader.open({ topic, partition }, undefined);
  }

  close(): void {
    this.#reader.remove(this.#followed.map(({ fetched }) => fetched));
  }
}
