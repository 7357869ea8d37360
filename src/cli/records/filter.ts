import type { Decoder } from "./types.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import type { Matches } from "./reader.ts";
import { headerText, type PrintableRecord } from "./printable.ts";

export type FilterOptions = Partial<Record<"grep" | "key-is", string | undefined>>;

export function isFiltered(options: FilterOptions): boolean {
  return options.grep !== undefined || options["key-is"] !== undefined;
}

/** The pattern of `--grep`. */
export function grepOf(options: FilterOptions): RegExp | undefined {
  const text = options.grep;
  if (text === undefined) return undefined;
  try {
    return new RegExp(text, "u");
  } catch {
    throw usageProblem(`--grep "${text}" is not a valid regular expression`);
  }
}

/**
 * The filter of `--grep` and `--key-is`; undefined without these options. With a schema registry, both look at the
 * JSON that `decoder` returns.
 */
export function filterOf(options: FilterOptions, decoder?: Decoder): Matches | undefined {
  const grep = grepOf(options);
  const key = options["key-is"];
  const keyBytes = key === undefined ? undefined : Buffer.from(key);
  if (grep === undefined && keyBytes === undefined) return undefined;
  return (record) => {
    if (keyBytes !== undefined && !hasKey(record.key, keyBytes, decoder)) return false;
    return grep === undefined || isFound(grep, record, decoder);
  };
}

function hasKey(bytes: Buffer | null, wanted: Buffer, decoder: Decoder | undefined): boolean {
  if (bytes === null) return false;
  if (bytes.equals(wanted)) return true;
  return decoder !== undefined && decodedText(bytes, decoder) === wanted.toString("utf8");
}

function isFound(
  pattern: RegExp,
  { key, value, headers }: PrintableRecord,
  decoder: Decoder | undefined,
): boolean {
  if (isInBytes(pattern, value, decoder) || isInBytes(pattern, key, decoder)) return true;
  for (const header of headers) {
    if (pattern.test(header.key) || pattern.test(headerText(header))) return true;
  }
  return false;
}

function isInBytes(pattern: RegExp, bytes: Buffer | null, decoder: Decoder | undefined): boolean {
  if (bytes === null) return false;
  const decoded = decoder === undefined ? undefined : decodedText(bytes, decoder);
  if (decoded !== undefined && pattern.test(decoded)) return true;
  // JSON has escapes that the pattern need not have.
  const isShown = decoded === undefined || decoded.includes("\\");
  return isShown && pattern.test(bytes.toString("utf8"));
}

function decodedText(bytes: Buffer, decoder: Decoder): string | undefined {
  try {
    return decoder(bytes).text;
  } catch (thrown) {
    if (thrown instanceof Problem) throw thrown;
    return undefined;
  }
}
