import type { Options } from "../specs/command-spec.ts";
import { givenOf } from "../specs/option.ts";
import type { kafkaDumpLog } from "../specs/kafka-tools.ts";
import type { ExitCode } from "../terminal/exit-code.ts";
import type { Terminal } from "../terminal/terminal.ts";
import { needed } from "./options.ts";

const WITH_RECORDS = [
  "print-data-log",
  "deep-iteration",
  "cluster-metadata-decoder",
  "offsets-decoder",
  "transaction-log-decoder",
  "share-group-state-decoder",
] as const;

/** `moldau kafka-dump-log`: prints the same as `moldau log dump`. */
export async function run(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof kafkaDumpLog>,
): Promise<ExitCode> {
  const files = needed(options, "files").split(",");
  const records = givenOf(options, WITH_RECORDS).length > 0;
  const { run: dump } = await import("../commands/nodes/log-dump.ts");
  return dump(terminal, files, { records, output: "table", from: undefined, count: undefined });
}
