import assert from "node:assert/strict";
import { test } from "node:test";
import { at, FORMER_ID, QueueScene, refusalOf, REQUEST_MS } from "./queue-scene.fixture.ts";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const RENEWAL = ["fetch 0", "commit 0@10"];

test("an unchanged offset is renewed once an hour, with the metadata that the coordinator has", () =>
  QueueScene.run({}, async (scene) => {
    const { reads } = scene.own();
    await scene.commit(at(10));
    scene.stored.set(0, { ...at(12), metadata: "mine" });
    scene.queue.startRenewals();
    assert.deepEqual(await scene.requestsAfter(HOUR_MS - MINUTE_MS), ["commit 0@10"]);
    assert.deepEqual(await scene.requestsAfter(HOUR_MS), ["fetch 0", "commit 0@12"]);
    assert.deepEqual(await scene.requestsAfter(3 * MINUTE_MS), ["fetch 0", "commit 0@12"]);
    assert.deepEqual([scene.stored.get(0)?.metadata, reads.lastCommit?.offset], ["mine", 12]);
  }));

for (const [when, stopMs] of [
  ["between two renewals", MINUTE_MS / 2],
  ["during a renewal", MINUTE_MS + REQUEST_MS / 2],
] as const) {
  test(`renewals end with a stop ${when}, and are tried once a minute after a new start`, () =>
    QueueScene.run({}, async (scene) => {
      scene.own();
      scene.fetchErrors.push(...Array.from({ length: 20 }, () => new Error("unavailable")));
      scene.queue.startRenewals();
      scene.queue.startRenewals();
      await scene.requestsAfter(stopMs);
      scene.queue.stopRenewals();
      assert.deepEqual(await scene.requestsAfter(3 * MINUTE_MS), []);
      scene.queue.startRenewals();
      assert.equal((await scene.requestsAfter(3.5 * MINUTE_MS)).length, 3);
    }));
}

for (const [protocol, ageMs, isRenewed] of [
  ["consumer", 10_000, true],
  ["consumer", 9_999, false],
  // The wall clock was set back.
  ["consumer", -10_000, true],
  ["classic", HOUR_MS, false],
] as const) {
  test(`a ${protocol} member ${isRenewed ? "renews" : "leaves"} an offset of the age ${ageMs} ms when it gives up the partition`, () =>
    QueueScene.run({ protocol }, async (scene) => {
      scene.own().progress.renewed(scene.core.cluster.platform.clock.nowMs() - ageMs);
      await scene.handOver();
      assert.deepEqual(await scene.requestsAfter(), isRenewed ? RENEWAL : []);
    }));
}

test("a member without offsets to renew does not wait for a commit that is under way", () =>
  QueueScene.run({ protocol: "classic" }, async (scene) => {
    const { progress } = scene.own();
    const committing = scene.commit(at(15));
    await scene.handOver();
    assert.equal(progress.committed.offset, 10);
    await committing;
  }));

for (const [shown, commit, isGuarded, show] of [
  ["nothing", "manual", true, () => undefined],
  ["an empty commit", "manual", true, (scene) => scene.commit()],
  ["a commit", "manual", false, (scene) => scene.commit(at(10, 2))],
  ["a transaction", "manual", false, (scene) => scene.queue.lock.send(async () => undefined)],
  ["nothing", "processed", false, () => undefined],
] satisfies [string, "manual" | "processed", boolean, (scene: QueueScene) => unknown][]) {
  test(`if a program has shown ${shown}, a renewal ${isGuarded ? "leaves out uncommitted records, and holds back others" : "takes all partitions"} (commits: ${commit})`, () =>
    QueueScene.run({ commit }, async (scene) => {
      const [busy, idle] = [scene.own(0, { uncommittedFrom: 0 }), scene.own(1)];
      await show(scene);
      await scene.requestsAfter();
      const renewing = scene.handOver();
      assert.deepEqual(await scene.requestsAfter(1), [isGuarded ? "fetch 1" : "fetch 0,1"]);
      assert.deepEqual([busy.isReadable, idle.isReadable], [true, !isGuarded]);
      await renewing;
      assert.equal(idle.isReadable, true);
    }));
}

test("a partition with uncommitted records is renewed an hour after the program got the last one", () =>
  QueueScene.run({}, async (scene) => {
    const partition = scene.own(0, { uncommittedFrom: 10 });
    scene.queue.startRenewals();
    assert.deepEqual(await scene.requestsAfter(30.5 * MINUTE_MS), []);
    partition.position++;
    assert.deepEqual(await scene.requestsAfter(HOUR_MS), []);
    assert.deepEqual(await scene.requestsAfter(2 * MINUTE_MS), RENEWAL);
  }));

test("a renewal leaves out partitions that are revoked, and those of deleted or replaced topics", () =>
  QueueScene.run({}, async (scene) => {
    scene.own(0);
    const revokedLater = scene.own(1);
    scene.own(2, { isGone: true });
    scene.own(3, { topicId: FORMER_ID });
    scene.member.own(4, {}, "deleted");
    const renewing = scene.handOver();
    await scene.member.pass(1);
    scene.core.remove([revokedLater]);
    await renewing;
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0,1", "commit 0@10"]);
  }));

for (const [known, offset, isOfFormerTopic, expected] of [
  ["an offset", 10, false, "commit 0@10"],
  ["the offset 0", 0, false, "commit 0@0"],
  ["no offset", -1, false, undefined],
  ["an offset of the former topic", 10, true, undefined],
] as const) {
  test(`if the coordinator has no commit and the member knows ${known}, a renewal commits ${expected ? "it" : "nothing"}`, () =>
    QueueScene.run({}, async (scene) => {
      const { reads } = scene.own(0, { committedOffset: -1 });
      reads.lastCommit = { ...at(offset), topicId: isOfFormerTopic ? FORMER_ID : scene.topicId };
      await scene.handOver();
      assert.deepEqual(await scene.requestsAfter(), ["fetch 0", ...(expected ? [expected] : [])]);
    }));
}

test("a start takes the place of a lost commit, and of an offset that the log lacks", () =>
  QueueScene.run({ protocol: "classic" }, async (scene) => {
    scene.ownWithStart(0).reads.lastCommit = { ...at(30), topicId: scene.topicId };
    scene.own(1, { committedOffset: 50 }).progress.keepStart(at(20, 1), 50);
    scene.own(2);
    await scene.handOver();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0,1", "commit 0@20,1@20"]);
  }));

test("a partition without a commit and without a start costs a renewal only one request", () =>
  QueueScene.run({}, async (scene) => {
    scene.own(0, { committedOffset: -1 });
    await scene.handOver();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0"]);
  }));

test("the start of a program that may never commit is kept until some member of the group has committed", () =>
  QueueScene.run({}, async (scene) => {
    Object.assign(scene.core.rules, { mayNeverCommit: true });
    scene.ownWithStart(0);
    await scene.handOver();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0", "list"]);
    scene.stored.set(1, at(5, 1));
    await scene.handOver();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0", "list", "commit 0@20"]);
  }));

for (const [code, level] of [
  ["NOT_COORDINATOR", "info"],
  ["TOPIC_AUTHORIZATION_FAILED", "warn"],
] as const) {
  test(`a renewal that is refused with ${code} is logged as ${level}, and tried again`, (t) =>
    QueueScene.run({}, async (scene) => {
      const log = t.mock.method(scene.core.cluster.logger, level);
      const refusal = refusalOf(code);
      scene.own();
      scene.refusals.push(refusal);
      await scene.handOver();
      await scene.handOver();
      assert.deepEqual(await scene.requestsAfter(), [...RENEWAL, ...RENEWAL]);
      assert.deepEqual(
        log.mock.calls.map((call) => call.arguments),
        [["committed offsets could not be renewed", { reason: refusal.message }]],
      );
    }));
}
