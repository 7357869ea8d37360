import type { LiveRowKey } from "./types.ts";

const LONG_NUMBER = /[\d.]{16}/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const INTEGER = /^-?\d+$/;
/** Programs print a double with up to this many digits. */
const DOUBLE_DIGITS_MAX = 17;

export interface Frame {
  readonly time: number;
  readonly views?: readonly [name: string, digest: string][];
  readonly view?: string;
  readonly stale?: boolean;
  readonly reset?: boolean;
  readonly more?: boolean;
  readonly set?: readonly [LiveRowKey, unknown][];
  readonly delete?: readonly LiveRowKey[];
}

/** Not all browsers tell a reviver the text of a number. So JSON that would be rounded is parsed again with such numbers in quotes. */
export function parseFrame(text: string): Frame {
  const parsed: unknown = JSON.parse(text);
  if (!LONG_NUMBER.test(text)) return parsed as Frame;
  const quoted = text.replace(STRING_OR_NUMBER, (token) =>
    token.length < 16 || token.startsWith('"') || isDouble(token) ? token : `"${token}"`,
  );
  return (quoted.length === text.length ? parsed : exact(parsed, JSON.parse(quoted))) as Frame;
}

function isDouble(text: string): boolean {
  const number = Number(text);
  if (INTEGER.test(text)) return Number.isSafeInteger(number);
  if (String(number) === text) return true;
  const digits = digitsOf(text);
  if (digits.length > DOUBLE_DIGITS_MAX) return false;
  return digits === "" || digitsOf(number.toPrecision(digits.length)) === digits;
}

/** The digits of a number from its first to its last one that is not zero. */
function digitsOf(text: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(text.replace(/e.*|\D/gi, ""))?.[0] ?? "";
}

function exact(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === "number" && typeof quoted === "string")
    return INTEGER.test(quoted) ? BigInt(quoted) : quoted;
  if (typeof quoted !== "object" || quoted === null) return quoted;
  const fields = quoted as Record<string, unknown>;
  for (const name of Object.keys(fields))
    fields[name] = exact((rounded as Record<string, unknown>)[name], fields[name]);
  return quoted;
}
