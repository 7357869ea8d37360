/** The ids of keys and selections. Equal ids mean equal rows on a page, so no two users may get the same id by accident. */
import { clientError } from "../client/errors.ts";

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
  const error = Number.isFinite(key)
    ? clientError("INVALID_ARGUMENT", `the ${what} is beyond 2^53, so it may have been rounded`, {
        remedy: "Use a bigint. For JSON, declare the topic with json({ bigint: true }).",
      })
    : clientError("INVALID_ARGUMENT", `a ${what} must be a string or a number, not ${kindOf(key)}`);
  // Express and Fastify answer with this status, after which a page drops its rows.
  throw Object.assign(error, { statusCode: 400 });
}

export function channelId(channel: unknown): string {
  return `#${keyId(channel, "channel")}`;
}

export function isChannelId(selection: string): boolean {
  return selection.startsWith("#");
}

function kindOf(value: unknown): string {
  if (value === undefined || value === null || typeof value === "number") return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  return Array.isArray(value) ? "an array" : "an object";
}
