import assert from "node:assert/strict";
import type { Partition } from "../../src/server/broker/partition/partition.ts";
import { ACKS_ALL } from "../../src/server/broker/partition/waiting-appends.ts";
import type { BrokerTiering } from "../../src/server/broker/tiering/broker-tiering.ts";
import { ConfigResourceType } from "../../src/common/protocol/constants.ts";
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
  deleteTopicsRequest,
  deleteTopicsResponse,
} from "../../src/common/protocol/messages/delete-topics.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../../src/common/protocol/messages/incremental-alter-configs.ts";
import type { AnyMessage, InputOf, ValueOf } from "../../src/common/protocol/schema.ts";
import { buildBatch } from "../../src/common/records/build.ts";
import type { RunningNode } from "../../src/server/node/node.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import type { SimObjectStore } from "../../src/common/platform/simulated/object-store.ts";
import {
  SimulatedCluster,
  type SimulatedClusterOptions,
} from "../../src/server/node/simulated-cluster.fixture.ts";
import type { SegmentCatalogue } from "../../src/server/tiering/catalogue/segment-catalogue.ts";
import { parseObjectKey } from "../../src/server/tiering/objects/object-keys.ts";

export const BUCKET = "s3://bucket/cluster";
export const RECORDS_PER_SEGMENT = 10;
const DEDICATED_CONTROLLER = 9;
const WAIT_MS_MAX = 600_000;
const SETTINGS = [
  `rsm.config.tier=${BUCKET}`,
  "rsm.config.backup.enable=false",
  "min.insync.replicas=1",
  "rlmm.config.remote.log.metadata.topic.num.partitions=3",
  "remote.log.manager.task.interval.ms=1000",
  "broker.heartbeat.interval.ms=1000",
  "broker.session.timeout.ms=3000",
];

type Configs = Readonly<Record<string, string | number | boolean>>;

export interface TieredClusterOptions extends Omit<SimulatedClusterOptions, "roles" | "voters"> {
  /** One broker is its own controller, and several have the node 9. Default 1. */
  readonly brokers?: number;
  /** Settings of the topic `orders`. By default its closed segments leave the disks as soon as they are tiered. */
  readonly configs?: Configs;
  /** Further settings of one broker. */
  readonly setOn?: (brokerId: number) => readonly string[];
}

/** Simulated brokers with a bucket and without backups. Each has a replica of the one partition of `orders`, and broker 1 leads first. */
export class TieredCluster {
  readonly cluster: SimulatedCluster;
  readonly bucket: SimObjectStore;
  readonly brokerIds: readonly number[];
  readonly #options: TieredClusterOptions;

  constructor(cluster: SimulatedCluster, options: TieredClusterOptions) {
    this.cluster = cluster;
    this.bucket = cluster.world.objectStore;
    this.brokerIds = Array.from({ length: options.brokers ?? 1 }, (_, index) => index + 1);
    this.#options = options;
  }

  static run(
    options: TieredClusterOptions,
    work: (tiered: TieredCluster) => Promise<void>,
  ): Promise<void> {
    const isSingle = (options.brokers ?? 1) === 1;
    const quorum = isSingle
      ? { roles: "broker,controller", voters: [1] }
      : { roles: "controller", voters: [DEDICATED_CONTROLLER] };
    const set = [...SETTINGS, ...(options.set ?? [])];
    return SimulatedCluster.run({ ...options, ...quorum, set }, async (cluster) => {
      const tiered = new TieredCluster(cluster, options);
      if (!isSingle) await Promise.all(tiered.brokerIds.map((id) => tiered.start(id)));
      await tiered.createTopic("orders", options.configs);
      await work(tiered);
      await Promise.all(tiered.#brokers.map((node) => node.close()));
    });
  }

  get #brokers(): RunningNode[] {
    return this.cluster.running.filter(
      ({ nodeId, state }) => nodeId !== DEDICATED_CONTROLLER && state.phase() === "serving",
    );
  }

  node(id = 1): RunningNode {
    return (
      this.cluster.running.find(({ nodeId }) => nodeId === id) ??
      assert.fail(`node ${id} does not run`)
    );
  }

  /** Starts a broker, with further settings. */
  start(id = 1, set: readonly string[] = []): Promise<void> {
    const own = [...(this.#options.setOn?.(id) ?? []), ...set];
    return this.cluster.start(
      id,
      this.brokerIds.length === 1 && id === 1 ? { own } : { roles: "broker", own },
    );
  }

  async stop(id = 1): Promise<void> {
    await this.node(id).close();
    this.cluster.kill(this.node(id));
  }

  /** Removes all logs of the stopped broker 1, and the files that know of them. The metadata stay. */
  loseLogs(): void {
    const { disk } = this.cluster.world.host(this.cluster.hostOf(1));
    for (const name of disk.list("/data"))
      if (/(?<!^__cluster_metadata)-\d+$|offset-checkpoint$|^moldau-inventory$/.test(name))
        disk.removeTree(`/data/${name}`);
  }

  /** Cuts a broker off from the controller, but not from the other brokers. Returns a function that ends this. */
  cutFromController(id: number): () => void {
    const { network } = this.cluster.world;
    const [broker, controller] = [
      this.cluster.hostOf(id),
      this.cluster.hostOf(DEDICATED_CONTROLLER),
    ];
    network.block(controller, broker);
    return () => network.unblock(controller, broker);
  }

  /** Waits for a line in the log of any node. */
  logged(level: "infos" | "warnings", line: RegExp): Promise<void> {
    return this.until("a line is in the log", () =>
      assert.match(this.cluster[level].join("\n"), line),
    );
  }

  tiering(id = 1): BrokerTiering {
    return this.node(id).broker.tiering ?? assert.fail(`broker ${id} has no bucket`);
  }

  replica(id = 1, topic = "orders"): Partition {
    return (
      this.node(id).broker.replicas.partitionOf(topic, 0) ??
      assert.fail(`broker ${id} has no replica of ${topic}`)
    );
  }

  /** Of the replicas that take themselves for the leader, the one with the newest epoch. */
  leader(topic = "orders"): Partition {
    const replicas = this.#brokers.flatMap(
      ({ broker }) => broker.replicas.partitionOf(topic, 0) ?? [],
    );
    const [newest] = replicas
      .filter(({ isLeader }) => isLeader)
      .sort((a, b) => b.leaderEpoch - a.leaderEpoch);
    return newest ?? assert.fail(`${topic} has no leader`);
  }

  catalogue(id = 1, topic = "orders"): SegmentCatalogue {
    return (
      this.tiering(id).catalogueOf(this.replica(id, topic)) ??
      assert.fail(`broker ${id} is loading its catalogue`)
    );
  }

  /** The keys of the objects of a topic's segments, also of deleted topics of that name. */
  objects(topic = "orders"): string[] {
    return this.bucket.keys(BUCKET).filter((key) => parseObjectKey(key)?.segment.topic === topic);
  }

  /** Lets time pass until `ask` neither fails an assertion nor returns false. */
  async until(what: string, ask: () => unknown): Promise<void> {
    await eventually(this.cluster.world.clock, what, ask, {
      holds: (answer) => answer !== false,
      withinMs: WAIT_MS_MAX,
    });
  }

  /** Appends a batch at the leader, and waits until it is committed. */
  async append(batch: Buffer, topic = "orders"): Promise<void> {
    const nowMs = this.cluster.world.clock.nowMs();
    const result = this.leader(topic).appendAsLeader(batch, {
      origin: "client",
      nowMs,
      acks: ACKS_ALL,
    });
    const errorCode =
      result.errorCode === ErrorCode.NONE ? await result.acknowledged : result.errorCode;
    assert.equal(errorName(errorCode ?? ErrorCode.NONE), "NONE");
  }

  /** Closes the active segment of every replica. */
  roll(topic = "orders"): void {
    for (const { broker } of this.#brokers)
      broker.replicas.partitionOf(topic, 0)?.log.tiering.roll();
  }

  /** Writes closed segments of the same size. The value of each record is its offset, as text of six digits. */
  async writeSegments(count: number, topic = "orders"): Promise<void> {
    for (let written = 0; written < count; written++) {
      const { logEndOffset } = this.leader(topic).log;
      const records = Array.from({ length: RECORDS_PER_SEGMENT }, (_, index) => ({
        timestamp: this.cluster.world.clock.nowMs(),
        key: null,
        value: Buffer.from(String(logEndOffset + index).padStart(6, "0")),
      }));
      await this.append(buildBatch(records), topic);
      this.roll(topic);
    }
  }

  /** Waits until the closed segments of the leader are in the bucket. */
  copied(topic = "orders"): Promise<void> {
    return this.until(`${topic} is in the bucket`, () => {
      const { tiering, segments } = this.leader(topic).log;
      assert.ok(
        tiering.highestOffset + 1 >= segments.at(-1)!.baseOffset,
        this.cluster.warnings.join("\n"),
      );
    });
  }

  /** Waits until they have also left its disk. */
  async offloaded(topic = "orders"): Promise<void> {
    await this.copied(topic);
    await this.until(
      `${topic} has left the disk`,
      () => this.leader(topic).log.segments.length === 1,
    );
  }

  async createTopic(
    name: string,
    configs: Configs = {},
    brokerIds = this.brokerIds,
  ): Promise<void> {
    const topic = {
      name,
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds }],
      configs: entriesOf({ "local.retention.bytes": 0, ...configs }),
    };
    const { topics } = await this.send(createTopicsRequest, createTopicsResponse, {
      topics: [topic],
    });
    assertSucceeded(topics[0]);
    await this.until(`the replicas of ${name} are open`, () =>
      brokerIds.every((id) => this.replica(id, name).topicId === topics[0]!.topicId),
    );
  }

  async deleteTopic(name = "orders"): Promise<void> {
    const { responses } = await this.send(deleteTopicsRequest, deleteTopicsResponse, {
      topics: [{ name }],
      timeoutMs: WAIT_MS_MAX,
    });
    assertSucceeded(responses[0]);
  }

  /** Changes settings of a topic, or with the name "" those of all brokers. */
  async alter(configs: Configs, resourceName = "orders"): Promise<void> {
    const resourceType = resourceName === "" ? ConfigResourceType.BROKER : ConfigResourceType.TOPIC;
    const { responses } = await this.send(
      incrementalAlterConfigsRequest,
      incrementalAlterConfigsResponse,
      {
        resources: [{ resourceType, resourceName, configs: entriesOf(configs) }],
      },
    );
    assertSucceeded(responses[0]);
  }

  async reassign(replicas: readonly number[], name = "orders"): Promise<void> {
    const { responses } = await this.send(
      alterPartitionReassignmentsRequest,
      alterPartitionReassignmentsResponse,
      {
        topics: [{ name, partitions: [{ partitionIndex: 0, replicas }] }],
      },
    );
    assertSucceeded(responses[0]?.partitions[0]);
  }

  /** Sends a request to the controller. */
  send<Q extends AnyMessage, R extends AnyMessage>(
    request: Q,
    response: R,
    body: InputOf<Q>,
  ): Promise<ValueOf<R>> {
    const controller = this.node(this.brokerIds.length === 1 ? 1 : DEDICATED_CONTROLLER);
    return this.cluster.sendToController(controller, request, response, body);
  }
}

function entriesOf(configs: Configs): { name: string; value: string }[] {
  return Object.entries(configs).map(([name, value]) => ({ name, value: String(value) }));
}

function assertSucceeded(
  answer: { readonly errorCode: number; readonly errorMessage: string | null } | undefined,
): void {
  assert.ok(answer?.errorCode === ErrorCode.NONE, JSON.stringify(answer));
}
