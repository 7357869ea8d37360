import type { Uuid } from "../../../../common/core/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError } from "../../errors/errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import type { Membership, OffsetToCommit } from "../../group/membership.ts";
import { topicIdOf } from "../../reading/leaders.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { PartitionState } from "../state/partition-state.fixture.ts";
import { CommitQueue } from "./commit-queue.ts";
import { MemberScene, type MemberOptions } from "./member-scene.fixture.ts";

/** How long the coordinator takes for a request. */
export const REQUEST_MS = 10;
export const FORMER_ID = "FormerTopicIdAAAAAAAAA" as Uuid;

export function at(offset: number, partition = 0): OffsetToCommit {
  return { topic: "t", partition, offset, leaderEpoch: -1 };
}

/** The error of a commit whose offset of the first partition is refused. */
export function refusalOf(code: keyof typeof ErrorCode): OffsetCommitError {
  const error = brokerError(ErrorCode[code], { group: "g" });
  return new OffsetCommitError("g", [{ ...at(0), error }], false);
}

interface QueueOptions extends MemberOptions {
  readonly protocol?: Membership["protocol"];
}

/** The commit queue of a member whose coordinator keeps offsets, so that a test can change the member's state during a request. */
export class QueueScene {
  readonly member: MemberScene;
  readonly core: ConsumerCore;
  readonly queue: CommitQueue;
  /** The offsets that the coordinator has, by the index of their partition. */
  readonly stored = new Map<number, OffsetToCommit>();
  /** The errors of the next commits. */
  readonly refusals: Error[] = [];
  /** The errors of the next fetches. */
  readonly fetchErrors: Error[] = [];
  /** The partitions for which the queue has called `onStored`. */
  readonly reported: number[] = [];
  readonly #requests: string[] = [];

  private constructor(member: MemberScene, protocol: Membership["protocol"]) {
    this.member = member;
    this.core = member.core;
    this.queue = new CommitQueue(member.core, ({ partition }) => this.reported.push(partition));
    const requests: Partial<Membership> = {
      protocol,
      commit: async (offsets) => {
        const names = offsets.map(({ partition, offset }) => `${partition}@${offset}`);
        await this.#request(`commit ${names.join()}`, this.refusals.shift());
        for (const offset of offsets) this.stored.set(offset.partition, offset);
      },
      fetchCommitted: async (partitions) => {
        const indexes = partitions.map(({ partition }) => partition);
        await this.#request(`fetch ${indexes.join()}`, this.fetchErrors.shift());
        return indexes.flatMap((index) => this.stored.get(index) ?? []);
      },
      listCommitted: async () => {
        await this.#request("list", undefined);
        return [...this.stored.values()];
      },
    };
    this.core.membership = requests as Membership;
  }

  /** Runs a test on virtual time. Commits are manual unless the options say otherwise. */
  static run(
    { commit = "manual", protocol = "consumer", ...options }: QueueOptions,
    work: (scene: QueueScene) => Promise<void> | void,
  ): Promise<void> {
    const whole = async (member: MemberScene): Promise<void> => {
      await member.core.cluster.metadataOf(["t"]);
      const scene = new QueueScene(member, protocol);
      await work(scene);
      scene.queue.stopRenewals();
    };
    return MemberScene.run(commit, whole, options);
  }

  get topicId(): Uuid {
    return topicIdOf(this.core.cluster, "t");
  }

  /** Gives the member a partition, which it has read up to 20. The coordinator has its `committedOffset`, by default 10. */
  own(index = 0, state: PartitionState = {}): AssignedPartition {
    const partition = this.member.own(index, { topicId: this.topicId, isPaused: false, ...state });
    const { offset } = partition.progress.committed;
    if (offset >= 0) this.stored.set(index, at(offset, index));
    return partition;
  }

  /** The same for a partition without a commit, which has begun at 20. */
  ownWithStart(index: number, state: PartitionState = {}): AssignedPartition {
    const partition = this.own(index, { committedOffset: -1, ...state });
    partition.progress.keepStart(at(20, index));
    return partition;
  }

  commit(...offsets: OffsetToCommit[]): Promise<unknown> {
    return this.queue.commit(() => offsets, this.#deadline);
  }

  handOver(): Promise<void> {
    return this.queue.handOver([...this.core.partitions.values()], this.#deadline);
  }

  updateNotes(): Promise<void> {
    return this.queue.updateNotes([...this.core.partitions.values()], this.#deadline);
  }

  /** Lets time pass, and returns the requests since the last call, such as `fetch 0,1` and `commit 0@10`. */
  async requestsAfter(durationMs = 10 * REQUEST_MS): Promise<string[]> {
    await this.member.pass(durationMs);
    return this.#requests.splice(0);
  }

  readonly #deadline = () => this.core.cluster.deadline();

  async #request(text: string, error: Error | undefined): Promise<void> {
    this.#requests.push(text);
    await this.member.pass(REQUEST_MS);
    if (error !== undefined) throw error;
  }
}
