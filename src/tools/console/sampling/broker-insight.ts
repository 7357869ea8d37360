import type { ProcessUsage } from "../../../common/platform/process-meter.ts";
import { largest } from "../../../common/core/lists.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";

/**
 * Facts that only the processes of brokers have. The console of `moldau start` gets them.
 * The console of any other Kafka works without.
 */
export interface BrokerInsight {
  /** Id of the broker that has started the console; `undefined` with `--brokers`. */
  readonly nodeId: number | undefined;
  /** When the process started, in milliseconds since 1970. */
  readonly startedMs: number;
  /** Starts to count the traffic of each client. Called when the console connects. */
  observe(): Observations;
  /**
   * Fetches the newest figures from the brokers. Resolves after a second
   * at the latest, then with the last known figures of a broker that does not answer.
   */
  refresh(reader: FigureReader): Promise<void>;
  /** Number of brokers in the cluster. */
  brokerCount(): number;
  /** Whether the last {@link refresh} got the figures of this broker. */
  covers(brokerId: number): boolean;
  /** Another value whenever topics or their partitions have changed. */
  topicsVersion(): unknown;
  /** Name and version of a producer's client library, if the client sends them (KIP-511). */
  softwareOf(clientId: string, host: string): string | undefined;
  /** What the brokers know of a group and these members. */
  group(group: string, members: readonly ClientAddress[]): Promise<GroupInsight>;
  /** How clients fetch, in the order of the questions. */
  fetches(asked: readonly FetchQuestion[]): Promise<readonly FetchAnswer[]>;
  /** The process of each broker, by node id. */
  processes(): readonly BrokerProcess[];
  /** The state of each broker that answers within a second. */
  standings(): Promise<readonly BrokerStanding[]>;
}

/** What a broker knows of itself without asking another node. */
export interface BrokerStanding {
  /** `undefined` while it serves clients. */
  readonly whyNotServing?: string | undefined;
  readonly hasController: boolean;
}

/** The page and the scrapes of metrics each measure CPU and event loop over their own intervals. `recording` asks while no page is open. */
export type FigureReader = "page" | "scrape" | "recording";

/** The figures of one broker's process. Counters never fall, also when the process starts again. */
export interface BrokerProcess {
  readonly nodeId: number;
  /** Requests since the start, by API key. The broker counts them up in place. */
  readonly requests: ArrayLike<number>;
  readonly requestBytes: ArrayLike<number>;
  /** By API key, counted since {@link BrokerInsight.observe}. */
  readonly latencies: readonly (ApiLatency | undefined)[];
  /** `undefined` while the process does not run or does not answer. */
  now(reader: FigureReader): ProcessNow | undefined;
}

/** Figures of a running process. */
export interface ProcessNow {
  /** When it started, in milliseconds since 1970. */
  readonly startedMs: number;
  /** Open client connections. */
  readonly connections: number;
  /** CPU and event loop delays are measured since the last call with the same reader. */
  readonly process: ProcessUsage;
  /** Answers of the authorizer since the start; `undefined` without one. */
  readonly authorizer: AuthorizerFigures | undefined;
  /** The quotas that clients used lately. */
  quotaUsages(): Iterable<QuotaUsage>;
  /** The newest metrics that clients have pushed (KIP-714). */
  clientMetrics(): Iterable<ClientMetric>;
}

export interface ClientAddress {
  readonly clientId: string;
  readonly host: string;
}

export interface GroupInsight {
  /** Ids of members that have not yet rejoined a classic group in a rebalance. */
  readonly waitedFor: readonly string[];
  /** Names and versions of the members' client libraries, in their order. */
  readonly software: readonly (string | undefined)[];
  /** Clients that were the last to join the group since {@link BrokerInsight.observe}. */
  readonly joined: readonly ClientAddress[];
  /** The last commit for a partition since {@link BrokerInsight.observe}. */
  commitOf(topic: string, partition: number): CommitPlace | undefined;
}

export type FetchQuestion = ClientAddress & TopicPartition;

export interface FetchAnswer {
  /** `null` if the client has not fetched from the partition, `undefined` if a broker that may know it does not answer. */
  readonly place: FetchPlace | null | undefined;
  /** Since when all brokers count fetches, in milliseconds since 1970. */
  readonly sinceMs: number;
}

export interface AuthorizerFigures {
  readonly aclCount: number;
  readonly allowedCount: number;
  readonly deniedCount: number;
}

export interface ClientMetric {
  /** Such as `org.apache.kafka.producer.record.queue.time.avg`. */
  readonly name: string;
  readonly kind: "gauge" | "counter";
  readonly clientId: string;
  readonly clientInstanceId: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly value: number;
}

/** What clients have used of a quota that they share. */
export interface QuotaUsage {
  /** Such as `producer_byte_rate`. */
  readonly quota: string;
  /** `undefined` if the quota is for all. */
  readonly user: string | undefined;
  readonly clientId: string | undefined;
  readonly limit: number;
  /** In the unit of the limit. `undefined` if another node measures it. */
  readonly rate: number | undefined;
  readonly throttledMs: number;
}

/** Counted since {@link BrokerInsight.observe} was first called. */
export interface Observations {
  /** These three have a row for each topic, which only grows while the topic exists. */
  readonly produced: { values(): Iterable<Traffic> };
  readonly fetched: { values(): Iterable<Traffic> };
  readonly replicated: { values(): Iterable<Traffic> };
  /** The clients that have produced recently. */
  readonly producers: { values(): Iterable<ClientTraffic> };
  readonly commits: { values(): Iterable<GroupCommit> };
  /** The broker dropped recent commits because {@link commits} has a limited size. */
  readonly hasLostCommits: boolean;
  /** Upper bounds of the buckets of {@link ApiLatency}, in milliseconds. */
  readonly latencyBucketsMs: readonly number[];
}

export interface ClientTraffic extends Traffic, ClientAddress {}

export interface Traffic {
  readonly topic: string;
  readonly records: number;
  readonly bytes: number;
  readonly lastMs: number;
}

export interface GroupCommit {
  readonly group: string;
  readonly lastMs: number;
}

/** Fetches of consumers with the same client id and host from a partition. */
export interface FetchPlace {
  readonly readers: readonly Reader[];
}

/** The time of the newest fetch, or 0 if none is known. */
export function lastFetchMs(place: FetchAnswer["place"]): number {
  return largest(place?.readers.map(({ lastMs }) => lastMs) ?? [], 0);
}

/** A consumer that fetches from a partition. Times are in milliseconds since 1970. */
export interface Reader {
  readonly offset: number;
  readonly lastMs: number;
  /** Since when it fetches at this offset, and how many of these fetches returned records. */
  readonly sinceMs: number;
  readonly repeats: number;
  /** The offset that it last went back to, how often in a row, and the last time. */
  readonly backTo: number;
  readonly backs: number;
  readonly backLastMs: number;
  /** The offset at which it started, and how many consumers started there up to this one. */
  readonly begunAt: number;
  readonly begins: number;
}

export interface CommitPlace {
  readonly lastMs: number;
  /** The client that committed last. */
  readonly clientId: string;
  readonly host: string;
}

export interface ApiLatency {
  readonly counts: ArrayLike<number>;
  readonly sumMs: number;
  readonly count: number;
}
