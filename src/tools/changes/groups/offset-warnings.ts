/** Says which records a group skips or processes again if its offsets are moved or deleted. */
import type { ReadPartition } from "../../admin/counting/count-logs.ts";
import { UNCOUNTED } from "../../../common/core/counts/record-counts.ts";
import { listTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import { groupOfProgram } from "../../../libraries/client/admin/stream-programs/describe-program.ts";
import { possiblePrograms } from "../../../libraries/client/admin/stream-programs/program-names.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { shellWord } from "../../../common/core/shell-word.ts";
import type { Losses } from "../plan.ts";
import { offsetRisks } from "../risks/copy-risks.ts";
import { orUnknown } from "../../../libraries/client/calls/topic-retention.ts";
import { BRIEFLY } from "../risks/optional-reads.ts";
import type { OffsetMove } from "./offset-moves.ts";
import { isShareGroup, type FoundGroup, type GroupPosition } from "./read-groups.ts";
import {
  processed,
  recordsBetween,
  RecordTally,
  unprocessed,
  type LogLookup,
} from "./record-tally.ts";

/** The parts of the logs that {@link moveWarnings} counts. */
export function movedRanges(moves: readonly OffsetMove[]): ReadPartition[] {
  return moves.map((move) => ({ ...move, from: Math.min(move.committed ?? 0, move.offset) }));
}

export function moveWarnings(
  { name, positions }: Pick<FoundGroup, "name" | "positions">,
  moves: readonly OffsetMove[],
  logOf: LogLookup,
): string[] {
  const present = new PartitionIndex(positions);
  const [skipped, repeated, passed] = [new RecordTally(), new RecordTally(), new RecordTally()];
  for (const move of moves) {
    const { topic, partition, offset, end } = move;
    const log = logOf(move) ?? { startOffset: 0, endOffset: end, counts: UNCOUNTED };
    const position = present.get(topic, partition);
    if (position === undefined) {
      passed.add(topic, recordsBetween(log, 0, offset));
    } else {
      skipped.add(topic, unprocessed(log, position, offset));
      repeated.add(topic, processed(log, position, offset));
      // Without its note, the group also repeats the records that have passed its waiting keys.
      const doneUntil = move.metadata === undefined ? (position.waiting?.doneUntil ?? 0) : 0;
      const ahead = recordsBetween(log, Math.max(offset, position.offset), doneUntil);
      if (ahead.records > 0) repeated.add(topic, { ...ahead, isUpperBound: true });
    }
  }
  return [
    ...skipped.sentence(
      (records) => `The group ${name} will skip ${records} that it has not processed.`,
    ),
    ...repeated.sentence((records) => `The group ${name} will process ${records} again.`),
    ...passed.sentence(
      (records) => `The group ${name} will start after ${records}, where it has no offset yet.`,
    ),
    ...offsetRisks(moves),
  ];
}

export function deletionLosses(
  group: FoundGroup,
  deleted: readonly GroupPosition[],
  logOf: LogLookup,
): Losses {
  const { name, offsetsError } = group;
  const unknown = `The offsets of the group ${name} cannot be read, so the number of its unprocessed records is unknown.`;
  if (offsetsError !== undefined) return { warnings: [unknown] };
  const [skipped, repeated] = [new RecordTally(), new RecordTally()];
  for (const position of deleted) {
    const log = logOf(position);
    skipped.add(position.topic, log && unprocessed(log, position));
    repeated.add(position.topic, log && processed(log, position));
  }
  const condition = `If the group ${name} starts again with ${isShareGroup(group) ? "share." : ""}auto.offset.reset`;
  const warnings = [
    ...skipped.sentence(
      (records) => `${condition}=latest, it will skip ${records} that it has not processed.`,
    ),
    ...repeated.sentence((records) => `${condition}=earliest, it will process ${records} again.`),
  ];
  return { warnings, losingTopics: [...skipped.topics] };
}

export function memberWarnings(
  { name, description }: Pick<FoundGroup, "name" | "description">,
  refused = "this change",
): string[] {
  const members = description?.members.length ?? 0;
  if (members === 0) return [];
  return [
    `The group ${name} has ${countText(members, "member")}, so ${refused} is refused until you stop its consumers.`,
  ];
}

/** A program is only reset or deleted while none of its instances runs. */
export async function instanceWarnings(cluster: Cluster, name: string): Promise<string[]> {
  const description = await orUnknown(groupOfProgram(cluster, name, BRIEFLY));
  return memberWarnings({ name, description });
}

/** The names of the programs of `moldau/streams`, as far as the topics show them. */
export async function programNames(cluster: Cluster): Promise<ReadonlySet<string>> {
  const topics = await orUnknown(listTopics(cluster, BRIEFLY));
  return new Set(possiblePrograms(new Set(topics?.map(({ name }) => name))));
}

export function returningOffsetsWarning(program: string): string {
  return `The group ${program} belongs to a stream program, which keeps its state and a copy of its offsets. At its next start it restores the offsets, or refuses to run. To remove the program, run: moldau streams delete ${shellWord(program)}`;
}
