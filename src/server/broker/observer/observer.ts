import type { Clock } from "../../../common/platform/clock.ts";
import { ClientTable, PartitionTable } from "./client-table.ts";
import type { TopicCounters } from "./topic-counters.ts";
import type { RequestContext } from "../request/request-context.ts";
import { PendingCommits } from "./pending-commits.ts";
import { KeyedTable, makeRoom, type RecentRow } from "./recent-rows.ts";

/** The interval for {@link Observer.sweep}. */
export const SWEEP_MS = 3_600_000;
/** The console shows only active producers. */
const PRODUCER_IDLE_MS_MAX = 3_600_000;
/** Rows about consumers explain why a group has stalled, so they stay as long as its offsets do by default. */
const CONSUMER_IDLE_MS_MAX = 7 * 24 * 3_600_000;
/** The console reads the offsets of every group more often than this, so an older commit tells it nothing. */
export const RECENT_COMMIT_MS = 600_000;
/** Upper bounds of the latency histogram in milliseconds. The last bucket has none. */
export const LATENCY_BUCKETS_MS: readonly number[] = [
  0.1, 0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000,
];
/**
 * Every request of an API is measured while they arrive this far apart. Of closer ones up to one in
 * sixteen is.
 */
const APART_MS = 0.2;
const SKIPS_MAX = 15;
const API_KEYS_MAX = 128;

type Client = Pick<RequestContext, "clientId" | "clientAddress">;

/** The traffic of all clients with a topic. It only grows while the topic exists. */
export interface Traffic extends RecentRow {
  readonly topic: string;
  records: number;
  bytes: number;
}

/** Records that a client has produced to a topic. */
export interface ClientTraffic extends Traffic {
  readonly clientId: string;
  readonly host: string;
}

/**
 * The consumers with the same client id and host that are counted each for itself in a partition.
 * The one that has been silent longest makes room for a new one.
 */
const READERS_MAX = 4;

/** The position of a consumer in a partition. Each fetch session counts as a consumer. */
export interface Reader {
  /** 0 stands for all fetches without a session. */
  readonly sessionId: number;
  offset: number;
  lastMs: number;
  /** When the consumer reached this offset. */
  sinceMs: number;
  /** Fetches at this offset that returned records. */
  repeats: number;
  /** Whether the last fetch returned records. */
  hadRecords: boolean;
  /** The offset to which it went back last (−1 = never), and how often in a row. */
  backTo: number;
  backs: number;
  backLastMs: number;
  /**
   * The offset of its first fetch, and how many consumers began there, itself included: the mark of
   * a client that fails and restarts. Consumers of other groups may begin elsewhere in between.
   */
  readonly begunAt: number;
  readonly begins: number;
}

/** The positions of the consumers with one client id and host in a partition. */
export interface FetchPlace extends RecentRow {
  readonly clientId: string;
  readonly host: string;
  readonly topic: string;
  readonly partition: number;
  /** Ordered by age, the newest last. */
  readonly readers: Reader[];
}

/** The last commit of a group for a partition. */
export interface CommitPlace {
  readonly group: string;
  readonly topic: string;
  readonly partition: number;
  offset: number;
  lastMs: number;
  /** The member that committed last. */
  clientId: string;
  host: string;
}

/** The newest clients that are kept of those that joined a group. */
const JOINED_MAX = 16;

/** A client that has joined a group. */
export interface JoinedClient {
  readonly clientId: string;
  readonly host: string;
}

interface Joins extends RecentRow {
  readonly clients: readonly JoinedClient[];
}

/**
 * Latencies of one API: requests in each bucket of {@link LATENCY_BUCKETS_MS} and above, and their
 * sum.
 */
export interface ApiLatency {
  readonly counts: Float64Array;
  sumMs: number;
  count: number;
  /** When the last measured request arrived. */
  measuredMs: number;
  /**
   * How many requests are skipped after each measured one; how many were since the last, and how
   * many still will be.
   */
  skips: number;
  skipped: number;
  toSkip: number;
}

/**
 * Counts the traffic of each client. It is created when the console or the metrics ask for it;
 * until then requests bear no cost for it. A row ends with its topic or group. The row of a client also ends
 * when it has been idle for long, or is among the least recently used rows of a full table.
 */
export class Observer {
  /** No fetch after this time has been missed or evicted. */
  sinceMs: number;
  /** These three tables have a row for each topic. */
  readonly produced = new KeyedTable<Traffic>();
  readonly fetched = new KeyedTable<Traffic>();
  readonly replicated = new KeyedTable<Traffic>();
  readonly producers = new ClientTable<string, ClientTraffic>();
  readonly commits = new KeyedTable<CommitPlace>();
  readonly pendingCommits = new PendingCommits();
  /** Only on a node with a monitoring port. */
  topics: TopicCounters | undefined;
  /** By API key. */
  readonly latencies: (ApiLatency | undefined)[] = new Array<ApiLatency | undefined>(API_KEYS_MAX);
  readonly #clock: Clock;
  readonly #places = new PartitionTable<FetchPlace>();
  readonly #joins = new KeyedTable<Joins>();
  #evictedCommitMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.sinceMs = clock.nowMs();
  }

  /** Whether recent commits were evicted, because they were for more partitions than are kept. */
  get hasLostCommits(): boolean {
    return this.#clock.nowMs() - this.#evictedCommitMs < RECENT_COMMIT_MS;
  }

  appended(context: Client, topic: string, records: number, bytes: number, nowMs: number): void {
    this.topics?.appended(topic, records, bytes);
    count(trafficOf(this.produced, topic), records, bytes, nowMs);
    count(this.#producer(context, topic), records, bytes, nowMs);
  }

  /**
   * A fetch was answered for a partition. `sessionId` is 0 without a session, `bytes` 0 without
   * records. The positions of followers are not kept.
   */
  answered(
    context: Client,
    sessionId: number,
    { topic, partition, offset }: { topic: string; partition: number; offset: number },
    bytes: number,
    isFollower = false,
  ): void {
    const nowMs = this.#clock.nowMs();
    this.topics?.fetched(topic, bytes, isFollower);
    const traffic = trafficOf(isFollower ? this.replicated : this.fetched, topic);
    count(traffic, 0, bytes, nowMs);
    if (isFollower) return;
    const place = this.#place(context, topic, partition);
    place.lastMs = nowMs;
    const { readers } = place;
    const known = readers.find((reader) => reader.sessionId === sessionId);
    if (known === undefined) {
      addReader(readers, sessionId, offset, nowMs, bytes > 0);
      return;
    }
    if (offset > known.offset) traffic.records += offset - known.offset;
    move(known, offset, nowMs, bytes > 0);
  }

  committed(
    { clientId, clientAddress: host }: Client,
    group: string,
    topics: readonly {
      readonly name: string;
      readonly partitions: readonly {
        readonly partitionIndex: number;
        readonly committedOffset: number;
      }[];
    }[],
  ): void {
    const lastMs = this.#clock.nowMs();
    for (const { name: topic, partitions } of topics) {
      for (const { partitionIndex: partition, committedOffset: offset } of partitions) {
        const key = `${group}\0${topic}\0${partition}`;
        const known = this.commits.get(key);
        if (known !== undefined) {
          known.offset = offset;
          known.lastMs = lastMs;
          known.clientId = clientId;
          known.host = host;
        } else {
          this.#evictedCommitMs = makeRoom(this.commits) ?? this.#evictedCommitMs;
          this.commits.set(key, { group, topic, partition, offset, lastMs, clientId, host });
        }
      }
    }
  }

  joined({ clientId, clientAddress: host }: Client, group: string): void {
    const lastMs = this.#clock.nowMs();
    const known = this.#joins.get(group);
    if (known === undefined) makeRoom(this.#joins);
    else known.lastMs = lastMs;
    const newest = known?.clients.at(-1);
    if (newest?.clientId === clientId && newest.host === host) return;
    const others = this.joinedTo(group).filter(
      (one) => one.clientId !== clientId || one.host !== host,
    );
    this.#joins.set(group, {
      lastMs,
      clients: [...others.slice(1 - JOINED_MAX), { clientId, host }],
    });
  }

  /** The clients that joined a group last, the newest last: a member that fails at once never commits. */
  joinedTo(group: string): readonly JoinedClient[] {
    return this.#joins.get(group)?.clients ?? [];
  }

  forgetTopics(isDeleted: (topic: string) => boolean): void {
    const { produced, fetched, replicated, producers, commits } = this;
    for (const table of [produced, fetched, replicated, producers, commits, this.#places])
      table.removeWhere(({ topic }) => isDeleted(topic));
  }

  forgetGroups(groups: ReadonlySet<string>): void {
    for (const group of groups) this.#joins.remove(group);
    if (groups.size > 0) this.commits.removeWhere(({ group }) => groups.has(group));
  }

  /** Removes idle rows, and those that a late response has added for a deleted topic. */
  sweep(isDeleted: (topic: string) => boolean): void {
    const nowMs = this.#clock.nowMs();
    this.forgetTopics(isDeleted);
    this.producers.removeWhere(({ lastMs }) => nowMs - lastMs > PRODUCER_IDLE_MS_MAX);
    for (const table of [this.commits, this.#joins, this.#places])
      table.removeWhere(({ lastMs }) => nowMs - lastMs > CONSUMER_IDLE_MS_MAX);
    this.pendingCommits.sweep();
  }

  /**
   * Returns the time if the latency of this request is measured. At high rates one request stands
   * for several, because reading the clock twice for each costs more than it is worth.
   */
  arrived(apiKey: number): number | undefined {
    const latency = this.latencies[apiKey];
    if (latency === undefined || latency.toSkip === 0) return this.#clock.monotonicMs();
    latency.toSkip--;
    latency.skipped++;
    return undefined;
  }

  /** The response to a measured request is ready. */
  answeredRequest(apiKey: number, arrivedMs: number): void {
    let latency = this.latencies[apiKey];
    if (latency === undefined) {
      latency = newLatency();
      this.latencies[apiKey] = latency;
    }
    const ms = this.#clock.monotonicMs() - arrivedMs;
    let bucket = 0;
    while (bucket < LATENCY_BUCKETS_MS.length && ms > LATENCY_BUCKETS_MS[bucket]!) bucket++;
    const weight = 1 + latency.skipped;
    latency.counts[bucket]! += weight;
    latency.sumMs += ms * weight;
    latency.count += weight;
    latency.skipped = 0;
    const apartMs = (arrivedMs - latency.measuredMs) / weight;
    latency.measuredMs = arrivedMs;
    if (apartMs >= APART_MS) latency.skips = 0;
    else if (latency.skips < SKIPS_MAX) latency.skips = latency.skips * 2 + 1;
    latency.toSkip = latency.skips;
  }

  placeOf(
    topic: string,
    partition: number,
    clientId: string,
    host: string,
  ): FetchPlace | undefined {
    return this.#places.find(topic, partition, clientId, host);
  }

  #place({ clientId, clientAddress: host }: Client, topic: string, partition: number): FetchPlace {
    const known = this.placeOf(topic, partition, clientId, host);
    if (known !== undefined) return known;
    this.sinceMs = makeRoom(this.#places) ?? this.sinceMs;
    const news = { clientId, host, topic, partition };
    const place: FetchPlace = { ...news, readers: [], lastMs: 0 };
    this.#places.add(place);
    return place;
  }

  #producer({ clientId, clientAddress: host }: Client, topic: string): ClientTraffic {
    const known = this.producers.find(topic, clientId, host);
    if (known !== undefined) return known;
    makeRoom(this.producers);
    const traffic = { clientId, host, topic, records: 0, bytes: 0, lastMs: 0 };
    this.producers.add(topic, traffic);
    return traffic;
  }
}

function trafficOf(table: KeyedTable<Traffic>, topic: string): Traffic {
  const known = table.get(topic);
  if (known !== undefined) return known;
  const traffic = { topic, records: 0, bytes: 0, lastMs: 0 };
  table.set(topic, traffic);
  return traffic;
}

function count(traffic: Traffic, records: number, bytes: number, nowMs: number): void {
  traffic.records += records;
  traffic.bytes += bytes;
  traffic.lastMs = nowMs;
}

function newLatency(): ApiLatency {
  return {
    counts: new Float64Array(LATENCY_BUCKETS_MS.length + 1),
    sumMs: 0,
    count: 0,
    measuredMs: -Infinity,
    skips: 0,
    skipped: 0,
    toSkip: 0,
  };
}

function addReader(
  readers: Reader[],
  sessionId: number,
  offset: number,
  nowMs: number,
  hadRecords: boolean,
): void {
  const begins = 1 + (readers.findLast(({ begunAt }) => begunAt === offset)?.begins ?? 0);
  if (readers.length >= READERS_MAX) {
    const stalest = readers.reduce((one, other) => (other.lastMs < one.lastMs ? other : one));
    readers.splice(readers.indexOf(stalest), 1);
  }
  readers.push({
    sessionId,
    offset,
    lastMs: nowMs,
    sinceMs: nowMs,
    repeats: 0,
    hadRecords,
    backTo: -1,
    backs: 0,
    backLastMs: 0,
    begunAt: offset,
    begins,
  });
}

function move(reader: Reader, offset: number, nowMs: number, hasRecords: boolean): void {
  if (offset !== reader.offset) {
    if (offset < reader.offset) {
      reader.backs = offset === reader.backTo ? reader.backs + 1 : 1;
      reader.backTo = offset;
      reader.backLastMs = nowMs;
    }
    reader.offset = offset;
    reader.sinceMs = nowMs;
    reader.repeats = 0;
  } else if (reader.hadRecords && hasRecords) {
    reader.repeats++;
  }
  reader.hadRecords = hasRecords;
  reader.lastMs = nowMs;
}
