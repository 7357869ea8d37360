import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type { LogConfig } from "../../config/log-config.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import type { BatchOptions } from "../../records/build.ts";
import { SimWorld, type SimHost } from "../../simulator/sim-platform.ts";
import { batchOf, logConfig, openManager, TOPIC_ID } from "../../storage/storage.fixture.ts";
import { Partition, type LeaderAppend, type PartitionState } from "./partition.ts";
import { ACKS_ALL, ACKS_LEADER, type Acks } from "./waiting-appends.ts";

const NODE = 1;
const place = { topic: "orders", partition: 0 };
const alone: PartitionState = {
  leader: NODE,
  leaderEpoch: 0,
  partitionEpoch: 0,
  isr: [NODE],
  replicas: [NODE],
};
const replicated: PartitionState = { ...alone, isr: [NODE, 2, 3], replicas: [NODE, 2, 3] };
const TIMEOUT_MS = 1000;

/** A partition that node 1 leads, in a simulated world. */
class Setting {
  readonly world = new SimWorld({ seed: 1 });
  readonly host: SimHost = this.world.host("broker");
  readonly partition: Partition;

  constructor(t: TestContext, config: Partial<LogConfig>, state = alone) {
    const { platform } = this.host.start();
    const logs = openManager(t, "/data", { platform });
    const log = logs.createLog(place, { topicId: TOPIC_ID, config: logConfig(config) });
    const { clock } = this.world;
    this.partition = new Partition({
      ...place,
      topicId: TOPIC_ID,
      log,
      nodeId: NODE,
      state,
      clock,
    });
    this.partition.startLeading();
  }

  append(acks: Acks, batch: BatchOptions = {}): LeaderAppend {
    const options = { origin: "client", nowMs: 0, acks, timeoutMs: TIMEOUT_MS } as const;
    const result = this.partition.appendAsLeader(batchOf(1, batch), options);
    assert.ok(result.errorCode === ErrorCode.NONE, errorName(result.errorCode));
    return result;
  }

  /** Appends a record; resolves with its offset when it is acknowledged. */
  async produce(batch: BatchOptions = {}): Promise<number> {
    const { acknowledged, lastOffset } = this.append(ACKS_ALL, batch);
    const errorCode = (await acknowledged) ?? ErrorCode.NONE;
    if (errorCode !== ErrorCode.NONE) throw new Error(errorName(errorCode));
    return lastOffset;
  }

  /** What the producer of an append is answered by now. */
  async answerOf({ acknowledged }: LeaderAppend): Promise<string> {
    if (acknowledged === undefined) return "NONE";
    let answer = "waits";
    void acknowledged.then((errorCode) => (answer = errorName(errorCode)));
    await this.world.clock.advance(0);
    return answer;
  }
}

test("a record that is acknowledged can be read at once, whatever flush.messages is", async (t) => {
  for (const flushMessages of [1, 2, 3, 5, 1000]) {
    const setting = new Setting(t, { flushMessages });
    const { partition, world } = setting;
    let acknowledged = 0;
    const producers = Array.from({ length: 4 }, async (_, producer) => {
      for (let i = 0; i < 25; i++) {
        const offset = await setting.produce();
        acknowledged++;
        assert.ok(partition.highWatermark > offset, `flush.messages=${flushMessages}: ${offset}`);
        const pauseMs = (producer * 7 + i * 3) % 5;
        await new Promise<void>((go) => void world.clock.setTimer(pauseMs, go));
      }
    });
    await world.clock.wait(Promise.all(producers));
    assert.equal(acknowledged, 100);
    assert.equal(partition.highWatermark, 100);
  }
});

test("a repeated batch is acknowledged when it can be read, as the first one is", async (t) => {
  const setting = new Setting(t, { flushMessages: 1 });
  const produce = async (): Promise<void> => {
    assert.equal(await setting.produce({ producerId: 7, producerEpoch: 0, baseSequence: 0 }), 0);
    assert.equal(setting.partition.highWatermark, 1);
  };
  await setting.world.clock.wait(Promise.all([produce(), produce()]));
});

test("records whose flush was refused can be read when a later one succeeds", async (t) => {
  const setting = new Setting(t, { flushMessages: 3 });
  const { partition, world, host } = setting;
  await world.clock.wait(Promise.all([setting.produce(), setting.produce()]));
  partition.log.assignLeaderEpoch(1);
  host.disk.faults.plan({ operation: "write", path: "leader-epoch", kind: "full" });
  await assert.rejects(world.clock.wait(setting.produce()), /KAFKA_STORAGE_ERROR/);
  assert.equal(partition.highWatermark, 2);
  assert.equal(await world.clock.wait(setting.produce()), 3);
  assert.equal(partition.highWatermark, 4);
});

test("a flush that was refused is repeated without another append, until there is space", async (t) => {
  const setting = new Setting(t, { flushMessages: 1 });
  const { partition, world, host } = setting;
  await world.clock.wait(setting.produce());
  partition.log.assignLeaderEpoch(1);
  host.disk.faults.plan({ operation: "write", path: "leader-epoch", kind: "full", times: 3 });
  await assert.rejects(world.clock.wait(setting.produce()), /KAFKA_STORAGE_ERROR/);
  await world.clock.advance(1500);
  assert.equal(partition.highWatermark, 1);
  await world.clock.advance(2000);
  assert.equal(partition.highWatermark, 2);
});

test("acks=all waits until every in-sync follower has the record, acks=1 does not", async (t) => {
  const setting = new Setting(t, {}, replicated);
  const { partition } = setting;
  assert.equal(setting.append(ACKS_LEADER).acknowledged, undefined);
  const append = setting.append(ACKS_ALL);
  partition.followerFetched(2, 2);
  assert.equal(partition.highWatermark, 0);
  partition.followerFetched(3, 1);
  assert.equal(partition.highWatermark, 1);
  assert.equal(await setting.answerOf(append), "waits");
  partition.followerFetched(3, 2);
  assert.equal(partition.highWatermark, 2);
  assert.equal(await setting.answerOf(append), "NONE");
});

test("acks=all waits for the leader's own flush too", async (t) => {
  const setting = new Setting(t, { flushMessages: 1 }, replicated);
  const { partition, world } = setting;
  const append = setting.append(ACKS_ALL);
  for (const follower of [2, 3]) partition.followerFetched(follower, 1);
  assert.equal(partition.highWatermark, 0);
  assert.equal(await world.clock.wait(append.acknowledged!), ErrorCode.NONE);
  assert.equal(partition.highWatermark, 1);
});

test("a follower that leaves the in-sync replicas is not waited for", async (t) => {
  const setting = new Setting(t, { minInsyncReplicas: 2 }, replicated);
  const { partition } = setting;
  const append = setting.append(ACKS_ALL);
  partition.followerFetched(2, 1);
  partition.update({ ...replicated, isr: [NODE, 2], partitionEpoch: 1 });
  assert.equal(partition.highWatermark, 1);
  assert.equal(await setting.answerOf(append), "NONE");
});

test("with fewer in sync than min.insync.replicas nothing is committed, and acks=all is refused", async (t) => {
  const setting = new Setting(t, { minInsyncReplicas: 2 }, replicated);
  const { partition } = setting;
  const before = setting.append(ACKS_ALL);
  partition.update({ ...replicated, isr: [NODE], partitionEpoch: 1 });
  const options = { origin: "client", nowMs: 0, acks: ACKS_ALL } as const;
  const refused = partition.appendAsLeader(batchOf(1), options);
  assert.equal(errorName(refused.errorCode), "NOT_ENOUGH_REPLICAS");
  assert.equal(partition.log.logEndOffset, 1);
  assert.equal(setting.append(ACKS_LEADER).acknowledged, undefined);
  assert.equal(partition.highWatermark, 0);
  assert.equal(await setting.answerOf(before), "waits");
  partition.followerFetched(2, 2);
  partition.update({ ...replicated, isr: [NODE, 2], partitionEpoch: 2 });
  assert.equal(partition.highWatermark, 2);
  assert.equal(await setting.answerOf(before), "NONE");
});

test("a topic with fewer replicas than min.insync.replicas needs all of them", (t) => {
  const setting = new Setting(t, { minInsyncReplicas: 3 });
  assert.equal(setting.append(ACKS_ALL).acknowledged, undefined);
});

test("an append that followers do not fetch in time is answered with REQUEST_TIMED_OUT", async (t) => {
  const setting = new Setting(t, {}, replicated);
  const append = setting.append(ACKS_ALL);
  await setting.world.clock.advance(TIMEOUT_MS - 1);
  assert.equal(await setting.answerOf(append), "waits");
  await setting.world.clock.advance(1);
  assert.equal(await setting.answerOf(append), "REQUEST_TIMED_OUT");
});

test("appends that wait for followers are refused when another broker leads, or the broker stops", async (t) => {
  const moved = new Setting(t, {}, replicated);
  const closed = new Setting(t, {}, replicated);
  const appends = [moved.append(ACKS_ALL), closed.append(ACKS_ALL)] as const;
  moved.partition.update({ ...replicated, leader: 2, leaderEpoch: 1 });
  closed.partition.endWaits();
  assert.equal(await moved.answerOf(appends[0]), "NOT_LEADER_OR_FOLLOWER");
  assert.equal(await closed.answerOf(appends[1]), "NOT_LEADER_OR_FOLLOWER");
});

test("an append with too few in-sync replicas is refused when the leader resigns", async (t) => {
  const setting = new Setting(t, { minInsyncReplicas: 2 }, replicated);
  const append = setting.append(ACKS_ALL);
  setting.partition.update({ ...replicated, isr: [NODE], partitionEpoch: 1 });
  setting.partition.update({
    ...replicated,
    isr: [2],
    leader: 2,
    leaderEpoch: 1,
    partitionEpoch: 2,
  });
  assert.equal(await setting.answerOf(append), "NOT_LEADER_OR_FOLLOWER");
});

test("the only replica acknowledges what it has flushed, although it leads no more", async (t) => {
  const setting = new Setting(t, { flushMessages: 1 });
  const append = setting.append(ACKS_ALL);
  setting.partition.update({ ...alone, leader: -1, leaderEpoch: 1 });
  assert.equal(await setting.world.clock.wait(append.acknowledged!), ErrorCode.NONE);
});

test("a new leader epoch knows nothing of its followers until they fetch", (t) => {
  const setting = new Setting(t, {}, replicated);
  const { partition } = setting;
  for (const follower of [2, 3]) partition.followerFetched(follower, 5);
  partition.update({ ...replicated, leaderEpoch: 1 });
  setting.append(ACKS_LEADER);
  assert.equal(partition.highWatermark, 0);
});
