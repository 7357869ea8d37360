import { nearestName } from "../../../common/core/nearest-name.ts";
import { kind, type Kind, type AnyKind, type Refusal, type TypeOf } from "./kind.ts";

/** The greatest int32 of the protocol. */
const INT32_MAX = 2 ** 31 - 1;
/** Longest part of an invalid value in a message. */
const SHOWN_LENGTH_MAX = 40;

export const KIB = 1024;
export const MIB = 1024 * KIB;

interface Bounds {
  readonly min?: number;
  readonly max?: number;
}

/** Text. Messages do not show an invalid value, because it may be a password. */
export function text(): Kind<string> {
  return ofType("text", (value): value is string => typeof value === "string");
}

/** `true` or `false`. */
export function flag(): Kind<boolean> {
  return kind("`true` or `false`", (value, path) =>
    typeof value === "boolean" ? undefined : wrongValue(path, value, "`true` or `false`"),
  );
}

/** An integer, as in the protocol. */
export function whole({ min = 0, max = INT32_MAX }: Bounds = {}): Kind<number> {
  return numberOf(`a whole number ${range(min, max)}`, (value) => {
    return Number.isInteger(value) && value >= min && value <= max;
  });
}

/** A count that stays in the client. `Infinity` means no limit. */
export function count(min = 1): Kind<number> {
  return numberOf(`a number from ${min}`, (value) => value >= min);
}

/** Milliseconds that stay in the client. `Infinity` means no limit. */
export function duration({ min = 0, max = Infinity }: Bounds = {}): Kind<number> {
  const words = `milliseconds ${range(min, max)}`;
  return numberOf(words, (value) => value >= min && value <= max);
}

/** Bytes of memory or of a message. */
export function bytes({ min = 0, max = Infinity }: Bounds = {}): Kind<number> {
  const words = `bytes ${range(min, max)}`;
  return numberOf(words, (value) => value >= min && value <= max);
}

/** Milliseconds until something fails. */
export function timeout(): Kind<number> {
  return numberOf("milliseconds above 0", (value) => value > 0);
}

/** Milliseconds that are sent to a broker. */
export function wireDuration(): Kind<number> {
  return duration({ max: INT32_MAX });
}

/** Bytes that are sent to a broker. */
export function wireBytes(): Kind<number> {
  return bytes({ max: INT32_MAX });
}

/** A date. */
export function date(): Kind<Date> {
  const isValid = (value: unknown): boolean =>
    value instanceof Date && !Number.isNaN(value.getTime());
  return ofType("a valid `Date`", isValid);
}

/** An offset in a log. */
export function offset(): Kind<number> {
  return whole({ max: Number.MAX_SAFE_INTEGER });
}

/** One of the given words or numbers. */
export function oneOf<const W extends readonly (string | number)[]>(...values: W): Kind<W[number]> {
  const shownValues = values.map((value) => JSON.stringify(value));
  const words = listed(shownValues.map((value) => `\`${value}\``));
  return kind(words, (value, path) => {
    if (values.some((one) => one === value)) return undefined;
    const names = values.filter((one) => typeof one === "string");
    const near = typeof value === "string" ? nearestName(value, names) : undefined;
    if (near === undefined) return wrongValue(path, value, words);
    return {
      message: `${path} cannot be ${shown(value)}; "${near}" is meant`,
      remedy: `Give ${words.replaceAll("`", "")}.`,
      isNear: true,
    };
  });
}

/** A function that the client calls. */
export function callback<F extends (...args: never) => unknown>(): Kind<F> {
  return ofType("a function", (value) => typeof value === "function");
}

/** A signal that ends an operation. */
export function abortSignal(): Kind<AbortSignal> {
  return ofType("an `AbortSignal`", (value) => isObject(value) && "aborted" in value);
}

/** A value that another module checks. */
export function unchecked<T>(words: string): Kind<T> {
  return kind(words, () => undefined);
}

/** A list of values of one kind. */
export function listOf<K extends AnyKind>(item: K): Kind<readonly TypeOf<K>[]> {
  const words = `a list: ${item.words}`;
  return kind(words, (value, path) => {
    if (!Array.isArray(value)) return wrongType(path, value, words);
    for (const [index, one] of value.entries()) {
      const refusal = item.refusal(one, `${path}[${index}]`);
      if (refusal !== undefined) return { ...refusal, isNear: true };
    }
    return undefined;
  });
}

/** An object with any names and values of one kind. */
export function mapOf<K extends AnyKind>(item: K): Kind<Readonly<Record<string, TypeOf<K>>>> {
  const words = `an object: by name ${item.words}`;
  return kind(words, (value, path) => {
    if (!isObject(value) || Array.isArray(value)) return wrongType(path, value, words);
    for (const [name, one] of Object.entries(value)) {
      const refusal = item.refusal(one, `${path}["${name}"]`);
      if (refusal !== undefined) return { ...refusal, isNear: true };
    }
    return undefined;
  });
}

/** A value of one of several kinds. */
export function anyOf<const K extends readonly AnyKind[]>(...kinds: K): Kind<TypeOf<K[number]>> {
  const words = listed(kinds.map((one) => one.words));
  return kind(words, (value, path) => {
    let near: Refusal | undefined;
    for (const one of kinds) {
      const refusal = one.refusal(value, path);
      if (refusal === undefined) return undefined;
      if (refusal.isNear === true) near ??= refusal;
    }
    return near ?? wrongValue(path, value, words);
  });
}

/** A value of the kind, or null. */
export function nullable<K extends AnyKind>(item: K): Kind<TypeOf<K> | null> {
  const words = `${item.words} or \`null\``;
  return kind(words, (value, path) => (value === null ? undefined : item.refusal(value, path)));
}

/** Settings by Kafka's names. The broker checks them. */
export function settings(): Kind<Readonly<Record<string, string | number | boolean>>> {
  return mapOf(settingValue());
}

/** The value of a setting. */
export function settingValue(): Kind<string | number | boolean> {
  const words = "text, a number, `true` or `false`";
  return kind(words, (value, path) =>
    ["string", "number", "boolean"].includes(typeof value)
      ? undefined
      : wrongType(path, value, words),
  );
}

/** Whether the value is an object with fields. */
export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null;
}

function numberOf(words: string, isGood: (value: number) => boolean): Kind<number> {
  return kind(words, (value, path) =>
    typeof value === "number" && isGood(value) ? undefined : wrongValue(path, value, words),
  );
}

function ofType<T>(words: string, isOfType: (value: unknown) => boolean): Kind<T> {
  return kind(words, (value, path) =>
    isOfType(value) ? undefined : wrongType(path, value, words),
  );
}

function range(min: number, max: number): string {
  return max === Infinity || max === INT32_MAX || max === Number.MAX_SAFE_INTEGER
    ? `from ${min}`
    : `from ${min} to ${max}`;
}

/** `a`, `a or b`, `a, b or c`. */
export function listed(words: readonly string[]): string {
  const parts = words.join(" or ").split(" or ");
  return parts.length < 2 ? parts.join("") : `${parts.slice(0, -1).join(", ")} or ${parts.at(-1)}`;
}

/** A refusal with the value. */
function wrongValue(path: string, value: unknown, words: string): Refusal {
  return refused(path, shown(value), words);
}

/** A refusal with only the type of the value, which may be a secret. */
export function wrongType(path: string, value: unknown, words: string): Refusal {
  return refused(path, typeName(value), words);
}

function refused(path: string, what: string, words: string): Refusal {
  const wanted = words.replaceAll("`", "");
  return {
    message: `${path} cannot be ${what}; it takes ${wanted}`,
    remedy: `Give ${path} ${wanted}.`,
  };
}

function shown(value: unknown): string {
  if (typeof value === "string") {
    const isLong = value.length > SHOWN_LENGTH_MAX;
    return JSON.stringify(isLong ? `${value.slice(0, SHOWN_LENGTH_MAX)}…` : value);
  }
  if (typeof value === "number" || typeof value === "boolean") return String(value);
  return typeName(value);
}

function typeName(value: unknown): string {
  if (value === null || value === undefined) return String(value);
  if (typeof value === "string") return "text";
  if (Array.isArray(value)) return "a list";
  return typeof value === "object" ? "an object" : `a ${typeof value}`;
}

/** A default as text for the reference page. @internal */
export function defaultText({ fallback, words }: AnyKind): string {
  if (typeof fallback === "string") return `\`${fallback}\``;
  if (typeof fallback !== "number") return String(fallback);
  if (words.startsWith("bytes") && fallback >= KIB) {
    return fallback % MIB === 0 ? `${fallback / MIB} MiB` : `${fallback / KIB} KiB`;
  }
  return fallback.toLocaleString("en-US");
}
