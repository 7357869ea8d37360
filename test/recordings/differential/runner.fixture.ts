import { HOST, type Surroundings } from "../surroundings.fixture.ts";
import { describeCluster } from "./exchanges.fixture.ts";
import { groups } from "./groups.fixture.ts";
import type { Own } from "./normalise.fixture.ts";
import type { Scenario } from "./scenario.fixture.ts";
import { Session, type Entry } from "./session.fixture.ts";

/** Where a broker listens and keeps its data. */
export type Place = Pick<Own, "port" | "controllerPort" | "dataDir">;

/** The same for both products: small, and without waiting where the answer does not depend on it. */
export function settingsAt({ port, controllerPort }: Place): Record<string, string> {
  const listeners = `PLAINTEXT://${HOST}:${port},CONTROLLER://${HOST}:${controllerPort}`;
  return {
    listeners,
    "advertised.listeners": listeners,
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "num.partitions": "1",
    "offsets.topic.num.partitions": "3",
    "group.initial.rebalance.delay.ms": "0",
    "group.min.session.timeout.ms": "100",
    // The records have times of long ago, and must not be deleted meanwhile.
    "log.initial.task.delay.ms": "3600000",
  };
}

/**
 * Sends the requests of all scenarios to a new broker, and returns what came of them by scenario. Groups run in order,
 * because some scenarios see the topics of earlier ones.
 */
export async function runScenarios(
  surroundings: Surroundings,
  place: Place,
): Promise<Map<string, readonly Entry[]>> {
  const clusterId = await clusterIdOf(surroundings, place);
  const all = groups.flatMap(({ scenarios }) => scenarios);
  const found = new Map<string, readonly Entry[]>(all.map(({ name }) => [name, []]));
  const run = async (scenario: Scenario): Promise<void> => {
    const prefix = `zq${all.indexOf(scenario) + 1}-`;
    const session = new Session(surroundings, { ...place, clusterId, prefix });
    try {
      await scenario.run(session);
      await session.untilApplied();
    } finally {
      found.set(scenario.name, session.finish());
    }
  };
  for (const { scenarios } of groups) {
    await Promise.all(scenarios.filter(({ alone }) => alone !== true).map(run));
    for (const scenario of scenarios) if (scenario.alone === true) await run(scenario);
  }
  return found;
}

async function clusterIdOf(surroundings: Surroundings, place: Place): Promise<string> {
  const session = new Session(surroundings, { ...place, clusterId: "\0", prefix: "\0" });
  const { clusterId } = await session.must(describeCluster, 0, {}, { quiet: true });
  session.finish();
  return clusterId;
}
