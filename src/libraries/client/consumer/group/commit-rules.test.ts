import assert from "node:assert/strict";
import { test } from "node:test";
import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError } from "../../errors/errors.ts";
import { OffsetCommitError } from "../../group/group-offsets.ts";
import { fieldsOf, type PartitionState } from "../state/partition-state.fixture.ts";
import { COMMIT_MS, MemberScene } from "./member-scene.fixture.ts";

const EVERY_MS = 100;
const RETRIED = "a commit failed and is retried later";
const at = (offset: number, partition = 0) => ({ topic: "t", partition, offset, leaderEpoch: -1 });
const refusal = (code: keyof typeof ErrorCode) => brokerError(ErrorCode[code], { group: "g" });

function refusalOf(first: keyof typeof ErrorCode, ...others: (keyof typeof ErrorCode)[]) {
  const failure = (code: keyof typeof ErrorCode, index = -1) => ({
    ...at(0, index + 1),
    error: refusal(code),
  });
  return new OffsetCommitError("g", [failure(first), ...others.map(failure)], false);
}

function commitTest(
  name: string,
  everyMs: number | "manual",
  work: (scene: MemberScene) => Promise<void> | void,
): void {
  test(name, () => MemberScene.run(everyMs === "manual" ? everyMs : { everyMs }, work));
}

for (const [name, state, undone, expected] of [
  ["the position after new records", {}, undefined, "t-0@20"],
  ["up to the record in process", {}, 15, "t-0@15"],
  [
    "the first position, although nothing was read",
    { committedOffset: -1, position: 0 },
    undefined,
    "t-0@0",
  ],
  [
    "a position that waits for its validation",
    { wanted: { kind: "validate" } },
    undefined,
    "t-0@20",
  ],
  [
    "nothing that is committed already",
    { committedOffset: 20, mayCommitBack: true },
    undefined,
    undefined,
  ],
  [
    "the committed offset again if a truncation has given it a later epoch",
    { committedOffset: 20, mayCommitBack: true, positionEpoch: 1 },
    undefined,
    "t-0@20",
  ],
  ["nothing behind the committed offset", { committedOffset: 21 }, undefined, undefined],
  [
    "an earlier offset after a seek",
    { committedOffset: 21, mayCommitBack: true },
    undefined,
    "t-0@20",
  ],
  ["nothing before the start is known", { wanted: { kind: "start" } }, undefined, undefined],
  ["nothing of a revoked partition", { isGone: true }, undefined, undefined],
] satisfies [string, PartitionState, number | undefined, string | undefined][]) {
  commitTest(`an automatic commit takes ${name}`, EVERY_MS, async (scene) => {
    scene.own(0, state);
    if (undone !== undefined) scene.work(new Map([[0, undone]]));
    await scene.committer.flush();
    assert.deepEqual(scene.commits, expected === undefined ? [] : [expected]);
  });
}

commitTest(
  "a flush of some partitions leaves the others, and its time is measured",
  EVERY_MS,
  async (scene) => {
    const [, second] = [scene.own(0), scene.own(1)];
    await scene.pass(500);
    await scene.committer.flush([second]);
    assert.deepEqual(scene.commits, ["t-1@20"]);
    const { count, sum } = scene.core.metrics.commitLatencyMs;
    assert.deepEqual([count, Math.round(sum)], [1, COMMIT_MS]);
  },
);

commitTest("with manual commits nothing is committed by itself", "manual", async (scene) => {
  scene.own();
  scene.committer.start();
  await scene.committer.flush();
  await scene.pass(5_000);
  assert.deepEqual([scene.commits, scene.core.watchesProgress], [[], false]);
});

commitTest("a consumer outside its group commits nothing", "manual", async (scene) => {
  scene.own();
  scene.core.membership = undefined;
  await scene.committer.commit([at(15)]);
  assert.deepEqual(scene.commits, []);
});

for (const [offset, uncommittedFrom, expected] of [
  [11, 12, 12],
  [12, 12, 12],
  [13, 12, 13],
  [20, 12, -1],
  [20, 20, 20],
] as const) {
  commitTest(
    `read up to 20, uncommitted from ${uncommittedFrom}: a commit of ${offset} leaves ${expected}`,
    "manual",
    (scene) => {
      const partition = scene.own(0, { uncommittedFrom, mayCommitBack: true });
      let progress = 0;
      scene.core.onProgress(() => progress++);
      scene.committer.queue.storedByTransaction([at(5, 2), at(offset)]);
      const { committedOffset, mayCommitBack } = fieldsOf(partition);
      assert.deepEqual(
        [committedOffset, partition.progress.uncommittedFrom, mayCommitBack, progress],
        [offset, expected, false, 1],
      );
    },
  );
}

commitTest(
  "commits are sent one after the other, also after a refusal",
  "manual",
  async (scene) => {
    const { committer } = scene;
    const partition = scene.own();
    scene.refusals.push(refusal("REBALANCE_IN_PROGRESS"));
    const refused = assert.rejects(committer.commit([at(15)]), { code: "REBALANCE_IN_PROGRESS" });
    void committer.commit([at(12)]);
    await scene.pass(1);
    assert.deepEqual(scene.commits, ["t-0@15"]);
    await refused;
    assert.equal(partition.progress.committed.offset, 10);
    await committer.queue.settled();
    assert.deepEqual(
      [scene.commits, partition.progress.committed.offset],
      [["t-0@15", "t-0@12"], 12],
    );
  },
);

commitTest(
  "the partitions without an error of a refused commit count as committed",
  "manual",
  async (scene) => {
    const partitions = [scene.own(0), scene.own(1)];
    scene.refusals.push(refusalOf("OFFSET_METADATA_TOO_LARGE"));
    await assert.rejects(scene.committer.commit([at(15, 0), at(16, 1)]));
    assert.deepEqual(
      partitions.map(({ progress }) => progress.committed.offset),
      [10, 16],
    );
  },
);

commitTest("the program commits only partitions that the member owns", "manual", async (scene) => {
  const LEFT = "offsets of partitions that other members own were not committed";
  scene.own(0);
  await scene.committer.commit([at(14)]);
  scene.core.remove([scene.own(1)]);
  await scene.committer.commit([at(15, 0), at(16, 1)]);
  assert.deepEqual(
    [scene.commits, scene.logged(LEFT)],
    [["t-0@14", "t-0@15"], [{ left: ["t-1"] }]],
  );
  await assert.rejects(scene.committer.commit([at(17, 2)]), {
    message: "this consumer does not read t-2",
  });
});

for (const [name, error, isRetried] of [
  ["NOT_COORDINATOR", refusal("NOT_COORDINATOR"), true],
  ["REBALANCE_IN_PROGRESS", refusal("REBALANCE_IN_PROGRESS"), true],
  ["ILLEGAL_GENERATION", refusal("ILLEGAL_GENERATION"), true],
  ["unknown partitions", refusalOf("UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID"), true],
  [
    "an unknown and a forbidden partition",
    refusalOf("UNKNOWN_TOPIC_ID", "TOPIC_AUTHORIZATION_FAILED"),
    false,
  ],
  ["GROUP_AUTHORIZATION_FAILED", refusal("GROUP_AUTHORIZATION_FAILED"), false],
  ["an error that is not the broker's", new Error("a bug"), false],
] as const) {
  commitTest(
    `automatic commits ${isRetried ? "go on" : "end the loop"} after ${name}`,
    EVERY_MS,
    async (scene) => {
      scene.own();
      scene.refusals.push(error);
      scene.committer.start();
      await scene.pass(5 * EVERY_MS);
      assert.deepEqual(
        [scene.commits.length, scene.core.isFailing],
        isRetried ? [2, false] : [1, true],
      );
      assert.deepEqual(scene.logged(RETRIED), isRetried ? [{ reason: error.message }] : []);
      if (isRetried) return;
      assert.throws(
        () => scene.core.throwFailure(),
        (thrown) => thrown === error,
      );
      scene.committer.start();
      await scene.pass(5 * EVERY_MS);
      assert.equal(scene.commits.length, 2, "the next loop commits again");
    },
  );
}

commitTest(
  "the error of a commit that ends after the member has left is dropped",
  EVERY_MS,
  async (scene) => {
    scene.own();
    scene.refusals.push(refusal("GROUP_AUTHORIZATION_FAILED"));
    scene.committer.start();
    await scene.pass(EVERY_MS + 1);
    scene.committer.stop();
    await scene.pass(5 * EVERY_MS);
    assert.deepEqual([scene.commits.length, scene.core.isFailing], [1, false]);
  },
);

commitTest(
  "the first commit comes after the interval, and none after a stop",
  EVERY_MS,
  async (scene) => {
    const partition = scene.own();
    scene.committer.start();
    await scene.pass(EVERY_MS - 1);
    scene.committer.start();
    assert.deepEqual(scene.commits, []);
    await scene.pass(2 + COMMIT_MS);
    scene.committer.stop();
    partition.position++;
    await scene.pass(5 * EVERY_MS);
    assert.deepEqual(scene.commits, ["t-0@20"]);
  },
);

commitTest(
  "with an interval of 0, all progress during a commit goes into the next one",
  0,
  async (scene) => {
    const { core, committer } = scene;
    const partition = scene.own();
    const read = async (...positions: number[]): Promise<void> => {
      for (const position of positions) {
        partition.position = position;
        core.progressed();
        await scene.pass(1);
      }
    };
    committer.start();
    await scene.pass(EVERY_MS);
    await read(21, 22, 23);
    await scene.pass(EVERY_MS);
    await read(24, 25);
    committer.stop();
    await scene.pass(EVERY_MS);
    assert.deepEqual(
      [scene.commits, core.watchesProgress],
      [["t-0@21", "t-0@23", "t-0@24"], false],
    );
  },
);

for (const isStopped of [false, true]) {
  const name = `a committer that ${isStopped ? "has stopped renews no" : "runs renews an old"} offset`;
  commitTest(name, "manual", async (scene) => {
    scene.own().reads.lastCommit = { ...at(10), topicId: ZERO_UUID };
    await scene.core.cluster.metadataOf(["t"]);
    scene.committer.start();
    if (isStopped) scene.committer.stop();
    await scene.pass(61_000);
    assert.deepEqual(scene.commits, isStopped ? [] : ["t-0@10"]);
  });
}

commitTest("a start is committed at once, and not after an interval", EVERY_MS, async (scene) => {
  scene.own(0, { committedOffset: -1 }).progress.keepStart(at(20));
  scene.committer.start();
  scene.core.onStartToSave?.();
  await scene.pass(COMMIT_MS);
  assert.deepEqual(scene.commits, ["t-0@20"]);
});

commitTest(
  "an automatic commit leaves out a topic that was created again",
  EVERY_MS,
  async (scene) => {
    await scene.core.cluster.metadataOf(["t"]);
    scene.own(0, { topicId: "FormerTopicIdAAAAAAAAA" as Uuid });
    scene.own(1);
    await scene.committer.flush();
    assert.deepEqual(scene.commits, ["t-1@20"]);
  },
);
