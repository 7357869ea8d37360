import type { Declaration } from "../../apply/declaration.ts";
import { SCHEMAS_TOPIC } from "../../admin/names/internal-topics.ts";
import { quorumVotersOf } from "../../../server/config/listeners.ts";
import { defaultReplicationFactor } from "../../../server/controller/rules/default-replication.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { largest } from "../../../common/core/lists.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import type { RunningNode } from "../../../server/node/node.ts";

const CHECK_MS = 20;
/** How long a start waits for brokers that the topics do not need. Such a broker may be down for a long time. */
const OTHER_BROKERS_MS_MAX = 10_000;

export interface BrokersWait {
  readonly node: RunningNode;
  readonly clock: Clock;
  readonly declaration: Declaration;
  /** How many brokers the whole cluster has; `undefined` if that is unknown. */
  readonly brokers: number | undefined;
  readonly signal: AbortSignal;
  /** Called again and again with the reason for the wait. */
  readonly onWait: (reason: string) => void;
}

/**
 * Waits for the brokers of a new cluster if a topic is missing, because a topic gets replicas only on the brokers
 * that have registered. A broker registers before it applies a file, so the nodes cannot wait for each other forever.
 *
 * @param waitMsMax limits the wait in a cluster in use, where too few brokers are no error
 * @throws MoldauError if a missing topic has more replicas than the cluster will have brokers
 */
export async function awaitBrokers(
  wait: BrokersWait,
  waitMsMax: number | undefined,
): Promise<void> {
  const { node, clock, declaration, brokers, signal } = wait;
  const { config } = node.state;
  const isMissing = (name: string): boolean => node.broker.image.topic(name) === undefined;
  const missing = declaration.topics.filter(({ name }) => isMissing(name));
  if (missing.length === 0 && !(declaration.subjects.length > 0 && isMissing(SCHEMAS_TOPIC)))
    return;
  const known = Math.max(brokers ?? Infinity, node.broker.image.brokers.size);
  const tooLarge = missing.find(({ replicas = 0 }) => replicas > known);
  if (tooLarge !== undefined && waitMsMax === undefined) {
    const { where, name, replicas } = tooLarge;
    const size = known === 1 ? "1 broker" : `${known} brokers`;
    const message = `${where}: the topic ${name} needs ${replicas} replicas, but the cluster has ${size}`;
    throw new MoldauError(message, {
      code: "TOO_FEW_BROKERS",
      remedy:
        "Declare fewer replicas. If more brokers will join, set MOLDAU_APPLY_BROKERS to the number of all brokers.",
    });
  }
  const voters = quorumVotersOf(config).length;
  const byDefault = defaultReplicationFactor(config, node.broker.image, voters);
  const needed =
    brokers ??
    largest(
      missing.map(({ replicas = byDefault }) => replicas),
      1,
    );
  const likely = config.get("process.roles").includes("controller") ? voters : 1;
  let othersUntilMs: number | undefined;
  const untilMs = clock.monotonicMs() + (waitMsMax ?? Infinity);
  for (; !signal.aborted && clock.monotonicMs() < untilMs; await sleep(clock, CHECK_MS, signal)) {
    const registered = [...node.broker.image.brokers.values()];
    if (registered.length < needed) {
      wait.onWait(`${registered.length} of ${needed} brokers have registered`);
      continue;
    }
    othersUntilMs ??= clock.monotonicMs() + OTHER_BROKERS_MS_MAX;
    const isComplete = registered.length >= likely && registered.every(({ fenced }) => !fenced);
    if (isComplete || clock.monotonicMs() >= othersUntilMs) return;
  }
}
