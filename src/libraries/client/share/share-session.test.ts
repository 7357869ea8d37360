import assert from "node:assert/strict";
import { test } from "node:test";
import { SharePartition } from "./share-partition.ts";
import { nextEpoch, ShareSession, type ShareSessionRequest } from "./share-session.ts";

const topicId = "aaaaaaaaaaaaaaaaaaaaaA";
const [a, b, c] = [0, 1, 2].map(
  (partition) => new SharePartition({ topic: "t", partition }, topicId, undefined),
) as [SharePartition, SharePartition, SharePartition];

function described({ epoch, added, forgotten }: ShareSessionRequest): string {
  const numbers = (partitions: readonly SharePartition[]): string =>
    partitions.map(({ partition }) => partition).join("");
  return `${epoch} +${numbers(added)} -${numbers(forgotten)}`;
}

test("a session starts with all partitions, and then sends added and removed ones", () => {
  const session = new ShareSession();
  assert.equal(session.isOpen, false);
  assert.equal(described(session.prepare([a, b])), "0 +01 -");
  session.answered();
  assert.equal(session.isOpen, true);
  assert.equal(described(session.prepare([a, b])), "1 + -");
  session.answered();
  assert.equal(described(session.prepare([b, c])), "2 +2 -0");
  session.answered();
  assert.equal(session.find(c.key), c);
  assert.equal(session.find(a.key), undefined);
  assert.equal(session.find(b.key), b);
});

test("an acknowledge request only raises the epoch", () => {
  const session = new ShareSession();
  session.prepare([a]);
  session.answered();
  assert.equal(session.epoch, 1);
  session.answered();
  assert.equal(described(session.prepare([a])), "2 + -");
});

test("a lost session starts again without forgotten partitions", () => {
  const session = new ShareSession();
  session.prepare([a, b]);
  session.answered();
  session.lost();
  assert.equal(session.isOpen, false);
  assert.equal(session.find(a.key), undefined);
  assert.equal(described(session.prepare([b, c])), "0 +12 -");
});

test("a failed request does not change the session", () => {
  const session = new ShareSession();
  session.prepare([a]);
  session.lost();
  assert.equal(described(session.prepare([a, b])), "0 +01 -");
});

test("after the largest epoch comes 1, not 0", () => {
  assert.deepEqual([0, 1, 2 ** 31 - 2, 2 ** 31 - 1].map(nextEpoch), [1, 2, 2 ** 31 - 1, 1]);
});

test("a partition is compared by topic id and index, not by object", () => {
  const session = new ShareSession();
  session.prepare([a]);
  session.answered();
  const again = new SharePartition({ topic: "t", partition: 0 }, topicId, undefined);
  assert.equal(described(session.prepare([again])), "1 + -");
  assert.equal(session.find(a.key), again);
});
