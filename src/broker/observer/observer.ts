import type { Clock } from "../../platform/clock.ts";
import { ClientTable } from "./client-table.ts";
import type { TopicCounters } from "./topic-counters.ts";
import type { RequestContext } from "../request/request-context.ts";
import { PendingCommits } from "./pending-commits.ts";

/**
 * Pairs of a client and a topic or partition that are counted each for itself. All others are
 * counted together.
 */
export const OBSERVED_PAIRS_MAX = 20_000;
/** Clients whose software name and version are kept. */
const CLIENTS_NAMED_MAX = 10_000;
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
const OTHERS = "(others)";
const API_KEYS_MAX = 128;

/** Records that a client has produced to a topic or fetched from it since counting began. */
export interface ClientTraffic {
  readonly clientId: string;
  readonly host: string;
  readonly topic: string;
  /** Another broker fetches these records to replicate them. */
  readonly isFollower: boolean;
  records: number;
  bytes: number;
  lastMs: number;
}

/**
 * The newest consumers with the same client id and host that are counted each for itself in a
 * partition.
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
}

/** The positions of the consumers with one client id and host in a partition. */
export interface FetchPlace {
  readonly clientId: string;
  readonly host: string;
  readonly topic: string;
  readonly partition: number;
  /** Ordered by age, the newest last. */
  readonly readers: Reader[];
  /**
   * The offset at which the newest consumer began, and how many in a row began there: the mark of a
   * client that fails and restarts.
   */
  begunAt: number;
  begins: number;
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

/** The software names and versions that clients send (KIP-511), by client id and host. Bounded. */
export class ClientSoftware {
  readonly #names = new Map<string, string>();

  named(context: RequestContext, name: string, version: string): void {
    const key = `${context.clientId}\0${context.clientAddress}`;
    this.#names.delete(key);
    this.#names.set(key, `${name} ${version}`);
    if (this.#names.size <= CLIENTS_NAMED_MAX) return;
    const [oldest] = this.#names.keys();
    if (oldest !== undefined) this.#names.delete(oldest);
  }

  of(clientId: string, host: string): string | undefined {
    return this.#names.get(`${clientId}\0${host}`);
  }
}

/**
 * Counts the traffic of each client. It is created when the console or the metrics ask for it;
 * until then requests bear no cost for it.
 */
export class Observer {
  readonly sinceMs: number;
  readonly produced = new ClientTable<string, ClientTraffic>();
  readonly fetched = new ClientTable<string, ClientTraffic>();
  readonly commits = new Map<string, CommitPlace>();
  readonly pendingCommits = new PendingCommits();
  /** The clients that joined a group last, the newest last: a member that fails at once never commits. */
  readonly joins = new Map<string, readonly JoinedClient[]>();
  /** Commits arrived for more partitions than are kept. */
  hasLostCommits = false;
  /** Only on a node with a monitoring port. Unlike the tables of clients, it never runs out of rows. */
  topics: TopicCounters | undefined;
  /** By API key. */
  readonly latencies: (ApiLatency | undefined)[] = new Array<ApiLatency | undefined>(API_KEYS_MAX);
  readonly #clock: Clock;
  /** By topic, then by partition. */
  readonly #places = new Map<string, ClientTable<number, FetchPlace>>();
  #placeCount = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.sinceMs = clock.nowMs();
  }

  appended(
    context: RequestContext,
    topic: string,
    records: number,
    bytes: number,
    nowMs: number,
  ): void {
    this.topics?.appended(topic, records, bytes);
    const traffic = this.#traffic(this.produced, context, topic, false);
    traffic.records += records;
    traffic.bytes += bytes;
    traffic.lastMs = nowMs;
  }

  /**
   * A fetch was answered for a partition. `sessionId` is 0 without a session, `bytes` 0 without
   * records. The positions of followers are not kept.
   */
  answered(
    context: RequestContext,
    sessionId: number,
    { topic, partition, offset }: { topic: string; partition: number; offset: number },
    bytes: number,
    isFollower = false,
  ): void {
    const nowMs = this.#clock.nowMs();
    this.topics?.fetched(topic, bytes, isFollower);
    const traffic = this.#traffic(this.fetched, context, topic, isFollower);
    traffic.bytes += bytes;
    traffic.lastMs = nowMs;
    if (isFollower) return;
    const place = this.#place(context, topic, partition);
    if (place === undefined) return;
    const { readers } = place;
    const known = readers.find((reader) => reader.sessionId === sessionId);
    if (known === undefined) {
      if (place.begunAt === offset) place.begins++;
      else {
        place.begunAt = offset;
        place.begins = 1;
      }
      if (readers.length >= READERS_MAX) readers.shift();
      readers.push(newReader(sessionId, offset, nowMs, bytes > 0));
      return;
    }
    if (offset > known.offset) traffic.records += offset - known.offset;
    move(known, offset, nowMs, bytes > 0);
  }

  committed(
    { clientId, clientAddress: host }: Pick<RequestContext, "clientId" | "clientAddress">,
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
        } else if (this.commits.size < OBSERVED_PAIRS_MAX) {
          this.commits.set(key, { group, topic, partition, offset, lastMs, clientId, host });
        } else {
          this.hasLostCommits = true;
        }
      }
    }
  }

  joined({ clientId, clientAddress: host }: RequestContext, group: string): void {
    const known = this.joins.get(group) ?? [];
    const newest = known.at(-1);
    if (newest?.clientId === clientId && newest.host === host) return;
    if (known.length === 0 && this.joins.size >= OBSERVED_PAIRS_MAX) return;
    const others = known.filter((one) => one.clientId !== clientId || one.host !== host);
    this.joins.set(group, [...others.slice(1 - JOINED_MAX), { clientId, host }]);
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
    return this.#places.get(topic)?.find(partition, clientId, host);
  }

  #place(
    { clientId, clientAddress: host }: RequestContext,
    topic: string,
    partition: number,
  ): FetchPlace | undefined {
    const known = this.placeOf(topic, partition, clientId, host);
    if (known !== undefined || this.#placeCount >= OBSERVED_PAIRS_MAX) return known;
    const news = { clientId, host, topic, partition };
    const place: FetchPlace = { ...news, readers: [], begunAt: -1, begins: 0 };
    let places = this.#places.get(topic);
    if (places === undefined) {
      places = new ClientTable();
      this.#places.set(topic, places);
    }
    places.add(partition, place);
    this.#placeCount++;
    return place;
  }

  #traffic(
    into: ClientTable<string, ClientTraffic>,
    { clientId, clientAddress: host }: RequestContext,
    topic: string,
    isFollower: boolean,
  ): ClientTraffic {
    const known = into.find(topic, clientId, host);
    if (known !== undefined) return known;
    const isFull = into.size >= OBSERVED_PAIRS_MAX;
    if (isFull) {
      const others = into.find(OTHERS, OTHERS, "");
      if (others !== undefined) return others;
    }
    const figures = { records: 0, bytes: 0, lastMs: 0 };
    const traffic = isFull
      ? { clientId: OTHERS, host: "", topic: "", isFollower: false, ...figures }
      : { clientId, host, topic, isFollower, ...figures };
    into.add(isFull ? OTHERS : topic, traffic);
    return traffic;
  }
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

function newReader(sessionId: number, offset: number, nowMs: number, hadRecords: boolean): Reader {
  return {
    sessionId,
    offset,
    lastMs: nowMs,
    sinceMs: nowMs,
    repeats: 0,
    hadRecords,
    backTo: -1,
    backs: 0,
    backLastMs: 0,
  };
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
