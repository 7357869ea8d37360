/** Snapshots of everything that a route or a command can change, as lines of text. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { crc32 } from "node:zlib";
import { recordsOfImage } from "../../src/server/metadata/image-writer.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { RunningNode } from "../../src/server/node/node.ts";
import type { Clock } from "../../src/common/platform/clock.ts";

/** The virtual time in which a change reaches all nodes. */
const SETTLE_MS = 1000;

/** The metadata and the bounds of all logs, including those of groups, transactions and schemas. */
export function nodeState(node: RunningNode): string[] {
  const withBigInts = (_name: string, value: unknown): unknown =>
    typeof value === "bigint" ? String(value) : value;
  return [
    ...Array.from(recordsOfImage(node.broker.image), (record) =>
      JSON.stringify(record, withBigInts),
    ),
    ...Array.from(
      node.state.logManager.logs(),
      (log) => `${log.name} ${log.logStartOffset}..${log.logEndOffset} ${log.damage.isDamaged}`,
    ),
    `scrubbed ${node.state.logManager.scrubber.readBytes}`,
  ];
}

export function folderState(folder: string): string[] {
  return fs.readdirSync(folder, { recursive: true, withFileTypes: true }).map((entry) => {
    const path = join(entry.parentPath, entry.name);
    return entry.isFile() ? `${path} ${crc32(fs.readFileSync(path))}` : path;
  });
}

export interface Observed {
  readonly clock: Clock;
  readonly state: () => string[] | Promise<string[]>;
}

/**
 * Runs an action as a dry run, which must change nothing, and then for real. The real run must
 * change something, which proves that the snapshots would have shown a change of the dry run.
 */
export async function checkDryRun(
  { clock, state }: Observed,
  name: string,
  run: (isDryRun: boolean) => Promise<unknown>,
  meanwhile?: () => Promise<unknown>,
): Promise<void> {
  let before = await state();
  await run(true);
  await sleep(clock, SETTLE_MS);
  const after = await state();
  const changes = [...onlyIn(before, after), ...onlyIn(after, before)].join("\n");
  assert.equal(changes, "", `the dry run of "${name}" must change nothing:\n${changes}`);
  if (meanwhile !== undefined) {
    await meanwhile();
    await sleep(clock, SETTLE_MS);
    before = await state();
  }
  await run(false);
  await sleep(clock, SETTLE_MS);
  assert.notDeepEqual(await state(), before, `the real run of "${name}" must change something`);
}

function onlyIn(lines: readonly string[], others: readonly string[]): string[] {
  const known = new Set(others);
  return lines.filter((line) => !known.has(line));
}
