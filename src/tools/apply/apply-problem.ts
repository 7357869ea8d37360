import { MoldauError } from "../../common/core/errors.ts";
import { quotedName } from "../../libraries/client/errors/permissions.ts";

/** A mistake in a declaration. */
export class ApplyProblem extends MoldauError {
  override readonly name = "ApplyProblem";

  constructor(message: string, remedy?: string) {
    super(message, { code: "INVALID_DECLARATION", ...(remedy && { remedy }) });
  }
}

/** A mistake at a place such as `kafka.yaml:12`. */
export function problemAt(where: string, message: string, remedy?: string): ApplyProblem {
  return new ApplyProblem(`${where}: ${message}`, remedy);
}

/** A file exceeds one of the limits that bound the memory of a run. */
export function tooMany(where: string, max: number, things: string): ApplyProblem {
  return problemAt(where, `a file has at most ${max} ${things}`, "split it, and apply each part");
}

/** Gets a problem after which the file can still be read, such as an exceeded limit. It is called again for each further item. */
export type Tolerance = (problem: () => ApplyProblem) => void;

/** Tolerates nothing. */
export const refuse: Tolerance = (problem) => {
  throw problem();
};

/** Adds the place to an error about a word or a file of the declaration. A defect is returned unchanged. */
export function placed(where: string, thrown: unknown): unknown {
  if (!(thrown instanceof Error && "remedy" in thrown)) return thrown;
  const remedy = typeof thrown.remedy === "string" ? thrown.remedy : undefined;
  return problemAt(where, thrown.message, remedy);
}

/** Parses a word of the declaration, and adds the place to an error. */
export function at<T>(where: string, parse: () => T): T {
  try {
    return parse();
  } catch (thrown) {
    throw placed(where, thrown);
  }
}

/** The declaration is valid, but the cluster cannot be changed to match it. */
export function refusalAt(where: string, message: string, remedy?: string): MoldauError {
  return new MoldauError(`${where}: ${message}`, {
    code: "CHANGE_REFUSED",
    ...(remedy && { remedy }),
  });
}

const QUOTED_LENGTH_MAX = 80;

/** Quotes the user's text for a message, with escapes for characters that cannot be seen. */
export function quoted(text: string): string {
  return quotedName(
    text.length > QUOTED_LENGTH_MAX ? `${text.slice(0, QUOTED_LENGTH_MAX)}…` : text,
  );
}
