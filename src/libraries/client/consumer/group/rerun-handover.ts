/**
 * A group assigns a partition of its dead letter topic to one member, but its members may read different topics. A member that meets
 * a request for a topic that it does not read stops before it, and unsubscribes from the dead letter topic. The group then assigns
 * the partition to another member. **No request is copied or passed**, so the committed offset still says which ones are done.
 */
import { backoffMs } from "../../../../common/wire/backoff.ts";
import { describeGroups } from "../../calls/describe-groups.ts";
import { commitsOf } from "../../calls/letter-topics.ts";
import type { Membership } from "../../group/membership.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

const LOOK_AGAIN = { firstMs: 1_000, maxMs: 2_000 };
/** How long a request waits for a member that reads its topic, as during a restart. Then it becomes a letter again. */
const READER_WAIT_MS = 60_000;
/** If the group's offset stalls for this long, the other member has finished its requests or needs this one. */
const STALL_MS = 10_000;

/** A request that this member cannot run. */
interface Request {
  readonly partition: AssignedPartition;
  readonly offset: number;
  /** The source topic. */
  readonly topic: string;
}

/** Lets each request of the dead letter topic reach a member that reads its source topic. */
export class RerunHandover {
  readonly #core: ConsumerCore;
  /** Until when the requests of a topic become letters without a wait, because no member has been reading it. */
  readonly #unreadUntilMs = new Map<string, number>();
  #isUnsubscribed = false;

  constructor(core: ConsumerCore) {
    this.#core = core;
  }

  /** If the request is for another member, puts it back, holds its partition and returns true. */
  holds(partition: AssignedPartition, { offset, origin: { topic } }: ConsumerRecord): boolean {
    const core = this.#core;
    if (core.selection.includes(topic, false)) return false;
    if (this.#nowMs() < (this.#unreadUntilMs.get(topic) ?? -Infinity)) return false;
    core.putBack(partition, offset);
    if (!partition.awaitsHandover) void this.#handOver({ partition, offset, topic });
    return true;
  }

  /** Never rejects. */
  async #handOver(request: Request): Promise<void> {
    const core = this.#core;
    const { partition, offset, topic } = request;
    partition.awaitsHandover = true;
    let untilMs = this.#nowMs() + READER_WAIT_MS;
    // A pattern that matches the dead letter topic cannot give it up.
    const canUnsubscribe = !core.selection.includes(partition.topic, false);
    const isWanted = (): boolean =>
      !partition.isGone && !core.isStopping && partition.position === offset;
    while (isWanted()) {
      // The next owner must begin at this request, or it would meet one that only this member can run.
      const isNext = core.doneOffset(partition) >= offset && !this.#isUnsubscribed;
      const hasReader = isNext && canUnsubscribe && (await this.#hasReader(request)) === true;
      const { membership } = core;
      if (hasReader && membership !== undefined && isWanted() && !this.#isUnsubscribed)
        await this.#standAside(membership, request);
      if (!isNext || hasReader) untilMs = this.#nowMs() + READER_WAIT_MS;
      else if (this.#nowMs() >= untilMs) {
        this.#unreadUntilMs.set(topic, this.#nowMs() + STALL_MS);
        break;
      }
      await this.#pause();
    }
    partition.awaitsHandover = false;
    core.buffer.enqueue(partition);
    core.requestRecords();
  }

  /** Stays away from the dead letter topic until the others have passed the request and stall, or none of them can run it. */
  async #standAside(membership: Membership, request: Request): Promise<void> {
    const core = this.#core;
    const { group } = membership.metadata;
    core.cluster.logger.info("a member leaves a rerun to another one that reads its topic", {
      group,
      topic: request.topic,
    });
    this.#isUnsubscribed = true;
    membership.subscribe(core.selection.subscription());
    const isMember = (): boolean => core.membership === membership && !core.isStopping;
    let last = { offset: request.offset, atMs: Infinity };
    while (this.#nowMs() - last.atMs < STALL_MS) {
      await this.#pause();
      if (!isMember() || (await this.#hasReader(request)) === false) break;
      const offset = await this.#committed(group, request.partition);
      if (offset > last.offset) last = { offset, atMs: this.#nowMs() };
    }
    if (isMember()) membership.subscribe(core.selection.subscription(core.deadLetter));
    this.#isUnsubscribed = false;
  }

  /** Whether another member reads both the source topic and the dead letter topic, or `undefined` if that is unknown. */
  async #hasReader({ topic, partition }: Request): Promise<boolean | undefined> {
    const { cluster, membership, closing: signal } = this.#core;
    if (membership === undefined) return undefined;
    const { group, memberId } = membership.metadata;
    const [described] = await describeGroups(cluster, [group], { signal }).catch(() => []);
    const found = described?.value;
    // During a rebalance, a classic group does not report its subscriptions.
    if (found?.type !== "Consumer" && (found?.type !== "Classic" || found.state !== "Stable"))
      return undefined;
    return found.members.some((member) => {
      const pattern = "topicPattern" in member ? member.topicPattern : null;
      const reads = (name: string): boolean =>
        member.topics.includes(name) || (typeof pattern === "string" && matches(pattern, name));
      return member.memberId !== memberId && reads(topic) && reads(partition.topic);
    });
  }

  async #committed(group: string, { topic, partition }: AssignedPartition): Promise<number> {
    const { cluster, closing: signal } = this.#core;
    const commits = await commitsOf(cluster, group, { signal }).catch(() => []);
    return commits.find((one) => one.topic === topic && one.partition === partition)?.offset ?? -1;
  }

  /** The time varies, so that two members that wait for each other do not stay in step. */
  #pause(): Promise<void> {
    const { cluster, closing: signal } = this.#core;
    const delayMs = backoffMs(cluster.platform.random, 1, LOOK_AGAIN);
    return cluster.deadline({ timeoutMs: Infinity, signal }).wait(delayMs);
  }

  #nowMs(): number {
    return this.#core.cluster.platform.clock.monotonicMs();
  }
}

/** Whether the pattern of a subscription matches. Those of Moldau's client are valid in JavaScript, except for a leading flag. */
function matches(pattern: string, topic: string): boolean {
  const source = pattern.replace(/^\(\?i\)/, "");
  try {
    return new RegExp(`^(?:${source})$`, source === pattern ? "" : "i").test(topic);
  } catch {
    return false;
  }
}
