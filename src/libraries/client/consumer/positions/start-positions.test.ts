import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { brokerError } from "../../errors/errors.ts";
import type { ConsumeOptions } from "../consumer-options.ts";
import { AssignedPartition } from "../state/assigned-partition.ts";
import { withState, type PartitionState } from "../state/partition-state.fixture.ts";
import { PositionScene, stateOf, type Fault } from "./position-scene.fixture.ts";

type State = PartitionState;

function startTest(
  name: string,
  options: ConsumeOptions,
  work: (scene: PositionScene) => Promise<void>,
): void {
  test(name, () => PositionScene.run({ options }, work));
}

const shown = (value: unknown): string =>
  inspect(value, { breakLength: Infinity, depth: 4, compact: true });
const ofT0 = (what: string): string => `${what} of t-0 at leader epoch 5`;
const commit = (offset: number, leaderEpoch = -1) => ({
  topic: "t",
  partition: 0,
  offset,
  leaderEpoch,
});
const others = [
  { topic: "u", partition: 0, offset: 31 },
  { topic: "t", partition: 1, offset: 32 },
];

// Without a committed offset

for (const [options, state, asked] of [
  [{ from: "earliest" }, "at 10", ["start"]],
  [{ from: "latest", isolation: "read_uncommitted" }, "at 50", ["end"]],
  [{ from: "latest", isolation: "read_committed" }, "at 40", ["stable end"]],
  [{ from: "none" }, "NO_OFFSET", []],
  [{ from: { offset: 33 } }, "at 33", []],
  [{ from: { offsets: [...others, { topic: "t", partition: 0, offset: 33 }] } }, "at 33", []],
  [{ from: { offsets: others } }, "at 10", ["start"]],
  [{ from: { last: 5 }, isolation: "read_uncommitted" }, "at 45", ["start", "end"]],
  [{ from: { last: 41 }, isolation: "read_uncommitted" }, "at 10", ["start", "end"]],
  [{ from: { time: 20_500 } }, "at 21", ["time 20500"]],
  [{ from: { time: 49_001 }, isolation: "read_uncommitted" }, "at 50", ["time 49001", "end"]],
  [{ from: { durationMs: 35_000 } }, "at 25", ["time 25000"]],
  [{ from: { durationMs: 60_001 } }, "at 10", ["time 0"]],
] satisfies [ConsumeOptions, string, string[]][]) {
  startTest(`the start with ${shown(options)}: ${state}`, options, async (scene) => {
    const partition = scene.add();
    await scene.place(5_000);
    assert.deepEqual([stateOf(partition), scene.asked], [state, asked.map(ofT0)]);
    assert.deepEqual([partition.untilOffset, partition.progress.mayCommitBack], [Infinity, false]);
    assert.ok(scene.fetcherWakes > 0);
  });
}

startTest("the error of a missing offset says what to do", { from: "none" }, async (scene) => {
  const partition = scene.add();
  await scene.place();
  assert.throws(() => assert.fail(partition.failure), {
    message: "partition t-0: the group has no committed offset for it, and the options choose none",
    context: { topic: "t", partition: 0 },
    remedy: /Commit one for the group/,
  });
});

for (const [options, faults, state] of [
  [{}, ["NOT_LEADER_OR_FOLLOWER"], "at 10"],
  [{}, ["FENCED_LEADER_EPOCH", "OFFSET_NOT_AVAILABLE"], "at 10"],
  [{}, ["UNKNOWN_SERVER_ERROR"], "at 10"],
  [{}, ["left out"], "at 10"],
  [{}, ["close"], "at 10"],
  [{}, ["TOPIC_AUTHORIZATION_FAILED"], "TOPIC_AUTHORIZATION_FAILED"],
  [{ from: { last: 41 } }, ["LEADER_NOT_AVAILABLE"], "at 10"],
  [
    { from: { time: 55_000 }, isolation: "read_uncommitted" },
    [undefined, "LEADER_NOT_AVAILABLE"],
    "at 50",
  ],
  [{ until: "end" }, ["LEADER_NOT_AVAILABLE"], "at 10"],
] satisfies [ConsumeOptions, (Fault | "close" | undefined)[], string][]) {
  startTest(
    `the start with ${shown(options)} after ${faults.join()}: ${state}`,
    options,
    async (scene) => {
      const partition = scene.add();
      scene.faults.push(...faults);
      await scene.place();
      const isFinal = !state.startsWith("at");
      assert.equal(stateOf(partition), isFinal ? state : "wants start");
      assert.deepEqual(scene.leaderLookups, isFinal || faults[0] === "left out" ? [] : ["t"]);
      await scene.pass(5_000);
      assert.deepEqual([stateOf(partition), scene.isFailing], [state, false]);
    },
  );
}

startTest("an error of one partition leaves the others of its request alone", {}, async (scene) => {
  scene.model.addTopic("w", 3);
  await scene.cluster.metadataOf(["w"]);
  const partitions = ["w-0", "w-2", "t-0", "t-1"].map((name) => scene.add(name));
  scene.meanwhile = (asked) => {
    if (asked.includes("w-2")) scene.faults.push("TOPIC_AUTHORIZATION_FAILED");
  };
  await scene.place();
  assert.deepEqual(partitions.map(stateOf), [
    "at 10, not validated",
    "TOPIC_AUTHORIZATION_FAILED",
    "at 10",
    "at 10",
  ]);
  assert.partialDeepStrictEqual(partitions[1]!.failure?.context, { api: "ListOffsets", nodeId: 1 });
});

startTest("a partition without a known leader waits for its metadata", {}, async (scene) => {
  scene.model.addTopic("w", 1)[0]!.leaderEpoch = 5;
  const partition = scene.add("w-0");
  await scene.place(1_000);
  assert.deepEqual([stateOf(partition), scene.leaderLookups], ["at 10", ["w"]]);
});

// With a committed offset

for (const [name, state, committed, expected] of [
  ["its committed offset", {}, [commit(30)], "at 30"],
  [
    "its committed offset, whose epoch has to be validated",
    {},
    [commit(30, 0)],
    "at 30 in epoch 0, not validated",
  ],
  ["the options if only others have offsets", {}, [{ ...commit(30), partition: 1 }], "at 10"],
  [
    "the offset of an unknown transaction without a commit",
    { startsWithoutCommit: { offset: 22 } },
    [],
    "at 22",
  ],
  [
    "the commit of an unknown transaction",
    { startsWithoutCommit: { offset: 22 } },
    [commit(30)],
    "at 30",
  ],
  [
    "the place that the program chose",
    { startsAt: { offset: 23 }, startsWithoutCommit: { offset: 22 } },
    [commit(30)],
    "at 23",
  ],
] satisfies [string, State, ReturnType<typeof commit>[], string][]) {
  startTest(`a member starts at ${name}`, {}, async (scene) => {
    scene.committed = committed;
    const partition = scene.add("t-0", state);
    await scene.place();
    assert.equal(stateOf(partition), expected);
    assert.equal(partition.progress.committed.offset, expected.startsWith("at 30") ? 30 : -1);
    assert.equal(partition.progress.mayCommitBack, false);
    assert.equal(scene.asked.includes("committed t-0"), !("startsAt" in state));
    assert.ok(scene.asked.length <= 2 && !scene.asked.includes("committed "));
  });
}

for (const [name, change, expected] of [
  ["chooses a start", { startsAt: { offset: 23 } }, "at 23"],
  ["seeks", { wanted: undefined, position: 24, leaderEpoch: 5 }, "at 24"],
  ["loses the partition", { isGone: true }, "wants start"],
  ["gets an error", { failure: brokerError(ErrorCode.CORRUPT_MESSAGE, {}) }, "CORRUPT_MESSAGE"],
] satisfies [string, State, string][]) {
  for (const committed of "startsAt" in change ? [[commit(30)]] : [[commit(30)], undefined]) {
    const answer = committed === undefined ? "the leader's answer" : "the committed offset";
    startTest(`${answer} is dropped if the program ${name} meanwhile`, {}, async (scene) => {
      scene.committed = committed;
      const partition = scene.add();
      scene.meanwhile = () => Object.assign(partition, change);
      await scene.place();
      assert.deepEqual([stateOf(partition), partition.progress.committed.offset], [expected, -1]);
      assert.notEqual(partition.position, 10);
    });
  }
}

const committedOnly = {
  until: "end",
  isolation: "read_committed",
  onOutOfRange: "earliest",
} as const;
for (const [offset, state, asked] of [
  [40, "at 40", ["end"]],
  [50, "at 50", ["end"]],
  [51, "at 10", ["end", "start"]],
] as const) {
  startTest(
    `until the end 50 of a log that is stable up to 40, committed offset ${offset}: ${state}`,
    committedOnly,
    async (scene) => {
      scene.committed = [commit(offset)];
      const partition = scene.add();
      await scene.place(1_000);
      assert.deepEqual([stateOf(partition), partition.untilOffset], [state, 50]);
      assert.deepEqual(scene.asked, ["committed t-0", ...asked.map(ofT0)]);
      assert.deepEqual(
        [partition.progress.committed.offset, partition.progress.mayCommitBack],
        [offset, offset > 50],
      );
      const warned = { topic: "t", partition: 0, offset, goesOnAt: 10 };
      assert.deepEqual(scene.logged("offset is not in the log"), offset > 50 ? [warned] : []);
    },
  );
}

/** The partition as it was when the member left its group: at 35, with offset 30 committed. */
function former(state: State = {}): AssignedPartition {
  const partition = new AssignedPartition({ topic: "t", partition: 0 }, undefined);
  return withState(partition, { wanted: undefined, position: 35, committedOffset: 30, ...state });
}

for (const [name, before, offset, state, mayCommitBack] of [
  ["its position if nobody has committed since", {}, 30, "at 35", false],
  [
    "its position, with the epoch",
    { positionEpoch: 3 },
    30,
    "at 35 in epoch 3, not validated",
    false,
  ],
  [
    "its position if nothing was ever committed",
    { committedOffset: -1 },
    undefined,
    "at 35",
    false,
  ],
  ["the offset of another member", {}, 32, "at 32", false],
  ["the program's seek, despite another member", { isMovedAway: true }, 32, "at 35", true],
  ["a seek that is not committed yet", { mayCommitBack: true }, 30, "at 35", true],
  [
    "the committed offset if it never had a position",
    { wanted: { kind: "start" } },
    30,
    "at 30",
    false,
  ],
] satisfies [string, State, number | undefined, string, boolean][]) {
  startTest(`a member that returns continues at ${name}`, {}, async (scene) => {
    scene.committed = offset === undefined ? [] : [commit(offset)];
    const partition = scene.add("t-0", { before: former(before) });
    await scene.place();
    assert.deepEqual(
      [stateOf(partition), partition.progress.mayCommitBack, partition.before],
      [state, mayCommitBack, undefined],
    );
  });
}

startTest(
  "a partition that is revoked meanwhile does not get its former position",
  {},
  async (scene) => {
    scene.committed = [];
    const partition = scene.add("t-0", { before: former({ committedOffset: -1 }) });
    scene.meanwhile = () => (partition.isGone = true);
    await scene.place();
    assert.deepEqual([stateOf(partition), scene.asked], ["wants start", ["committed t-0"]]);
  },
);

for (const [untilOffset, expected] of [
  [37, 37],
  [Infinity, 50],
] as const) {
  startTest(
    `a member that returns with the end ${untilOffset} reads until ${expected}`,
    committedOnly,
    async (scene) => {
      const partition = scene.add("t-0", { before: former({ untilOffset }) });
      await scene.place();
      assert.equal(partition.untilOffset, expected);
    },
  );
}

for (const [code, isRetried] of [
  ["COORDINATOR_LOAD_IN_PROGRESS", true],
  ["UNKNOWN_MEMBER_ID", true],
  ["GROUP_AUTHORIZATION_FAILED", false],
] as const) {
  startTest(
    `${code} for the committed offsets ${isRetried ? "is retried" : "ends the loop"}`,
    {},
    async (scene) => {
      const error = brokerError(ErrorCode[code], { group: "g" });
      scene.committed = [commit(30)];
      scene.fetchErrors.push(error);
      const partition = scene.add();
      await scene.place(1_000);
      assert.deepEqual(
        [stateOf(partition), scene.failure],
        isRetried ? ["at 30", undefined] : ["wants start", error],
      );
      const lines = scene.logged("offsets of partitions are looked up again");
      assert.deepEqual(lines, isRetried ? [{ reason: error.message }] : []);
      await scene.place(1_000);
      assert.equal(scene.asked.length, isRetried ? 2 : 1, "nothing is asked while the error waits");
    },
  );
}

// Rounds

startTest(
  "pauses grow while nothing is found; after progress the others are asked at once",
  {},
  async (scene) => {
    scene.add("t-0");
    scene.add("u-0");
    const busy = "OFFSET_NOT_AVAILABLE";
    scene.faults.push(busy, busy, busy, busy, undefined, busy, busy);
    await scene.place(5_000);
    const times = scene.askedAtMs.filter((_, index) => scene.asked[index]!.includes("u-0"));
    const pauses = times.slice(1).map((atMs, index) => Math.round((atMs - times[index]!) / 100));
    assert.deepEqual(pauses, [1, 2, 0, 1]);
  },
);

startTest("wakes during a request cause no second one", {}, async (scene) => {
  scene.add();
  scene.positioner.wake();
  await scene.place();
  await scene.place();
  assert.deepEqual([scene.asked.length, scene.fetcherWakes], [1, 1]);
});

for (const when of ["before", "during"] as const) {
  startTest(
    `a consumer that is closed ${when} a request asks no more, and reports nothing`,
    {},
    async (scene) => {
      scene.add();
      scene.faults.push("NOT_LEADER_OR_FOLLOWER");
      if (when === "before") scene.stop.abort();
      scene.meanwhile = () => scene.stop.abort();
      await scene.place(5_000);
      assert.deepEqual([scene.asked.length, scene.isFailing], [when === "before" ? 0 : 1, false]);
      assert.deepEqual([scene.leaderLookups, scene.fetcherWakes], [[], 0]);
    },
  );
}

startTest(
  "a new start drops the records that were fetched for the old position",
  {},
  async (scene) => {
    scene.committed = [commit(30)];
    const partition = scene.add();
    scene.fill(partition);
    await scene.place();
    assert.deepEqual([stateOf(partition), scene.buffer.bytes], ["at 30", 0]);
  },
);
