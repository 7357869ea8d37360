import { readdirSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { valueOf } from "../../src/libraries/client/calls/outcome.ts";
import { connect } from "../../src/libraries/client/index.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { Broker } from "../../test/interop/broker.ts";
import { KAFKA_CLUSTER_ID } from "../../test/interop/kafka.ts";
import { startMoldau } from "../../test/interop/moldau.ts";
import { reservePort } from "../../test/real-time/ports.fixture.ts";
import { until } from "../broker/nodes.ts";
import { TOPIC } from "./loads.ts";
import type { Store } from "./stores.ts";

const KEPT_BYTES = 500_000_000;
const SEGMENT_BYTES = 128 * 1024 * 1024;
const PARTITION = { topic: TOPIC, partition: 0 };

interface Setup {
  readonly folder: string;
  /** Without a store the node deletes what it does not keep. */
  readonly store?: Store;
  /** A folder for the CPU profile of the node. */
  readonly profiles?: string | undefined;
}

/** A node with one partition, of which it keeps 500 MB on its disk. */
export class TopicNode implements AsyncDisposable {
  readonly broker: Broker;
  readonly #setup: Setup;
  readonly #controllerPort: number;
  readonly #client: Kafka;
  #lastNodeId = 1;

  private constructor(setup: Setup, controllerPort: number, broker: Broker, client: Kafka) {
    this.#setup = setup;
    this.#controllerPort = controllerPort;
    this.broker = broker;
    this.#client = client;
  }

  static async start(setup: Setup): Promise<TopicNode> {
    const controllerPort = await reservePort();
    const broker = await startNode(setup, { nodeId: 1, controllerPort });
    const client = await connect(broker.bootstrap);
    const retention = setup.store === undefined ? "retention.bytes" : "local.retention.bytes";
    const configs = { [retention]: String(KEPT_BYTES), "segment.bytes": String(SEGMENT_BYTES) };
    await client.admin.createTopic({ name: TOPIC, partitions: 1, replicationFactor: 1, configs });
    const node = new TopicNode(setup, controllerPort, broker, client);
    await node.offset("latest");
    return node;
  }

  async offset(at: "latest" | "earliestLocal" | "latestTiered"): Promise<number> {
    const [answer] = await this.#client.admin.listOffsets([{ ...PARTITION, at }]);
    return valueOf(answer!).offset ?? -1;
  }

  get localBytes(): number {
    return this.#segments().reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }

  /** Resolves when all closed segments are in the bucket. */
  copied(): Promise<void> {
    const activeOffset = Math.max(...this.#segments().map(({ baseOffset }) => baseOffset));
    return until(
      "the segments are in the bucket",
      async () => (await this.offset("latestTiered")) + 1 >= activeOffset,
    );
  }

  trimmed(): Promise<void> {
    return until(
      "retention has deleted the old segments",
      () => this.localBytes <= KEPT_BYTES + SEGMENT_BYTES,
    );
  }

  /** The seconds until an empty broker has the partition in sync. The broker leaves afterwards. */
  async timeNewReplica(): Promise<number> {
    const { admin } = this.#client;
    const nodeId = ++this.#lastNodeId;
    const follower = await startNode(
      { ...this.#setup, profiles: undefined },
      { nodeId, controllerPort: this.#controllerPort },
    );
    const assign = async (replicas: number[]): Promise<void> => {
      await admin.alterPartitionReassignments([{ ...PARTITION, replicas }]);
      await until(
        "the replicas are in sync",
        async () =>
          (await admin.describeTopic(TOPIC)).partitions[0]?.isr.length === replicas.length,
      );
    };
    try {
      const startMs = performance.now();
      await assign([1, nodeId]);
      const seconds = (performance.now() - startMs) / 1000;
      await assign([1]);
      return seconds;
    } finally {
      await follower.stop();
      rmSync(follower.dataDir, { recursive: true });
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#client.close();
    await this.broker.stop();
  }

  #segments(): { baseOffset: number; sizeBytes: number }[] {
    const folder = join(this.broker.dataDir, `${TOPIC}-0`);
    return readdirSync(folder)
      .filter((name) => name.endsWith(".log"))
      .map((name) => ({
        baseOffset: Number.parseInt(name),
        sizeBytes: statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0,
      }));
  }
}

function startNode(
  { folder, store, profiles }: Setup,
  { nodeId, controllerPort }: { readonly nodeId: number; readonly controllerPort: number },
): Promise<Broker> {
  const onlyBroker = {
    "process.roles": "broker",
    listeners: "PLAINTEXT://127.0.0.1:0",
    "controller.listener.names": "CONTROLLER",
  };
  return startMoldau({
    dataDir: join(folder, `node-${nodeId}`),
    logPath: join(folder, `node-${nodeId}.log`),
    controllerPort,
    args: store === undefined ? [] : ["--tier", store.url],
    runtimeArgs: profiles === undefined ? [] : ["--cpu-prof", `--cpu-prof-dir=${profiles}`],
    env: { ...store?.env, CLUSTER_ID: KAFKA_CLUSTER_ID },
    settings: {
      "node.id": String(nodeId),
      ...(nodeId === 1 ? {} : onlyBroker),
      // With and without a bucket, the files of a round must be gone before the next one begins.
      "log.segment.delete.delay.ms": "100",
      "log.retention.check.interval.ms": "500",
      "log.initial.task.delay.ms": "0",
    },
  });
}
