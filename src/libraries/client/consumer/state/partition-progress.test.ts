import assert from "node:assert/strict";
import { test } from "node:test";
import { PartitionFailures } from "../../failures/partition-failures.ts";
import { retryPolicyOf } from "../../failures/retry-policy.ts";
import { AssignedPartition } from "./assigned-partition.ts";
import { DeliveredRecords } from "./delivered-records.ts";
import type { PartitionProgress } from "./partition-progress.ts";

const at = (offset: number) => ({ topic: "t", partition: 0, offset, leaderEpoch: -1 });

/** Tells the progress of a partition what happens, as loops and commits do. */
class Story {
  readonly partition = new AssignedPartition(at(0), undefined);
  readonly progress: PartitionProgress = this.partition.progress;
  readonly #open = new Set<number>();

  readonly #steps: Readonly<Record<string, (offset: number) => unknown>> = {
    inherit: (offset) => this.progress.inherit(at(offset)),
    take: (offset) => {
      this.partition.position = offset + 1;
      this.progress.taken(offset);
      this.progress.unfinished = Math.min(...this.#open.add(offset));
    },
    succeed: (offset) => (this.progress.succeeded(offset), this.#end(offset)),
    letter: (offset) => (this.progress.passedOver(offset), this.#end(offset)),
    leave: (offset) => (this.progress.left(offset), this.#end(offset)),
    store: (offset) => this.progress.stored(at(offset), 0, false),
    storeTruncated: (offset) => this.progress.stored(at(offset), 0, true),
    find: (offset) => this.progress.found(at(offset)),
    transact: (offset) => this.progress.offerCommitted(this.progress.offer(at(offset))),
    seek: (offset) => (this.progress.seeking(offset), this.partition.moveTo(offset, -1)),
    reset: (offset) => (this.progress.positionedAt(offset), this.partition.moveTo(offset, -1)),
    endLoop: () => (this.#open.clear(), this.partition.moveTo(this.progress.giveBack(), -1)),
  };

  /** The steps are separated by commas, and each is a verb with its offsets. */
  constructor(steps: string) {
    this.progress.delivered = new DeliveredRecords();
    for (const step of steps.split(", ").filter(Boolean)) {
      const [verb = "", ...offsets] = step.split(" ");
      for (const offset of offsets.length > 0 ? offsets : [0]) this.#steps[verb]!(Number(offset));
    }
  }

  #end(offset: number): void {
    this.#open.delete(offset);
    this.progress.unfinished = Math.min(...this.#open);
  }
}

function table<T>(rule: string, ask: (story: Story) => T, rows: [steps: string, T][]): void {
  test(rule, () => {
    for (const [steps, expected] of rows) assert.deepEqual(ask(new Story(steps)), expected, steps);
  });
}

table(
  "an automatic commit stops at the first unfinished record",
  ({ progress }) => progress.committable(),
  [
    ["take 0 1 2, succeed 0 2", 1],
    ["take 0 1 2, letter 0, succeed 1 2", 3],
    ["take 0 1 2, leave 0, succeed 1 2", 0],
    ["take 0 1, leave 0, succeed 1, seek 5", 5],
    ["take 0 1, leave 0, seek 5", 1],
    ["take 0 1, leave 0, endLoop", 0],
    ["take 0 1, leave 0, endLoop, take 0 1, succeed 0 1", 2],
  ],
);

table(
  "a commit goes back only after a seek back or a loss of records",
  ({ progress }) => progress.allowsCommit(3),
  [
    ["inherit 2", true],
    ["inherit 3", false],
    ["inherit 5, take 5, seek 3", true],
    ["inherit 5, take 5, seek 6", false],
    ["inherit 5, take 5, seek 3, store 4", false],
    ["inherit 5, reset 3", true],
    ["inherit 5, reset 5", false],
    ["storeTruncated 5", true],
    ["inherit 2, find 5", false],
    ["inherit 5, find 2", false],
  ],
);

table(
  "a loop that was left does not repeat committed records",
  ({ progress }) => progress.resumeOffset(3),
  [
    ["store 2", 3],
    ["store 5", 5],
    ["take 4, store 5, seek 3", 3],
  ],
);

table(
  "a letter may be passed only if the program has committed its successes",
  ({ progress }) => progress.isHandledCommitted(progress.committed.offset),
  [
    ["", true],
    ["take 0, succeed 0", false],
    ["take 0, succeed 0, store 1", true],
    ["take 0 1, succeed 0 1, store 1", false],
    ["take 0 1, succeed 1 0, store 1", false],
    ["take 0 1, succeed 0 1, transact 2", true],
    ["take 0 1, succeed 0 1, transact 1", false],
    ["take 0, succeed 0, transact 5, take 1, succeed 1", false],
    ["inherit 0, take 0 1, succeed 0 1, seek 0", true],
    ["take 0, succeed 0, transact 1, seek 0, take 0, succeed 0", false],
  ],
);

table("only letters before the position are passed over", ({ progress }) => progress.passedEnd, [
  ["", -1],
  ["take 0 1 2, letter 2 0", 3],
  ["take 0 1 2, letter 2, seek 1", 1],
  ["take 0 1 2, letter 0, seek 2", 1],
]);

table(
  "the first uncommitted record follows commits and seeks",
  ({ progress }) => [progress.uncommittedFrom, progress.hasMoved],
  [
    ["", [-1, false]],
    ["seek 4", [-1, false]],
    ["take 0 1", [0, true]],
    ["take 4 5, store 4", [4, true]],
    ["take 4 5, store 5", [5, true]],
    ["take 4 5, store 6", [-1, false]],
    ["take 4 5, seek 4", [-1, false]],
    ["take 4 5, seek 5", [4, true]],
    ["inherit 0", [-1, false]],
    ["inherit 0, seek 4", [-1, true]],
  ],
);

table(
  "the delivered records that are not committed are known",
  ({ progress }) => progress.delivered?.firstOmitted(9, new Set([5])),
  [
    ["take 4 5 7", 4],
    ["take 4 5 7, store 5", 7],
    ["take 4 5 6, store 7", undefined],
    ["take 4, letter 4, take 5 6", 6],
    ["take 4 5 6, seek 4", undefined],
    ["take 4 5 6, seek 5, take 5", 4],
    ["take 4, seek 5, take 5 6", 6],
  ],
);

test("a member that has left its group without a loop continues with its former state", () => {
  for (const [steps, wasMoved, mayCommitBack] of [
    ["take 4, succeed 4", false, false],
    ["take 4, succeed 4", true, true],
    ["take 5, seek 4, take 4, succeed 4", false, true],
  ] as const) {
    const [before, { progress }] = [new Story(steps).progress, new Story("")];
    before.keepStart(at(2));
    progress.continueFrom(before, wasMoved);
    assert.deepEqual(
      [
        progress.mayCommitBack,
        progress.start,
        progress.delivered?.firstOmitted(9),
        progress.isHandledCommitted(4),
      ],
      [mayCommitBack, at(2), 4, false],
    );
  }
});

test("a start replaces only the commit that the log lacks, and only until a commit", () => {
  for (const replaced of [undefined, 7]) {
    const { progress } = new Story("");
    const replaces = (): number[] => [-1, 1, 7].filter((offset) => progress.startReplaces(offset));
    progress.keepStart(at(2), replaced);
    const before = replaces();
    progress.stored(at(2), 1_000, false);
    assert.deepEqual([before, replaces(), progress.committedAtMs], [[replaced ?? -1], [], 1_000]);
  }
});

test("a commit that was found keeps the later offset, and always has the stored metadata", () => {
  for (const offset of [4, 5, 6]) {
    const { progress } = new Story("inherit 5");
    progress.found({ offset, leaderEpoch: 2, metadata: "found" });
    const later = offset > 5 ? { offset, leaderEpoch: 2 } : at(5);
    assert.deepEqual(progress.committed, { ...later, metadata: "found" });
  }
});

test("records that a failed function has resolved no longer count as finished", () => {
  const { progress } = new Story("take 0 1");
  progress.handled(1);
  progress.takeBackHandled(1);
  assert.deepEqual([progress.isHandledCommitted(0), progress.isHandledCommitted(1)], [false, true]);
});

test("a seek forgets the failures that it skips", () => {
  const failures = new PartitionFailures(retryPolicyOf({ retry: {} })!);
  const { progress } = new AssignedPartition(at(0), undefined, undefined, failures);
  for (const offset of [1, 2]) failures.failed(offset, new Error("failed"), 0);
  progress.seeking(2);
  assert.equal(failures.report(0).failure?.offset, 2);
});

test("an offer counts as committed only after its transaction", () => {
  const { progress } = new Story("take 4 5");
  const offer = progress.offer(at(4));
  assert.equal(offer.isCommitted, false);
  progress.offerCommitted(offer);
  assert.ok(offer.isCommitted);
});
