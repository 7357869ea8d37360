/** The record of a search: which generator runs next, and what a finished batch of seeds has found. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";

export interface Batch {
  /** The end of the batch, in ISO 8601. */
  readonly time: string;
  readonly commit: string;
  readonly generator: string;
  readonly seed: number;
  readonly seconds: number;
  /** The last line of the output, which has the counts. */
  readonly result: string;
  /** For each failure, the command that repeats it. */
  readonly failures: readonly string[];
  /** The file that keeps the output, if something failed. */
  readonly output?: string;
}

export function readBatches(file: string): Batch[] {
  if (!existsSync(file)) return [];
  const lines = readFileSync(file, "utf8").split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Batch);
}

export function appendBatch(file: string, batch: Batch): void {
  appendFileSync(file, `${JSON.stringify(batch)}\n`);
}

export const totalSeconds = (batches: readonly Batch[]): number =>
  batches.reduce((sum, { seconds }) => sum + seconds, 0);

/** The generator that is furthest behind its share of the time. So several short searches add up to a long one. */
export function nextGenerator(
  weights: ReadonlyMap<string, { readonly weight: number }>,
  batches: readonly Batch[],
): string | undefined {
  const shares = Array.from(weights, ([name, { weight }]) => ({
    name,
    used: totalSeconds(batches.filter(({ generator }) => generator === name)) / weight,
  }));
  return shares.sort((a, b) => a.used - b.used)[0]?.name;
}

/**
 * The commands that repeat the failures of a batch. If the batch has not reached its line of counts, or names no
 * smaller command, its own command is among them.
 */
export function failuresOf(command: string, output: string, isOk: boolean): string[] {
  if (isOk) return [];
  const named = Array.from(output.matchAll(/^ *repeat it: (.+)$/gm), ([, one]) => one ?? command);
  const hasEnded = /^\d+ passed, \d+ failed/m.test(output);
  return [...new Set(named.length > 0 && hasEnded ? named : [...named, command])];
}
