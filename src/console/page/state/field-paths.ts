import type { MessageRow, Payload } from "../../shared/message-api.ts";

/** Levels of objects within a message. */
const DEPTH_MAX = 4;

/** The paths of the fields in messages, those of most messages first. Lists and empty objects count as one field. */
export function fieldPaths(rows: readonly MessageRow[], max: number): readonly string[] {
  const counts = new Map<string, number>();
  const add = (path: string): void => {
    counts.set(path, (counts.get(path) ?? 0) + 1);
  };
  for (const { key, value, headers } of rows) {
    for (const path of pathsIn(jsonOf(value), "value")) add(path);
    for (const path of pathsIn(jsonOf(key), "key")) add(path);
    for (const name of new Set(headers.map((header) => header.key))) add(`headers.${name}`);
  }
  return [...counts]
    .sort(([, a], [, b]) => b - a)
    .slice(0, max)
    .map(([path]) => path);
}

function* pathsIn(value: unknown, path: string, depth = 0): Generator<string> {
  const isObject = typeof value === "object" && value !== null && !Array.isArray(value);
  const entries = isObject ? Object.entries(value) : [];
  if (entries.length === 0 || depth >= DEPTH_MAX) {
    if (depth > 0) yield path;
    return;
  }
  for (const [name, item] of entries) yield* pathsIn(item, `${path}.${name}`, depth + 1);
}

function jsonOf({ kind, text, decoded }: Payload): unknown {
  if (decoded === undefined && kind !== "json") return undefined;
  try {
    return JSON.parse(decoded?.text ?? text);
  } catch {
    // The list has only its beginning.
    return undefined;
  }
}
