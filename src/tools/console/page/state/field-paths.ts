import type { MessageRow, Payload } from "../../shared/message-api.ts";
import { isExactNumber, parseJson } from "./json.ts";
import { unlessThrown } from "../../../../common/core/errors.ts";

/** Levels of objects within a message. */
const DEPTH_MAX = 4;

/** The paths of the fields in messages, those of most messages first. Lists and empty objects count as one field. */
export function fieldPaths(rows: readonly MessageRow[], max: number): readonly string[] {
  const paths = rows.flatMap(({ key, value, headers }) => [
    ...Array.from(leavesOf(jsonOf(value)), ([path]) => `value.${path}`),
    ...Array.from(leavesOf(jsonOf(key)), ([path]) => `key.${path}`),
    ...new Set(headers.map((header) => `headers.${header.key}`)),
  ]);
  return [...Map.groupBy(paths, (path) => path)]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, max)
    .map(([path]) => path);
}

/** The innermost fields of an object, with their paths. */
export function* leavesOf(
  value: unknown,
  names: readonly string[] = [],
): Generator<readonly [path: string, value: unknown]> {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  const entries = isObject && !isExactNumber(value) ? Object.entries(value) : [];
  if (entries.length === 0 || names.length >= DEPTH_MAX) {
    if (names.length > 0) yield [names.join("."), value];
    return;
  }
  for (const [name, item] of entries) yield* leavesOf(item, [...names, name]);
}

/** The content of a payload that is JSON and whole. Its numbers keep their digits. */
export function jsonOf({ kind, text, decoded }: Payload): unknown {
  if (decoded === undefined && kind !== "json") return undefined;
  // The list may have only its beginning.
  return unlessThrown(() => parseJson(decoded?.text ?? text));
}
