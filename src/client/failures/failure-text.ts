import { countText, durationText } from "../../core/quantity-text.ts";
import { topicPartitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { FailureNote } from "./commit-note.ts";

const HELD_BY: Readonly<Record<NonNullable<FailureNote["heldBy"]>, string>> = {
  giveUpMax:
    "It does not become a dead letter, because its partition has reached retry.giveUpMax dead letters without a success. " +
    "If this is no outage, let retry.attempts return 1 for this error, or raise retry.giveUpMax.",
  deadLetter:
    "Its dead letter cannot be written. Check that the dead letter topic exists, and that the program may write to it.",
};

/** Formats an error, such as `GatewayError: timeout`. Either part may be missing. */
export function errorText({ name, message }: Pick<FailureNote, "name" | "message">): string {
  return [name, message].filter(Boolean).join(": ");
}

/** Says which record fails, how often, since when and why, and what keeps it from becoming a dead letter. */
export function failureText(failure: TopicPartition & FailureNote, nowMs: number): string {
  const { topic, partition, offset, attempts, sinceMs, heldBy } = failure;
  const record = `${topicPartitionName(topic, partition)}@${offset}`;
  const time = new Date(sinceMs).toISOString().slice(0, 16).replace("T", " ");
  const since = `${time} UTC (${durationText(Math.max(0, nowMs - sinceMs))} ago)`;
  const error = errorText(failure).replace(/\.$/, "");
  const text = `${record} has failed ${countText(attempts, "time")} since ${since}: ${error}.`;
  return heldBy === undefined ? text : `${text} ${HELD_BY[heldBy]}`;
}
