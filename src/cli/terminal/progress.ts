import { escapeMessage } from "./control-characters.ts";
import type { Terminal } from "./terminal.ts";

const BAR_WIDTH = 24;
const CLEAR_LINE = "\r\u001b[K";

/** Replaces the last line of stderr, if that is a terminal. */
export function drawProgress({ stderr }: Terminal, text: string): void {
  if (stderr.isTTY === true) stderr.write(`${CLEAR_LINE}${escapeMessage(text)}`);
}

/** Formats a share from 0 to 1 as a bar with a percentage. */
export function progressBar(share: number): string {
  const bar = "█".repeat(Math.floor(share * BAR_WIDTH)).padEnd(BAR_WIDTH, "░");
  return `${bar} ${Math.floor(share * 100)} %`;
}
