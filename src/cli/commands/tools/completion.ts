import type { Options } from "../../specs/command-spec.ts";
import type { completion } from "../../specs/tools.ts";
import { completionScripts } from "./completion-scripts.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";

const SHELLS = ["bash", "zsh", "fish"] as const;

/** `moldau completion`. */
export async function run(
  terminal: Terminal,
  [name = ""]: readonly string[],
  _options: Options<typeof completion>,
): Promise<ExitCode> {
  const shell = SHELLS.find((one) => one === name);
  if (shell === undefined) {
    throw usageProblem(`there are no completions for "${name}"`, `use one of ${SHELLS.join(", ")}`);
  }
  await write(terminal.stdout, completionScripts[shell]);
  return ExitCode.ok;
}
