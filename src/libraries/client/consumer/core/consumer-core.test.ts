import assert from "node:assert/strict";
import { test } from "node:test";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import { clientError } from "../../errors/errors.ts";
import { FIRST, polled, SECOND, testConsumer } from "../consumer-scene.fixture.ts";
import { MemberScene } from "../group/member-scene.fixture.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { fieldsOf, type PartitionState } from "../state/partition-state.fixture.ts";
import type { ConsumerCore } from "./consumer-core.ts";

type State = PartitionState;
type Move = (core: ConsumerCore, partition: AssignedPartition) => void;

const seek =
  (offset: number): Move =>
  (core, partition) =>
    core.seek(partition, offset);
const leaveAt =
  (offset: number): Move =>
  (core, partition) =>
    core.leaveAt(partition, offset, 0);
const readAgain =
  (offset: number, isKnown: boolean): Move =>
  (core, partition) =>
    core.readAgain(partition, offset, isKnown);
const UNMOVED = { position: 20, generation: 0 };

/** The partition is at offset 20, and offset 10 is committed. */
const moves: Readonly<Record<string, readonly [before: State, move: Move, after: State]>> = {
  "a seek to the position keeps the buffered records": [{}, seek(20), { ...UNMOVED, seeks: 1 }],
  "a seek to the position clears an error": [
    { failure: clientError("CLOSED", "an error") },
    seek(20),
    { failure: undefined, mayCommitBack: false },
  ],
  "a seek replaces the lookup of the start": [
    { wanted: { kind: "start" } },
    seek(20),
    { wanted: undefined, startsAt: undefined },
  ],
  "a seek forward forgets the leader epoch": [
    { positionEpoch: 3 },
    seek(21),
    { position: 21, positionEpoch: -1, mayCommitBack: false },
  ],
  "a seek back lets commits go back": [{}, seek(19), { position: 19, mayCommitBack: true }],
  "a loop that is left puts its record back": [
    {},
    leaveAt(15),
    { position: 15, positionEpoch: -1 },
  ],
  "a committed record is not put back": [{}, leaveAt(5), { position: 10 }],
  "a committed record is put back after a seek back": [
    { mayCommitBack: true },
    leaveAt(5),
    { position: 5 },
  ],
  "a record from before a seek is not put back": [{ seeks: 1 }, leaveAt(15), UNMOVED],
  "a record is not put back twice": [{}, leaveAt(20), UNMOVED],
  "a record of a revoked partition is not put back": [{ isGone: true }, leaveAt(15), UNMOVED],
  "the records of an aborted transaction are read again": [
    {},
    readAgain(15, true),
    { position: 15, wanted: undefined },
  ],
  "an aborted transaction never moves the position forward": [{}, readAgain(25, true), UNMOVED],
  "after a transaction with an unknown outcome the group's offset decides": [
    {},
    readAgain(15, false),
    { wanted: { kind: "start" }, startsWithoutCommit: { offset: 15 } },
  ],
};

for (const [name, [before, move, after]] of Object.entries(moves)) {
  test(name, () =>
    MemberScene.run("manual", (scene) => {
      const partition = scene.own(0, before);
      move(scene.core, partition);
      assert.partialDeepStrictEqual(fieldsOf(partition), after);
    }),
  );
}

test("the late removal of an old assignment leaves the new one", () =>
  MemberScene.run("processed", (scene) => {
    const [old, current] = [scene.own(0, { uncommittedFrom: 10 }), scene.own(0)];
    scene.core.remove([old]);
    scene.core.add([FIRST]);
    assert.equal(scene.core.find("t", 0), current);
    assert.equal(scene.core.lost.size, 0);
  }));

testConsumer(
  "a member that reads until the end keeps waiting for unread partitions",
  async (scene) => {
    await scene.pass(5000);
    const consumer = scene.consume({ group: "g", until: "end" });
    await consumer.ready();
    await scene.member.revoke([FIRST, SECOND], "rebalance");
    assert.deepEqual([await polled(consumer, 1, 60_000), scene.nowMs], ["", 65_000]);
    assert.deepEqual(
      [await polled(scene.consume({ until: "end" }, /none/), 1, 60_000), scene.nowMs],
      ["", 65_000],
    );
  },
);

testConsumer("a seek before the start is known still stops at the end", async (scene) => {
  const consumer = scene.consume({ group: "g", until: "end" });
  await consumer.ready();
  await scene.member.revoke([FIRST], "rebalance");
  void scene.member.assign([FIRST]);
  consumer.seek(FIRST, 4);
  assert.equal(await polled(consumer), "45");
  scene.append(0, "6");
  consumer.seek(FIRST, 5);
  assert.equal(await polled(consumer), "5");
});

testConsumer(
  "a re-created topic is read once from its start, and paused partitions stay paused",
  async (scene) => {
    const consumer = scene.consume({ from: "latest", metadataMaxAgeMs: 100 });
    await consumer.ready();
    consumer.pause([SECOND]);
    const former = scene.model.topics.get("t")!;
    scene.model.addTopic("t", 2)[0]!.append(["new"]);
    assert.deepEqual([await polled(consumer, 1, 2000), consumer.paused], ["new", [SECOND]]);
    consumer.pause();
    // A broker that lags behind still describes the former topic.
    scene.model.topics.set("t", former);
    await scene.pass(1000);
    assert.deepEqual(scene.logged(/created again/), [FIRST, SECOND]);
  },
);

testConsumer(
  "a broker that reports an older topic for a while does not stall the consumer",
  async (scene) => {
    const consumer = scene.consume({ from: "latest", metadataMaxAgeMs: 100 });
    await consumer.ready();
    const current = scene.model.topics.get("t")!;
    scene.model.addTopic("t", 2);
    await scene.pass(1000);
    scene.model.topics.set("t", current);
    assert.equal(await polled(consumer, 1, 5000), "0");
  },
);

testConsumer("a re-created topic is an error for a consumer of exact offsets", async (scene) => {
  const consumer = scene.consume({ from: { offset: 0 }, metadataMaxAgeMs: 100 });
  await polled(consumer, 1);
  scene.model.addTopic("t", 2);
  await scene.pass(1000);
  await assert.rejects(polled(consumer), {
    code: "INCONSISTENT_TOPIC_ID",
    message: /created again/,
    retriable: false,
    context: FIRST,
  });
});

testConsumer(
  "a deleted topic is an error by name, is dropped by a pattern, and is left to a group",
  async (scene) => {
    scene.model.addTopic("u", 1);
    const from = "latest";
    const [named, matching, member] = [
      scene.consume({ from }),
      scene.consume({ from }, /./),
      scene.consume({ from, group: "g" }),
    ];
    for (const consumer of [named, matching, member]) await consumer.ready();
    scene.model.topics.delete("t");
    await assert.rejects(polled(named, 1, 120_000), {
      message: /topic t is gone/,
      retriable: false,
      context: { topic: "t" },
    });
    assert.equal(await polled(member, 1, 5000), "");
    assert.deepEqual(matching.assignment, [{ topic: "u", partition: 0 }]);
  },
);

testConsumer(
  "seeks to the ends respect open transactions, and skip revoked partitions",
  async (scene) => {
    scene.model.log("t").append(["open"], { producerId: 7 });
    const consumer = scene.consume({ group: "g" });
    assert.deepEqual(await consumer.seekToEnd([FIRST]), [{ ...FIRST, offset: 6 }]);
    assert.equal(consumer.position(FIRST), 6);
    scene.model.faults.offsets = () => void scene.member.revoke([SECOND], "lost");
    assert.deepEqual(await consumer.seekToBeginning(), [{ ...FIRST, offset: 0 }]);
  },
);

testConsumer(
  "a seek to a time goes to the end of partitions without such a record",
  async (scene) => {
    const consumer = scene.consume();
    await consumer.ready();
    scene.model.brokers.get(1)!.serve(listOffsetsRequest, listOffsetsResponse, ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          offset: timestamp === 5 ? [0, -1][partitionIndex]! : 9,
        })),
      })),
    }));
    assert.deepEqual(await consumer.seekToTime(new Date(5)), [
      { ...FIRST, offset: 0 },
      { ...SECOND, offset: 9 },
    ]);
  },
);
