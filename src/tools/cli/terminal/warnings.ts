import { escapeMessage } from "./control-characters.ts";
import { paintFor, write, type Terminal } from "./terminal.ts";
import { hideLogins } from "../../../common/core/settings/hide-logins.ts";

/** Prints each warning once to stderr, in every output format. */
export async function printWarnings(terminal: Terminal, warnings: Iterable<string>): Promise<void> {
  const label = paintFor(terminal, terminal.stderr).yellow("warning:");
  for (const warning of new Set(warnings))
    await write(terminal.stderr, `${label} ${escapeMessage(hideLogins(warning))}\n`);
}
