/** Reads choices of partitions, such as `orders:0,1`. */
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { BadRequest, fields, listOf, optional, text, whole } from "./checks.ts";
import { pushAll } from "../../../common/core/lists.ts";

export const PARTITIONS_MAX = 1_000_000;

export interface TopicChoice {
  readonly topic: string;
  /** Default: all. */
  readonly partitions?: readonly number[] | undefined;
}

/** Checks `orders`, `orders:0,1`, or an object with the fields of {@link TopicChoice}. */
export function topicChoice(value: unknown, what: string): TopicChoice {
  if (typeof value === "string") return parsePartitions(value);
  return fields({ topic: text, partitions: optional(listOf(whole(0))) })(value, what);
}

export function parsePartitions(given: string): TopicChoice {
  const colon = given.lastIndexOf(":");
  if (colon < 0) return { topic: given };
  return { topic: given.slice(0, colon), partitions: parseNumbers(given.slice(colon + 1), given) };
}

/** Parses a list of numbers such as `0,1,5-7`. A refusal quotes `context`. */
export function parseNumbers(list: string, context = list): number[] {
  const numbers: number[] = [];
  for (const part of list.split(",")) {
    const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(part.trim()) ?? [];
    const length = Number(to) - Number(from) + 1;
    if (!(length >= 1 && numbers.length + length <= PARTITIONS_MAX))
      throw new BadRequest(
        `"${context}" is not a list of numbers`,
        "Write numbers separated by commas: 0,1,5-7.",
      );
    for (let index = 0; index < length; index++) numbers.push(Number(from) + index);
  }
  return numbers;
}

/** Looks up the partitions that a topic has. */
export type PartitionNumbers = (topic: string) => Promise<readonly number[]>;

export async function choosePartitions(
  choices: readonly TopicChoice[],
  numbersOf: PartitionNumbers,
): Promise<TopicPartition[]> {
  const found: TopicPartition[] = [];
  for (const choice of choices) pushAll(found, chosenAmong(choice, await numbersOf(choice.topic)));
  return found;
}

/** Throws {@link BadRequest} for a partition that is not `there`. */
export function chosenAmong(
  { topic, partitions }: TopicChoice,
  there: readonly number[],
): TopicPartition[] {
  const missing = partitions?.find((partition) => !there.includes(partition));
  if (missing === undefined)
    return (partitions ?? there).map((partition) => ({ topic, partition }));
  throw new BadRequest(`${topic} has no partition ${missing}; it has 0 to ${there.length - 1}`);
}
