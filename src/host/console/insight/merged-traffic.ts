import type { ClientTraffic } from "../../../console/sampling/broker-insight.ts";

/** Pairs of client and topic that are kept each for itself, as in a broker. All others are one row without a topic. */
const PAIRS_MAX = 20_000;

export type TrafficSum = { -readonly [K in keyof ClientTraffic]: ClientTraffic[K] };

/** The traffic of clients with all brokers. A client of several brokers has one row for each topic. */
export class MergedTraffic {
  readonly #sums = new Map<string, TrafficSum>();

  values(): Iterable<ClientTraffic> {
    return this.#sums.values();
  }

  /** The row to add figures to. */
  sumOf(clientId: string, host: string, topic: string, isFollower: boolean): TrafficSum {
    const key = `${clientId}\0${host}\0${topic}`;
    const known = this.#sums.get(key);
    if (known !== undefined) return known;
    const isFull = this.#sums.size >= PAIRS_MAX && topic !== "";
    if (isFull) return this.sumOf("(others)", "", "", false);
    const sum = { clientId, host, topic, isFollower, records: 0, bytes: 0, lastMs: 0 };
    this.#sums.set(key, sum);
    return sum;
  }
}
