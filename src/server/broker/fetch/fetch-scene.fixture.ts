import assert from "node:assert/strict";
import { stateWith, type Cluster } from "../../controller/cluster-state.fixture.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import type { FetchRequest, FetchResponseInput } from "../../../common/protocol/messages/fetch.ts";
import { RECENT_MS } from "../../storage/reading/recent-records.ts";
import { batchOf, TOPIC_ID } from "../../storage/storage.fixture.ts";
import type { PartitionState } from "../partition/partition.ts";
import { appendRecords, NODE } from "../partition/replica-host.fixture.ts";
import { topicRecords } from "../partition/replica-manager.fixture.ts";
import type { RequestContext } from "../request/request-context.ts";
import { inTurns, type Steps } from "../turns/turns.ts";
import { CONNECTION_BYTES_MIN, FETCH_MEMORY_BYTES } from "./memory.ts";
import { planFetch, type FetchPlan } from "./plan.ts";
import { readAll, type PartitionAnswer, type Reading } from "./read.ts";
import { respond } from "./respond.ts";
import { FINAL_EPOCH, NO_SESSION } from "./session.ts";
import { CONSUMER, RACK_AWARE, SessionLeader } from "./session-leader.fixture.ts";

export const BATCH_BYTES = batchOf(1).length;
export const FOLLOWER = { replicaState: { replicaId: 2, replicaEpoch: 200 } } as const;

type RequestedPartition = FetchRequest["topics"][number]["partitions"][number];

/** The differences from a consumer's fetch of `orders-0` at offset 0, without a session. */
export interface Fetch extends Partial<FetchRequest> {
  readonly apiVersion?: number;
  readonly access?: Partial<NonNullable<RequestContext["access"]>>;
  readonly topic?: string;
  readonly topicId?: string;
  readonly partitions?: readonly Partial<RequestedPartition>[];
}

interface SceneOptions {
  readonly settings?: readonly string[];
  readonly brokers?: Cluster["brokers"];
}

/**
 * Runs the steps of a fetch one by one. Broker 1 leads two partitions in epoch 5. Each has four
 * batches, from the epochs 1, 1, 3 and 3, and a high watermark of 3.
 */
export class FetchScene extends SessionLeader {
  /** How often the steps have let other requests run. */
  yields = 0;

  static async open(options: SceneOptions = {}): Promise<FetchScene> {
    const { settings = [RACK_AWARE], brokers = { 2: { rack: "near" } } } = options;
    const scene = new FetchScene(settings);
    scene.image = stateWith({ brokers }).image;
    await scene.apply(...topicRecords(2, { replicas: [NODE, 2, 3], leader: 2 }));
    scene.partitions = [...scene.replicas.partitions()];
    for (const { log, partition } of scene.partitions) {
      appendRecords(log, [1, 1, 3, 3]);
      log.advanceHighWatermark(3);
      scene.change({ leader: NODE, leaderEpoch: 5 }, partition);
    }
    return scene;
  }

  change(changes: Partial<PartitionState>, index = 0): void {
    const partition = this.partitions[index]!;
    const { state } = partition;
    partition.update({ ...state, ...changes, partitionEpoch: state.partitionEpoch + 1 });
  }

  /** Makes all records so old that fetches wait for the disk. */
  async age(): Promise<void> {
    await this.clock.advance(2 * RECENT_MS);
  }

  /** Uses up all memory, also the part that the connection of these fetches always has. */
  useUpMemory(): void {
    this.parts.fetchMemory.hold(FETCH_MEMORY_BYTES);
    this.parts.fetchMemory.holdFor({ connection }, CONNECTION_BYTES_MIN, false);
  }

  async plan(fetch: Fetch = {}): Promise<FetchPlan> {
    const plan = await this.tryPlan(fetch);
    assert.ok(typeof plan !== "number", "the session must be valid");
    return plan;
  }

  tryPlan(fetch: Fetch): Promise<FetchPlan | number> {
    return this.#run(planFetch(requestFor(fetch), contextFor(fetch), this.parts));
  }

  async read(fetch: Fetch = {}, options?: { isRepeated: boolean }): Promise<Reading> {
    const { apiVersion } = contextFor(fetch);
    return this.#run(readAll(await this.plan(fetch), apiVersion, this.parts, options));
  }

  async answer(fetch: Fetch = {}): Promise<PartitionAnswer> {
    return [...(await this.read(fetch)).answers.values()][0]!;
  }

  /** Plans, reads and responds without a wait. `meanwhile` runs before the response is made. */
  async respond(
    fetch: Fetch = {},
    meanwhile?: (reading: Reading, plan: FetchPlan) => unknown,
  ): Promise<{ response: FetchResponseInput; context: RequestContext }> {
    const [plan, context] = [await this.plan(fetch), contextFor(fetch)];
    const reading = await this.#run(readAll(plan, context.apiVersion, this.parts));
    meanwhile?.(reading, plan);
    return { response: await this.#run(respond(plan, reading, context, this.parts)), context };
  }

  async #run<T>(steps: Steps<T>): Promise<T> {
    return inTurns(this.clock, this.#counted(steps));
  }

  *#counted<T>(steps: Steps<T>): Steps<T> {
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      this.yields++;
      yield step.value;
    }
  }
}

/** The number of batches that each partition has delivered. */
export function batchCounts({ answers }: Reading): number[] {
  return Array.from(
    answers.values(),
    ({ records }) => Buffer.concat([records ?? []].flat()).length / BATCH_BYTES,
  );
}

/** All fetches come from one connection. */
const connection: RequestContext["connection"] = { whenClosed: () => undefined };

function contextFor({ apiVersion = 17, access }: Fetch): RequestContext {
  const client = { clientId: "client", clientAddress: "host", listenerName: "PLAINTEXT" };
  return { ...client, apiVersion, access, connection } as RequestContext;
}

function requestFor(fetch: Fetch): FetchRequest {
  const { apiVersion = 17, topic = "orders", topicId = TOPIC_ID } = fetch;
  const name = apiVersion < 13 ? { topic, topicId: ZERO_UUID } : { topic: "", topicId };
  const partitions = (fetch.partitions ?? [{}]).map((changes, partition) => ({
    partition,
    fetchOffset: 0,
    currentLeaderEpoch: -1,
    lastFetchedEpoch: -1,
    logStartOffset: 0,
    partitionMaxBytes: 1000,
    replicaDirectoryId: ZERO_UUID,
    highWatermark: -1n,
    ...changes,
  }));
  return {
    clusterId: null,
    replicaId: CONSUMER,
    replicaState: { replicaId: CONSUMER, replicaEpoch: -1 },
    maxWaitMs: 0,
    minBytes: 1,
    maxBytes: 10_000,
    isolationLevel: 0,
    sessionId: NO_SESSION,
    sessionEpoch: FINAL_EPOCH,
    topics: [{ ...name, partitions }],
    forgottenTopicsData: [],
    rackId: "",
    ...fetch,
  };
}
