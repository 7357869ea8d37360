import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogConfig } from "../../config/log-config.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import type { AllowedBatches } from "../../../common/records/batch-rules.ts";
import type { BatchOptions } from "../../../common/records/build.ts";
import { seeded } from "../../raft/quorum.fixture.ts";
import { batchOf } from "../../storage/storage.fixture.ts";
import type { LeaderAppend, Partition, PartitionState } from "./partition.ts";
import { alone, appendRecords, leading, NODE, ReplicaHost } from "./replica-host.fixture.ts";
import { ACKS_ALL, ACKS_LEADER, ACKS_NONE, type Acks } from "./waiting-appends.ts";

const TIMEOUT_MS = 1000;
const ALLOWED: AllowedBatches = { zstd: true, transactional: true };

/** A partition that broker 1 leads, and its producers. */
class Setting {
  readonly host = new ReplicaHost();
  readonly world = this.host.world;
  readonly partition: Partition;

  constructor(config: Partial<LogConfig>, state = alone) {
    this.host.disk.delays = { ...this.host.disk.delays, syncMs: [0.1, 12] };
    this.partition = this.host.replica(state, { config });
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

test("a record that is acknowledged can be read at once, whatever flush.messages is", async () => {
  for (const flushMessages of [1, 2, 3, 5, 1000]) {
    const setting = new Setting({ flushMessages });
    const { partition, world } = setting;
    let acknowledged = 0;
    const producers = Array.from({ length: 4 }, async (_, producer) => {
      for (let i = 0; i < 25; i++) {
        const offset = await setting.produce();
        acknowledged++;
        assert.ok(partition.highWatermark > offset, `flush.messages=${flushMessages}: ${offset}`);
        const pauseMs = (producer * 7 + i * 3) % 5;
        await sleep(world.clock, pauseMs);
      }
    });
    await world.clock.wait(Promise.all(producers));
    assert.equal(acknowledged, 100);
    assert.equal(partition.highWatermark, 100);
  }
});

test("a repeated batch is acknowledged when it can be read, as the first one is", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const produce = async (): Promise<void> => {
    assert.equal(await setting.produce({ producerId: 7, producerEpoch: 0, baseSequence: 0 }), 0);
    assert.equal(setting.partition.highWatermark, 1);
  };
  await setting.world.clock.wait(Promise.all([produce(), produce()]));
});

test("records whose flush was refused can be read when a later one succeeds", async () => {
  const setting = new Setting({ flushMessages: 3 });
  const { partition, world, host } = setting;
  await world.clock.wait(Promise.all([setting.produce(), setting.produce()]));
  partition.log.assignLeaderEpoch(6);
  host.disk.faults.plan({ operation: "write", path: "leader-epoch", kind: "full" });
  await assert.rejects(world.clock.wait(setting.produce()), /KAFKA_STORAGE_ERROR/);
  assert.equal(partition.highWatermark, 2);
  const next = setting.append(ACKS_ALL);
  await world.clock.advance(500);
  assert.deepEqual([await setting.answerOf(next), partition.highWatermark], ["NONE", 4]);
});

test("a flush that was refused is repeated without another append, until there is space", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const { partition, world, host } = setting;
  await world.clock.wait(setting.produce());
  partition.log.assignLeaderEpoch(6);
  host.disk.faults.plan({ operation: "write", path: "leader-epoch", kind: "full", times: 3 });
  await assert.rejects(world.clock.wait(setting.produce()), /KAFKA_STORAGE_ERROR/);
  await world.clock.advance(1500);
  assert.equal(partition.highWatermark, 1);
  await world.clock.advance(2000);
  assert.equal(partition.highWatermark, 2);
});

test("acks=all waits until every in-sync follower has the record, acks=1 does not", async () => {
  const setting = new Setting({}, leading);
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

test("acks=all waits for the leader's own flush too", async () => {
  const setting = new Setting({ flushMessages: 1 }, leading);
  const { partition, world } = setting;
  const append = setting.append(ACKS_ALL);
  for (const follower of [2, 3]) partition.followerFetched(follower, 1);
  assert.equal(partition.highWatermark, 0);
  assert.equal(await world.clock.wait(append.acknowledged!), ErrorCode.NONE);
  assert.equal(partition.highWatermark, 1);
});

test("a follower that leaves the in-sync replicas is not waited for", async () => {
  const setting = new Setting({ minInsyncReplicas: 2 }, leading);
  const { partition } = setting;
  const append = setting.append(ACKS_ALL);
  partition.followerFetched(2, 1);
  partition.update({ ...leading, isr: [NODE, 2], partitionEpoch: 11 });
  assert.equal(partition.highWatermark, 1);
  assert.equal(await setting.answerOf(append), "NONE");
});

test("with fewer in sync than min.insync.replicas nothing is committed, and acks=all is refused", async () => {
  const setting = new Setting({ minInsyncReplicas: 2 }, leading);
  const { partition } = setting;
  const before = setting.append(ACKS_ALL);
  partition.update({ ...leading, isr: [NODE], partitionEpoch: 11 });
  const options = { origin: "client", nowMs: 0, acks: ACKS_ALL } as const;
  const refused = partition.appendAsLeader(batchOf(1), options);
  assert.equal(errorName(refused.errorCode), "NOT_ENOUGH_REPLICAS");
  assert.equal(partition.log.logEndOffset, 1);
  assert.equal(setting.append(ACKS_LEADER).acknowledged, undefined);
  assert.equal(partition.highWatermark, 0);
  assert.equal(await setting.answerOf(before), "waits");
  partition.followerFetched(2, 2);
  partition.update({ ...leading, isr: [NODE, 2], partitionEpoch: 12 });
  assert.equal(partition.highWatermark, 2);
  assert.equal(await setting.answerOf(before), "NONE");
});

test("a topic with fewer replicas than min.insync.replicas needs all of them", () => {
  const setting = new Setting({ minInsyncReplicas: 3 });
  assert.equal(setting.append(ACKS_ALL).acknowledged, undefined);
});

test("an append that followers do not fetch in time is answered with REQUEST_TIMED_OUT", async () => {
  const setting = new Setting({}, leading);
  const append = setting.append(ACKS_ALL);
  await setting.world.clock.advance(TIMEOUT_MS - 1);
  assert.equal(await setting.answerOf(append), "waits");
  await setting.world.clock.advance(1);
  assert.equal(await setting.answerOf(append), "REQUEST_TIMED_OUT");
});

test("appends that wait for followers are refused when another broker leads, or the broker stops", async () => {
  const moved = new Setting({}, leading);
  const closed = new Setting({}, leading);
  const appends = [moved.append(ACKS_ALL), closed.append(ACKS_ALL)] as const;
  moved.partition.update({ ...leading, leader: 2, leaderEpoch: 6 });
  closed.partition.endWaits();
  assert.equal(await moved.answerOf(appends[0]), "NOT_LEADER_OR_FOLLOWER");
  assert.equal(await closed.answerOf(appends[1]), "NOT_LEADER_OR_FOLLOWER");
});

test("an append with too few in-sync replicas is refused when the leader resigns", async () => {
  const setting = new Setting({ minInsyncReplicas: 2 }, leading);
  const append = setting.append(ACKS_ALL);
  setting.partition.update({ ...leading, isr: [NODE], partitionEpoch: 11 });
  setting.partition.update({
    ...leading,
    isr: [2],
    leader: 2,
    leaderEpoch: 6,
    partitionEpoch: 12,
  });
  assert.equal(await setting.answerOf(append), "NOT_LEADER_OR_FOLLOWER");
});

test("the only replica acknowledges what it has flushed, although it leads no more", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const append = setting.append(ACKS_ALL);
  setting.partition.update({ ...alone, leader: -1, leaderEpoch: 6 });
  assert.equal(await setting.world.clock.wait(append.acknowledged!), ErrorCode.NONE);
});

test("a new leader epoch knows nothing of its followers until they fetch", () => {
  const setting = new Setting({}, leading);
  const { partition } = setting;
  for (const follower of [2, 3]) partition.followerFetched(follower, 5);
  partition.update({ ...leading, leaderEpoch: 6 });
  setting.append(ACKS_LEADER);
  assert.equal(partition.highWatermark, 0);
});

for (const [behaviour, state, flushMessages, acks, answer] of [
  ["acks=0 waits for no flush", alone, 1, ACKS_NONE, "at once"],
  ["acks=0 waits for no follower", leading, 100, ACKS_NONE, "at once"],
  ["acks=1 waits for no follower", leading, 100, ACKS_LEADER, "at once"],
  ["acks=1 waits for a slow flush without a limit", leading, 1, ACKS_LEADER, "NONE"],
  ["acks=all on the only replica waits for nothing", alone, 100, ACKS_ALL, "at once"],
  [
    "acks=all on the only replica waits for a slow flush without a limit",
    alone,
    1,
    ACKS_ALL,
    "NONE",
  ],
  ["acks=all with followers waits up to its timeout", leading, 1, ACKS_ALL, "REQUEST_TIMED_OUT"],
] as const) {
  test(behaviour, async () => {
    const setting = new Setting({ flushMessages }, state);
    const { disk, clock } = setting.host;
    disk.delays = { ...disk.delays, syncMs: [2 * TIMEOUT_MS, 2 * TIMEOUT_MS] };
    const { acknowledged } = setting.append(acks);
    const got = acknowledged === undefined ? "at once" : errorName(await clock.wait(acknowledged));
    assert.equal(got, answer);
  });
}

for (const [isr, replicas, minInsyncReplicas, acks, answer] of [
  [[1], [1, 2, 3], 2, ACKS_ALL, "NOT_ENOUGH_REPLICAS"],
  [[1], [1, 2, 3], 2, ACKS_LEADER, "NONE"],
  [[1], [1, 2, 3], 2, ACKS_NONE, "NONE"],
  [[1, 2], [1, 2, 3], 2, ACKS_ALL, "NONE"],
  [[1, 2], [1, 2, 3], 3, ACKS_ALL, "NOT_ENOUGH_REPLICAS"],
  [[1, 2], [1, 2], 3, ACKS_ALL, "NONE"],
  [[1], [1, 2], 3, ACKS_ALL, "NOT_ENOUGH_REPLICAS"],
] as const) {
  const state = `${isr.length} of ${replicas.length} replicas in sync, min.insync.replicas=${minInsyncReplicas}`;
  test(`${state}, acks=${acks}: the check and the append answer ${answer}`, () => {
    const { partition } = new Setting({ minInsyncReplicas }, { ...leading, isr, replicas });
    const checked = partition.checkBatch(batchOf(1), 0, acks, ALLOWED);
    const appended = partition.appendAsLeader(batchOf(1), { origin: "client", nowMs: 0, acks });
    assert.equal(errorName(appended.errorCode), answer);
    assert.equal(partition.log.logEndOffset, answer === "NONE" ? 1 : 0);
    if (appended.errorCode === ErrorCode.NONE) {
      assert.deepEqual(checked, partition.log.checkBatch(batchOf(1), 0, ALLOWED));
      return;
    }
    assert.deepEqual(checked, appended);
    const message = `${isr.length} in-sync replicas, and min.insync.replicas is ${minInsyncReplicas}`;
    assert.equal(appended.message, message);
  });
}

test("a batch that the log refuses gets that error, and wakes no follower", () => {
  const { partition } = new Setting({ maxMessageBytes: 100 }, leading);
  partition.followerFetches.addWaiting({ grown: () => assert.fail("a follower was woken") });
  const options = { origin: "client", nowMs: 0, acks: ACKS_ALL } as const;
  const result = partition.appendAsLeader(batchOf(1, { valueBytes: 200 }), options);
  assert.equal(errorName(result.errorCode), "MESSAGE_TOO_LARGE");
  assert.equal("acknowledged" in result, false);
});

test("an append to a follower is a broken invariant", () => {
  const setting = new Setting({}, { ...leading, leader: 2 });
  const message = 'a broker must lead a partition to append as its leader {"topic":"orders"}';
  assert.throws(() => setting.append(ACKS_LEADER), { message });
});

test("appends that wait for followers go on waiting when the same leader begins a new epoch", async () => {
  const setting = new Setting({}, leading);
  const append = setting.append(ACKS_ALL);
  setting.partition.update({ ...leading, leaderEpoch: 6, partitionEpoch: 11 });
  assert.equal(await setting.answerOf(append), "waits");
  for (const follower of [2, 3]) setting.partition.followerFetched(follower, 1);
  assert.equal(await setting.answerOf(append), "NONE");
});

test("a former leader commits nothing, and acknowledges acks=1 after its flush", async () => {
  const setting = new Setting({ flushMessages: 1 }, leading);
  const { partition, world } = setting;
  const append = setting.append(ACKS_LEADER);
  for (const follower of [2, 3]) partition.followerFetched(follower, 1);
  const state: PartitionState = { ...leading, leader: 2, leaderEpoch: 6, partitionEpoch: 11 };
  partition.update(state);
  assert.equal(await setting.answerOf(append), "waits");
  assert.equal(await world.clock.wait(append.acknowledged!), ErrorCode.NONE);
  assert.equal(partition.highWatermark, 0);
});

test("an append whose log is deleted during its flush is sent to another leader", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const { acknowledged } = setting.append(ACKS_ALL);
  setting.host.logs.deleteLog(setting.partition);
  assert.equal(errorName(await setting.world.clock.wait(acknowledged!)), "NOT_LEADER_OR_FOLLOWER");
});

test("a failed sync is a storage error, commits nothing, and is not repeated", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const { clock, disk } = setting.host;
  disk.faults.plan({ operation: "sync", path: "orders-0" });
  const { acknowledged } = setting.append(ACKS_ALL);
  assert.equal(errorName(await clock.wait(acknowledged!)), "KAFKA_STORAGE_ERROR");
  assert.equal(await clock.run({ eventsMax: 100 }), "idle");
  assert.equal(setting.partition.highWatermark, 0);
});

test("records that wait for a flush when the log moves are acknowledged after a flush of the copy", async () => {
  const setting = new Setting({ flushMessages: 1 });
  const { partition, host } = setting;
  const { acknowledged } = setting.append(ACKS_ALL);
  const future = host.logs.createFutureLog(partition.log, host.directory("/b"));
  appendRecords(future, [alone.leaderEpoch]);
  partition.replaceLog(host.logs.replaceLog(partition.log, future));
  assert.equal(partition.highWatermark, 0);
  assert.equal(errorName(await host.clock.wait(acknowledged!)), "NONE");
  assert.deepEqual([partition.log.directory.path, partition.log.recoveryPoint], ["/b", 1]);
  assert.equal(partition.highWatermark, 1);
});

const BY_DEFAULT = { flushesOnlyReplica: true };

test("by default an only replica commits only flushed records, acknowledges acks=all then, and flushes the others within 100 ms", async () => {
  const moving = { ...alone, replicas: [NODE, 2, 3], addingReplicas: [2, 3] };
  for (let seed = 1; seed <= 20; seed++) {
    const below = seeded(seed);
    const setting = new Setting(BY_DEFAULT, seed % 4 === 0 ? moving : alone);
    const { partition, world } = setting;
    // The first flush also syncs the new folder.
    await world.clock.wait(setting.produce());
    const checks: Promise<void>[] = [];
    const checkAfter = (wait: Promise<unknown> | undefined, { lastOffset }: LeaderAppend): void =>
      void checks.push(
        Promise.resolve(wait).then(() => assert.ok(partition.highWatermark > lastOffset)),
      );
    partition.onHighWatermark((offset) => assert.ok(offset <= partition.log.recoveryPoint));
    for (let i = 0; i < 30; i++) {
      const acks = ([ACKS_ALL, ACKS_LEADER, ACKS_LEADER, ACKS_NONE] as const)[below(4)]!;
      const append = setting.append(acks);
      assert.equal(append.acknowledged !== undefined, acks === ACKS_ALL);
      checkAfter(append.acknowledged ?? sleep(world.clock, 100), append);
      if (acks !== ACKS_ALL && below(8) === 0) checkAfter(partition.flushAcknowledged(), append);
      await world.clock.advance([0, 1, 10, 120][below(4)]!);
    }
    await world.clock.wait(Promise.all(checks));
  }
});

test("a consumer that waits does not wait for the delay of a flush", async () => {
  for (const comesFirst of [true, false]) {
    const setting = new Setting(BY_DEFAULT);
    const { partition, world } = setting;
    await world.clock.wait(setting.produce());
    if (comesFirst) partition.addWaiting({ grown: () => undefined });
    setting.append(ACKS_LEADER);
    if (!comesFirst) partition.addWaiting({ grown: () => undefined });
    await world.clock.advance(15);
    assert.equal(partition.highWatermark, 2);
  }
});

test("a replica with followers does not flush by default, until a reassignment leaves it alone", async () => {
  const setting = new Setting(BY_DEFAULT, leading);
  const { partition, world } = setting;
  const append = setting.append(ACKS_ALL);
  await world.clock.advance(500);
  assert.equal(partition.log.recoveryPoint, 0);
  partition.update({
    ...leading,
    replicas: [NODE],
    isr: [NODE],
    partitionEpoch: leading.partitionEpoch + 1,
  });
  assert.equal(await setting.answerOf(append), "waits");
  assert.equal(await world.clock.wait(append.acknowledged!), ErrorCode.NONE);
  assert.equal(partition.log.recoveryPoint, 1);
});

/** An only replica with one committed record. From now on, a flush takes less than 15 ms. */
async function onlyReplica(first: BatchOptions = {}): Promise<Setting> {
  const setting = new Setting(BY_DEFAULT);
  await setting.world.clock.wait(setting.produce(first));
  return setting;
}

for (const [event, act, committed] of [
  ["another append with acks=1", (setting) => setting.append(ACKS_LEADER), 1],
  ["a change of the state", ({ partition }) => partition.update(alone), 1],
  ["an append with acks=all", (setting) => setting.append(ACKS_ALL), 3],
  ["a request for its end", ({ partition }) => partition.flushAcknowledged(), 2],
  ["a stop", ({ partition }) => partition.endWaits(), 2],
] satisfies [string, (setting: Setting) => unknown, number][]) {
  test(`${event} ${committed === 1 ? "keeps" : "ends"} the delay of an only replica's flush`, async () => {
    const setting = await onlyReplica();
    setting.append(ACKS_LEADER);
    act(setting);
    await setting.world.clock.advance(15);
    assert.equal(setting.partition.highWatermark, committed);
  });
}

test("a repeated batch that is committed does not delay the answer to a later one", async () => {
  const batch = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
  const setting = await onlyReplica(batch);
  const later = setting.append(ACKS_ALL);
  setting.append(ACKS_LEADER, batch);
  await setting.world.clock.advance(15);
  assert.equal(await setting.answerOf(later), "NONE");
});

test("a reader waits for no flush of records that are not acknowledged", async () => {
  const only = await onlyReplica();
  only.append(ACKS_LEADER);
  await only.world.clock.advance(100);
  only.append(ACKS_ALL);
  const flushing = new Setting({ flushMessages: 1 });
  flushing.append(ACKS_LEADER);
  for (const { partition } of [only, flushing])
    assert.equal(partition.flushAcknowledged(), undefined);
});

test("a replica with followers neither flushes nor holds records back after a change of its state", async () => {
  const setting = new Setting(BY_DEFAULT, leading);
  const { partition, world } = setting;
  setting.append(ACKS_LEADER);
  partition.update({ ...leading, isr: [NODE], partitionEpoch: 11 });
  assert.equal(partition.highWatermark, 1);
  await world.clock.advance(500);
  assert.equal(partition.log.recoveryPoint, 0);
});
