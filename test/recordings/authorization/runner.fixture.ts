import { refusalsIn } from "./audit-log.fixture.ts";
import type { AuthorizingBroker } from "./authorizing-broker.fixture.ts";
import { brokerProbes } from "./broker-probes.fixture.ts";
import { controllerProbes } from "./controller-probes.fixture.ts";
import { denialsIn, essence, type Probe } from "./probe.fixture.ts";
import { users } from "./rights.fixture.ts";

/** What one request in one version has brought about for one user. */
export interface Outcome {
  readonly probe: string;
  readonly version: number;
  readonly user: string;
  readonly answer: string;
  /** The lines of the audit log, sorted. */
  readonly refusals: readonly string[];
}

const probes: readonly Probe[] = [...brokerProbes, ...controllerProbes];

function titleOf({ name, listener }: Probe): string {
  return `${name} on a listener for ${listener}s`;
}

/**
 * Sends each version of each request as each user.
 *
 * @param newLogLines The lines that the broker has logged since the last call.
 */
export async function runProbes(
  broker: AuthorizingBroker,
  newLogLines: () => readonly string[],
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  for (const probe of probes) {
    for (const version of probe.versions) {
      const answers = await Promise.all(
        users.map(({ name }) => answerTo(broker, probe, version, name)),
      );
      await broker.untilApplied();
      const byUser = Map.groupBy(refusalsIn(newLogLines()), (line) => /User:(\S+)/.exec(line)?.[1]);
      for (const [index, { name: user }] of users.entries()) {
        const refusals = (byUser.get(user) ?? []).toSorted();
        const answer = answers[index] ?? "";
        outcomes.push({ probe: titleOf(probe), version, user, answer, refusals });
      }
    }
  }
  return outcomes;
}

async function answerTo(
  broker: AuthorizingBroker,
  probe: Probe,
  version: number,
  user: string,
): Promise<string> {
  const connection = broker.connectionOf(user, probe.listener);
  const answer = await probe.send(connection, version, broker.subjectFor(user));
  if (answer === "closed") return answer;
  return JSON.stringify((probe.isOnlyForDenials ? denialsIn(answer) : essence(answer)) ?? {});
}
