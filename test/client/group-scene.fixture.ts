import assert from "node:assert/strict";
import { topicPartitionName, type TopicPartition } from "../../src/common/core/topic-partition.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { apiCall } from "../../src/common/wire/api-call.ts";
import type { Cluster } from "../../src/libraries/client/cluster/cluster.ts";
import { brokerError, type KafkaError } from "../../src/libraries/client/errors/errors.ts";
import { createMembership } from "../../src/libraries/client/group/create-membership.ts";
import type {
  Membership,
  MembershipOptions,
  OffsetToCommit,
  RevocationReason,
} from "../../src/libraries/client/group/membership.ts";
import { ErrorCode, errorName } from "../../src/common/protocol/error-code.ts";
import {
  createPartitionsRequest,
  createPartitionsResponse,
} from "../../src/common/protocol/messages/create-partitions.ts";
import {
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../src/common/protocol/messages/delete-topics.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../src/common/protocol/messages/incremental-alter-configs.ts";
import type { Clock } from "../../src/common/platform/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { createServedTopic } from "./served-topic.fixture.ts";
import { uniqueName, type Target } from "./target.fixture.ts";

const createPartitionsCall = apiCall(createPartitionsRequest, createPartitionsResponse);
const deleteTopicsCall = apiCall(deleteTopicsRequest, deleteTopicsResponse);
const alterConfigsCall = apiCall(incrementalAlterConfigsRequest, incrementalAlterConfigsResponse);
const SET = 0;
const GROUP_RESOURCE = 32;
const REST_MS = 500;

/** A cluster with group members, and which of them owns which partition. */
export class GroupScene {
  readonly target: Target;
  readonly clock: Clock;
  readonly admin: Cluster;
  readonly owners = new Map<string, SceneMember>();
  readonly members: SceneMember[] = [];
  /** Violations of the rule that a partition has at most one owner. */
  readonly violations: string[] = [];

  private constructor(target: Target, admin: Cluster) {
    this.target = target;
    this.clock = target.clock;
    this.admin = admin;
  }

  static async open(target: Target): Promise<GroupScene> {
    return new GroupScene(target, (await target.connect()).cluster);
  }

  createTopic(name: string, partitions: number): Promise<void> {
    return createServedTopic(this.admin, name, partitions);
  }

  /** Creates a topic with a unique name. */
  async newTopic(numPartitions: number): Promise<string> {
    const name = uniqueName("topic");
    await this.createTopic(name, numPartitions);
    return name;
  }

  async deleteTopic(name: string): Promise<void> {
    const deadline = this.admin.deadline();
    const connection = await this.admin.controllerConnection(deadline);
    const { responses } = await connection.request(
      deleteTopicsCall,
      { topics: [{ name }], topicNames: [name], timeoutMs: 10_000 },
      this.admin.bounds(deadline),
    );
    assert.equal(errorName(responses[0]?.errorCode ?? -1), "NONE");
    this.admin.forget(brokerError(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, { topic: name }));
  }

  async addPartitions(name: string, count: number): Promise<void> {
    const deadline = this.admin.deadline();
    const connection = await this.admin.controllerConnection(deadline);
    const { results } = await connection.request(
      createPartitionsCall,
      { topics: [{ name, count, assignments: null }], timeoutMs: 10_000, validateOnly: false },
      this.admin.bounds(deadline),
    );
    assert.equal(errorName(results[0]?.errorCode ?? -1), "NONE");
  }

  /** Sets configs of a group of the consumer protocol. */
  async configureGroup(group: string, settings: Readonly<Record<string, string>>): Promise<void> {
    const configs = Object.entries(settings).map(([name, value]) => ({
      name,
      configOperation: SET,
      value,
    }));
    const { responses } = await this.admin.ask(
      alterConfigsCall,
      {
        resources: [{ resourceType: GROUP_RESOURCE, resourceName: group, configs }],
        validateOnly: false,
      },
      this.admin.deadline(),
    );
    assert.equal(errorName(responses[0]?.errorCode ?? -1), "NONE");
  }

  /** Adds a member with its own connections. */
  async member(options: SceneMemberOptions): Promise<SceneMember> {
    const member = await SceneMember.create(this, options);
    this.members.push(member);
    return member;
  }

  /** Adds a member that replaces another one, which still believes that it owns its partitions. */
  async memberThatReplaces(options: SceneMemberOptions, old: SceneMember): Promise<SceneMember> {
    for (const [name, owner] of this.owners) if (owner === old) this.owners.delete(name);
    old.isReplaced = true;
    return this.member(options);
  }

  /** Waits until any member owns a partition. */
  async someOwned(): Promise<void> {
    await eventually(this.clock, "a partition has an owner", () => this.owners.size > 0);
  }

  /** Waits until no listener was called for a while. */
  async atRest(): Promise<void> {
    const { clock } = this;
    let calls = -1;
    let sinceMs = clock.monotonicMs();
    await eventually(clock, "no listener is called any more", () => {
      const now = this.members.reduce((sum, member) => sum + member.calls.length, 0);
      if (now !== calls) sinceMs = clock.monotonicMs();
      calls = now;
      return clock.monotonicMs() - sinceMs > REST_MS;
    });
  }

  /** Waits until each of these partitions has an owner, and no other partition has one. */
  async allOwned(partitions: readonly TopicPartition[]): Promise<void> {
    const wanted = partitions.map(({ topic, partition }) => topicPartitionName(topic, partition));
    wanted.sort();
    await eventually(
      this.clock,
      `${wanted.join()} have owners`,
      () => [...this.owners.keys()].sort(),
      {
        holds: (owned) => owned.join() === wanted.join(),
      },
    );
    this.check();
  }

  /** Like {@link allOwned}, with the partitions evenly distributed over these members. */
  async evenlyOwned(
    partitions: readonly TopicPartition[],
    members: readonly SceneMember[],
  ): Promise<void> {
    const least = Math.floor(partitions.length / members.length);
    const isEven = (): boolean =>
      this.owners.size === partitions.length &&
      members.every(({ numbers }) => numbers.length === least || numbers.length === least + 1);
    await eventually(this.clock, "the partitions are evenly distributed", () => this.describe(), {
      holds: isEven,
    });
    await this.allOwned(partitions);
  }

  check(): void {
    assert.deepEqual(this.violations, []);
  }

  describe(): string {
    return this.members.map((member) => member.describe()).join("; ");
  }

  async close(): Promise<void> {
    await Promise.all(this.members.map((member) => member.close()));
    this.admin.close();
  }
}

export interface SceneMemberOptions extends Partial<MembershipOptions> {
  readonly group: string;
  readonly topics?: readonly string[];
  /** How long the listener takes to revoke partitions. */
  readonly revocationMs?: number;
  /** The member does not wait for its first assignment. */
  readonly later?: boolean;
}

/** A member that records which partitions it owns. */
export class SceneMember {
  readonly name: string;
  readonly cluster: Cluster;
  readonly #scene: GroupScene;
  readonly #options: SceneMemberOptions;
  #membership: Membership | undefined;
  readonly calls: string[] = [];
  readonly failures: KafkaError[] = [];
  isKilled = false;
  /** Another member has its partitions, but its listener was not called yet. */
  isReplaced = false;

  private constructor(scene: GroupScene, cluster: Cluster, options: SceneMemberOptions) {
    this.#scene = scene;
    this.cluster = cluster;
    this.#options = options;
    this.name = `member ${scene.members.length}`;
  }

  static async create(scene: GroupScene, options: SceneMemberOptions): Promise<SceneMember> {
    const member = new SceneMember(scene, (await scene.target.connect()).cluster, options);
    try {
      await member.#begin();
    } catch (thrown) {
      member.cluster.close();
      throw thrown;
    }
    return member;
  }

  async #begin(): Promise<void> {
    const { topics = [], group, later } = this.#options;
    this.#membership = await createMembership(
      this.cluster,
      {
        protocol: "classic",
        subscription: { kind: "topics", topics },
        assignors: ["range"],
        sessionTimeoutMs: 6_000,
        heartbeatIntervalMs: 100,
        rebalanceTimeoutMs: 10_000,
        maxPollIntervalMs: 60_000,
        ...this.#options,
        group,
      },
      {
        onAssigned: (partitions) => this.#assigned(partitions),
        onRevoked: (partitions, reason) => this.#revoked(partitions, reason),
        onFailed: (error) => void this.failures.push(error),
      },
    );
    const joining = this.membership.join(this.cluster.deadline({ timeoutMs: 60_000 }));
    if (later === true) joining.catch((thrown: KafkaError) => this.failures.push(thrown));
    else await joining;
  }

  get membership(): Membership {
    assert.ok(this.#membership !== undefined);
    return this.#membership;
  }

  /** The numbers of its partitions, of all topics. */
  get numbers(): number[] {
    return this.membership.assignment.map(({ partition }) => partition).sort((a, b) => a - b);
  }

  get names(): string[] {
    return this.membership.assignment
      .map(({ topic, partition }) => topicPartitionName(topic, partition))
      .sort();
  }

  commit(offsets: readonly OffsetToCommit[]): Promise<void> {
    return this.membership.commit(offsets, this.cluster.deadline());
  }

  leave(): Promise<void> {
    return this.membership.leave(this.cluster.deadline());
  }

  /** Ends like a killed process: the member does not leave the group. */
  kill(): void {
    this.isKilled = true;
    for (const [name, owner] of this.#scene.owners) {
      if (owner === this) this.#scene.owners.delete(name);
    }
    this.cluster.close();
    void this.membership.leave(this.cluster.deadline({ timeoutMs: 0 }));
  }

  async close(): Promise<void> {
    if (!this.isKilled) await this.leave();
    this.cluster.close();
  }

  describe(): string {
    return `${this.name}${this.isKilled ? " (killed)" : ""}: ${this.names.join()}`;
  }

  #assigned(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.isKilled) return Promise.resolve();
    this.calls.push(`assigned ${partitions.length}`);
    for (const { topic, partition } of partitions) {
      const name = topicPartitionName(topic, partition);
      const owner = this.#scene.owners.get(name);
      if (owner !== undefined) {
        this.#scene.violations.push(`${this.name} gets ${name}, which ${owner.name} owns`);
      }
      this.#scene.owners.set(name, this);
    }
    return Promise.resolve();
  }

  async #revoked(partitions: readonly TopicPartition[], reason: RevocationReason): Promise<void> {
    if (this.isKilled) return;
    this.calls.push(`revoked ${partitions.length} (${reason})`);
    const { revocationMs = 0 } = this.#options;
    if (revocationMs > 0 && reason !== "lost") await sleep(this.#scene.clock, revocationMs);
    for (const { topic, partition } of partitions) {
      const name = topicPartitionName(topic, partition);
      if (this.#scene.owners.get(name) === this) this.#scene.owners.delete(name);
    }
  }
}

export function partitionsOf(topic: string, count: number): TopicPartition[] {
  return Array.from({ length: count }, (_, partition) => ({ topic, partition }));
}
