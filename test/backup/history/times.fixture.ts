import assert from "node:assert/strict";
import type { TieredCluster } from "../../tiering/tiered-cluster.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import type { Operator } from "../topic-restore/operator.fixture.ts";

export const COMPACTED = {
  ...UNTIERED,
  "cleanup.policy": "compact",
  "min.cleanable.dirty.ratio": 0,
};
export const CLEANER = ["log.cleaner.backoff.ms=100", "log.cleaner.dedupe.buffer.size=1048576"];
const INEXACT = /may lack|may have|may not return|do not return|gets back/;

/** A time at which nothing happens. */
export async function moment({ cluster }: TieredCluster): Promise<number> {
  await cluster.pause(30);
  const timeMs = cluster.world.clock.nowMs();
  await cluster.pause(30);
  return timeMs;
}

export async function restoreAt(
  operator: Operator,
  timeMs: number,
  named?: RegExp,
): Promise<string[]> {
  const name = `at-${timeMs}`;
  const printed = await operator.ok(`topic restore orders --at s@${timeMs} --as ${name} --yes`);
  if (named === undefined) assert.doesNotMatch(printed, INEXACT);
  else assert.match(printed, named);
  return operator.values(name);
}
