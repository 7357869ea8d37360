/** The selection of the topic page, which its address keeps. */
import { parseComparisons } from "../../../selection/comparison.ts";
import type { Problem } from "../../shared/api.ts";
import { chipsOf, conditionsIn, problemIn, type Condition } from "../../shared/conditions.ts";
import { readBeginning } from "../../shared/message-cursor.ts";
import { COLUMNS_MAX, readColumns } from "../../shared/message-fields.ts";
import { go, linkTo, route } from "./router.ts";

export type View = "records" | "count" | "live";

export interface Wanted {
  readonly conditions: readonly Condition[];
  /** `newest` and `oldest` leave the start of the range open. */
  readonly from: string;
  /** The end of the range; empty for none. */
  readonly to: string;
  /** The end of the range at which the list begins. If it is empty, the list begins at `from`, and can page back beyond it. */
  readonly first: string;
  /** The page of a list without a search, as `older:CURSOR` or `newer:CURSOR`; empty for the first one. */
  readonly page: string;
  /** Only these offsets. The live list sets them for its download and its replay. */
  readonly offsets?: string;
  readonly view: View;
  /** The count is by the field `by`, and adds up the field `sum`. */
  readonly by: string;
  readonly sum: string;
  /** The columns that the user has chosen, as `writeColumns` writes them. */
  readonly columns: string;
  /** The list shows each value as it was written. */
  readonly isRaw: boolean;
}

/** A selection with its topic. */
export interface Selected {
  readonly topic: string;
  readonly partitions: number;
  readonly wanted: Wanted;
}

export function wantedOf(query: URLSearchParams): Wanted {
  const text = (name: string): string => query.get(name) ?? "";
  return {
    conditions: chipsOf(conditionsIn(query)),
    from: text("from") || "newest",
    to: text("to"),
    first: text("first"),
    page: text("page"),
    view: text("count") === "1" ? "count" : text("tail") === "1" ? "live" : "records",
    by: text("by"),
    sum: text("sum"),
    columns: text("columns"),
    isRaw: text("raw") === "1",
  };
}

type Changes = Readonly<Record<string, string | number | undefined>>;

/** The address of this page with other conditions. */
function selectionLink(conditions: readonly Condition[], changes: Changes = {}): string {
  const { path, query } = route.peek();
  const others = [...query].filter((pair) => conditionsIn([pair]).length === 0);
  const pairs = conditions.map(({ name, value }) => [name, value] as const);
  return linkTo(path, { ...Object.fromEntries(others), at: "", page: "", ...changes }, pairs);
}

/** The conditions that a count applies. */
export function withoutFilters({ conditions }: Wanted): Condition[] {
  return conditions.filter(({ name }) => name !== "filter");
}

/** The list of some of the records that the server has counted. */
export function countedLink(wanted: Wanted, more: readonly Condition[]): string {
  return selectionLink([...withoutFilters(wanted), ...more], { count: "", tail: "" });
}

export function setConditions(conditions: readonly Condition[]): void {
  go(selectionLink(conditions));
}

/** Changes the range, whose ends are empty if they are open. The list keeps its order. */
export function setRange(wanted: Wanted, from: string, to: string, replace = false): void {
  const first = isNewestFirst(wanted) ? "newest" : "oldest";
  const isDefault = from === "" && to === "" && first === "newest";
  go(
    selectionLink(wanted.conditions, { from, to, last: "", first: isDefault ? "" : first }),
    replace,
  );
}

/** Lets the range begin this long ago. The address keeps the length, so that a repeated search can move the start. */
export function setRecentRange(wanted: Wanted, lengthMs: number, replace = false): void {
  const first = isNewestFirst(wanted) ? "newest" : "oldest";
  const from = `time:${Math.max(0, Date.now() - lengthMs)}`;
  go(selectionLink(wanted.conditions, { from, to: "", last: lengthMs, first }), replace);
}

export function isNewestFirst({ first, from }: Wanted): boolean {
  return (first || from) === "newest";
}

/** The start of the range; empty if it is open. */
export function startOf({ from }: Wanted): string {
  return from === "newest" || from === "oldest" ? "" : from;
}

export function hasRange(wanted: Wanted): boolean {
  return startOf(wanted) !== "" || wanted.to !== "";
}

/** The time of a position, if it is one. */
export function timeIn(position: string): number | undefined {
  const at = readBeginning(position);
  return at?.kind === "time" ? at.timeMs : undefined;
}

export function valuesOf(
  { conditions }: Pick<Wanted, "conditions">,
  name: Condition["name"],
): string[] {
  return conditions.filter((condition) => condition.name === name).map(({ value }) => value);
}

/** Whether records have to be read to know which of them are selected. */
export function isNarrowed({ conditions }: Wanted): boolean {
  return conditions.some(
    ({ name, value }) =>
      name !== "partition" && name !== "uncommitted" && (name !== "rows" || value !== "all"),
  );
}

/** Whether the view shows the current rows of a table. */
export function isCurrent(wanted: Wanted): boolean {
  return wanted.view !== "live" && valuesOf(wanted, "rows").includes("current");
}

/** Whether the problem is about this condition. */
export function isAbout(problem: Problem | undefined, { name, value }: Condition): boolean {
  return problem?.condition?.name === name && problem.condition.value === value;
}

/** The conditions as the server takes them. It is only told that the browser runs JavaScript. */
export function pairsOf(conditions: readonly Condition[]): (readonly [string, string])[] {
  return conditions.map(({ name, value }) =>
    name === "filter" ? ["filtered", "1"] : [name, value],
  );
}

/** The columns for the fields that the conditions compare. */
export function comparedColumns(wanted: Wanted): string[] {
  return valuesOf(wanted, "where")
    .filter((value) => problemIn({ name: "where", value }) === undefined)
    .flatMap((value) => parseComparisons(value))
    .filter(({ field }) => field.path !== "")
    .map(({ field }) => `${field.root}.${field.path}`);
}

/** The fields that have a column in the list. */
export function columnsOf(wanted: Wanted): string[] {
  const chosen = readColumns(wanted.columns);
  const compared = [...new Set(comparedColumns(wanted))].filter((field) => !chosen.includes(field));
  return [...compared.slice(0, COLUMNS_MAX - chosen.length), ...chosen];
}
