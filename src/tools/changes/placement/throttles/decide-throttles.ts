/** Derives the throttles (KIP-73) from the moves that need them. */
import { smallest } from "../../../../common/core/lists.ts";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import { formatMoveRate, originOf, type RateOrigin } from "./move-rate.ts";
import {
  FOLLOWER_RATE,
  LEADER_RATE,
  LEADER_REPLICAS,
  LOG_DIRS_RATE,
  type RateClaim,
  type ThrottleList,
} from "./throttle-list.ts";

/** A move as its throttle sees it. */
export interface Transfer extends TopicPartition {
  readonly sources: readonly number[];
  readonly destinations: readonly number[];
  /** The brokers that copy the partition between their log directories. */
  readonly within: readonly number[];
}

export interface TopicThrottle extends ThrottleList {
  readonly topic: string;
  readonly setting: string;
}

export interface ThrottleState {
  readonly lists: readonly TopicThrottle[];
  /** False if the user may not read the settings of some topic, which may hold claims. */
  readonly hasAllLists: boolean;
  /** The dynamic rates of each broker that answers, by setting. */
  readonly rates: ReadonlyMap<number, ReadonlyMap<string, string>>;
  readonly registered: ReadonlySet<number>;
  readonly running: readonly Transfer[];
  /** The claims that this process has seen. They count if their topic was deleted or cannot store them. */
  readonly remembered: readonly RateClaim[];
}

export interface RateChange {
  readonly brokerId: number;
  readonly setting: string;
  readonly value: string | null;
}

export interface ThrottleDecision {
  /** All lists of the state, in the same order. */
  readonly lists: readonly TopicThrottle[];
  readonly rates: readonly RateChange[];
}

export function claimKey({ brokerId, setting }: Omit<RateChange, "value">): string {
  return `${brokerId} ${setting}`;
}

/** Adds the throttles of these moves. Moves that share a broker get the lowest of their rates. */
export function decideHold(
  state: ThrottleState,
  transfers: readonly Transfer[],
  bytesPerSecond: number,
): ThrottleDecision {
  const earlier = new Map(allClaims(state).map((claim) => [claimKey(claim), claim]));
  const names = new Set(transfers.map(nameOfPartition));
  const wanted = byTopic(transfers);
  const others = byTopic(state.running.filter((transfer) => !names.has(nameOfPartition(transfer))));
  const touched: RateClaim[] = [];
  const lists = state.lists.map((list): TopicThrottle => {
    const needs = needsOf(list, wanted.get(list.topic) ?? []);
    const shared = needsOf(list, others.get(list.topic) ?? []).rates;
    const claims = new Map(list.claims.map((claim) => [claimKey(claim), claim]));
    for (const [key, { brokerId, setting }] of needs.rates) {
      const rates = state.rates.get(brokerId);
      if (rates === undefined) continue;
      const { previous } = earlier.get(key) ?? { previous: rateToRestore(rates.get(setting)) };
      // This list cannot store the operator's rate, so an interruption would lose it.
      if (list.foreign.includes("*") && previous !== null) continue;
      const limit = shared.has(key) ? claims.get(key)?.bytesPerSecond : undefined;
      const claim = {
        brokerId,
        setting,
        previous,
        bytesPerSecond: Math.min(bytesPerSecond, limit ?? Infinity),
      };
      claims.set(key, claim);
      touched.push(claim);
    }
    const owned = new Set([...list.owned, ...needs.entries]);
    for (const entry of list.foreign) owned.delete(entry);
    return { ...list, owned: [...owned], claims: [...claims.values()] };
  });
  const needed = neededParts(lists, [...state.running, ...transfers]);
  return { lists, rates: ratesFor(state, touched, needed) };
}

/** Removes the throttles whose moves have ended. The claim on a broker that is down stays until it is back. */
export function decideRelease(state: ThrottleState): ThrottleDecision {
  const needed = neededParts(state.lists, state.running);
  const kept = new Set(needed.flatMap(({ claims }) => claims));
  const isDown = ({ brokerId }: RateClaim): boolean =>
    state.registered.has(brokerId) && !state.rates.has(brokerId);
  const lists = state.lists.map((list, index) => ({
    ...list,
    owned: needed[index]?.owned ?? [],
    claims: list.claims.filter((claim) => kept.has(claim) || isDown(claim)),
  }));
  const ended = allClaims(state).filter((claim) => !kept.has(claim));
  const orphans = unclaimedRates(state, "move").map((rate) => ({ ...rate, value: null }));
  return { lists, rates: [...ratesFor(state, ended, needed), ...orphans] };
}

/** The rates of this origin that no topic claims, on the brokers that no running move uses. */
export function unclaimedRates(
  state: ThrottleState,
  origin: RateOrigin,
): Omit<RateChange, "value">[] {
  if (!state.hasAllLists) return [];
  const claimed = new Set(allClaims(state).map(claimKey));
  const busy = new Set(
    state.running.flatMap(({ sources, destinations }) => [...sources, ...destinations]),
  );
  return [...state.rates]
    .flatMap(([brokerId, rates]) =>
      [...rates].flatMap(([setting, rate]) =>
        originOf(rate) === origin ? { brokerId, setting } : [],
      ),
    )
    .filter((rate) => !busy.has(rate.brokerId) && !claimed.has(claimKey(rate)));
}

function rateToRestore(rate: string | undefined): string | null {
  return rate === undefined || originOf(rate) === "move" ? null : rate;
}

function allClaims({ remembered, lists }: ThrottleState): RateClaim[] {
  return [...remembered, ...lists.flatMap(({ claims }) => claims)];
}

function neededParts(
  lists: readonly TopicThrottle[],
  transfers: readonly Transfer[],
): TopicThrottle[] {
  const running = byTopic(transfers);
  return lists.map((list) => {
    const { entries, rates } = needsOf(list, running.get(list.topic) ?? []);
    return {
      ...list,
      owned: list.owned.filter((entry) => entries.has(entry)),
      claims: list.claims.filter((claim) => rates.has(claimKey(claim))),
    };
  });
}

function ratesFor(
  state: ThrottleState,
  changed: readonly RateClaim[],
  needed: readonly TopicThrottle[],
): RateChange[] {
  const remaining = Map.groupBy(
    needed.flatMap(({ claims }) => claims),
    claimKey,
  );
  const distinct = new Map(changed.map((claim) => [claimKey(claim), claim]));
  return [...distinct].flatMap(([key, { brokerId, setting, previous }]) => {
    if (!state.rates.has(brokerId)) return [];
    const limits = remaining.get(key)?.map(({ bytesPerSecond }) => bytesPerSecond);
    return {
      brokerId,
      setting,
      value: limits === undefined ? previous : formatMoveRate(smallest(limits), previous),
    };
  });
}

interface Needs {
  readonly entries: Set<string>;
  readonly rates: Map<string, Omit<RateChange, "value">>;
}

function needsOf(list: TopicThrottle, transfers: readonly Transfer[]): Needs {
  const needs: Needs = { entries: new Set(), rates: new Map() };
  const isOfLeaders = list.setting === LEADER_REPLICAS;
  const addRates = (brokers: readonly number[], setting: string): void => {
    for (const brokerId of brokers)
      needs.rates.set(claimKey({ brokerId, setting }), { brokerId, setting });
  };
  for (const { partition, sources, destinations, within } of transfers) {
    if (!isOfLeaders) addRates(within, LOG_DIRS_RATE);
    if (destinations.length === 0) continue;
    for (const id of isOfLeaders ? sources : destinations) needs.entries.add(`${partition}:${id}`);
    addRates([...sources, ...destinations], isOfLeaders ? LEADER_RATE : FOLLOWER_RATE);
  }
  return needs;
}

function byTopic(transfers: readonly Transfer[]): Map<string, Transfer[]> {
  return Map.groupBy(transfers, ({ topic }) => topic);
}
