/** What the commands for dead letters have in common. */
import type { DeadLetterMessage } from "../../client/admin/dead-letters/letter-messages.ts";
import { describeGroups } from "../../client/admin/describe-groups.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import { asLine } from "../../client/failures/cause.ts";
import { countText } from "../../core/quantity-text.ts";

/** A line for each message, and one for the rest of all `letters`. */
export function messageLines(messages: readonly DeadLetterMessage[], letters: number): string {
  const others = messages.reduce((rest, one) => rest - one.letters, letters);
  const lines = messages.map(
    (one) => `${countText(one.letters, "letter")}: ${asLine(one.message, Infinity)}`,
  );
  if (others > 0) lines.push(`${countText(others, "letter")} with other messages`);
  return lines.map((line) => `  ${line}\n`).join("");
}

/** Whether a group is known to have no members, and a warning for each dead letter topic that its members do not read. */
export async function checkReaders(
  cluster: Cluster,
  group: string,
  topics: readonly string[],
): Promise<{ readonly isEmpty: boolean; readonly warnings: string[] }> {
  const [described] = await describeGroups(cluster, [group]).catch(() => []);
  const found = described?.value;
  const isEmpty = found?.members.length === 0;
  // During a rebalance, a classic group does not report its subscriptions.
  if (found?.state !== "Stable" || (found.type !== "Classic" && found.type !== "Consumer"))
    return { isEmpty, warnings: [] };
  const read = new Set(
    found.members.flatMap((one) => [...one.topics, ...one.assignment.map(({ topic }) => topic)]),
  );
  const warnings = [...new Set(topics)]
    .filter((topic) => !read.has(topic))
    .map(
      (topic) =>
        `No member of the group reads ${topic}. Queued letters run only when a member has that topic as its deadLetter.`,
    );
  return { isEmpty, warnings };
}
