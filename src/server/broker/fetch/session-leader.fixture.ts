import assert from "node:assert/strict";
import { stateWith } from "../../controller/cluster-state.fixture.ts";
import { silentLogger } from "../../../common/logging/logger.ts";
import { ZERO_UUID } from "../../../common/core/uuid.ts";
import { registerBroker } from "../../metadata/image-writer.ts";
import { METADATA_VERSION_LATEST } from "../../metadata/features.ts";
import type { FetchRequest, FetchResponseInput } from "../../../common/protocol/messages/fetch.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import type { Access } from "../../../common/security/authorizer/access.ts";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import { TOPIC_ID } from "../../storage/storage.fixture.ts";
import { fetch, handleInSteps } from "../handlers/fetch.ts";
import type { BrokerParts } from "../handlers/route.ts";
import { MetadataView } from "../metadata/metadata-view.ts";
import { Observer } from "../observer/observer.ts";
import type { Partition } from "../partition/partition.ts";
import { NODE } from "../partition/replica-host.fixture.ts";
import { ManagedReplicas, topicRecords } from "../partition/replica-manager.fixture.ts";
import { ReplicationQuota } from "../partition/replication-quota.ts";
import { ClientQuotas } from "../quotas/client-quotas.ts";
import { settled } from "../request/answer.ts";
import { ANONYMOUS, type RequestContext } from "../request/request-context.ts";
import { BacklogTurns } from "../../../common/platform/backlog-turns.ts";
import { FetchMemory } from "./memory.ts";
import { FetchRegions } from "./regions.ts";
import { FetchSessions, FINAL_EPOCH } from "./session.ts";
import { ReadyFetches } from "./wait.ts";
import { BlockedClients } from "../stalls/blocked-clients.ts";

export const CONSUMER = -1;
export const WAIT_MS = 100;
export const RACK_AWARE =
  "replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector";
const VERSION = 17;

/** Broker 1 with its handler of fetches. It leads the partitions of `orders`, and brokers 2 and 3 follow. */
export class SessionLeader extends ManagedReplicas {
  readonly sessions = new FetchSessions(4, new SimRandom(1));
  readonly observer = new Observer(this.clock);
  partitions: Partition[] = [];
  isAllowed = true;
  usesShortPath = true;
  readonly parts = this.#makeParts() as BrokerParts;

  static async start(partitions: number): Promise<SessionLeader> {
    const leader = new SessionLeader([RACK_AWARE]);
    leader.image = stateWith({ brokers: { 2: { rack: "near" } } }).image;
    await leader.apply(...topicRecords(partitions, { replicas: [NODE, 2, 3] }));
    leader.partitions = [...leader.replicas.partitions()];
    return leader;
  }

  registerAgain(brokerId: number): void {
    const broker = this.image.brokers.get(brokerId)!;
    this.beginToApply(
      registerBroker({ ...broker, epoch: broker.epoch + 1 }, METADATA_VERSION_LATEST),
    );
  }

  features(): never {
    return assert.fail("no features are needed");
  }

  #makeParts(): Partial<BrokerParts> {
    const { clock, config, replicas } = this;
    const metadata = new MetadataView(this);
    return {
      clock,
      config,
      replicas,
      metadata,
      observer: this.observer,
      fetchSessions: this.sessions,
      backlogTurns: new BacklogTurns(clock),
      fetchMemory: new FetchMemory({ clock }),
      fetchRegions: new FetchRegions({ clock, logger: silentLogger }),
      leaderQuota: new ReplicationQuota({ nodeId: NODE, config, clock, role: "leader" }),
      blockedClients: new BlockedClients(clock),
      quotas: new ClientQuotas({ config, clock, metadata }),
      readyFetches: new ReadyFetches((run) => clock.defer(run)),
    };
  }

  handle(request: Partial<FetchRequest>): {
    context: RequestContext;
    response: Promise<FetchResponseInput>;
  } {
    const aclVersion = (): number => Number(this.isAllowed);
    const access: Partial<Access> = {
      identity: "client",
      get aclVersion() {
        return aclVersion();
      },
      toTopic: () => this.isAllowed,
      toCluster: () => this.isAllowed,
      topicsFor: (_, names) => new Set(this.isAllowed ? names : []),
    };
    const context = {
      apiVersion: VERSION,
      clientId: "client",
      clientAddress: "host",
      principal: ANONYMOUS,
      connection: {},
      access,
    } as RequestContext;
    const answer = this.usesShortPath
      ? fetch.handle(request, context, this.parts)
      : handleInSteps(request as FetchRequest, context, this.parts);
    return { context, response: Promise.resolve(settled(answer) as FetchResponseInput) };
  }
}

/** A follower or consumer with one fetch at a time. */
export class SessionClient {
  /** Each with its time. */
  readonly responses: string[] = [];
  readonly leftOut = new Set<number>();
  readonly settings = {
    minBytes: 1,
    maxBytes: 10_000,
    isolationLevel: 0,
    rackId: "",
    maxWaitMs: WAIT_MS,
  };
  readonly partitionSettings = { lastFetchedEpoch: -1, partitionMaxBytes: 1000 };
  /** Whether the next fetch begins behind the records of a response. */
  advances = false;
  usesSession = true;
  brokerEpoch: number;
  sessionId = 0;
  sessionEpoch = 0;
  /** The context of the fetch that is under way. */
  waiting: RequestContext | undefined;
  readonly #leader: SessionLeader;
  readonly #id: number;
  readonly #namesAll: boolean;
  readonly #positions: {
    fetchOffset: number;
    logStartOffset: number;
    currentLeaderEpoch: number;
  }[] = [];
  readonly #sent = new Map<number, string>();

  /** With `namesAll` each request names every partition, so that the leader reads all of them. */
  constructor(leader: SessionLeader, id: number, { namesAll } = { namesAll: false }) {
    this.#leader = leader;
    this.#id = id;
    this.#namesAll = namesAll;
    this.brokerEpoch = id * 100;
    this.catchUp();
  }

  catchUp(): void {
    for (const { partition, log, leaderEpoch } of this.#leader.partitions) {
      const { logEndOffset: fetchOffset, logStartOffset } = log;
      this.#positions[partition] = { fetchOffset, logStartOffset, currentLeaderEpoch: leaderEpoch };
    }
  }

  #advance({ responses }: FetchResponseInput): void {
    for (const { partitionIndex = 0, records } of responses?.[0]?.partitions ?? []) {
      for (const { lastOffset } of batchesIn(Buffer.concat([records ?? []].flat())))
        this.#positions[partitionIndex]!.fetchOffset = lastOffset + 1;
    }
  }

  fetch(): void {
    if (this.waiting !== undefined) return;
    const { sessionId, leftOut } = this;
    const sessionEpoch = this.usesSession ? this.sessionEpoch : FINAL_EPOCH;
    if (sessionEpoch <= 0 || this.#namesAll) this.#sent.clear();
    for (const partition of leftOut) this.#sent.delete(partition);
    const partitions = this.#positions.flatMap((position, partition) => {
      const text = JSON.stringify(position);
      if (leftOut.has(partition) || this.#sent.get(partition) === text) return [];
      this.#sent.set(partition, text);
      return {
        ...position,
        partition,
        ...this.partitionSettings,
        replicaDirectoryId: ZERO_UUID,
        highWatermark: -1n,
      };
    });
    const { context, response } = this.#leader.handle({
      ...this.settings,
      sessionId,
      sessionEpoch,
      replicaId: CONSUMER,
      replicaState: { replicaId: this.#id, replicaEpoch: this.brokerEpoch },
      topics: [{ topic: "", topicId: TOPIC_ID, partitions }],
      forgottenTopicsData: [{ topic: "", topicId: TOPIC_ID, partitions: [...leftOut] }],
    });
    this.waiting = context;
    void response.then((value) => {
      this.responses.push(`${this.#leader.clock.monotonicMs()} ${JSON.stringify(value)}`);
      if (this.advances) this.#advance(value);
      context.onSent?.();
      this.sessionId = value.sessionId ?? 0;
      this.sessionEpoch = this.sessionId === 0 ? 0 : sessionEpoch + 1;
      this.waiting = undefined;
    });
  }
}
