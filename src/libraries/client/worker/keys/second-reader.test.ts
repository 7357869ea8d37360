/** The records of a waiting key come from the log again: each once, and only those that the group's reader has passed. */
import assert from "node:assert/strict";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { FIRST, testConsumer, type ConsumerScene } from "../../consumer/consumer-scene.fixture.ts";
import type { TopicsToRead } from "../../reading/topic-selection.ts";
import { topic } from "../../topics/topic.ts";
import { appendKeys, setKeys, type Changes, type HeldWork } from "../group/held-work.fixture.ts";
import { takeOver, waiting } from "./take-over.fixture.ts";

/** The call for the offset 0 is running, and the five other records of its key are only in the log. */
function catchUp(scene: ConsumerScene, options: Changes = {}): Promise<HeldWork> {
  setKeys(scene, "aaaaaa");
  return takeOver(scene, { to: 6, keys: [waiting("a", 0, 5_000)] }, options);
}

/** The topic, with a codec that needs until the call of `decoded` for this value. */
function slowlyDecoded(value: string): { source: TopicsToRead; decoded: () => void } {
  const { promise, resolve } = Promise.withResolvers<string>();
  const decode = (bytes: Uint8Array) => (String(bytes) === value ? promise : String(bytes));
  const encode = (text: string) => Buffer.from(text);
  const source = topic("t", { value: { name: "text", encode, decode } });
  return { source, decoded: () => resolve(value) };
}

testConsumer("a record that the group's reader has not reached runs once", async (scene) => {
  setKeys(scene, "abbcda");
  const work = await takeOver(scene, { to: 3, keys: [waiting("a", 0)] }, { maxAtWork: 2 });
  await work.finish(2);
  assert.equal(work.started, "340");
  await work.finish(0, 1, 3);
  assert.deepEqual([work.started, await work.commit()], ["3405", 6]);
});

testConsumer("a waiting key passes the offsets of an aborted transaction", async (scene) => {
  scene.model.log("t").append(["x"], { producerId: 1 });
  scene.model.log("t").endTransaction(1, "aborted");
  const work = await takeOver(scene, { to: 8, keys: [waiting("a", 6)] });
  assert.deepEqual([work.started, await work.commit()], ["", 8]);
});

for (const until of [undefined, "end"] as const) {
  testConsumer(
    `a waiting key does not continue in the middle of a re-created topic (until ${until})`,
    async (scene) => {
      const work = await catchUp(scene, { until });
      scene.model.addTopic("t", 2);
      appendKeys(scene, 0, "aaaaaa");
      await scene.cluster.metadataOf(["t"]);
      await work.finish(0);
      await scene.pass(5_000);
      assert.equal(work.started, "00");
    },
  );
}

testConsumer(
  "an error that keeps the waiting records from being read ends the worker",
  async (scene) => {
    const work = await catchUp(scene, { until: "end" });
    scene.model.faults.partition = () => ErrorCode.TOPIC_AUTHORIZATION_FAILED;
    await work.finish(0);
    assert.match(String(await work.ended), /TOPIC_AUTHORIZATION_FAILED/);
    assert.deepEqual([work.started, scene.committed], ["0", 1]);
  },
);

testConsumer(
  "a waiting key outlasts an offset that is out of range only briefly",
  async (scene) => {
    const work = await catchUp(scene, { until: "end" });
    scene.model.faults.partition = () => ErrorCode.OFFSET_OUT_OF_RANGE;
    scene.model.log("t").logStartOffset = 1;
    await work.finish(0);
    await scene.pass(500);
    scene.model.faults = {};
    await scene.pass(2_000);
    await work.finish(1, 2, 3, 4, 5);
    assert.deepEqual([await work.ended, work.started], [undefined, "012345"]);
  },
);

testConsumer("a lost partition is not read again, and its next owner catches up", async (scene) => {
  const work = await catchUp(scene, { fetchWaitMs: 10_000 });
  scene.model.faults.partition = () => ErrorCode.NOT_LEADER_OR_FOLLOWER;
  await work.finish(0);
  await work.commit();
  await scene.member.revoke([FIRST], "lost");
  scene.model.faults = {};
  await scene.pass(2_000);
  assert.equal(work.started, "0");
  await scene.member.assign([FIRST]);
  await scene.pass(2_000);
  assert.equal(work.started, "01");
});

testConsumer(
  "a key that recovers while another one's record is decoded skips nothing",
  async (scene) => {
    setKeys(scene, "ababab");
    const { source, decoded } = slowlyDecoded("4");
    const keys = [waiting("a", 0, 5_000), waiting("b", 1, 5_000)];
    const work = await takeOver(scene, { to: 6, keys }, { source });
    for (const call of [0, 1]) {
      await work.finish(call);
      await scene.pass(100);
    }
    decoded();
    await scene.pass(1_000);
    await work.finish(2, 3, 4, 5);
    assert.deepEqual([work.started, await work.commit()], ["012345", 6]);
  },
);

testConsumer("the new records of a failing key that is aside stay in the log", async (scene) => {
  setKeys(scene, "bbbbba");
  const work = await takeOver(scene, { to: 6, keys: [waiting("a", 5, 5_000)] });
  appendKeys(scene, 0, "aa");
  await scene.pass(1_100);
  scene.model.log("t").logStartOffset = 8;
  await work.finish(0);
  assert.match(String(await work.ended), /offset/);
  assert.equal(work.started, "5");
});

testConsumer("records that were read again before a truncation get no call", async (scene) => {
  setKeys(scene, "bbbbba");
  for (const keys of ["a", "aa"]) appendKeys(scene, 0, keys);
  const { source, decoded } = slowlyDecoded("6");
  const note = { to: 9, keys: [waiting("a", 5, 5_000)] };
  const work = await takeOver(scene, note, { source, onOutOfRange: "latest" });
  appendKeys(scene, 0, "b");
  await scene.pass(1_000);
  await work.finish(1, 0);
  await scene.pass(100);
  // Without a new epoch, the second reader keeps the records that it has fetched.
  const log = scene.model.log("t");
  log.batches.splice(2);
  log.endOffset = 7;
  scene.model.changed();
  await scene.pass(2_000);
  appendKeys(scene, 0, "cd");
  await scene.pass(1_000);
  decoded();
  await scene.pass(1_000);
  await work.finish(2, 3, 4);
  assert.deepEqual([work.started, await work.commit()], ["59786", 9]);
});

testConsumer("a stopped worker leaves no connection of its second reader open", async (scene) => {
  const broker = scene.model.brokers.get(1)!;
  const before = broker.connections.length;
  const work = await catchUp(scene);
  await work.finish(0);
  await scene.pass(100);
  await work.worker.stop({ drainMs: 0 });
  await scene.pass(1_000);
  assert.deepEqual([work.started, broker.connections.length], ["01", before]);
});

testConsumer("a key no longer waits after a truncation has removed its records", async (scene) => {
  appendKeys(scene, 0, "a");
  const { source } = slowlyDecoded("6");
  const note = { to: 7, keys: [waiting("a", 6, 5_000)] };
  const work = await takeOver(scene, note, { source, onOutOfRange: "earliest" });
  appendKeys(scene, 0, "b");
  await scene.pass(1_000);
  await work.finish(0);
  assert.equal(work.worker.status().waitingKeys, 1);
  scene.model.log("t").truncateTo(6, 1);
  scene.model.changed();
  await scene.pass(3_000);
  assert.equal(work.worker.status().waitingKeys, 0);
});
