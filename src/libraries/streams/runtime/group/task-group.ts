import type { AssignorMember } from "../../../client/group/assignors/assignor.ts";
import { removeMembers } from "../../../client/calls/groups.ts";
import { dataIn } from "../../../client/admin/stream-programs/latest-values.ts";
import { KafkaError } from "../../../client/errors/errors.ts";
import { ClassicMember } from "../../../client/group/classic/classic-member.ts";
import type { GroupMetadata, RevocationReason } from "../../../client/group/membership.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { RuntimeContext } from "../context.ts";
import type { TaskSpec } from "../layout.ts";
import { inBackground, isTransient, pause } from "../retries.ts";
import {
  assignmentData,
  ASSIGNOR,
  assignTasks,
  taskSignature,
  type AssignmentData,
  type SubscriptionData,
} from "./assign-tasks.ts";

const HEARTBEAT_MS_MAX = 1_000;
const REBALANCE_TIMEOUT_MS = 60_000;
/**
 * A static member can be fenced by its own delayed JoinGroup. If that happens this often, another process has
 * its id.
 */
const FENCINGS_MAX = 5;
const FENCINGS_WITHIN_MS = 60_000;
/**
 * Assignments without data that show a foreign group. A single one may be the empty assignment of a member
 * that the leader has not seen.
 */
const FOREIGN_ASSIGNMENTS_MAX = 3;

export interface GroupOwner {
  readonly instanceId: string;
  readonly endpoint: string | undefined;
  tasks(): readonly TaskSpec[];
  localState(): Pick<SubscriptionData, "warm" | "stored">;
  /** Called when a rebalance has ended. */
  onSynced(): void;
  /** Called when the owned tasks or the standbys have changed. */
  onChanged(): void;
  /** Commits these tasks for the last time. */
  finish(tasks: readonly TaskSpec[]): Promise<void>;
  /**
   * Called if other instances may have processed this instance's tasks, so that none of its pending work may
   * be committed.
   */
  onLost(): void;
}

/** The membership of an instance in the classic group of its program. It is static, so a restart keeps its tasks. */
export class TaskGroup {
  assignment: AssignmentData | undefined;
  isRebalancing = true;
  readonly #context: RuntimeContext;
  readonly #owner: GroupOwner;
  readonly #member: ClassicMember;
  readonly #owned = new Set<string>();
  #synced: GroupMetadata | undefined;
  #foreignAssignments = 0;
  #join = "";
  #signature = "";
  #fencedAtMs: number[] = [];

  constructor(context: RuntimeContext, owner: GroupOwner) {
    const { cluster, plan, settings } = context;
    const { sessionTimeoutMs } = settings;
    this.#context = context;
    this.#owner = owner;
    const topics = new Set(owner.tasks().flatMap(({ inputs }) => inputs.map(({ topic }) => topic)));
    this.#member = new ClassicMember(
      cluster,
      {
        group: plan.name,
        protocol: "classic",
        subscription: { kind: "topics", topics: [...topics] },
        instanceId: owner.instanceId,
        assignors: [],
        sessionTimeoutMs,
        heartbeatIntervalMs: Math.min(HEARTBEAT_MS_MAX, sessionTimeoutMs / 4),
        rebalanceTimeoutMs: Math.max(REBALANCE_TIMEOUT_MS, sessionTimeoutMs),
        maxPollIntervalMs: Infinity,
      },
      {
        onAssigned: (partitions) => Promise.resolve(this.#onAssigned(partitions)),
        onRevoked: (partitions, reason, signal) => this.#onRevoked(partitions, reason, signal),
        onFailed: (error) => inBackground(context, context.stopped, this.#joinAfter(error)),
      },
      {
        name: ASSIGNOR,
        userData: () => this.#subscription(),
        assign: (members: readonly AssignorMember[]) => assignTasks(owner.tasks(), members),
        synced: (data, member) => this.#onSynced(data, member),
      },
    );
  }

  get memberId(): string {
    return this.#member.metadata.memberId;
  }

  /**
   * Whether the session is valid. It is false as soon as other instances may own the tasks, even if the
   * session timer has not fired yet.
   */
  get isInSession(): boolean {
    return this.#member.sessionUntilMs > this.#context.cluster.platform.clock.monotonicMs();
  }

  owns({ inputs }: TaskSpec): boolean {
    return (
      this.assignment !== undefined &&
      inputs.every((input) => this.#owned.has(nameOfPartition(input)))
    );
  }

  /**
   * A generation is used for commits only once its assignment is known, because the assignment may lack a
   * task.
   */
  async committingMember(): Promise<GroupMetadata | undefined> {
    await this.#member.ready();
    return this.#synced;
  }

  async join(): Promise<void> {
    const { cluster, stopped: signal } = this.#context;
    await this.#member
      .join(cluster.deadline({ timeoutMs: Infinity, signal }))
      .catch((thrown: unknown) => this.#joinAfter(thrown));
  }

  rejoin(reason: string): void {
    this.isRebalancing = true;
    this.#member.rejoin(reason);
  }

  /** Never rejects: if the coordinator does not respond, the session expires. */
  async leave(timeoutMs: number): Promise<void> {
    const { cluster, plan } = this.#context;
    await this.#member.leave(cluster.deadline({ timeoutMs }));
    if (this.#join === "" || this.#fencedAtMs.length >= FENCINGS_MAX) return;
    const { instanceId } = this.#owner;
    await Promise.allSettled([
      removeMembers(cluster, plan.name, [{ instanceId }], {
        timeoutMs,
        reason: "the instance is closed",
      }),
    ]);
  }

  async #joinAfter(cause: unknown): Promise<void> {
    const { cluster, plan, stopped } = this.#context;
    const code = cause instanceof KafkaError ? cause.code : undefined;
    if (code === "INCONSISTENT_GROUP_PROTOCOL") throw foreignMembers(plan.name, cause);
    if (code === "FENCED_INSTANCE_ID") {
      const nowMs = cluster.platform.clock.monotonicMs();
      this.#fencedAtMs = [
        ...this.#fencedAtMs.filter((atMs) => nowMs - atMs < FENCINGS_WITHIN_MS),
        nowMs,
      ];
      if (this.#fencedAtMs.length >= FENCINGS_MAX) {
        const remedy = "Give each instance a state folder of its own.";
        throw new MoldauError(
          `another instance of ${plan.name} has the id ${this.#owner.instanceId}`,
          { code, cause, remedy },
        );
      }
    }
    if (!isTransient(cause)) throw cause;
    await pause(cluster, HEARTBEAT_MS_MAX, stopped);
    await this.join();
  }

  #subscription(): Buffer {
    const { cluster, settings } = this.#context;
    this.isRebalancing = true;
    this.#join = cluster.platform.random.bytes(8).toString("hex");
    this.#signature = taskSignature(this.#owner.tasks());
    const data: SubscriptionData = {
      join: this.#join,
      signature: this.#signature,
      endpoint: this.#owner.endpoint,
      standbys: settings.standbys,
      ...this.#owner.localState(),
    };
    return Buffer.from(JSON.stringify(data));
  }

  #onSynced(data: Buffer | null, member: GroupMetadata): void {
    const before = this.#synced;
    // In a generation that this member has missed, other members may have owned its tasks.
    if (before !== undefined && member.generationId !== before.generationId + 1)
      this.#owner.onLost();
    this.#synced = member;
    this.assignment = dataIn(data ?? undefined, assignmentData);
    // A group of the consumer protocol (KIP-848) admits classic members, but its coordinator assigns without regard to tasks.
    this.#foreignAssignments = this.assignment === undefined ? this.#foreignAssignments + 1 : 0;
    if (this.#foreignAssignments >= FOREIGN_ASSIGNMENTS_MAX)
      return this.#context.fail(foreignMembers(member.group));
    this.isRebalancing = false;
    this.#owner.onSynced();
    this.#owner.onChanged();
    // A static member gets its former assignment without a rebalance, but its endpoint or topology may be new.
    if (this.assignment?.join !== this.#join) this.rejoin("the instance has restarted");
    else if (this.#signature !== taskSignature(this.#owner.tasks()))
      this.rejoin("a source has new partitions");
  }

  #onAssigned(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#owned.add(nameOfPartition(partition));
    this.#owner.onChanged();
  }

  async #onRevoked(
    partitions: readonly TopicPartition[],
    reason: RevocationReason,
    lost?: AbortSignal,
  ): Promise<void> {
    if (reason !== "rebalance") return this.#lose();
    const names = new Set(partitions.map(nameOfPartition));
    lost?.addEventListener("abort", () => this.#lose());
    await this.#owner.finish(
      this.#owner
        .tasks()
        .filter(({ inputs }) => inputs.some((input) => names.has(nameOfPartition(input)))),
    );
    for (const name of names) this.#owned.delete(name);
    this.#owner.onChanged();
  }

  #lose(): void {
    this.#synced = undefined;
    this.isRebalancing = true;
    this.#owned.clear();
    this.#owner.onLost();
    this.#owner.onChanged();
  }
}

function foreignMembers(group: string, cause?: unknown): MoldauError {
  return new MoldauError(
    `the group ${group} has members that are not instances of a stream program`,
    {
      code: "INCONSISTENT_GROUP_PROTOCOL",
      cause,
      remedy: "Stop these consumers, or give the program another name.",
    },
  );
}
