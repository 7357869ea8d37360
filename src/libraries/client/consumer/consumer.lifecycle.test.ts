import assert from "node:assert/strict";
import { clientError } from "../errors/errors.ts";
import {
  FIRST,
  IDLE_MS,
  polled,
  SECOND,
  testConsumer,
  type ConsumerScene,
} from "./consumer-scene.fixture.ts";
import type { Consumer } from "./consumer.ts";

const MANUAL = { group: "g", commit: "manual" } as const;
const CLOSED = { code: "CLOSED", message: /the consumer was closed/ };

/** Leaves a loop at offset 2, and waits until the consumer is idle. */
async function becomeIdle(scene: ConsumerScene, consumer: Consumer): Promise<void> {
  for await (const { offset } of consumer) if (offset === 2) break;
  await scene.pass(IDLE_MS);
}

testConsumer(
  "a member joins with its options, and offers other assignors only by default",
  async (scene) => {
    await scene.consume({ group: "g" }).ready();
    assert.partialDeepStrictEqual(scene.member.options, {
      rack: undefined,
      assignors: ["cooperative-sticky"],
      otherAssignors: ["range", "roundrobin", "sticky"],
    });
    const chosen = { group: "g", rack: "east", instanceId: "i", assignors: ["range"] } as const;
    const consumer = scene.consume(chosen);
    assert.deepEqual(consumer.groupMetadata(), {
      group: "g",
      memberId: "",
      generationId: -1,
      instanceId: "i",
    });
    await consumer.ready();
    assert.partialDeepStrictEqual(scene.member.options, { ...chosen, otherAssignors: undefined });
    assert.equal(consumer.groupMetadata(), scene.member.metadata);
  },
);

testConsumer("a consumer without a group refuses everything that needs one", async (scene) => {
  const consumer = scene.consume();
  const refusal = { code: "INVALID_ARGUMENT", message: /without a group/ };
  await assert.rejects(consumer.commit(), refusal);
  assert.throws(() => consumer.groupMetadata(), refusal);
  assert.throws(() => consumer.positionsToCommit(), refusal);
});

testConsumer(
  "a partition that is not assigned is refused with the fitting remedy",
  async (scene) => {
    const consumer = scene.consume({ group: "g" });
    const other = { topic: "t", partition: 7 };
    const refuses = (remedy: RegExp): void =>
      assert.throws(() => consumer.position(other), {
        code: "INVALID_ARGUMENT",
        message: /does not read t-7/,
        context: other,
        remedy,
      });
    refuses(/ready\(\)/);
    await consumer.ready();
    refuses(/another member/);
    await becomeIdle(scene, consumer);
    refuses(/another member/);
  },
);

testConsumer("lag and position are unknown until a broker has answered", async (scene) => {
  const consumer = scene.consume(MANUAL);
  await polled(consumer, 2);
  await scene.member.revoke([SECOND], "rebalance");
  void scene.member.assign([SECOND]);
  assert.deepEqual([consumer.position(FIRST), consumer.position(SECOND)], [2, undefined]);
  assert.deepEqual(consumer.lag(), {
    current: undefined,
    total: 4,
    partitions: [{ ...FIRST, position: 2, end: 6, lag: 4 }],
  });
  const { id: topicId } = scene.model.topics.get("t")!;
  await consumer.commit();
  assert.deepEqual(scene.member.commits.at(-1), [{ ...FIRST, topicId, offset: 2, leaderEpoch: 0 }]);
  consumer.seek(FIRST, 6);
  assert.equal(consumer.atEnd, false);
});

testConsumer(
  "a consumer is at the end when it has read all partitions, empty ones too",
  async (scene) => {
    const consumer = scene.consume();
    await polled(consumer, 5);
    assert.deepEqual([consumer.atEnd, consumer.lag().partitions.length], [false, 2]);
    await polled(consumer);
    assert.equal(consumer.atEnd, true);
  },
);

testConsumer("pause and resume apply to the named partitions, or to all", async (scene) => {
  scene.append(1, "x");
  const consumer = scene.consume();
  await polled(consumer, 1);
  consumer.pause([FIRST]);
  assert.deepEqual([consumer.paused, await polled(consumer)], [[FIRST], "x"]);
  consumer.pause();
  assert.deepEqual(consumer.paused, [FIRST, SECOND]);
  consumer.resume();
  assert.equal(await polled(consumer), "12345");
});

testConsumer(
  "an idle member leaves, and returns with the seeks and pauses made meanwhile",
  async (scene) => {
    const consumer = scene.consume({ group: "g" });
    await becomeIdle(scene, consumer);
    assert.deepEqual(
      [scene.member.hasLeft, scene.committed, scene.kept.size, consumer.bufferedBytes],
      [true, 2, 0, 0],
    );
    assert.match(
      JSON.stringify(scene.logged(/left its group/)),
      /"group":"g","remedy":"Close consumers/,
    );
    assert.equal(consumer.groupMetadata().memberId, "");
    consumer.seek(FIRST, 4);
    consumer.pause();
    consumer.resume([FIRST]);
    assert.deepEqual(
      [await polled(consumer), consumer.paused, scene.kept.size],
      ["45", [SECOND], 1],
    );
    assert.equal(scene.memberships.made.length, 2);
  },
);

testConsumer("an idle member joins again for a commit, and then leaves again", async (scene) => {
  const consumer = scene.consume(MANUAL);
  await becomeIdle(scene, consumer);
  await consumer.commit();
  assert.deepEqual([scene.committed, scene.member.hasLeft], [2, false]);
  await scene.pass(IDLE_MS);
  assert.equal(scene.member.hasLeft, true);
});

for (const call of ["ready", "poll"] as const) {
  testConsumer(`${call}() soon after a loop keeps the membership`, async (scene) => {
    const consumer = scene.consume({ group: "g" });
    for await (const { offset } of consumer) if (offset === 2) break;
    await consumer[call](0);
    await scene.pass(IDLE_MS);
    assert.deepEqual([scene.member.hasLeft, scene.memberships.made.length], [false, 1]);
  });
}

testConsumer(
  "a loop that starts while the member is leaving waits, joins again and reads",
  async (scene) => {
    const consumer = scene.consume({ group: "g" });
    await consumer.ready();
    const leave = scene.member.leave.bind(scene.member);
    scene.member.leave = () => scene.pass(100).then(leave);
    await becomeIdle(scene, consumer);
    assert.equal(await polled(consumer, 100, 1000), "2345");
    assert.deepEqual(
      scene.memberships.made.map(({ hasLeft }) => hasLeft),
      [true, false],
    );
  },
);

testConsumer("after a fatal error of the group, the next loop joins again", async (scene) => {
  const consumer = scene.consume({ group: "g", from: "latest" });
  await consumer.ready();
  scene.member.listener.onFailed(clientError("CLOSED", "fenced"));
  await assert.rejects(polled(consumer), /fenced/);
  await polled(consumer);
  assert.equal(scene.memberships.made.length, 2);
});

testConsumer(
  "a transaction cannot commit records of a partition that was taken away",
  async (scene) => {
    scene.append(1, "x");
    const consumer = scene.consume(MANUAL);
    await polled(consumer);
    await scene.member.revoke([FIRST, SECOND], "lost");
    assert.throws(() => consumer.positionsToCommit(), {
      code: "TRANSACTION_ABORTED",
      message: /took t-0, t-1 away/,
      retriable: false,
    });
    assert.deepEqual(consumer.positionsToCommit(), []);
    assert.throws(() => scene.consume({ group: "g" }).positionsToCommit(), {
      code: "INVALID_ARGUMENT",
      message: /outside of it/,
      remedy: /manual/,
    });
  },
);

testConsumer(
  "the loss of a partition whose records a transaction has committed is harmless",
  async (scene) => {
    const consumer = scene.consume(MANUAL);
    consumer.committed(consumer.positionsToCommit(await consumer.poll(10)));
    await scene.member.revoke([FIRST, SECOND], "lost");
    assert.deepEqual(consumer.positionsToCommit(), []);
  },
);

testConsumer("a consumer whose last commit fails is closed all the same", async (scene) => {
  const consumer = scene.consume({ group: "g" });
  await Promise.all([polled(consumer), polled(consumer)]);
  await assert.rejects(consumer.close({ drainMs: -1 }), { code: "INVALID_ARGUMENT" });
  assert.equal(consumer.isClosed, false);
  scene.member.refusals.push(new Error("refused"));
  const rebalances = consumer.rebalances();
  await assert.rejects(consumer[Symbol.asyncDispose](), /refused/);
  assert.deepEqual(
    [consumer.isClosed, scene.member.hasLeft, consumer.assignment],
    [true, true, []],
  );
  for await (const rebalance of rebalances) assert.equal(rebalance.kind, "revoked");
  await assert.rejects(consumer.poll(0), CLOSED);
  await assert.rejects(consumer.ready(), CLOSED);
  await assert.rejects(consumer.commit(), { ...CLOSED, remedy: /drainMs/ });
});

testConsumer(
  "a consumer that is closed or aborted before its first loop never joins",
  async (scene) => {
    const closed = scene.consume({ group: "g" });
    await closed.close();
    for (const consumer of [closed, scene.consume({ group: "g", signal: AbortSignal.abort() })]) {
      assert.equal(consumer.isAtWork, false);
      await consumer.forEach(() => assert.fail("there must be no record"));
      assert.deepEqual([consumer.isClosed, scene.memberships.made], [true, []]);
    }
  },
);

testConsumer(
  "closing during the start ends a loop without an error, and ready() with one",
  async (scene) => {
    const consumer = scene.consume({}, "missing");
    const [next, ready] = [consumer.batches().next(), assert.rejects(consumer.ready(), CLOSED)];
    await scene.pass();
    await consumer.close();
    assert.equal((await next).done, true);
    await ready;
  },
);
