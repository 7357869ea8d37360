import { Masks } from "../../console/messages/masks.ts";
import type { ConsoleMasks } from "../../host/console/console-options.ts";
import { readText } from "../files/read-file.ts";
import type { Values } from "../specs/option.ts";
import { usageProblem } from "../terminal/problem.ts";
import type { maskOptions } from "../specs/mask-options.ts";

/** Reads `--mask`, `--mask-file` and `--unmask-for`; for a broker's console they begin with `--console-`. */
export function consoleMasks(
  options: Partial<Values<ReturnType<typeof maskOptions>>>,
  prefix: "" | "console-" = "",
): ConsoleMasks | undefined {
  const file = options["mask-file"];
  const lines = file === undefined ? [] : readText(file).split("\n");
  const written = lines.map((line) => line.replace(/#.*/, ""));
  const fields = [...(options.mask ?? []), ...written].flatMap(wordsOf);
  const users = (options["unmask-for"] ?? []).flatMap(wordsOf);
  if (fields.length > 0) return { masks: new Masks(fields), exceptUsers: new Set(users) };
  if (file !== undefined)
    throw usageProblem(`${file} names no field`, "write one a line: value.email");
  if (users.length === 0) return undefined;
  throw usageProblem(`--${prefix}unmask-for needs --${prefix}mask`, "such as value.email");
}

function wordsOf(text: string): string[] {
  return text.split(/[\s,]+/).filter((word) => word !== "");
}
