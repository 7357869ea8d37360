import { countText, durationText } from "../../../common/core/quantity-text.ts";
import { commandFor, shellWord } from "../../../common/core/shell-word.ts";
import { topicPartitionName, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { createCommandFor, type TopicShape } from "../errors/create-command.ts";
import { remedyIn } from "../diagnostics/cause.ts";
import type { FailureNote } from "./commit-note.ts";

const HELD_BY: Readonly<Record<NonNullable<FailureNote["heldBy"]>, string>> = {
  giveUpMax:
    "It does not become a dead letter, because its partition has reached retry.giveUpMax dead letters without a success.",
  deadLetter: "Its dead letter cannot be written.",
};

/** These kinds use up no attempts. */
const STATES: Readonly<Partial<Record<FailureKind, string>>> = {
  StuckCall: "has been blocked",
  RetryLater: "has been postponed",
};

/** Each kind has its own remedy. */
type FailureKind = NonNullable<FailureNote["heldBy"]> | "StuckCall" | "RetryLater" | "retried";

export function failureKindOf({ heldBy, name }: FailureNote): FailureKind {
  return heldBy ?? (name === "StuckCall" || name === "RetryLater" ? name : "retried");
}

/** Formats an error, such as `GatewayError: timeout`. Either part may be missing. */
export function errorText({ name, message }: Pick<FailureNote, "name" | "message">): string {
  return [name, message].filter(Boolean).join(": ");
}

/** Says which record fails, how often, since when and why, and what keeps it from becoming a dead letter. */
export function failureText(failure: TopicPartition & FailureNote, nowMs: number): string {
  const { attempts, sinceMs, heldBy } = failure;
  const record = recordName(failure);
  const time = new Date(sinceMs).toISOString().slice(0, 16).replace("T", " ");
  const since = `${time} UTC (${durationText(Math.max(0, nowMs - sinceMs))} ago)`;
  const cause = failure.cause === undefined ? "" : ` (cause ${failure.cause})`;
  const error = errorText(failure).replace(/\.$/, "") + cause;
  const state = STATES[failureKindOf(failure)] ?? `has failed ${countText(attempts, "time")}`;
  const text = `${record} ${state} since ${since}: ${error}.`;
  return heldBy === undefined ? text : `${text} ${HELD_BY[heldBy]}`;
}

/** Says how to get past a failing record. Ways that keep the record come first. */
export function remedyFor(
  group: string,
  failure: TopicPartition & FailureNote,
  deadLetterTopics: readonly (string | TopicShape)[] = [],
  canReset = true,
): string {
  const [given = "TOPIC"] = deadLetterTopics.length === 1 ? deadLetterTopics : [];
  const deadLetter = typeof given === "string" ? { name: given } : given;
  const config = { "retention.ms": -1, ...deadLetter.config };
  const { topic, partition, offset } = failure;
  const reset = (...flags: string[]): string =>
    `stop the group's members, run \`${commandFor("group reset", group, flags)}\`, and start them again.`;
  const skip = canReset
    ? ` To skip ${recordName(failure)} and any unfinished records before it without a dead letter, ` +
      reset(`--topic=${shellWord(`${topic}:${partition}`)}`, `--to=${offset + 1}`)
    : "";
  const allow = ` To allow more dead letters without changing the program, ${reset("--to=current", "--clear-failures")}`;
  switch (failureKindOf(failure)) {
    case "giveUpMax":
      return (
        "After an outage the group continues by itself. If the records are bad, let the handler throw Unprocessable for them." +
        (canReset ? allow : "")
      );
    case "deadLetter":
      return (
        "The program logs the reason, and continues once it can write the letter. " +
        `If the dead letter topic is missing, run \`${createCommandFor({ ...deadLetter, config })}\`. ` +
        `If the program's user may not write to it, run \`moldau acl create USER write ${shellWord(`topic:${deadLetter.name}`)}\`.`
      );
    case "StuckCall":
      return `Restart the program to run the record again, and give everything that the handler waits for a timeout.${skip}`;
    case "RetryLater":
      return `The handler has asked to wait, so restore the service that it needs. The group then continues by itself.${skip}`;
    case "retried":
      return (
        "Fix the cause, and the next attempt succeeds. To make a bad record a dead letter, " +
        `set the option deadLetter if the program has no dead letter topic, and let the handler throw Unprocessable.${skip}`
      );
  }
}

/** The remedy of the error that has made a dead letter, and the way to the letter. */
export function letterRemedy(group: string, error: unknown): string {
  const list = `List the letters with: ${commandFor("group failures", group, [])}`;
  return [remedyIn(error), list].filter(Boolean).join(" ");
}

function recordName({ topic, partition, offset }: TopicPartition & FailureNote): string {
  return `${topicPartitionName(topic, partition)}@${offset}`;
}
