/** Reads the query parameters with which all routes choose records. */
import type { Context } from "hono";
import type { LogPosition } from "../../client/admin/log-positions.ts";
import { parseComparisons } from "../../selection/comparison.ts";
import type { RangeRequest } from "../../selection/partition-ranges.ts";
import type { Conditions, Selection } from "../../selection/selection.ts";
import { wholeNumber } from "../http/request.ts";
import { BadRequest } from "../shared/checks.ts";
import { readBeginning, type Beginning } from "../shared/message-cursor.ts";

export type Query = Readonly<Record<string, string | undefined>>;

/** The records of one topic that a request asks for. */
export interface RecordChoice extends Conditions {
  /** Default: all partitions. */
  readonly partition: number | undefined;
  readonly beginning: Beginning;
  /** The records end before this position. Default: the end of the topic. */
  readonly to?: LogPosition | undefined;
  /** Includes the records of open and aborted transactions. */
  readonly withUncommitted?: boolean;
}

/** The names by which this API or the command line chooses records. */
const CHOOSING = ["from", "to", "partition", "key", "search", "where", "uncommitted"];
const GUESSED = ["until", "partitions", "key-is", "text", "grep"];

/** Refuses a parameter or a field that would choose records if the route took it. Other unknown names change no answer. */
export function refuseUnusedChoices(given: object, taken: readonly string[]): void {
  for (const [name, value] of Object.entries(given)) {
    if (value === "" || taken.includes(name) || ![...CHOOSING, ...GUESSED].includes(name)) continue;
    const remedy = taken.length === 0 ? "Leave it out." : `Use ${taken.join(", ")}.`;
    throw new BadRequest(`This request does not take "${name}".`, remedy);
  }
}

/** The parameters of a request that chooses records. */
export function queryOf(
  { req }: Context,
  taken: readonly string[] = CHOOSING,
  more: readonly string[] = [],
): Query {
  const names = [...taken, ...more];
  refuseUnusedChoices(req.query(), names);
  const repeated = names.find((name) => new Set(req.queries(name)).size > 1);
  if (repeated === undefined) return req.query();
  const remedy = repeated === "where" ? 'Join the comparisons with "and".' : undefined;
  throw new BadRequest(`"${repeated}" can be given only once.`, remedy);
}

/** @throws MoldauError if a parameter is not understood */
export function readRecordChoice(query: Query): RecordChoice {
  const { from = "newest", to = "", partition = "", key = "", search, where = "" } = query;
  const beginning = readBeginning(from);
  if (beginning === undefined) {
    const remedy = "Use newest, oldest, offset:N or time:MILLISECONDS.";
    throw new BadRequest(`"${from}" is not a valid position.`, remedy);
  }
  return {
    partition: partition === "" ? undefined : wholeNumber(partition, "partition"),
    beginning,
    to: to === "" ? undefined : readEnd(to),
    withUncommitted: query["uncommitted"] === "1",
    key: key === "" ? undefined : Buffer.from(key),
    text: search,
    isSearchedLater: query["filtered"] === "1",
    where: parseComparisons(where),
  };
}

/** All committed records of a choice. */
export function selectionOf(topic: string, choice: RecordChoice): Selection {
  const { key, text, where } = choice;
  return { ...rangeOf(topic, choice), withUncommitted: false, key, text, where };
}

/** A list that begins with the newest records can go back to the first one. */
export function rangeOf(topic: string, choice: Partial<RecordChoice>): RangeRequest {
  const { partition, beginning = { kind: "oldest" }, to = { kind: "latest" } } = choice;
  return {
    topics: [topic],
    partitions: partition === undefined ? undefined : [partition],
    withUncommitted: choice.withUncommitted === true,
    from: positionOf(beginning),
    until: to,
  };
}

function positionOf(beginning: Beginning): LogPosition {
  if (beginning.kind === "time") return { kind: "time", timestampMs: beginning.timeMs };
  return beginning.kind === "offset" ? beginning : { kind: "earliest" };
}

function readEnd(text: string): LogPosition {
  const end = readBeginning(text);
  if (end?.kind === "offset" || end?.kind === "time") return positionOf(end);
  throw new BadRequest(`"${text}" is not a valid end.`, "Use offset:N or time:MILLISECONDS.");
}
