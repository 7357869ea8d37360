import { checkOutcomes } from "../../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { alterConfigs, type ConfigAlteration } from "../../../../libraries/client/calls/configs.ts";
import { runningTransfers, storedValueOf, type Observation } from "../loop/observation.ts";
import {
  claimKey,
  decideHold,
  decideRelease,
  type ThrottleDecision,
  type ThrottleState,
  type Transfer,
} from "./decide-throttles.ts";
import {
  FOLLOWER_REPLICAS,
  formatThrottleList,
  LEADER_REPLICAS,
  parseThrottleList,
  RATES,
  type RateClaim,
} from "./throttle-list.ts";

/**
 * Sets and removes the throttles of moves. A claim is stored before its rate is set, and removed after its rate is
 * restored, so that any later command can clean up after an interruption.
 */
export class MoveThrottles {
  readonly #cluster: Cluster;
  readonly #remembered = new Map<string, RateClaim>();
  #watched: Observation | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Takes over the claims of the topics that were deleted since the last call. */
  watch(observed: Observation): void {
    const earlier = this.#watched ?? observed;
    this.#watched = observed;
    for (const { topic, claims } of throttleStateOf(earlier).lists) {
      const isKept =
        observed.topicIds.get(topic) === earlier.topicIds.get(topic) &&
        observed.topicSettings.get(topic)?.error === undefined;
      if (!isKept) for (const claim of claims) this.#remembered.set(claimKey(claim), claim);
    }
  }

  /** Limits these moves. Returns warnings about limits that differ from the requested one. */
  async hold(
    observed: Observation,
    transfers: readonly Transfer[],
    bytesPerSecond: number,
  ): Promise<string[]> {
    const topics = new Set(transfers.map(({ topic }) => topic));
    for (const topic of topics) {
      const error = observed.topicSettings.get(topic)?.error;
      if (error !== undefined && error.code !== "UNKNOWN_TOPIC_OR_PARTITION") throw error;
    }
    for (const { settingsError } of observed.brokers)
      if (settingsError !== undefined) throw settingsError;
    const state = throttleStateOf(observed, [...this.#remembered.values()]);
    const decision = decideHold(state, transfers, bytesPerSecond);
    const lists = decision.lists.filter(({ topic }) => topics.has(topic));
    for (const claim of lists.flatMap(({ claims }) => claims))
      this.#remembered.set(claimKey(claim), claim);
    await this.#alter(listChanges(state, decision));
    await this.#alter(rateChanges(decision));
    const warnings = lists
      .filter(({ foreign }) => foreign.includes("*"))
      .map(
        ({ topic }) =>
          `Topic ${topic} throttles all its replicas, so a broker with a rate of its own keeps that rate.`,
      );
    if (decision.rates.some(({ value }) => Number(value) < bytesPerSecond)) {
      warnings.push(
        "Another move has a lower throttle, which also applies on the brokers that both use.",
      );
    }
    return warnings;
  }

  /** Removes the throttles of all moves but the `running` ones. Returns the topics whose throttles have changed. */
  async release(observed: Observation, running = runningTransfers(observed)): Promise<string[]> {
    const state = { ...throttleStateOf(observed, [...this.#remembered.values()]), running };
    const decision = decideRelease(state);
    const changes = listChanges(state, decision);
    await this.#alter(rateChanges(decision));
    await this.#alter(changes);
    this.#remembered.clear();
    return changes.map(({ resource }) => resource.name);
  }

  async #alter(alterations: readonly ConfigAlteration[]): Promise<void> {
    if (alterations.length === 0) return;
    checkOutcomes(await alterConfigs(this.#cluster, alterations), ["UNKNOWN_TOPIC_OR_PARTITION"]);
  }
}

export function throttleStateOf(
  observed: Observation,
  remembered: readonly RateClaim[] = [],
): ThrottleState {
  const rates = new Map<number, Map<string, string>>();
  for (const { id, settings } of observed.brokers) {
    if (settings === null) continue;
    const own = new Map<string, string>();
    for (const name of RATES) {
      const rate = storedValueOf(settings.get(name));
      // A claim can store only digits, and brokers also accept a sign and spaces.
      if (rate !== null) own.set(name, rate.replaceAll(/\D/g, ""));
    }
    rates.set(id, own);
  }
  const lists = [...observed.topicSettings].flatMap(([topic, { value: entries = [] }]) =>
    entries
      .filter(({ name }) => name === LEADER_REPLICAS || name === FOLLOWER_REPLICAS)
      .map(({ name, value }) => ({ topic, setting: name, ...parseThrottleList(value) })),
  );
  const registered = new Set(observed.brokers.map(({ id }) => id));
  const hasAllLists = observed.brokers.every(({ stored }) =>
    stored.every(({ topic }) => observed.topicSettings.get(topic)?.value !== undefined),
  );
  return { lists, hasAllLists, rates, registered, running: runningTransfers(observed), remembered };
}

function listChanges(state: ThrottleState, { lists }: ThrottleDecision): ConfigAlteration[] {
  const before = state.lists.map(formatThrottleList);
  const changed = lists.filter((list, index) => formatThrottleList(list) !== before[index]);
  return Array.from(
    Map.groupBy(changed, ({ topic }) => topic),
    ([name, ofTopic]) => ({
      resource: { type: "topic", name },
      changes: ofTopic.map((list) => ({ name: list.setting, value: formatThrottleList(list) })),
    }),
  );
}

function rateChanges({ rates }: ThrottleDecision): ConfigAlteration[] {
  return Array.from(
    Map.groupBy(rates, ({ brokerId }) => brokerId),
    ([id, ofBroker]) => ({
      resource: { type: "broker", name: String(id) },
      changes: ofBroker.map(({ setting, value }) => ({ name: setting, value })),
    }),
  );
}
