import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";

/** Compiles a regular expression that must match a whole name. */
export function wholeName(text: string): RegExp {
  try {
    return new RegExp(`^(?:${text})$`, "u");
  } catch {
    throw usageProblem(`"${text}" is not a valid regular expression`);
  }
}

/** The items whose whole name matches one of the patterns; all items if there are no patterns. */
export function matching<T>(
  things: readonly T[],
  patterns: readonly string[],
  nameOf: (thing: T) => string,
): T[] {
  if (patterns.length === 0) return [...things];
  const compiled = patterns.map(wholeName);
  return things.filter((thing) => compiled.some((pattern) => pattern.test(nameOf(thing))));
}

/** The message for patterns without a match; explains how to write a shell pattern such as `orders*`. */
export function noMatch(noun: string, patterns: readonly string[]): string {
  const shell = patterns.find((pattern) => /(?<![.)\]}])\*/.test(pattern));
  const hint =
    shell === undefined
      ? ""
      : `; patterns are regular expressions: ${shell.replaceAll(/(?<![.)\]}])\*/g, ".*")}`;
  return `No ${noun} matches ${patterns.join(" or ")}${hint}`;
}

/** The names that match one of the patterns; throws a problem if there are none. */
export function namesMatching(
  noun: string,
  patterns: readonly string[],
  names: readonly string[],
): string[] {
  const found = matching(names, patterns, (name) => name);
  if (found.length > 0) return found;
  throw new Problem("MLD3010", `no ${noun} matches ${patterns.join(" or ")}`, {
    exitCode: ExitCode.notFound,
    remedy: listRemedy(noun),
  });
}

/** The problem of an unknown name, with the most similar one of the names that exist as a hint. */
export function notFound(noun: string, name: string, names: readonly string[]): Problem {
  return new Problem("MLD3010", `there is no ${noun} ${name}`, {
    exitCode: ExitCode.notFound,
    remedy: remedyFor(noun, name, names),
  });
}

/** A broker lists only the topics and groups that the user may describe, so a missing ACL looks like a wrong name. */
function listRemedy(noun: string): string {
  const remedy = `list all names: moldau ${noun} list`;
  if (noun !== "topic" && noun !== "group") return remedy;
  return `with ACLs, you see only the ${noun}s that you may describe; ${remedy}`;
}

function remedyFor(noun: string, name: string, names: readonly string[]): string {
  if (names.includes(name)) return "it was created just now: run the command again";
  const near = nearest(name, names);
  return near === undefined ? listRemedy(noun) : `did you mean: ${near}`;
}
