/** The ids of keys and selections. Equal ids mean equal rows on a page, so no two users may get the same id by accident. */
import { clientError } from "../client/errors/errors.ts";

/** A key or a channel. `1` and `"1"` are different, and `1` and `1n` are the same. */
export type LiveKey = string | number | bigint;

/** The rows of a view that one page may see. It is the result of `all()`, `key()` or `channel()`. */
export interface LiveSelection {
  readonly kind: "all" | "key" | "channel";
}

/** The views of a page, by the names under which `watchLive` passes them on. An `undefined` selection is left out. */
export type LiveSelections = Readonly<Record<string, LiveSelection | undefined>>;

/** The id of the selection of all rows. The id of a key is its JSON, so it never begins with `*` or `#`. */
export const ALL = "*";

/** @throws KafkaError `INVALID_ARGUMENT` for a value that is no {@link LiveKey} */
export function keyId(key: unknown, what = "key"): string {
  if (typeof key === "string") return JSON.stringify(key);
  if (typeof key === "bigint") return String(key);
  // A larger number may have been rounded, so the ids of two users could be equal.
  if (typeof key === "number" && Math.abs(key) <= Number.MAX_SAFE_INTEGER) return String(key);
  const message = Number.isFinite(key)
    ? `a ${what} beyond 2^53 may have been rounded; use a bigint, as json() gives`
    : `a ${what} must be a string or a number, not ${kindOf(key)}`;
  const remedy = "Check the value first. Only all() selects all rows.";
  // With these fields Express, Fastify and Hono answer with status 400, after which a page drops its rows.
  throw Object.assign(clientError("INVALID_ARGUMENT", message, { remedy }), {
    statusCode: 400,
    getResponse: () => new Response(message, { status: 400 }),
  });
}

export function channelId(channel: unknown): string {
  return `#${keyId(channel, "channel")}`;
}

export function isChannelId(selection: string): boolean {
  return selection.startsWith("#");
}

/** Tells strings from numbers, for the id of a key or a channel. */
export function typeOfId(id: string): `${"key" | "channel"} ${"string" | "number"}` {
  if (isChannelId(id)) return id[1] === '"' ? "channel string" : "channel number";
  return id[0] === '"' ? "key string" : "key number";
}

function kindOf(value: unknown): string {
  if (value === undefined || value === null || typeof value === "number") return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  return Array.isArray(value) ? "an array" : "an object";
}
