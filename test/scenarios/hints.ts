import { readFileSync, writeFileSync } from "node:fs";

const FILE = new URL("hints.json", import.meta.url);
/** An older seed often finds its bug again after the next change of the source. */
const SEEDS_KEPT = 4;

/** The seeds that have found each bug, the latest first. */
export function readHints(): Readonly<Record<string, readonly number[]>> {
  return JSON.parse(readFileSync(FILE, "utf8")) as Record<string, number[]>;
}

/** Makes a seed the first hint for a bug. */
export function saveHint(name: string, seed: number): void {
  const hints = readHints();
  const seeds = [...new Set([seed, ...(hints[name] ?? [])])].slice(0, SEEDS_KEPT);
  const lines = Object.entries({ ...hints, [name]: seeds }).map(
    ([bug, kept]) => `  "${bug}": [${kept.join(", ")}]`,
  );
  writeFileSync(FILE, `{\n${lines.sort().join(",\n")}\n}\n`);
}
