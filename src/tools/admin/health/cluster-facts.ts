/** Asks every node for its state, so that neither a node that hangs nor a missing controller hides the rest. */
import {
  hiddenSettingsIn,
  type HiddenSetting,
} from "../../../common/core/settings/hidden-settings.ts";
import type { BucketReport } from "../../../common/protocol/bucket-report.ts";
import type { DamageReport } from "../../../common/protocol/damage-report.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { RecoveryReport } from "../../../common/protocol/recovery-report.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import {
  AuthorizationError,
  KafkaError,
  UnsupportedError,
} from "../../../libraries/client/errors/errors.ts";
import {
  describeBrokersAt,
  type BrokerDescription,
} from "../../../libraries/client/calls/brokers.ts";
import {
  configEntryOf,
  ConfigResourceType,
  resourceTypes,
} from "../../../libraries/client/calls/config-values.ts";
import { describeConfigs, describeConfigsCall } from "../../../libraries/client/calls/configs.ts";
import { describeControllerAt } from "../damage.ts";
import {
  listTopicsAt,
  type TopicDescription,
} from "../../../libraries/client/calls/describe-topics.ts";
import { describeLogDirsAt, type LogDir } from "../../../libraries/client/calls/log-dirs.ts";
import {
  describeQuorumAt,
  latestObserver,
  type QuorumDescription,
} from "../../../libraries/client/calls/quorum.ts";
import {
  listReassignmentsAt,
  type OngoingReassignment,
} from "../../../libraries/client/calls/reassignments.ts";
import type { SettingsReport } from "../../../common/protocol/settings-report.ts";
import type { StallReport } from "../../../common/protocol/stall-report.ts";

/** The time that a node has for its answer. An election of a controller takes less. */
export const ANSWER_MS_MAX = 5000;
/** A broker may have forwarded the request to a controller that hangs. The next attempt reaches its successor. */
const QUORUM_ATTEMPT_MS_MAX = 2000;
/** Several brokers are asked for the quorum, because one of them may be cut off from the controllers. */
const QUORUM_BROKERS_MAX = 3;
const NODE_CHANNEL = "health";
/** Without a controller, DescribeQuorum holds up all later requests on its connection. */
const QUORUM_CHANNEL = "health-quorum";
/** A request that times out here must not close the connection of a probe. */
const DETAIL_CHANNEL = "health-detail";
const VOTERS = "controller.quorum.voters";
const QUORUM_SETTINGS = [VOTERS, "controller.quorum.bootstrap.servers"];

/** A node as this client finds it. */
export interface NodeFacts extends BrokerDescription {
  /** Why the node did not answer. Fenced brokers are not asked. */
  readonly failure: KafkaError | undefined;
  /** When it last fetched metadata from the controller or answered this client, if that is known. */
  readonly lastSeenMs: number | undefined;
  readonly logDirs: readonly LogDir[] | undefined;
  /** Only a broker of Moldau that has a bucket reports it. */
  readonly bucket?: BucketReport | undefined;
  /** Apache Kafka and earlier versions of Moldau do not report these. */
  readonly damage?: DamageReport | undefined;
  readonly stalls?: StallReport | undefined;
  readonly settings?: SettingsReport | undefined;
  /** The node's own settings that stored values hide; `undefined` if it was not asked, or has not answered. */
  readonly hiddenSettings?: readonly HiddenSetting[] | undefined;
  /** Its `controller.quorum.voters`, if the quorum is static and has several voters. */
  readonly configuredVoters?: string | undefined;
  /** The node has only just joined, or has not sent its reports in time. */
  readonly isReportLate?: boolean | undefined;
}

/** The input of the rules of health. */
export interface ClusterFacts {
  /** If so, `nodes` are the controllers and there are no topics. Otherwise `nodes` are the brokers. */
  readonly isOfControllers: boolean;
  /** Whether the user may not describe the cluster. */
  readonly isLimited: boolean;
  readonly nodes: readonly NodeFacts[];
  readonly quorum: QuorumDescription | "no controller" | "not reported";
  /** Empty if the active controller is Apache Kafka. */
  readonly recovery?: RecoveryReport | undefined;
  /** Without a controller: the controllers in the settings of a broker, if the user may read them. */
  readonly configuredControllers: string | undefined;
  readonly topics: readonly TopicDescription[];
  /** The running moves. They are requested only if a replica is out of sync. */
  readonly moves?: readonly OngoingReassignment[];
  /** `min.insync.replicas` of the topics that have replicas out of sync, as far as it is known. */
  readonly minInSyncReplicas: ReadonlyMap<string, number>;
}

export interface ClusterFactsOptions {
  /** Lists the replicas in each log directory too. */
  readonly withReplicas?: boolean;
  /** The result of the last call. A new controller does not know when a node was last seen. */
  readonly before?: ClusterFacts | undefined;
  /**
   * The user is known to lack `describe` on the cluster. Brokers log each denial, so permissions
   * and log directories are not requested, and the quorum only if a node does not answer.
   */
  readonly wasLimited?: boolean;
}

type ControllerFacts = Pick<ClusterFacts, "quorum" | "recovery">;
type OwnSettings = Pick<NodeFacts, "hiddenSettings" | "configuredVoters">;
type Probe = Partial<Omit<NodeFacts, keyof BrokerDescription>>;

/** Collects the facts. It throws only if no node describes the cluster. */
export async function clusterFacts(
  cluster: Cluster,
  { withReplicas = false, before, wasLimited = false }: ClusterFactsOptions = {},
): Promise<ClusterFacts> {
  const { isOfControllers } = cluster;
  const { probes, quorum, recovery, sourceId } = await askNodes(cluster, {
    withReplicas,
    wasLimited,
  });
  const deadline = cluster.deadline();
  // If no advertised address can be reached from here, a bootstrap address may still answer.
  const source = await (sourceId === undefined
    ? cluster.anyConnection(cluster.deadline(soon(cluster)))
    : cluster.connectionTo(sourceId, deadline, NODE_CHANNEL));
  const wanted = { includeFencedBrokers: true, includeAuthorizedOperations: !wasLimited };
  const [{ brokers, authorizedOperations }, listed] = await Promise.all([
    describeBrokersAt(cluster, source, cluster.deadline(soon(cluster)), wanted),
    isOfControllers ? [] : listTopicsAt(source, cluster.bounds(deadline)),
  ]);
  const isLimited = wasLimited || authorizedOperations?.includes("describe") === false;
  const { topics, moves } =
    isLimited || quorum === "no controller" || !listed.some(isBehind)
      ? { topics: listed, moves: [] }
      : await withMoves(cluster, source, listed);
  // Brokers log each denial, and report a client that is denied again and again.
  const seesSettings = !isLimited && authorizedOperations?.includes("describeConfigs") !== false;
  const [own, minInSyncReplicas, configuredControllers] = await Promise.all([
    seesSettings ? ownSettingsOf(cluster, probes, quorum) : undefined,
    minInSyncReplicasOf(cluster, topics),
    quorum === "no controller" && !isOfControllers && sourceId !== undefined
      ? controllersInSettingsOf(cluster, sourceId)
      : undefined,
  ]);
  const nodes = brokers.map((broker): NodeFacts => {
    const found: Probe = probes.get(broker.id) ?? { isReportLate: !broker.isFenced };
    const { failure, logDirs, lastSeenMs } = found;
    const earlierMs = before?.nodes.find(({ id }) => id === broker.id)?.lastSeenMs;
    const seenMs = lastSeenMs ?? lastFetchMs(quorum, broker.id) ?? earlierMs;
    return { ...broker, ...found, ...own?.get(broker.id), failure, logDirs, lastSeenMs: seenMs };
  });
  return {
    isOfControllers,
    isLimited,
    nodes,
    quorum,
    recovery,
    configuredControllers,
    topics,
    moves,
    minInSyncReplicas,
  };
}

/** Asks all nodes at once. `sourceId` is a node that answers, if possible one that reaches the controller. */
async function askNodes(cluster: Cluster, options: ClusterFactsOptions) {
  const probes = new Map<number, Probe>();
  const found: ControllerFacts & { sourceId?: number } = { quorum: "no controller" };
  const decided = new AbortController();
  const questions: Promise<void>[] = [];
  const askQuorum = async (id: number | undefined): Promise<void> => {
    const facts = await quorumAt(cluster, id, decided.signal);
    if (facts.quorum === "no controller" || decided.signal.aborted) return;
    Object.assign(found, facts);
    if (id !== undefined) found.sourceId = id;
    decided.abort();
  };
  const ask = async (id: number): Promise<void> => {
    if (probes.has(id)) return;
    probes.set(id, {});
    const answer = await probe(cluster, id, options);
    probes.set(id, answer);
    if (answer.failure !== undefined) return;
    found.sourceId ??= id;
    if (options.wasLimited === true) return;
    const isNeeded = cluster.isOfControllers || questions.length < QUORUM_BROKERS_MAX;
    if (isNeeded && !decided.signal.aborted) questions.push(askQuorum(id));
  };
  const askKnown = () => Promise.all(Array.from(cluster.brokers.keys(), ask));
  await Promise.all([askKnown(), orError(cluster.metadataOf([], soon(cluster))).then(askKnown)]);
  if (options.wasLimited === true && found.sourceId !== undefined) {
    const isAnySilent = [...probes.values()].some(({ failure }) => failure !== undefined);
    if (!isAnySilent) return { probes, ...found, quorum: "not reported" as const };
    questions.push(askQuorum(found.sourceId));
  }
  if (questions.length === 0) {
    await cluster.anyConnection(cluster.deadline(soon(cluster)));
    questions.push(askQuorum(undefined));
  }
  await Promise.all(questions);
  return { probes, ...found };
}

async function probe(
  cluster: Cluster,
  id: number,
  { withReplicas = false, wasLimited = false }: ClusterFactsOptions,
): Promise<Probe> {
  const deadline = cluster.deadline(soon(cluster));
  const reach = async (): Promise<BrokerConnection> => {
    const connection = await cluster.connectionTo(id, deadline, NODE_CHANNEL);
    await describeBrokersAt(cluster, connection, deadline, {});
    return connection;
  };
  const wasOpen = cluster.openConnectionTo(id, NODE_CHANNEL) !== undefined;
  let reached = await orError(reach());
  // The connection may be from before a restart of the node.
  if (wasOpen && reached instanceof KafkaError && reached.code === "CONNECTION_CLOSED") {
    reached = await orError(reach());
  }
  if (reached instanceof KafkaError) return { failure: reached };
  const lastSeenMs = cluster.platform.clock.nowMs();
  if (wasLimited) return { lastSeenMs };
  if (cluster.isOfControllers) {
    const reports = await orError(describeControllerAt(reached, soon(cluster)));
    return { lastSeenMs, ...(reports instanceof KafkaError ? withoutReports(reports) : reports) };
  }
  const question = {
    partitions: withReplicas ? undefined : [],
    includeBucket: true,
    includeDamage: true,
    includeStalls: true,
    includeSettings: true,
  };
  const storage = await orError(describeLogDirsAt(reached, question, soon(cluster)));
  return { lastSeenMs, ...(storage instanceof KafkaError ? withoutReports(storage) : storage) };
}

function withoutReports({ retriable, code }: KafkaError): Probe {
  return { isReportLate: retriable || code === "TIMED_OUT" };
}

async function quorumAt(
  cluster: Cluster,
  id: number | undefined,
  signal: AbortSignal,
): Promise<ControllerFacts> {
  const deadline = cluster.deadline({ ...soon(cluster), signal });
  const answer = await orError(
    deadline.retry(async () => {
      const connection = await (id === undefined
        ? cluster.anyConnection(deadline)
        : cluster.connectionTo(id, deadline, QUORUM_CHANNEL));
      const timeoutMs = Math.min(QUORUM_ATTEMPT_MS_MAX, cluster.bounds(deadline).timeoutMs);
      return describeQuorumAt(connection, { timeoutMs, signal });
    }),
  );
  if (answer instanceof AuthorizationError || answer instanceof UnsupportedError)
    return { quorum: "not reported" };
  return answer instanceof KafkaError ? { quorum: "no controller" } : answer;
}

function lastFetchMs(quorum: ClusterFacts["quorum"], id: number): number | undefined {
  if (typeof quorum === "string") return undefined;
  return (
    latestObserver([...quorum.voters, ...quorum.observers], id)?.lastFetchTimestamp ?? undefined
  );
}

function isBehind({ partitions }: TopicDescription): boolean {
  return partitions.some(({ isr, replicas }) => isr.length < replicas.length);
}

/** Lists the topics again after the moves, because a move that has just ended would look like a lagging replica. */
async function withMoves(
  cluster: Cluster,
  source: BrokerConnection,
  listed: readonly TopicDescription[],
): Promise<Required<Pick<ClusterFacts, "topics" | "moves">>> {
  const moves = await orError(listReassignmentsAt(source, { timeoutMs: QUORUM_ATTEMPT_MS_MAX }));
  if (moves instanceof KafkaError) return { topics: listed, moves: [] };
  const topics = await orError(listTopicsAt(source, soon(cluster)));
  return { topics: topics instanceof KafkaError ? listed : topics, moves };
}

async function minInSyncReplicasOf(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>();
  const resources = topics
    .filter(isBehind)
    .map(({ name }) => ({ type: ConfigResourceType.topic, name }));
  if (resources.length === 0) return found;
  const options = { ...soon(cluster), names: ["min.insync.replicas"], includeSynonyms: false };
  const configs = await orError(describeConfigs(cluster, resources, options));
  if (configs instanceof KafkaError) return found;
  for (const [index, { name }] of resources.entries()) {
    const value = configs[index]?.value?.[0]?.value;
    if (typeof value === "string") found.set(name, Number(value));
  }
  return found;
}

/** A broker of Moldau names its hidden settings, which are usually none. Other nodes have to describe all settings. */
async function ownSettingsOf(
  cluster: Cluster,
  probes: ReadonlyMap<number, Probe>,
  quorum: ClusterFacts["quorum"],
): Promise<ReadonlyMap<number, OwnSettings>> {
  const voters = typeof quorum === "string" ? [] : quorum.voters;
  const comparesVoters =
    voters.length > 1 && voters.every(({ directoryId }) => directoryId === null);
  const found = new Map<number, OwnSettings>();
  const ask = async ([id, { failure, isReportLate, settings }]: [number, Probe]): Promise<void> => {
    if (failure !== undefined || isReportLate === true) return;
    if (settings?.hiding?.length === 0) found.set(id, { hiddenSettings: [] });
    const configurationKeys = settings?.hiding?.concat(comparesVoters ? [VOTERS] : []) ?? null;
    if (configurationKeys?.length === 0) return;
    const resource = { resourceType: resourceTypes.codeOf("broker"), resourceName: String(id) };
    const body = { resources: [{ ...resource, configurationKeys }], includeSynonyms: true };
    const response = await askBroker(cluster, id, (connection, bounds) =>
      connection.request(describeConfigsCall, body, bounds),
    );
    const result = response?.results[0];
    if (result?.errorCode !== ErrorCode.NONE) return;
    const entries = result.configs.map(configEntryOf);
    const configured = entries.find(({ name }) => comparesVoters && name === VOTERS);
    found.set(id, {
      hiddenSettings: hiddenSettingsIn(entries).map((hidden) => ({
        ...hidden,
        isDefault: settings?.hidingDefaults.includes(hidden.name) === true,
      })),
      configuredVoters: configured?.value ?? undefined,
    });
  };
  await Promise.all(Array.from(probes, ask));
  return found;
}

async function controllersInSettingsOf(cluster: Cluster, id: number): Promise<string | undefined> {
  const resource = { type: ConfigResourceType.broker, name: String(id) };
  const options = { ...soon(cluster), names: QUORUM_SETTINGS };
  const configs = await orError(describeConfigs(cluster, [resource], options));
  if (configs instanceof KafkaError) return undefined;
  return configs[0]?.value?.map(({ value }) => value ?? "").find((value) => value !== "");
}

/** Asks a broker once. Resolves with `undefined` if it refuses, or does not respond in time. */
export async function askBroker<T>(
  cluster: Cluster,
  id: number,
  ask: (connection: BrokerConnection, bounds: RequestOptions) => Promise<T>,
  timeoutMs: number = soon(cluster).timeoutMs,
): Promise<T | undefined> {
  const deadline = cluster.deadline({ timeoutMs });
  const send = async (): Promise<T> =>
    ask(await cluster.connectionTo(id, deadline, DETAIL_CHANNEL), cluster.bounds(deadline));
  const response = await orError(send());
  return response instanceof KafkaError ? undefined : response;
}

function soon({ requestTimeoutMs }: Cluster): { readonly timeoutMs: number } {
  return { timeoutMs: Math.min(requestTimeoutMs, ANSWER_MS_MAX) };
}

async function orError<T>(answer: Promise<T>): Promise<T | KafkaError> {
  try {
    return await answer;
  } catch (thrown) {
    if (thrown instanceof KafkaError) return thrown;
    throw thrown;
  }
}
