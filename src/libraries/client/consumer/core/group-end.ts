import { messageOf } from "../../../../common/core/errors.ts";
import {
  topicPartitionName,
  type TopicPartition,
} from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { describeGroups } from "../../calls/describe-groups.ts";
import type { TopicMetadata } from "../../cluster/cluster.ts";
import type { Membership } from "../../group/membership.ts";
import { listOffsets, OffsetSpec } from "../positions/list-offsets.ts";
import { movesWithTime } from "../positions/positioner.ts";
import type { ReadingContext } from "../state/consumer-context.ts";
import { MemberWatch, type Owner, type WatchedGroup } from "./member-watch.ts";

/** The pause between two checks is a quarter of the wait so far, within these limits. */
const PAUSE_MIN_MS = 50;
const PAUSE_MAX_MS = 1_000;
/** Longer than a healthy rebalance, which takes up to three heartbeats. */
const WARN_AFTER_MS = 20_000;
const WARN_EVERY_MS = 60_000;
/** A topic counts as deleted if it is unknown for so long. Before, a broker may not have heard of it yet. */
const DELETED_AFTER_MS = 5_000;
const NAMED_MAX = 10;

interface Core extends ReadingContext {
  wakeLoop(): void;
}

type Offsets = ReadonlyMap<string, number>;

/** The time since the member has finished the partitions that it has now. */
interface Wait {
  readonly beganMs: number;
  readonly partitionCount: number;
  readonly members: MemberWatch;
  warnAtMs: number;
  isChecking: boolean;
  isOver: boolean;
}

/**
 * Decides when a member with `until: "end"` may stop after its own partitions. Each other partition must be committed up to its
 * end, or stay with a live member. Otherwise a job would succeed while a killed member holds unread records, or before the
 * coordinator has assigned a new topic.
 */
export class GroupEnd {
  readonly #core: Core;
  /** The partitions that existed before the member joined, by name. */
  readonly #partitions = new Map<string, TopicPartition>();
  readonly #unknownSinceMs = new Map<string, number>();
  #ends: Offsets | undefined;
  #wait: Wait | undefined;

  constructor(core: Core) {
    this.#core = core;
  }

  /**
   * Call it before the member joins. Later ends could be past those at which other jobs stop, and the jobs would then wait for
   * each other.
   */
  begin(topics: readonly TopicMetadata[]): void {
    for (const { name: topic, partitions } of topics) {
      if (topic === null) continue;
      for (const { partitionIndex: partition } of partitions) {
        this.#partitions.set(topicPartitionName(topic, partition), { topic, partition });
      }
    }
    this.#ends = undefined;
    this.reset();
    // After a failure, the first check asks again.
    this.#offsets(OffsetSpec.latest).then(
      (ends) => (this.#ends = ends),
      () => undefined,
    );
  }

  /** The member has more to read, so what it knows about the others becomes old. */
  reset(): void {
    this.#wait = undefined;
  }

  /** If the answer is no, it checks the group and then wakes the loop, which asks again. So no request outlives the loop for long. */
  isReached(membership: Membership): boolean {
    const { partitions, cluster, options } = this.#core;
    if (this.#wait?.partitionCount !== partitions.size) {
      const beganMs = cluster.platform.clock.monotonicMs();
      this.#wait = {
        beganMs,
        partitionCount: partitions.size,
        members: new MemberWatch(options.sessionTimeoutMs),
        warnAtMs: beganMs + WARN_AFTER_MS,
        isChecking: false,
        isOver: [...this.#partitions.keys()].every((name) => partitions.has(name)),
      };
    }
    const wait = this.#wait;
    if (!wait.isOver && !wait.isChecking) void this.#check(wait, membership);
    return wait.isOver;
  }

  async #check(wait: Wait, membership: Membership): Promise<void> {
    const { cluster, closing: signal } = this.#core;
    wait.isChecking = true;
    // Commits what is processed, because other jobs may be waiting for these offsets.
    this.#core.onStartToSave?.();
    const reasons = await this.#reasonsToWait(wait, membership).catch((thrown: unknown) => [
      messageOf(thrown),
    ]);
    if (wait !== this.#wait || signal.aborted) return;
    wait.isOver = reasons.length === 0;
    if (!wait.isOver) {
      const nowMs = cluster.platform.clock.monotonicMs();
      if (nowMs >= wait.warnAtMs) {
        wait.warnAtMs = nowMs + WARN_EVERY_MS;
        this.#warn(reasons);
      }
      const pauseMs = Math.min(PAUSE_MAX_MS, Math.max(PAUSE_MIN_MS, (nowMs - wait.beganMs) / 4));
      await cluster.deadline({ timeoutMs: Infinity, signal }).wait(pauseMs);
    }
    wait.isChecking = false;
    this.#core.wakeLoop();
  }

  async #reasonsToWait(wait: Wait, membership: Membership): Promise<string[]> {
    const { cluster, closing: signal, partitions: own, options, deadLetter } = this.#core;
    const [group] = await Promise.all([this.#describe(membership), this.#forgetDeleted()]);
    const [committed, starts, ends] = await Promise.all([
      membership.listCommitted(cluster.deadline({ signal })).then(byName),
      this.#offsets(OffsetSpec.earliest),
      this.#ends ?? this.#offsets(OffsetSpec.latest),
    ]);
    // The consumer may have left the group and begun again.
    if (wait === this.#wait) this.#ends ??= ends;
    const nowMs = cluster.platform.clock.monotonicMs();
    const owners =
      group && wait.members.owners(group, committed, membership.metadata.memberId, nowMs);
    const isBehind = (name: string): boolean =>
      Math.max(committed.get(name) ?? 0, starts.get(name) ?? 0) < (ends.get(name) ?? 0);
    // Jobs that commit after their loops would wait for each other's commits.
    const commitsLater = options.commit === "manual" && [...own.keys()].some(isBehind);
    const trustsRebalance = commitsLater || own.size === 0;
    return [...this.#partitions].flatMap(([name, { topic }]) => {
      if (own.has(name)) return [];
      const owner = owners?.get(name);
      // Without a stored start, the next run would skip the records that are written until then.
      const lacksStart =
        !committed.has(name) && topic !== deadLetter && movesWithTime(options.from);
      // The first assignment may be on its way, and with it a seek, or an offset that is out of range.
      const isExpected = own.size === 0 && owners?.size === 0;
      if (!isBehind(name) && !lacksStart && !isExpected) return [];
      if (owners === undefined)
        return `${name} has an unknown owner, because the group cannot be described`;
      const doubt = doubtAbout(owner, trustsRebalance);
      return doubt === undefined ? [] : `${name} ${doubt}`;
    });
  }

  /** The request fails if another member reads a topic that this user may not describe. Then only the offsets decide. */
  async #describe({ metadata: { group } }: Membership): Promise<WatchedGroup | undefined> {
    const { cluster, closing: signal } = this.#core;
    const [outcome] = await describeGroups(cluster, [group], { signal });
    const found = outcome?.value;
    return found?.type === "Classic" || found?.type === "Consumer" ? found : undefined;
  }

  /** Forgets the partitions of deleted topics, and those that a re-created topic no longer has. */
  async #forgetDeleted(): Promise<void> {
    const { cluster, closing: signal } = this.#core;
    const names = new Set([...this.#partitions.values()].map(({ topic }) => topic));
    const topics = new Map(
      (await cluster.metadataOf([...names], { signal })).map((one) => [one.name, one]),
    );
    const nowMs = cluster.platform.clock.monotonicMs();
    for (const [name, { topic, partition }] of this.#partitions) {
      const { errorCode, partitions = [] } = topics.get(topic) ?? {};
      const isAnswered =
        errorCode === ErrorCode.NONE || errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      const sinceMs = this.#unknownSinceMs.get(name) ?? nowMs;
      if (!isAnswered || partition < partitions.length) this.#unknownSinceMs.delete(name);
      else if (nowMs - sinceMs < DELETED_AFTER_MS) this.#unknownSinceMs.set(name, sinceMs);
      else this.#partitions.delete(name);
    }
  }

  #offsets(spec: number): Promise<Offsets> {
    const { cluster, closing: signal } = this.#core;
    return listOffsets(cluster, [...this.#partitions.values()], spec, { signal }).then(byName);
  }

  #warn(reasons: readonly string[]): void {
    const { cluster, options } = this.#core;
    cluster.logger.warn(
      'a consumer with until: "end" waits for partitions that its group has not finished',
      {
        group: options.group,
        reason: reasons.slice(0, NAMED_MAX).join("; "),
        remedy:
          "Let it run. If a member was killed, this consumer gets its partitions when its session expires, by default after 45 seconds.",
      },
    );
  }
}

/** Why an unfinished partition cannot be left to its owner; `undefined` if it can. */
function doubtAbout(owner: Owner | undefined, trustsRebalance: boolean): string | undefined {
  if (owner === undefined) return "is not assigned yet";
  if (!owner.keeps) return `is still held by ${owner.name}`;
  const isAlive = trustsRebalance ? owner.wasAlive : owner.isAlive;
  return isAlive ? undefined : `belongs to ${owner.name}, which commits nothing`;
}

function byName(offsets: readonly (TopicPartition & { readonly offset: number })[]): Offsets {
  const real = offsets.filter(({ offset }) => offset >= 0);
  return new Map(
    real.map(({ topic, partition, offset }) => [topicPartitionName(topic, partition), offset]),
  );
}
