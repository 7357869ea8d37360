import assert from "node:assert/strict";
import type { LeaderAppend, Partition } from "../../src/server/broker/partition/partition.ts";
import { contentOf } from "../../src/server/broker/partition/replica-host.fixture.ts";
import { ACKS_LEADER, type Acks } from "../../src/server/broker/partition/waiting-appends.ts";
import { formatStorage } from "../../src/server/controller/format.ts";
import { CLUSTER_ID } from "../../src/server/controller/machine.fixture.ts";
import { ErrorCode, errorName } from "../../src/common/protocol/error-code.ts";
import {
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
} from "../../src/common/protocol/messages/alter-partition-reassignments.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../src/common/protocol/messages/create-topics.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
} from "../../src/common/protocol/messages/elect-leaders.ts";
import {
  SimulatedCluster,
  type SimulatedClusterOptions,
} from "../../src/server/node/simulated-cluster.fixture.ts";
import type { RunningNode } from "../../src/server/node/node.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { batchOf } from "../../src/server/storage/storage.fixture.ts";

export const BROKERS = [1, 2, 3];
/** It is no broker, so that the loss of a broker does not concern the quorum. */
const CONTROLLER = 9;
const SHORT_TIMEOUTS = [
  "broker.heartbeat.interval.ms=500",
  "broker.session.timeout.ms=2000",
  "replica.socket.timeout.ms=2000",
];

export interface OrdersOptions extends Pick<
  SimulatedClusterOptions,
  "seed" | "set" | "regionBytesMin"
> {
  /** The release of Apache Kafka whose features the cluster has. Default: the newest. */
  readonly releaseVersion?: string | undefined;
}

function formatController(cluster: SimulatedCluster, releaseVersion: string): void {
  const host = cluster.world.host(cluster.hostOf(CONTROLLER));
  formatStorage({
    platform: host.start().platform,
    logDirs: ["/data"],
    metadataLogDir: "/data",
    nodeId: CONTROLLER,
    clusterId: CLUSTER_ID,
    isController: true,
    quorum: { kind: "static" },
    releaseVersion,
    ignoreFormatted: false,
  });
  host.kill();
}

/** The one partition of the topic `orders` in a {@link SimulatedCluster}. Broker 1 leads it first. */
export class Orders {
  readonly cluster: SimulatedCluster;

  private constructor(cluster: SimulatedCluster) {
    this.cluster = cluster;
  }

  static run(
    { set = [], releaseVersion, ...world }: OrdersOptions,
    work: (orders: Orders) => Promise<void>,
  ): Promise<void> {
    const quorum = { roles: "controller", voters: [CONTROLLER] };
    const options = {
      ...quorum,
      ...world,
      set: [...SHORT_TIMEOUTS, "min.insync.replicas=1", ...set],
    };
    const cluster = new SimulatedCluster(options);
    const whole = async (): Promise<void> => {
      if (releaseVersion !== undefined) formatController(cluster, releaseVersion);
      await cluster.start(CONTROLLER);
      const orders = new Orders(cluster);
      await Promise.all(BROKERS.map((id) => orders.start(id)));
      await orders.createTopic("orders");
      await work(orders);
      await Promise.all(orders.#brokers.map((node) => node.close()));
      await Promise.all(cluster.running.map((node) => node.close()));
      assert.deepEqual(cluster.errors, []);
    };
    return cluster.world.clock.wait(whole());
  }

  get #brokers(): RunningNode[] {
    return this.cluster.running.filter(({ nodeId }) => nodeId !== CONTROLLER);
  }

  node(id: number): RunningNode {
    const node = this.cluster.running.find(({ nodeId }) => nodeId === id);
    return node ?? assert.fail(`node ${id} does not run`);
  }

  start(id: number): Promise<void> {
    return this.cluster.start(id, { roles: "broker" });
  }

  losePower(id: number): void {
    this.cluster.losePower(this.node(id));
  }

  replicaOn(id: number, topic = "orders"): Partition | undefined {
    return this.node(id).broker.replicas.partitionOf(topic, 0);
  }

  /** The running replica that leads in the newest epoch that any broker knows. */
  get leader(): Partition | undefined {
    const replicas = this.#brokers.flatMap(({ nodeId }) => this.replicaOn(nodeId) ?? []);
    const newest = Math.max(...replicas.map(({ leaderEpoch }) => leaderEpoch));
    return replicas.find(({ isLeader, leaderEpoch }) => isLeader && leaderEpoch === newest);
  }

  /** As the leader knows them. */
  get isr(): number[] {
    return (this.leader?.state.isr ?? []).toSorted((a, b) => a - b);
  }

  async createTopic(name: string): Promise<void> {
    const assignments = [{ partitionIndex: 0, brokerIds: BROKERS }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments }];
    const controller = this.node(CONTROLLER);
    await this.cluster.sendToController(controller, createTopicsRequest, createTopicsResponse, {
      topics,
    });
    await this.cluster.until(`all brokers have ${name}`, () =>
      BROKERS.every((id) => this.replicaOn(id, name) !== undefined),
    );
  }

  async reassign(replicas: readonly number[]): Promise<void> {
    const { responses } = await this.cluster.sendToController(
      this.node(CONTROLLER),
      alterPartitionReassignmentsRequest,
      alterPartitionReassignmentsResponse,
      { topics: [{ name: "orders", partitions: [{ partitionIndex: 0, replicas }] }] },
    );
    assert.equal(errorName(responses[0]!.partitions[0]!.errorCode), "NONE");
  }

  /** Makes a broker the leader, if it is in sync. */
  async prefer(id: number): Promise<void> {
    await this.reassign([id, ...BROKERS.filter((other) => other !== id)]);
    const request = { topicPartitions: [{ topic: "orders", partitions: [0] }] };
    const controller = this.node(CONTROLLER);
    await this.cluster.sendToController(
      controller,
      electLeadersRequest,
      electLeadersResponse,
      request,
    );
  }

  /** Lets these brokers flush and lose power, and waits until they are out of sync. */
  async leave(...ids: number[]): Promise<void> {
    for (const id of ids) {
      await this.replicaOn(id)!.log.flush();
      this.losePower(id);
    }
    await this.cluster.until("they are out of sync", () =>
      ids.every((id) => !this.isr.includes(id)),
    );
  }

  async join(id: number): Promise<void> {
    await this.start(id);
    await this.cluster.until(`broker ${id} is in sync`, () => this.isr.includes(id));
  }

  /** Appends a batch at the leader; `undefined` without a leader, or if it refuses the batch. */
  append(batch: Buffer = batchOf(1), acks: Acks = ACKS_LEADER): LeaderAppend | undefined {
    const nowMs = this.cluster.world.clock.nowMs();
    const options = { origin: "client", nowMs, acks, timeoutMs: 60_000 } as const;
    const result = this.leader?.appendAsLeader(batch, options);
    return result?.errorCode === ErrorCode.NONE ? result : undefined;
  }

  /** Waits until all brokers are in sync, and have committed the same bytes. Returns the leader. */
  areEqual(): Promise<Partition> {
    return eventually(this.cluster.world.clock, "the logs are equal", () => {
      assert.deepEqual(this.isr, BROKERS);
      const leader = this.leader!;
      const { logStartOffset, logEndOffset } = leader.log;
      for (const id of BROKERS) {
        const { log } = this.replicaOn(id) ?? assert.fail(`broker ${id} has no replica`);
        const offsets = [log.logStartOffset, log.highWatermark, log.logEndOffset];
        assert.deepEqual(offsets, [logStartOffset, logEndOffset, logEndOffset], `broker ${id}`);
        assert.ok(contentOf(log).equals(contentOf(leader.log)), `content on broker ${id}`);
      }
      return leader;
    });
  }
}
