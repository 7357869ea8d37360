import type { BrokerConnection } from "../../../../common/wire/connection.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import type { CallOptions, Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import {
  AuthorizationError,
  clientError,
  KafkaError,
  UnsupportedError,
} from "../../../../libraries/client/errors/errors.ts";
import {
  describeBrokersAt,
  type BrokerDescription,
} from "../../../../libraries/client/calls/brokers.ts";
import { describeConfigs } from "../../../../libraries/client/calls/configs.ts";
import {
  listTopicsAt,
  type TopicDescription,
} from "../../../../libraries/client/calls/describe-topics.ts";
import { lacksBucket } from "../../../admin/health/bucket-health.ts";
import { describeLogDirsAt, type LogDir } from "../../../../libraries/client/calls/log-dirs.ts";
import { only } from "../../../../libraries/client/calls/outcome.ts";
import {
  describeQuorumAt,
  latestObserver,
  type QuorumDescription,
} from "../../../../libraries/client/calls/quorum.ts";
import {
  listReassignmentsAt,
  type OngoingReassignment,
} from "../../../../libraries/client/calls/reassignments.ts";
import { expectedError } from "../../../../libraries/client/calls/requests/settle.ts";
import type { ObservedLog, ObservedPartition } from "../plan/plan-types.ts";
import { FOLLOWER_REPLICAS, LEADER_REPLICAS, RATES } from "../throttles/throttle-list.ts";
import { CORDON_SETTINGS, isWhollyCordoned } from "./cordon.ts";
import { type BrokerState, type Observation } from "./observation.ts";
import { ROLE_SETTINGS } from "./voter-steps.ts";

/** One node gets this share of the request timeout, so that there is time to ask others. */
const ANSWER_SHARE = 1 / 6;
const ANSWER_MS_MIN = 2000;
const ANSWER_MS_MAX = 15_000;
const CATCH_UP_CHECK_MS = 50;
/** The number of brokers that must agree on the replicas. */
const WITNESSES_MAX = 3;
/** A request that waits for a controller holds up all later ones on its connection. */
const CHANNEL = "moves";
const MIN_INSYNC = "min.insync.replicas";
const TIERING = "remote.log.storage.system.enable";

interface Probe {
  readonly broker: BrokerState;
  readonly logDirs: readonly LogDir[];
  /** `undefined` if the broker does not say, or if its operator has switched tiered storage off on purpose. */
  readonly hasBucket?: boolean | undefined;
}

/**
 * Reads the state of a cluster. Only brokers list replicas, and a broker that lags would show an ended move as a higher
 * replication factor, or miss a new topic on a broker that looks empty. So the replicas come from brokers that have
 * fetched all that the controller had committed when it listed the moves, and these brokers must agree.
 */
export class Observer {
  readonly #cluster: Cluster;
  readonly #bounds: { readonly timeoutMs: number };
  /** Selects the broker that forwards to the controller. After a failure, the next one is tried. */
  #failures = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    const shareMs = Math.ceil(cluster.requestTimeoutMs * ANSWER_SHARE);
    this.#bounds = { timeoutMs: Math.min(ANSWER_MS_MAX, Math.max(ANSWER_MS_MIN, shareMs)) };
  }

  observe(options: CallOptions = {}): Promise<Observation> {
    return this.#cluster.deadline(options).retry(async () => {
      try {
        return await this.#attempt();
      } catch (thrown) {
        this.#failures++;
        throw isTransientFailure(thrown) ? notObserved(thrown.message) : thrown;
      }
    });
  }

  async #attempt(): Promise<Observation> {
    const cluster = this.#cluster;
    const bounds = this.#bounds;
    await cluster.metadataOf([], bounds).catch(expectedError);
    const ids = [...cluster.brokers.keys()].sort((a, b) => a - b);
    const sourceId = ids[this.#failures % ids.length];
    if (sourceId === undefined) throw notObserved("no broker is in service");
    const source = await this.#connect(sourceId);
    const movesBefore = await listReassignmentsAt(source, bounds);
    const { quorum, isCurrent } = await this.#awaitCatchUp(source, sourceId);
    const described = await describeBrokersAt(cluster, source, cluster.deadline(bounds), {
      includeFencedBrokers: true,
    });
    const probes = await Promise.all(described.brokers.map((broker) => this.#probe(broker)));
    const brokers = brokersOf(probes);
    const witnesses = brokers
      .filter(({ id, isAnswering }) => id !== sourceId && isAnswering && isCurrent(id))
      .slice(0, WITNESSES_MAX - 1);
    const [topics, views] = await Promise.all([
      listTopicsAt(source, bounds),
      Promise.all(witnesses.map(async ({ id }) => listTopicsAt(await this.#connect(id), bounds))),
    ]);
    const topicSettings = await this.#topicSettings(topics, sourceId);
    // A move that has ended meanwhile still counts as running, because the brokers may not know its result.
    const movesAfter = await listReassignmentsAt(source, bounds);
    const moves = new Map(
      [...movesBefore, ...movesAfter].map((move) => [nameOfPartition(move), move]),
    );
    const assignments = assignmentsOf(topics, moves);
    const other = witnesses[views.findIndex((view) => assignmentsOf(view, moves) !== assignments)];
    if (other !== undefined)
      throw notObserved(`brokers ${sourceId} and ${other.id} disagree about the replicas`);
    const partitions = partitionsOf(topics, moves, probes, topicSettings);
    return {
      brokers,
      partitions,
      partitionsByName: new Map(
        partitions.map((partition) => [nameOfPartition(partition), partition]),
      ),
      topicIds: new Map(topics.map(({ name, topicId }) => [name, topicId])),
      topicSettings,
      quorum,
    };
  }

  #connect(id: number): Promise<BrokerConnection> {
    return this.#cluster.connectionTo(id, this.#cluster.deadline(this.#bounds), CHANNEL);
  }

  /** Waits until a broker has fetched the metadata that is committed now. */
  async #awaitCatchUp(
    source: BrokerConnection,
    sourceId: number,
  ): Promise<{ quorum: QuorumDescription | null; isCurrent: (id: number) => boolean }> {
    const deadline = this.#cluster.deadline(this.#bounds);
    let committed = -1;
    while (deadline.remainingMs() > 0) {
      const answer = await describeQuorumAt(source, this.#bounds).catch(expectedError);
      if (isWithheld(answer)) return { quorum: null, isCurrent: () => true };
      if (answer instanceof KafkaError) throw answer;
      const { quorum } = answer;
      if (committed < 0) committed = quorum.highWatermark;
      const members = [...quorum.voters, ...quorum.observers];
      const isCurrent = (id: number): boolean =>
        (latestObserver(members, id)?.logEndOffset ?? -1) >= committed;
      if (committed >= 0 && isCurrent(sourceId)) return { quorum, isCurrent };
      await deadline.wait(CATCH_UP_CHECK_MS);
    }
    throw notObserved(`the metadata of broker ${sourceId} is behind that of the controller`);
  }

  async #probe({ id, host, rack, isFenced }: BrokerDescription): Promise<Probe> {
    const unknown = { logDirs: null, settings: null, settingsError: undefined, stored: [] };
    const silent: BrokerState = {
      id,
      host,
      rack,
      isFenced,
      isCordoned: false,
      isAnswering: false,
      damaged: [],
      ...unknown,
    };
    if (isFenced) return { broker: silent, logDirs: [] };
    const storage = await this.#connect(id)
      .then((connection) =>
        describeLogDirsAt(
          connection,
          { partitions: undefined, includeBucket: true, includeDamage: true },
          this.#bounds,
        ),
      )
      .catch(expectedError);
    if (storage instanceof KafkaError && !isWithheld(storage))
      return { broker: silent, logDirs: [] };
    const logDirs = storage instanceof KafkaError ? [] : storage.logDirs;
    const options = {
      ...this.#bounds,
      names: [...CORDON_SETTINGS, ...RATES, ...ROLE_SETTINGS, TIERING],
    };
    const entries = await describeConfigs(
      this.#cluster,
      [{ type: "broker", name: String(id) }],
      options,
    )
      .then(only)
      .catch(expectedError);
    if (entries instanceof KafkaError && isTransientFailure(entries))
      return { broker: silent, logDirs: [] };
    const settings =
      entries instanceof KafkaError ? null : new Map(entries.map((entry) => [entry.name, entry]));
    const broker: BrokerState = {
      ...silent,
      isAnswering: true,
      isCordoned: isWhollyCordoned({ settings }),
      logDirs:
        logDirs.length === 0
          ? null
          : logDirs.map((dir) => ({ ...dir, isOffline: dir.error !== undefined })),
      stored: logDirs.flatMap(({ replicas }) => replicas),
      damaged: storage instanceof KafkaError ? [] : (storage.damage?.replicas ?? []),
      settings,
      settingsError: entries instanceof KafkaError ? entries : undefined,
    };
    if (storage instanceof KafkaError) return { broker, logDirs };
    if (storage.bucket !== undefined) return { broker, logDirs, hasBucket: true };
    const isMissing = lacksBucket(storage) && settings?.get(TIERING)?.isDefault !== false;
    return { broker, logDirs, hasBucket: isMissing ? false : undefined };
  }

  async #topicSettings(
    topics: readonly TopicDescription[],
    brokerId: number,
  ): Promise<Observation["topicSettings"]> {
    const resources = topics.map(({ name }) => ({ type: "topic" as const, name }));
    const options = {
      ...this.#bounds,
      names: [MIN_INSYNC, LEADER_REPLICAS, FOLLOWER_REPLICAS],
      includeSynonyms: false,
    };
    const outcomes = await describeConfigs(this.#cluster, resources, options, brokerId);
    for (const { error } of outcomes) if (isTransientFailure(error)) throw error;
    return new Map(outcomes.map((outcome, index) => [topics[index]?.name ?? "", outcome]));
  }
}

function brokersOf(probes: readonly Probe[]): BrokerState[] {
  const isNeeded = probes.some(({ hasBucket }) => hasBucket === true);
  return probes.map(({ broker, hasBucket }) => {
    if (isNeeded && hasBucket === false) return { ...broker, bucket: "missing" };
    return isNeeded && !broker.isAnswering ? { ...broker, bucket: "unknown" } : broker;
  });
}

/** Whether a retry may succeed. */
export function isTransientFailure(
  thrown: unknown,
): thrown is KafkaError & { readonly retriable: true } {
  if (!(thrown instanceof KafkaError)) return false;
  return thrown.retriable || thrown.code === "TIMED_OUT" || thrown.code === "BROKER_NOT_AVAILABLE";
}

function isWithheld(answer: unknown): boolean {
  return answer instanceof AuthorizationError || answer instanceof UnsupportedError;
}

function notObserved(reason: string): KafkaError {
  return clientError("TIMED_OUT", reason, { retriable: true });
}

type Moves = ReadonlyMap<string, OngoingReassignment>;

/** The replicas of the partitions that do not move, as a string to compare. */
function assignmentsOf(topics: readonly TopicDescription[], moves: Moves): string {
  const lines = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition, replicas }) => {
      const name = nameOfPartition({ topic, partition });
      return moves.has(name) ? name : `${name} ${replicas.join()}`;
    }),
  );
  return lines.join("\n");
}

function partitionsOf(
  topics: readonly TopicDescription[],
  moves: Moves,
  probes: readonly Probe[],
  settings: Observation["topicSettings"],
): ObservedPartition[] {
  const stored = probes.flatMap(({ broker, logDirs }) =>
    logDirs.flatMap(({ path, replicas }) =>
      replicas.map((log) => ({ ...log, brokerId: broker.id, logDir: path })),
    ),
  );
  const logs: ReadonlyMap<string, ObservedLog[]> = Map.groupBy(stored, nameOfPartition);
  return topics.flatMap(({ name: topic, partitions }) => {
    const minInsync =
      settings.get(topic)?.value?.find(({ name }) => name === MIN_INSYNC)?.value ?? null;
    return partitions.map(({ partition, replicas: listed, isr, leader }) => {
      const name = nameOfPartition({ topic, partition });
      const move = moves.get(name);
      const replicas = move?.replicas ?? listed;
      return {
        topic,
        partition,
        replicas,
        adding: move?.addingReplicas ?? [],
        removing: move?.removingReplicas ?? [],
        isr,
        leader,
        minInsyncReplicas: minInsync === null ? null : Number(minInsync),
        logs: logs.get(name)?.filter(({ brokerId }) => replicas.includes(brokerId)) ?? [],
      };
    });
  });
}
