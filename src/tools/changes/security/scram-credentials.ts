import type { Outcome } from "../../../libraries/client/calls/outcome.ts";
import {
  alterUserScramCredentials,
  type ScramAlteration,
} from "../../../libraries/client/calls/scram-users.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";

/**
 * Alters SCRAM credentials; the outcomes are in the order of the alterations. A controller accepts only one alteration
 * per user in a request, so a second mechanism goes into another request.
 */
export async function alterCredentials(
  cluster: Cluster,
  alterations: readonly ScramAlteration[],
): Promise<Outcome<unknown>[]> {
  const outcomes = new Map<ScramAlteration, Outcome<unknown>>();
  let left = alterations;
  while (left.length > 0) {
    const users = new Set<string>();
    const round = left.filter(({ user }) => !users.has(user) && users.add(user).has(user));
    const answers = await alterUserScramCredentials(cluster, round);
    round.forEach((alteration, index) => {
      const answer = answers[index];
      if (answer !== undefined) outcomes.set(alteration, answer);
    });
    left = left.filter((alteration) => !round.includes(alteration));
  }
  return alterations.flatMap((alteration) => outcomes.get(alteration) ?? []);
}
