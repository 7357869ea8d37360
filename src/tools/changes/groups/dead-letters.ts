import {
  actOnDeadLetters,
  type LetterAction,
  type RerunCounts,
  type RerunOptions,
  type RerunResult,
} from "../../../libraries/client/admin/dead-letters/act-on-letters.ts";
import { rerunGroupOf } from "../../../libraries/client/failures/rerun-group.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { difference, type Change } from "../plan.ts";
import {
  describeGroups,
  subscribedTopics,
} from "../../../libraries/client/calls/describe-groups.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { singleChange, type SingleChange } from "../single-change.ts";

interface LetterPlan extends SingleChange<RerunResult> {
  readonly counted: RerunResult;
}

/**
 * Counts the chosen dead letters, and plans to run again or discard only those. A front end that shows the progress
 * passes its own `act`.
 */
export async function planLetterAction(
  cluster: Cluster,
  what: LetterAction,
  choice: RerunOptions,
  act = (options: RerunOptions): Promise<RerunResult> => actOnDeadLetters(cluster, what, options),
): Promise<LetterPlan> {
  const counted = await act({ ...choice, dryRun: true });
  const letters = countText(counted.letters, "dead letter");
  const discards = what.action === "discard" && counted.letters > 0;
  return {
    ...singleChange(letterChange(what, counted), () =>
      act({ ...choice, before: choice.before ?? counted.ends }),
    ),
    warnings: [
      ...(counted.warnings ?? []),
      ...(discards
        ? [`The group ${what.group} will never process the records of ${letters}.`]
        : await letterWarnings(cluster, what, counted)),
    ],
    ...(discards && { question: `Discard ${letters} of ${what.group}?` }),
    counted,
  };
}

export function letterChange({ action, group }: LetterAction, { letters }: RerunCounts): Change {
  const change = { kind: "dead-letters", name: group, action };
  return letters === 0
    ? { ...change, differences: [], settled: { result: "unchanged" } }
    : { ...change, differences: [difference("letters", null, letters)] };
}

/** Says which letters stay dead, and why queued letters wait. */
export async function letterWarnings(
  cluster: Cluster,
  { action, group }: LetterAction,
  result: RerunResult,
): Promise<string[]> {
  const { letters, shortened, tooLarge, superseded = 0, queued = 0, ends } = result;
  const warnings: string[] = [];
  if (letters + shortened + tooLarge + superseded + queued === 0)
    warnings.push(
      "No dead letter matches. Letters that are queued, done or discarded do not count.",
    );
  if (queued > 0 && letters === 0)
    warnings.push(
      `${countText(queued, "queued record")} cannot be discarded, because a worker may be running it. Let your function throw Unprocessable for such a record. It then becomes a dead letter, which you can discard.`,
    );
  if (shortened > 0)
    warnings.push(
      `${countText(shortened, "letter")} cannot run again, because the record's content is missing. You can discard such letters.`,
    );
  if (superseded > 0)
    warnings.push(
      `${countText(superseded, "letter")} would overwrite a newer record of the same key in a compacted topic. Such letters stay dead: discard them, or name one with --record to run it.`,
    );
  if (tooLarge > 0)
    warnings.push(
      `The dead letter topic refused ${countText(tooLarge, "letter")}. Raise its max.message.bytes, and repeat the command.`,
    );
  if (action === "rerun") {
    const topics = ends.map(({ topic }) => topic);
    const readers = await checkReaders(cluster, group, topics);
    pushAll(warnings, readers.warnings);
    if (readers.isEmpty && letters > 0)
      warnings.push("The group has no members. Its queued letters run when you start one.");
  }
  return warnings;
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
  if (found?.type === "Share" && !isEmpty)
    return { isEmpty, warnings: await shareReaderWarnings(cluster, group, topics) };
  // During a rebalance, a classic group does not report its subscriptions.
  if (found?.state !== "Stable" || (found.type !== "Classic" && found.type !== "Consumer"))
    return { isEmpty, warnings: [] };
  const read = subscribedTopics(found);
  const warnings = [...new Set(topics)]
    .filter((topic) => !read.has(topic))
    .map(
      (topic) =>
        `No member of the group reads ${topic}. Queued letters run only when a member has that topic as its deadLetter.`,
    );
  return { isEmpty, warnings };
}

async function shareReaderWarnings(
  cluster: Cluster,
  group: string,
  topics: readonly string[],
): Promise<string[]> {
  const rerunGroup = { group: rerunGroupOf(group), type: "Share" } as const;
  const [described] = await describeGroups(cluster, [rerunGroup]).catch(() => []);
  const found = described?.value;
  if (found === undefined && described?.error?.code !== "GROUP_ID_NOT_FOUND") return [];
  const read = new Set(found?.type === "Share" ? found.members.flatMap((one) => one.topics) : []);
  return [...new Set(topics)]
    .filter((topic) => !read.has(topic))
    .map(
      (topic) =>
        `No member of the group reads ${topic}. Queued letters run only when a worker has that topic as its deadLetter. If the worker lacks a permission, its log has the command that grants it.`,
    );
}
