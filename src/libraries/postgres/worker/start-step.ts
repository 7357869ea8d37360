/** Decides whether a worker may begin a topic. **No group repeats or skips another's work unless the program has chosen so.** */
import { commandFor } from "../../../common/core/shell-word.ts";
import { grantRemedy, named } from "../../client/errors/permissions.ts";

/** The predecessor of a group, from `idsOf` or from the stored succession. */
export interface Former {
  readonly group: string;
  /** Whether the table or the brokers have heard of it. */
  readonly isKnown: boolean;
  /** Whether the user may not read its offsets. */
  readonly isDenied: boolean;
  readonly hasOffsets: boolean;
}

/** What is known about a group in a topic. */
export interface StartFacts {
  readonly group: string;
  readonly hasRecords: boolean;
  readonly hasRow: boolean;
  readonly hasOffsets: boolean;
  /** Whether the topic is new to a group that has offsets in others. */
  readonly isAdded: boolean;
  readonly from: "unset" | "latest" | "earlier";
  readonly former: Former | undefined;
  /** Other groups that have processed the topic. One that this client still runs cannot be handing over an added topic. */
  readonly others: readonly string[];
  /** Names of `isNew` under which the group may have stored its ids before it became a worker of the outbox. */
  readonly effects: readonly string[];
}

/** An error line for the log. */
export interface StartProblem {
  readonly waits: boolean;
  readonly message: string;
  readonly remedy: string;
}

export function problemOf(facts: StartFacts): StartProblem | undefined {
  return facts.former === undefined ? ofNewGroup(facts) : ofSuccessor(facts, facts.former);
}

function ofNewGroup(facts: StartFacts): StartProblem | undefined {
  const { hasRecords, hasRow, hasOffsets, isAdded, from, others, effects } = facts;
  if (!hasRecords || hasRow || (isAdded && others.length === 0)) return undefined;
  const waits = from === "unset";
  if (hasOffsets) {
    if (effects.length === 0) return undefined;
    return {
      waits,
      message: `a group ${waits ? "waits" : "may repeat records"}, because it does not know the ids that isNew has stored under ${quoted(effects)}`,
      remedy: `If this worker has called isNew, set idsOf: ${quoted(effects)}, and return the string that isNew got from the option id. Otherwise set from: "earliest" for one start; the group keeps its offsets.`,
    };
  }
  const names = [...others, ...effects];
  if (names.length === 0 || from === "latest") return undefined;
  const who = isAdded ? "a group with an added topic" : "a new group";
  const renamed = `If ${isAdded ? "it takes the topic over from another group, set idsOf to that" : "the group was renamed, set idsOf to its former"} name${others.length > 0 ? `, as in idsOf: ${quoted(others)}` : ""}.`;
  // The option may be left from the start of a former group.
  if (!waits) {
    const message = `${who} processes old records, and could repeat the work of ${quoted(names)}`;
    return { waits, message, remedy: renamed };
  }
  return {
    waits,
    message: `${who} waits, because it could repeat the work of ${quoted(names)}`,
    remedy: `${renamed} Otherwise set from: "earliest" to process all records, or from: "latest" to process only later ones, and remove that option after the first start.`,
  };
}

function ofSuccessor(facts: StartFacts, former: Former): StartProblem | undefined {
  const { group, hasRecords, hasRow, hasOffsets, from } = facts;
  const name = quoted([former.group]);
  const waiting = (reason: string, remedy: string): StartProblem => ({
    waits: true,
    message: `a new group waits, because ${reason}`,
    remedy,
  });
  if (!former.isKnown) {
    if (!hasRecords || hasRow) return undefined;
    const remedy =
      "Correct the name in idsOf. If that group has never run here, remove the option.";
    return waiting(`${name} has neither ids nor offsets`, remedy);
  }
  if (hasOffsets || former.hasOffsets || !hasRecords) return undefined;
  if (former.isDenied)
    return waiting(
      `it may not read the offsets of ${name}`,
      `Allow that, or ${copyingOffsets(former.group, group)}. ${grantRemedy([["describe", named("group", former.group)]])}`,
    );
  const reason = `${name} has no offsets, so it is unknown where that group has stopped`;
  if (from !== "unset") {
    const remedy = `If that is the wrong place, stop the group and move it with \`${commandFor("group reset", group, ["--to TIME"])}\`.`;
    return {
      waits: false,
      message: `a new group starts at its option from, because ${reason}`,
      remedy,
    };
  }
  return waiting(
    reason,
    `If ${name} is a name that isNew got, keep the worker's former group in this release, and rename it in the next. ` +
      `If its offsets have expired, run \`${commandFor("group reset", group, ["--topic TOPIC", "--to TIME"])}\` with the time of the last record that it has processed.`,
  );
}

/** The remedy if two groups that share their ids are both meant to run. */
export function splitRemedy(first: string, second: string): string {
  return (
    `If one of ${quoted([first])} and ${quoted([second])} replaces the other, stop the other. If both are to process each record, ` +
    `give the second part a new name and no idsOf. Stop the first part in order, and ${copyingOffsets("FIRST_PART", "NEW_NAME")}.`
  );
}

export function copyingOffsets(former: string, group: string): string {
  const save = commandFor("group reset", former, ["--to current", "--to-file offsets.csv"]);
  const load = commandFor("group reset", group, ["--from-file offsets.csv"]);
  return `copy the offsets with \`${save}\` and \`${load}\``;
}

function quoted(names: readonly string[]): string {
  return [...new Set(names)].map((name) => JSON.stringify(name)).join(" or ");
}
