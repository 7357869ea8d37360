/** Checks of the input of requests, commands and forms. The type of an input is the return type of its check. */
import { MoldauError } from "../../../common/core/errors.ts";
import { parseBytes } from "../../../common/core/byte-units.ts";

/** The input is invalid. A command reports it as a mistake in its command line. */
export class BadRequest extends MoldauError {
  override readonly name = "BadRequest";

  constructor(message: string, remedy?: string, code = "BAD_REQUEST") {
    super(message, { code, ...(remedy === undefined ? {} : { remedy }) });
  }
}

/** Returns the checked value, or throws {@link BadRequest} with a message that begins with `what`. */
export type Check<T> = (value: unknown, what: string) => T;
type Checks = Readonly<Record<string, Check<unknown>>>;
type Values<C extends Checks> = { readonly [N in keyof C]: Exclude<ReturnType<C[N]>, undefined> };
type OptionalNames<C extends Checks> = {
  [N in keyof C]: undefined extends ReturnType<C[N]> ? N : never;
}[keyof C];
export type Checked<C extends Checks> = Partial<Values<C>> & Omit<Values<C>, OptionalNames<C>>;

/** Checks an object. The result has only the declared fields. */
export function fields<C extends Checks>(checks: C): (value: unknown, what?: string) => Checked<C> {
  return (value, what = "The request") => {
    const given = object(value, what);
    const all = Object.entries(checks).map(([key, check]) => [key, check(given[key], `"${key}"`)]);
    return Object.fromEntries(all.filter(([, checked]) => checked !== undefined)) as Checked<C>;
  };
}

export function optional<T>(check: Check<T>): Check<T | undefined> {
  return (value, what) => (value === undefined ? undefined : check(value, what));
}

export function listOf<T>(check: Check<T>): Check<readonly T[]> {
  return (value, what) => list(value, what).map((item) => check(item, `An item of ${what}`));
}

/** Checks an object with any names, such as settings. */
export function mapOf<T>(check: Check<T>): Check<Readonly<Record<string, T>>> {
  return (value, what) => {
    const checked: Record<string, T> = {};
    for (const [name, item] of Object.entries(object(value, what))) {
      checked[name] = check(item, `The value of ${name}`);
    }
    return checked;
  };
}

/** Checks an integer, or its digits. `label` replaces the field's name in messages that a dialog shows. */
export function whole(min: number, max = 2 ** 31 - 1, label?: string): Check<number> {
  return (value, what) => {
    const isDigits = typeof value === "string" && /^[+-]?\d+$/.test(value);
    return wholeIn(isDigits ? Number(value) : value, min, max, label ?? what);
  };
}

/** Checks a positive number of bytes, or a text such as `10MiB`. */
export function bytes(value: unknown, what: string): number {
  const count = typeof value === "string" ? parseBytes(value) : value;
  if (typeof count === "number" && count >= 1 && count <= Number.MAX_SAFE_INTEGER)
    return Math.round(count);
  throw new BadRequest(`${what} takes a number of bytes such as 10MiB${instead(value)}`);
}

export function oneOf<const Word extends string>(...words: readonly Word[]): Check<Word> {
  return (value, what) => {
    const chosen = words.find((word) => word === value);
    if (chosen !== undefined) return chosen;
    throw new BadRequest(`${what} takes one of ${words.join(", ")}${instead(value)}`);
  };
}

export function boolean(value: unknown, what: string): boolean {
  if (typeof value !== "boolean") throw new BadRequest(`${what} must be true or false.`);
  return value;
}

/** The value if it is a string. Throws {@link BadRequest} for anything else. */
export function text(value: unknown, what: string): string {
  if (typeof value !== "string") throw new BadRequest(`${what} must be a string.`);
  return value;
}

/** The value if it is a number in the range. Throws {@link BadRequest} for anything else. */
export function numberIn(value: unknown, min: number, max: number, what: string): number {
  if (typeof value !== "number" || !Number.isFinite(value) || value < min || value > max) {
    throw new BadRequest(`${what} must be a number from ${min} to ${max}.`);
  }
  return value;
}

/** The value if it is an object. Throws {@link BadRequest} for anything else. */
export function object(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value !== "object" || value === null || Array.isArray(value)) {
    throw new BadRequest(`${what} must be an object.`);
  }
  return Object.fromEntries(Object.entries(value));
}

/** The value if it is an array. Throws {@link BadRequest} for anything else. */
export function list(value: unknown, what: string): readonly unknown[] {
  if (!Array.isArray(value)) throw new BadRequest(`${what} must be an array.`);
  return value;
}

/** The value if it is an integer in the range. Throws {@link BadRequest} for anything else. */
export function wholeIn(value: unknown, min: number, max: number, what: string): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max)
    return value;
  const lower = min === Number.MIN_SAFE_INTEGER ? "" : ` of at least ${min}`;
  const bounds = max === Number.MAX_SAFE_INTEGER ? lower : ` from ${min} to ${max}`;
  throw new BadRequest(`${what} takes a whole number${bounds}${instead(value)}`);
}

function instead(value: unknown): string {
  return typeof value === "string" || typeof value === "number" ? `, not "${value}"` : "";
}
