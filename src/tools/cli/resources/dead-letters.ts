/** What the commands for dead letters have in common. */
import type { DeadLetterMessage } from "../../../libraries/client/admin/dead-letters/letter-messages.ts";
import { asLine } from "../../../libraries/client/diagnostics/cause.ts";
import { countText } from "../../../common/core/quantity-text.ts";

/** A line for each message, and one for the rest of all `letters`. */
export function messageLines(messages: readonly DeadLetterMessage[], letters: number): string {
  const others = messages.reduce((rest, one) => rest - one.letters, letters);
  const lines = messages.map(
    (one) => `${countText(one.letters, "letter")}: ${asLine(one.message, Infinity)}`,
  );
  if (others > 0) lines.push(`${countText(others, "letter")} with other messages`);
  return lines.map((line) => `  ${line}\n`).join("");
}
