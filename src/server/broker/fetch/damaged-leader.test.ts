import assert from "node:assert/strict";
import { test } from "node:test";
import { leading, ReplicaHost } from "../partition/replica-host.fixture.ts";
import { refusesForDamage } from "./damaged-leader.ts";

// The leader has the offsets 0 and 1, and has lost 2 and 3. Each row ends with the refusal and the offset that the leader notes.
// prettier-ignore
for (const [behaviour, followerId, fetchOffset, diverging, ...expected] of [
  ["serves a consumer within its log", undefined, 0, undefined, false, undefined],
  ["does not reset a consumer that is ahead", undefined, 9, undefined, true, undefined],
  ["does not tell a consumer of a truncation", undefined, 3, { endOffset: 2 }, true, undefined],
  ["refuses a follower before the damage", 2, 1, undefined, true, 1],
  ["takes a follower that has all records", 2, 4, undefined, false, undefined],
  ["does not reset a follower that is ahead", 2, 9, undefined, true, 9],
  ["does not truncate a follower that is ahead", 2, 9, { endOffset: 4 }, true, 4],
  ["does not reset a follower with a later epoch", 2, 4, "unknown", true, 4],
] as const) {
  test(`a leader without its end ${behaviour}`, () => {
    const partition = new ReplicaHost().replica(leading, { records: [1, 1] });
    partition.log.damage.extendLostEnd(4);
    const isRefused = refusesForDamage(partition, { followerId, fetchOffset, diverging });
    assert.deepEqual([isRefused, partition.stuckOffsetOf(2)], expected);
  });
}
