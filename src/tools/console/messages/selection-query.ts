/** Reads the query parameters with which all routes choose records. */
import type { Context } from "hono";
import type { LogPosition } from "../../../common/core/topic-partition.ts";
import { parseComparisons } from "../../selection/comparison.ts";
import { parseSpans, type OffsetSpans } from "../../selection/offset-spans.ts";
import type { RangeRequest } from "../../selection/partition-ranges.ts";
import { ConditionRefusal } from "../../selection/refusal.ts";
import type { Conditions, Selection } from "../../selection/selection.ts";
import { BadRequest } from "../../changes/input/checks.ts";
import { CONDITIONS_MAX, conditionsIn, problemIn, type Condition } from "../shared/conditions.ts";
import { readBeginning, type Beginning } from "../shared/message-cursor.ts";

export type Query = Readonly<Record<string, string | undefined>>;

/** The records of one topic that a request asks for. */
export interface RecordChoice extends Conditions {
  /** Default: all partitions. */
  readonly partitions: readonly number[] | undefined;
  readonly beginning: Beginning;
  /** The records end before this position. Default: the end of the topic. */
  readonly to?: LogPosition | undefined;
  readonly offsets?: OffsetSpans | undefined;
  /** Includes the records of open and aborted transactions. */
  readonly withUncommitted?: boolean;
  readonly rows?: Selection["rows"];
}

/** The names by which this API or the command line chooses records. */
const CHOOSING = [
  "from",
  "to",
  "partition",
  "key",
  "search",
  "where",
  "uncommitted",
  "rows",
  "leftOut",
];
const REPEATABLE = ["partition", "key", "search", "where", "rows", "leftOut"];
const GUESSED = ["current", "until", "offsets", "partitions", "key-is", "text", "grep"];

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
  const repeated = names.find(
    (name) => !REPEATABLE.includes(name) && new Set(req.queries(name)).size > 1,
  );
  if (repeated === undefined) return req.query();
  throw new BadRequest(`"${repeated}" can be given only once.`);
}

/** The conditions among the parameters of a request. */
export function conditionsOf({ req }: Context): Condition[] {
  return conditionsIn(
    Object.entries(req.queries()).flatMap(([name, values = []]) =>
      values.map((value) => [name, value] as const),
    ),
  );
}

/** @throws MoldauError if a parameter is not understood */
export function readRecordChoice(
  query: Query,
  conditions: readonly Condition[] = [],
): RecordChoice {
  const { from = "newest", to = "", offsets = "" } = query;
  const beginning = readBeginning(from);
  if (beginning === undefined) {
    const remedy = "Use newest, oldest, offset:N or time:MILLISECONDS.";
    throw new BadRequest(`"${from}" is not a valid position.`, remedy);
  }
  return {
    ...readConditions(conditions),
    beginning,
    to: to === "" ? undefined : readEnd(to),
    offsets: offsets === "" ? undefined : parseSpans(offsets),
    isSearchedLater: query["filtered"] === "1",
  };
}

/** @throws MoldauError if a condition is invalid, and says which */
export function readConditions(
  conditions: readonly Condition[],
): Omit<RecordChoice, "beginning" | "to"> {
  if (conditions.length > CONDITIONS_MAX)
    throw new BadRequest(`A search can have at most ${CONDITIONS_MAX} conditions.`);
  for (const condition of conditions) {
    const { message, remedy = "" } = problemIn(condition) ?? {};
    const code = condition.name === "where" ? undefined : "BAD_REQUEST";
    if (message !== undefined) throw new ConditionRefusal(message, remedy, condition, code);
  }
  const all = (wanted: Condition["name"]): string[] => [
    ...new Set(conditions.filter(({ name }) => name === wanted).map(({ value }) => value)),
  ];
  const partitions = all("partition").map(Number);
  const rows = (["current", "all"] as const).find((one) => all("rows").includes(one));
  if (rows === "current" && all("rows").length + all("uncommitted").length > 1) {
    const message = "current rows include no replaced or uncommitted records";
    throw new ConditionRefusal(message, "Remove one of the two conditions.", {
      name: "rows",
      value: rows,
    });
  }
  return {
    rows,
    partitions: partitions.length === 0 ? undefined : partitions,
    withUncommitted: all("uncommitted").length > 0,
    keys: all("key").map((key) => Buffer.from(key)),
    texts: all("search"),
    // A refusal names the whole condition, which may have several comparisons.
    where: all("where").flatMap((text) => parseComparisons(text).map((one) => ({ ...one, text }))),
    leftOut: all("leftOut"),
  };
}

/** All committed records of a choice. */
export function selectionOf(topic: string, choice: RecordChoice): Selection {
  const { keys, texts, where, rows, leftOut } = choice;
  return { ...rangeOf(topic, choice), withUncommitted: false, keys, texts, where, rows, leftOut };
}

/** A list that begins with the newest records can go back to the first one. */
export function rangeOf(topic: string, choice: Partial<RecordChoice>): RangeRequest {
  const { partitions, beginning = { kind: "oldest" }, to = { kind: "latest" } } = choice;
  return {
    topics: [topic],
    partitions,
    withUncommitted: choice.withUncommitted === true,
    from: positionOf(beginning),
    until: to,
    offsets: choice.offsets,
  };
}

function positionOf(beginning: Beginning): LogPosition {
  return beginning.kind === "offset" || beginning.kind === "time"
    ? beginning
    : { kind: "earliest" };
}

function readEnd(text: string): LogPosition {
  const end = readBeginning(text);
  if (end?.kind === "offset" || end?.kind === "time") return positionOf(end);
  throw new BadRequest(`"${text}" is not a valid end.`, "Use offset:N or time:MILLISECONDS.");
}
