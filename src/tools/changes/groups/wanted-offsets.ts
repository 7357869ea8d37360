/** Turns the input of a reset into a target for each partition. */
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import type { Reset, Seek, Target } from "../declared/groups.ts";
import { BadRequest } from "../input/checks.ts";
import { choosePartitions, chosenAmong, type PartitionNumbers } from "../input/partitions.ts";
import { resolveAge } from "../input/position.ts";
import type { OffsetTarget, WantedOffset } from "./offset-moves.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";

export interface ResetFacts {
  /** The partitions that move if the input names none. */
  readonly partitions: readonly TopicPartition[];
  readonly numbersOf: PartitionNumbers;
  readonly nowMs: number;
}

export async function wantedOffsets(reset: Reset, facts: ResetFacts): Promise<WantedOffset[]> {
  const { name, topics } = reset;
  const to = targetOf(reset);
  const chosen = topics && (await choosePartitions(topics, facts.numbersOf));
  const wanted =
    "kind" in to
      ? aimed(chosen ?? facts.partitions, to, facts)
      : within(await sought(to, facts), chosen);
  if (wanted.length > 0) return wanted;
  const remedy = 'Name the topics in "topics".';
  throw new BadRequest(`${name} has no committed offsets`, remedy, "NO_OFFSETS_TO_RESET");
}

function targetOf({ to, shift }: Reset): Target | readonly Seek[] {
  if (shift === undefined && to !== undefined) return to;
  if (shift !== undefined && to === undefined) return { kind: "shift", count: shift };
  throw new BadRequest('The request must have either "to" or "shift".');
}

/** The target of all chosen partitions, if they have the same one. */
export function commonTarget(reset: Reset, nowMs: number): OffsetTarget | undefined {
  const to = targetOf(reset);
  return "kind" in to ? resolveTarget(to, nowMs) : undefined;
}

function resolveTarget(to: Target, nowMs: number): OffsetTarget {
  return to.kind === "age" ? resolveAge(to, nowMs) : to;
}

/** The offsets of the chosen partitions; all if there is no choice. */
export function within<T extends TopicPartition>(
  offsets: T[],
  chosen: readonly TopicPartition[] | undefined,
): T[] {
  const index = chosen && new PartitionIndex(chosen);
  return offsets.filter(
    ({ topic, partition }) => index === undefined || index.get(topic, partition),
  );
}

async function sought(seeks: readonly Seek[], facts: ResetFacts): Promise<WantedOffset[]> {
  const wanted: WantedOffset[] = [];
  for (const [topic, own] of Map.groupBy(seeks, (seek) => seek.topic)) {
    const there = await facts.numbersOf(topic);
    for (const seek of own) pushAll(wanted, aimed(chosenAmong(seek, there), seek.to, facts));
  }
  return wanted;
}

function aimed(
  partitions: readonly TopicPartition[],
  to: Target,
  { nowMs }: ResetFacts,
): WantedOffset[] {
  const target = resolveTarget(to, nowMs);
  return partitions.map(({ topic, partition }) => ({ topic, partition, target }));
}
