import { boolean, listOf, optional, text } from "../input/checks.ts";
import { causeId, recordPosition, type RecordPosition } from "../input/dead-letters.ts";
import { answer, argument, declare, field, flag, literal, type Input } from "./declaration.ts";

export interface LetterCounts {
  /** The letters that were queued or discarded, or that would be. */
  readonly letters: number;
  /** The letters that stay dead, because they lack their record or because the topic refused their request. */
  readonly shortened: number;
  readonly tooLarge: number;
  /** The letters that stay dead, because their compacted source has a newer record of their key. */
  readonly superseded?: number | undefined;
}

export interface LetterPlan extends LetterCounts {
  readonly ends: readonly RecordPosition[];
  /** The first ten different whole messages of the letters, the most frequent first. */
  readonly messages: readonly { readonly message: string; readonly letters: number }[];
}

export type LetterChoice = Input<typeof input>;

/** A choice has one of `cause`, `record` and `all`. */
const input = {
  name: argument(text),
  cause: flag(optional(causeId), {
    name: "cause",
    takes: "id",
    selects: true,
    about: "the letters with this cause, from group failures",
  }),
  record: flag(optional(recordPosition), {
    name: "record",
    takes: "topic-partition@offset",
    selects: true,
    about: "the letter of this record",
  }),
  all: flag(optional(boolean), { name: "all", about: "all dead letters of the group" }),
  topic: flag(optional(text), {
    name: "topic",
    short: "t",
    takes: "topic",
    selects: true,
    about: "only in this dead letter topic, if the group has several or names none",
    completes: "topics",
  }),
  /** The `ends` of a dry run. Later letters are left alone. */
  before: field(optional(listOf(recordPosition))),
};

function declareAction(action: "rerun" | "discard") {
  return declare({
    route: `POST /api/groups/:name/dead-letters/${action}`,
    command: `group ${action}`,
    input,
    answer: answer<LetterPlan>(),
    program: ({ name, ...choice }) =>
      `console.log(await kafka.admin.${action}DeadLetters(${literal(name)}, ${literal(choice)}));`,
  });
}

export const letterChanges = { rerun: declareAction("rerun"), discard: declareAction("discard") };
