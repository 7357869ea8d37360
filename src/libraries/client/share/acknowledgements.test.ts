import assert from "node:assert/strict";
import { test } from "node:test";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import {
  Acknowledgements,
  AcknowledgeType,
  batchesOf,
  halvesOf,
  type Acknowledgement,
} from "./acknowledgements.ts";
import { SharePartition } from "./share-partition.ts";

const { GAP, ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType;
const topicId = "aaaaaaaaaaaaaaaaaaaaaA";
const zero = new SharePartition({ topic: "t", partition: 0 }, topicId, undefined);
const one = new SharePartition({ topic: "t", partition: 1 }, topicId, undefined);

function acknowledgement(
  firstOffset: number,
  type: AcknowledgeType,
  lastOffset = firstOffset,
  answered?: Acknowledgement["answered"],
): Acknowledgement {
  return { firstOffset, lastOffset, type, lockedUntilMs: 1_000, answered };
}

function onAnswer(): void {}

/** The encoded requests until the queue is empty. */
function requestsOf(queue: Acknowledgements): string[] {
  const requests: string[] = [];
  while (!queue.isEmpty) {
    const parts = queue.take().map(({ partition, acknowledgements }) => {
      const batches = batchesOf(acknowledgements).map(
        ({ firstOffset, lastOffset, acknowledgeTypes }) =>
          `${firstOffset}-${lastOffset}:${acknowledgeTypes.join("")}`,
      );
      return `p${partition.partition} ${batches.join(" ")}`;
    });
    requests.push(parts.join(", "));
  }
  return requests;
}

test("consecutive offsets with the same type are one batch", () => {
  const queue = new Acknowledgements();
  for (const offset of [0, 1, 2]) queue.add(zero, acknowledgement(offset, ACCEPT));
  queue.add(one, acknowledgement(7, ACCEPT, 9));
  for (const offset of [5, 6]) queue.add(zero, acknowledgement(offset, ACCEPT));
  assert.equal(queue.isUrgent, false);
  assert.deepEqual([...queue.keys], [zero.key, one.key]);
  assert.deepEqual(requestsOf(queue), ["p0 0-2:1 5-6:1, p1 7-9:1"]);
  assert.equal(queue.isEmpty, true);
});

test("each run of one type is a batch, however long it is", () => {
  const queue = new Acknowledgements();
  queue.add(zero, acknowledgement(0, ACCEPT));
  queue.add(zero, acknowledgement(1, RELEASE, 2));
  queue.add(zero, acknowledgement(3, REJECT));
  queue.add(zero, acknowledgement(4, GAP, 1_000_000));
  queue.add(zero, acknowledgement(1_000_001, ACCEPT));
  assert.deepEqual(requestsOf(queue), ["p0 0-0:1 1-2:2 3-3:3 4-1000000:0 1000001-1000001:1"]);
});

test("batches are in offset order, in whatever order records were acknowledged", () => {
  const queue = new Acknowledgements();
  for (const offset of [4, 2, 3, 0, 9])
    queue.add(zero, acknowledgement(offset, ACCEPT, offset, onAnswer));
  assert.equal(queue.isUrgent, true);
  assert.deepEqual(requestsOf(queue), ["p0 0-0:1 2-4:1 9-9:1"]);
});

test("the result reaches every waiting acknowledgement", () => {
  const queue = new Acknowledgements();
  const answers: number[] = [];
  for (const offset of [0, 1]) {
    queue.add(
      zero,
      acknowledgement(offset, ACCEPT, offset, () => answers.push(offset)),
    );
  }
  for (const { acknowledgements } of queue.take()) {
    for (const { answered } of acknowledgements) answered?.(undefined);
  }
  assert.deepEqual(answers, [0, 1]);
});

test("a record delivered twice to the member is acknowledged once in a request", () => {
  const queue = new Acknowledgements();
  queue.add(zero, acknowledgement(3, RELEASE));
  queue.add(zero, acknowledgement(4, ACCEPT));
  queue.add(zero, acknowledgement(3, ACCEPT, 3, onAnswer));
  assert.deepEqual(requestsOf(queue), ["p0 3-3:2 4-4:1", "p0 3-3:1"]);
});

test("parts of a refused batch are sent one by one, before newer ones", () => {
  const queue = new Acknowledgements();
  queue.add(zero, acknowledgement(0, ACCEPT, 3));
  const [refused] = queue.take();
  assert.ok(refused !== undefined);
  for (const half of halvesOf(refused.acknowledgements)) {
    queue.addPart({ partition: zero, acknowledgements: half });
  }
  queue.add(zero, acknowledgement(4, ACCEPT));
  assert.equal(queue.isUrgent, true);
  assert.deepEqual(requestsOf(queue), ["p0 0-1:1", "p0 2-3:1", "p0 4-4:1"]);
});

test("splitting a batch ends at single records", () => {
  const pending: (readonly Acknowledgement[])[] = [
    [acknowledgement(0, ACCEPT, 4), acknowledgement(9, REJECT)],
  ];
  const singles: string[] = [];
  for (let some = pending.pop(); some !== undefined; some = pending.pop()) {
    const halves = halvesOf(some);
    pending.push(...halves);
    if (halves.length > 0) continue;
    const [only] = some;
    singles.push(`${only?.firstOffset}-${only?.lastOffset}:${only?.type}`);
  }
  assert.deepEqual(singles.toSorted(), ["0-0:1", "1-1:1", "2-2:1", "3-3:1", "4-4:1", "9-9:3"]);
  assert.deepEqual(halvesOf([]), []);
});

test("pending renewals are known while they are queued", () => {
  const queue = new Acknowledgements();
  queue.add(zero, acknowledgement(0, RENEW, 0, onAnswer));
  assert.equal(queue.hasRenewals, true);
  const [taken] = queue.take();
  assert.equal(queue.hasRenewals, false);
  queue.addPart(taken!);
  assert.equal(queue.hasRenewals, true);
});

test("requests contain exactly the acknowledgements", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SimRandom(seed, "acknowledgements");
    const queue = new Acknowledgements();
    const expected = new Map<number, number>();
    const seen = new Map<number, number>();
    for (let round = 0; round < 20; round++) {
      const firstOffset = random.below(300);
      const lastOffset = firstOffset + (random.chance(0.2) ? random.below(40) : 0);
      const type = random.pick([GAP, ACCEPT, RELEASE, REJECT]);
      const offsets = Array.from(
        { length: lastOffset - firstOffset + 1 },
        (_, i) => firstOffset + i,
      );
      if (offsets.some((offset) => expected.has(offset))) continue;
      for (const offset of offsets) expected.set(offset, type);
      queue.add(
        zero,
        acknowledgement(firstOffset, type, lastOffset, random.chance(0.3) ? onAnswer : undefined),
      );
    }
    while (!queue.isEmpty) {
      for (const { partition, acknowledgements } of queue.take()) {
        if (random.chance(0.3)) {
          const halves = halvesOf(acknowledgements);
          for (const half of halves) queue.addPart({ partition, acknowledgements: half });
          if (halves.length > 0) continue;
        }
        let before = -1;
        for (const { firstOffset, lastOffset, acknowledgeTypes } of batchesOf(acknowledgements)) {
          assert.ok(firstOffset > before, "batches do not overlap");
          before = lastOffset;
          const { length } = acknowledgeTypes;
          assert.ok(length === 1 || length === lastOffset - firstOffset + 1);
          for (let offset = firstOffset; offset <= lastOffset; offset++) {
            assert.ok(!seen.has(offset), "once");
            seen.set(offset, acknowledgeTypes[length === 1 ? 0 : offset - firstOffset]!);
          }
        }
      }
    }
    const sorted = (map: Map<number, number>) => [...map].sort(([a], [b]) => a - b);
    assert.deepEqual(sorted(seen), sorted(expected), `seed ${seed}`);
  }
});
