import { readFileSync, writeFileSync } from "node:fs";
import { basename } from "node:path";
import type { PartContext } from "./part.ts";

const LINES_SHOWN = 5;
const LINE_CHARACTERS_MAX = 600;

/** Tests that a recording is what Apache Kafka has answered just now. With `--record` it is replaced first. */
export async function confirmRecording(
  { report, records }: PartContext,
  part: string,
  file: URL,
  answered: string,
): Promise<void> {
  if (records) writeFileSync(file, answered);
  await report.test(part, `Apache Kafka answers as in ${basename(file.pathname)}`, () => {
    const recorded = readFileSync(file, "utf8");
    if (recorded === answered) return Promise.resolve();
    const lines = [
      ...linesOnlyIn(recorded, answered).map((line) => `recorded: ${line}`),
      ...linesOnlyIn(answered, recorded).map((line) => `answered: ${line}`),
      `To see the whole difference, run npm run task -- interop --record ${part}, then git diff.`,
    ];
    throw new Error(lines.join("\n"));
  });
}

function linesOnlyIn(text: string, other: string): string[] {
  const known = new Set(other.split("\n"));
  const lines = text.split("\n").filter((line) => !known.has(line));
  return lines.slice(0, LINES_SHOWN).map((line) => line.slice(0, LINE_CHARACTERS_MAX));
}
