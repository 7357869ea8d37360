/** Generated mixes of stalled, slow and healthy readers on three simulated brokers, judged by what the clients see. */
import assert from "node:assert/strict";
import type { Connection, Network, Receiver } from "../../src/common/platform/network.ts";
import type { SimConnection } from "../../src/common/platform/simulated/connection.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { encodeRequest } from "../../src/common/protocol/framing.ts";
import { fetchRequest, fetchResponse } from "../../src/common/protocol/messages/fetch.ts";
import { shareFetchRequest } from "../../src/common/protocol/messages/share-fetch.ts";
import { buildBatch } from "../../src/common/records/build.ts";
import { batchesIn } from "../../src/common/records/record-batch.ts";
import type { RawClient } from "../../src/server/node/raw-client.fixture.ts";
import { TieredCluster } from "../tiering/tiered-cluster.fixture.ts";

const MIB = 1024 * 1024;
const BACKLOG_BYTES = 5 * MIB;
/** A few round trips of the simulated network. A wait for memory takes at least `FETCH_WAIT_MS`. */
const DELIVERY_MS_MAX = 400;
const FETCH_WAIT_MS = 500;
const BACKLOG_MS_MAX = 5000;
/** The bound that the manual gives for a node with two followers and 600 connections. */
const UNSENT_BYTES_MAX = (256 + 64 + 2 * 16) * MIB + 600 * 64 * 1024;
/** Longer than a client may read nothing while memory is short. */
const OBSERVED_MS = 40_000;
const SLOW_BYTES_PER_SECOND = 25_000;
const HEADER = { correlationId: 1, clientId: "crowd" };
const received = Buffer.alloc(64 * 1024);

export interface Mix {
  readonly seed: number;
  /** How the backlog reaches the sockets. */
  readonly path: "sendfile" | "copies" | "bucket";
  readonly batchBytes: number;
  /** Readers that ask once and read nothing: of the backlog, at the end of a busy log, and in share groups. */
  readonly stalled: { readonly backlog: number; readonly end: number; readonly shared: number };
  /** Readers that read all the time, but slowly. Every other one is at the end of the busy log. */
  readonly slow: number;
  readonly stallsFollower: boolean;
  /** The crowd is so large that readers of a backlog may have to wait. */
  readonly isOverloaded?: boolean;
}

export function generateMix(seed: number, path: Mix["path"]): Mix {
  const random = new SimRandom(seed, path);
  const [end, shared, slow] = [random.below(80), random.below(20), random.between(1, 20)];
  return {
    seed,
    path,
    batchBytes: [20_000, 200_000, 900_000][random.below(3)]!,
    stalled: { backlog: 200 - end - shared, end, shared },
    slow,
    stallsFollower: random.chance(0.5),
  };
}

/** Repeats a request, and reads its responses at a fixed rate. */
class SlowReader implements Receiver {
  readonly #connection: Connection;
  readonly #request: readonly Uint8Array[];
  readonly #pause: (bytes: number) => Promise<void>;
  #size = Buffer.alloc(0);
  #bytes = 0;

  constructor(
    connection: Connection,
    request: readonly Uint8Array[],
    pause: (bytes: number) => Promise<void>,
  ) {
    this.#connection = connection;
    this.#request = request;
    this.#pause = pause;
  }

  receiveBuffer(): Uint8Array {
    return received;
  }

  received(length: number): void {
    if (this.#size.length < 4)
      this.#size = Buffer.concat([this.#size, received.subarray(0, Math.min(length, 4))]);
    this.#bytes += length;
    this.#connection.pause();
    void this.#pause(length).then(() => this.#resume());
  }

  closed(): void {}

  #resume(): void {
    this.#connection.resume();
    if (this.#size.length < 4 || this.#bytes < 4 + this.#size.readInt32BE()) return;
    [this.#size, this.#bytes] = [Buffer.alloc(0), 0];
    this.#connection.write(this.#request);
  }
}

function fetchOf(topic: string, fetchOffset: number, maxWaitMs = FETCH_WAIT_MS) {
  const partitions = [{ partition: 0, fetchOffset, partitionMaxBytes: 50 * MIB }];
  return { maxWaitMs, minBytes: 1, maxBytes: 50 * MIB, topics: [{ topic, partitions }] };
}

class Scene {
  readonly #tiered: TieredCluster;
  readonly #mix: Mix;
  readonly #batch: Buffer;
  readonly #network: Network;
  /** The broker's ends of the connections of slow readers. */
  readonly #steady: SimConnection[] = [];

  constructor(tiered: TieredCluster, mix: Mix) {
    this.#tiered = tiered;
    this.#mix = mix;
    const { world } = tiered.cluster;
    const value = Buffer.alloc(mix.batchBytes, 1);
    this.#batch = buildBatch([{ timestamp: world.clock.nowMs(), key: null, value }]);
    this.#network = world.host("crowd").start().platform.network;
  }

  async run(): Promise<void> {
    const { cluster } = this.#tiered;
    await this.#writeBacklog();
    const [light, backlog] = [await this.#connect(), await this.#connect()];
    await this.#startCrowd();
    const resumeFollower = this.#mix.stallsFollower ? this.#stallFollower() : () => {};
    for (let bytes = 0; bytes < 2 * MIB; bytes += this.#batch.length) await this.#append("busy");
    await cluster.pause(1000);
    for (let waitedMs = 0; waitedMs <= OBSERVED_MS; waitedMs += OBSERVED_MS / 4) {
      if (waitedMs > 0) await cluster.pause(OBSERVED_MS / 4);
      this.#checkMemory();
      await this.#checkDelivery(light);
      if (waitedMs === 0 && this.#mix.isOverloaded !== true) await this.#checkBacklog(backlog);
    }
    const { length } = this.#steady.filter((end) => this.#ends().includes(end));
    assert.equal(length, this.#mix.slow, "readers that read steadily must stay connected");
    await this.#checkBacklog(backlog);
    resumeFollower();
    cluster.world.host("crowd").kill();
    const { fetchMemory } = this.#tiered.node(1).broker;
    await this.#tiered.until("all memory is free", () => fetchMemory.heldBytes === 0);
  }

  #connect(): Promise<RawClient> {
    return this.#tiered.cluster.connect(this.#tiered.node(1));
  }

  #append(topic: string): Promise<void> {
    return this.#tiered.append(Buffer.from(this.#batch), topic);
  }

  async #writeBacklog(): Promise<void> {
    const tiered = this.#tiered;
    const local = { "local.retention.bytes": -2 };
    await tiered.createTopic("light", local, [1, 2]);
    await tiered.createTopic("busy", local, [1]);
    await tiered.createTopic("copied", local, [1, 3]);
    await tiered.createTopic("backlog", this.#mix.path === "bucket" ? {} : local, [1]);
    for (let bytes = 0; bytes < BACKLOG_BYTES; bytes += this.#batch.length)
      await this.#append("backlog");
    if (this.#mix.path === "bucket") {
      tiered.roll("backlog");
      await tiered.offloaded("backlog");
    }
    await tiered.cluster.pause(OBSERVED_MS);
  }

  async #startCrowd(): Promise<void> {
    const { stalled, slow } = this.#mix;
    const { cluster } = this.#tiered;
    const address = { host: cluster.hostOf(1), port: 9092, timeoutMs: 60_000 };
    const start = async (request: readonly Uint8Array[], isSteady = false): Promise<void> => {
      const connection = await this.#network.connect(address);
      const pause = (bytes: number): Promise<void> =>
        isSteady ? cluster.pause((1000 * bytes) / SLOW_BYTES_PER_SECOND) : new Promise(() => {});
      connection.start(new SlowReader(connection, request, pause));
      connection.write(request);
      if (isSteady)
        this.#steady.push(this.#ends().find((end) => end.remotePort === connection.localPort)!);
    };
    const backlog = encodeRequest(fetchRequest, 12, HEADER, fetchOf("backlog", 0));
    const end = encodeRequest(fetchRequest, 12, HEADER, fetchOf("busy", 0, 60_000));
    for (let count = 0; count < slow; count++) await start(count % 2 === 0 ? backlog : end, true);
    for (let count = 0; count < stalled.backlog; count++) await start(backlog);
    for (let count = 0; count < stalled.shared; count++)
      await start(await this.#shareFetch(`group-${count}`));
    for (let count = 0; count < stalled.end; count++) await start(end);
  }

  /** The first request of a new share group that begins at the start of the backlog. */
  async #shareFetch(groupId: string): Promise<readonly Uint8Array[]> {
    const { topicId } = this.#tiered.replica(1, "backlog");
    const { shareState } = this.#tiered.node(1).broker;
    const key = { groupId, topicId, partition: 0 };
    await eventually(this.#tiered.cluster.world.clock, "the group has a start", async () => {
      assert.equal(await shareState.initialize(key, { stateEpoch: 1, startOffset: 0 }), 0);
      return true;
    });
    return encodeRequest(shareFetchRequest, 1, HEADER, {
      groupId,
      memberId: "member",
      maxWaitMs: 60_000,
      maxBytes: 50 * MIB,
      maxRecords: 500,
      batchSize: 500,
      topics: [{ topicId, partitions: [{ partitionIndex: 0 }] }],
    });
  }

  /** The open connections of broker 1. */
  #ends(): SimConnection[] {
    const { cluster } = this.#tiered;
    return cluster.world.network
      .connections()
      .filter((end) => !end.isClosed && end.localAddress === cluster.hostOf(1));
  }

  #stallFollower(): () => void {
    const { cluster } = this.#tiered;
    const [leader, follower] = [cluster.hostOf(1), cluster.hostOf(3)];
    cluster.world.network.block(leader, follower);
    for (let bytes = 0; bytes < BACKLOG_BYTES; bytes += this.#batch.length) {
      const options = { origin: "client", nowMs: cluster.world.clock.nowMs(), acks: 1 } as const;
      this.#tiered.replica(1, "copied").appendAsLeader(Buffer.from(this.#batch), options);
    }
    return () => cluster.world.network.unblock(leader, follower);
  }

  /** Without regions, every byte that waits for a socket is in the broker's memory. */
  #checkMemory(): void {
    const bytes =
      this.#mix.path === "sendfile"
        ? this.#tiered.node(1).broker.fetchMemory.heldBytes
        : this.#ends().reduce((sum, end) => sum + end.pendingWriteBytes, 0);
    assert.ok(bytes <= UNSENT_BYTES_MAX, `${bytes} bytes wait for their readers`);
  }

  /** A write that needs a follower, and a reader at the end of the log. */
  async #checkDelivery(client: RawClient): Promise<void> {
    const { logEndOffset } = this.#tiered.replica(1, "light").log;
    const tookMs = await this.#timed(() =>
      Promise.all([this.#read(client, "light", logEndOffset, 1), this.#append("light")]),
    );
    assert.ok(tookMs <= DELIVERY_MS_MAX, `a record of another topic took ${tookMs} ms`);
  }

  async #checkBacklog(client: RawClient): Promise<void> {
    const { logEndOffset } = this.#tiered.replica(1, "backlog").log;
    const tookMs = await this.#timed(() => this.#read(client, "backlog", 0, logEndOffset));
    assert.ok(tookMs <= BACKLOG_MS_MAX, `a fast reader of the backlog took ${tookMs} ms`);
  }

  async #read(client: RawClient, topic: string, from: number, count: number): Promise<void> {
    for (let offset = from; offset < from + count;) {
      const fetch = fetchOf(topic, offset);
      const { responses } = await client.send(fetchRequest, fetchResponse, 12, fetch);
      const { errorCode, records } = responses[0]!.partitions[0]!;
      assert.equal(errorCode, 0);
      for (const batch of batchesIn(records!)) assert.equal(batch.baseOffset, offset++);
    }
  }

  async #timed(work: () => Promise<unknown>): Promise<number> {
    const { clock } = this.#tiered.cluster.world;
    const startMs = clock.monotonicMs();
    await work();
    return clock.monotonicMs() - startMs;
  }
}

export function checkMix(mix: Mix): Promise<void> {
  const options = {
    seed: mix.seed,
    brokers: 3,
    regionBytesMin: mix.path === "sendfile" ? 64 * 1024 : undefined,
    set: [
      "share.coordinator.state.topic.num.partitions=1",
      "share.coordinator.state.topic.replication.factor=1",
      "share.coordinator.state.topic.min.isr=1",
    ],
  };
  return TieredCluster.run(options, (tiered) => new Scene(tiered, mix).run());
}
