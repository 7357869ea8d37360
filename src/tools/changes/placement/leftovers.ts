/** Finds the throttles and cordons that are in force although no move needs them. */
import { countText } from "../../../common/core/quantity-text.ts";
import { brokersText, named, type HealthProblem } from "../../admin/health/health-check.ts";
import { CORDONED_LOG_DIRS, hasRemovalCordon } from "./loop/cordon.ts";
import type { Observation } from "./loop/observation.ts";
import { unclaimedRates } from "./throttles/decide-throttles.ts";
import type { RateOrigin } from "./throttles/move-rate.ts";
import { throttleStateOf } from "./throttles/move-throttles.ts";

export function leftoversOf(observed: Observation): HealthProblem[] {
  return [...leftoverThrottles(observed), ...leftoverCordons(observed)];
}

function leftoverThrottles(observed: Observation): HealthProblem[] {
  const state = throttleStateOf(observed);
  const moving = new Set(state.running.map(({ topic }) => topic));
  const ended = state.lists.filter(
    ({ topic, owned, claims }) => !moving.has(topic) && owned.length + claims.length > 0,
  );
  const why = "A throttled replica that falls behind catches up slowly.";
  const { length: moves } = state.running;
  const remedy =
    moves === 0
      ? "If a command such as `moldau node add` was interrupted, repeat it. Otherwise remove the throttle when all brokers are up: moldau cluster cancel"
      : `${countText(moves, "move")} ${moves === 1 ? "is" : "are"} still running. If a command such as \`moldau node add\` was interrupted, repeat it, which finishes its moves and removes the throttle.`;
  const problems: HealthProblem[] = [];
  if (ended.length > 0) {
    problems.push({
      severity: "warning",
      title: `A throttle is left from the moves of ${named([...new Set(ended.map(({ topic }) => topic))])}`,
      why,
      remedy,
    });
  }
  const brokersWith = (origin: RateOrigin): number[] =>
    unclaimedRates(state, origin).map(({ brokerId }) => brokerId);
  const orphaned = brokersWith("move");
  if (orphaned.length > 0) {
    const title = `A throttle on ${brokersText(orphaned)} is left from a move`;
    problems.push({ severity: "warning", title, why, remedy });
  }
  for (const { brokerId, setting } of unclaimedRates(state, "move-over-operator")) {
    const rate = Number(state.rates.get(brokerId)?.get(setting));
    problems.push({
      severity: "warning",
      title: `The throttle of a move has replaced your ${setting} on broker ${brokerId}`,
      why: "Your value is unknown, because the topic was deleted or the broker was removed during the move.",
      remedy: `Keep the move's rate with this command, or put your own in its place: moldau config set broker ${brokerId} ${setting}=${rate}`,
    });
  }
  const limited = brokersWith("operator");
  if (limited.length > 0 && moving.size === 0) {
    problems.push({
      severity: "info",
      title: `A throttle on ${brokersText(limited)} belongs to no move`,
      why,
      remedy: `If you do not want it, find it with "moldau config describe broker ${limited[0]} --set", and remove it with "moldau config unset".`,
    });
  }
  return problems;
}

function leftoverCordons({ brokers, partitions }: Observation): HealthProblem[] {
  const emptying = new Set(partitions.flatMap(({ removing }) => removing));
  return brokers
    .filter((broker) => hasRemovalCordon(broker) && !emptying.has(broker.id))
    .map(({ id }) => ({
      severity: "warning",
      title: `Broker ${id} is cordoned`,
      why: `It gets no new replicas, because ${CORDONED_LOG_DIRS} covers all its directories.`,
      remedy: `Finish its removal with "moldau node remove ${id}", or use it again with "moldau node add ${id}".`,
    }));
}
