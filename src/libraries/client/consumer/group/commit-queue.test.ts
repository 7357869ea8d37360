import assert from "node:assert/strict";
import { test } from "node:test";
import { ZERO_UUID, type Uuid } from "../../../../common/core/uuid.ts";
import { parseCommitNote } from "../../failures/commit-note.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { at, FORMER_ID, QueueScene, refusalOf, REQUEST_MS } from "./queue-scene.fixture.ts";

const AUTOMATIC = { commit: "processed" } as const;
const RETRIED = { retry: {} } as const;
const NOT_COMMITTED = "an offset of a deleted topic was not committed to the re-created topic";
const POSTPONED = "the notes of commits are updated later";

function fail(partition: AssignedPartition, offset = 20): AssignedPartition {
  partition.progress.failures?.failed(offset, new Error("declined"), 0);
  return partition;
}

function notedAttempts(scene: QueueScene, index = 0): number | undefined {
  return parseCommitNote(scene.stored.get(index)?.metadata)?.failure?.attempts;
}

test("a commit counts only for the partitions that the member still has in the same topic", () =>
  QueueScene.run({}, async (scene) => {
    const [kept, revoked] = [scene.own(0), scene.own(1), scene.own(2)];
    const committing = scene.commit(at(15, 0), at(15, 1), at(15, 2));
    await scene.member.pass(1);
    scene.core.remove([revoked]);
    const recreated = scene.own(2, { topicId: FORMER_ID, committedOffset: 3 });
    await committing;
    assert.deepEqual(scene.reported, [0]);
    assert.deepEqual(
      [kept, recreated].map(({ progress, reads }) => [
        progress.committed.offset,
        reads.lastCommit?.offset,
      ]),
      [
        [15, 15],
        [3, undefined],
      ],
    );
  }));

test("an automatic commit adds the starts of other partitions whose topics exist", () =>
  QueueScene.run(AUTOMATIC, async (scene) => {
    scene.ownWithStart(0);
    scene.ownWithStart(1);
    scene.ownWithStart(2, { topicId: FORMER_ID });
    scene.own(3).progress.keepStart(at(20, 3));
    await scene.commit(at(25));
    assert.deepEqual(await scene.requestsAfter(), ["commit 0@25,1@20"]);
    await scene.commit();
    assert.deepEqual(await scene.requestsAfter(), []);
  }));

test("a manual commit saves starts only after a fetch, and an empty one saves none", () =>
  QueueScene.run({}, async (scene) => {
    scene.own(0);
    scene.ownWithStart(1);
    scene.ownWithStart(2);
    scene.stored.set(2, at(22, 2));
    await scene.commit();
    assert.deepEqual(await scene.requestsAfter(), []);
    await scene.commit(at(15));
    assert.deepEqual(await scene.requestsAfter(), ["commit 0@15", "fetch 1,2", "commit 2@22,1@20"]);
  }));

test("the starts of a program that may never commit are saved after its first transaction", () =>
  QueueScene.run({}, async (scene) => {
    Object.assign(scene.core.rules, { mayNeverCommit: true });
    scene.own(0);
    scene.ownWithStart(1);
    scene.queue.saveStarts();
    assert.deepEqual(await scene.requestsAfter(), []);
    scene.queue.storedByTransaction([at(15)]);
    assert.deepEqual(await scene.requestsAfter(), ["fetch 1", "commit 1@20"]);
  }));

type IdName = "cached" | "former" | "none";

for (const [owned, read, past, expected] of [
  ["cached", undefined, undefined, "cached"],
  ["cached", "cached", "former", "cached"],
  ["none", undefined, undefined, "none"],
  ["none", "former", undefined, "former"],
  [undefined, undefined, undefined, "none"],
  [undefined, "former", undefined, "former"],
  [undefined, "former", "former", undefined],
  ["cached", "former", undefined, undefined],
  ["former", undefined, "former", undefined],
  // Brokers disagree about which id is the newer one.
  ["former", "cached", "cached", "cached"],
  ["former", undefined, "cached", "none"],
] satisfies (IdName | undefined)[][]) {
  const outcome = expected === undefined ? "is left out" : `has the topic id: ${expected}`;
  test(`an offset ${outcome} (id of the partition: ${owned}, read: ${read}, replaced: ${past})`, () =>
    QueueScene.run({}, (scene) => {
      const ids: Record<IdName, Uuid> = {
        cached: scene.topicId,
        former: FORMER_ID,
        none: ZERO_UUID,
      };
      if (owned !== undefined) scene.own(0, { topicId: ids[owned] });
      if (past !== undefined) scene.core.history.pastIds.add(ids[past]);
      const bound = scene.queue.bind([{ ...at(15), topicId: read && ids[read] }]);
      const kept = expected === "none" ? at(15) : { ...at(15), topicId: expected && ids[expected] };
      assert.deepEqual(
        [bound, scene.member.logged(NOT_COMMITTED)],
        expected === undefined ? [[], [{ topic: "t", partition: 0, offset: 15 }]] : [[kept], []],
      );
    }));
}

test("a commit reports a failure, and forgets it once the record is both done and committed", () =>
  QueueScene.run(RETRIED, async (scene) => {
    const { progress } = fail(scene.own(), 15);
    progress.unfinished = 15;
    await scene.commit(at(12));
    assert.equal(notedAttempts(scene), 1);
    await scene.commit(at(20));
    assert.equal(progress.failures?.attemptsOf(15), 1);
    progress.unfinished = Infinity;
    await scene.commit(at(20));
    assert.equal(progress.failures?.attemptsOf(15), 0);
  }));

test("a commit is repeated without its note only if the note was too large", () =>
  QueueScene.run(RETRIED, async (scene) => {
    fail(scene.own());
    scene.refusals.push(refusalOf("TOPIC_AUTHORIZATION_FAILED"));
    await assert.rejects(scene.commit(at(12)), { code: "TOPIC_AUTHORIZATION_FAILED" });
    scene.refusals.push(refusalOf("OFFSET_METADATA_TOO_LARGE"));
    await scene.commit(at(15));
    assert.deepEqual(
      [await scene.requestsAfter(), notedAttempts(scene)],
      [["commit 0@12", "commit 0@15", "commit 0@15"], undefined],
    );
  }));

test("an outdated note is committed once, at the offset that the coordinator has", () =>
  QueueScene.run(RETRIED, async (scene) => {
    const { progress } = fail(scene.own(0));
    scene.own(1);
    fail(scene.own(2, { isGone: true }));
    scene.stored.set(0, at(12));
    await scene.updateNotes();
    await scene.updateNotes();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0", "commit 0@12"]);
    assert.deepEqual(
      [notedAttempts(scene), progress.committed.offset, scene.reported],
      [1, 12, []],
    );
  }));

test("an update of notes that passes a dead letter counts as a commit", () =>
  QueueScene.run(RETRIED, async (scene) => {
    scene.own(0).progress.passedOver(10);
    fail(scene.own(1));
    await scene.updateNotes();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0,1", "commit 0@20,1@10"]);
    assert.deepEqual(scene.reported, [0]);
  }));

test("a note is stored with the last known offset if the coordinator has lost that", () =>
  QueueScene.run(RETRIED, async (scene) => {
    fail(scene.own()).reads.lastCommit = { ...at(10), topicId: scene.topicId };
    scene.stored.clear();
    await scene.updateNotes();
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0", "commit 0@10"]);
  }));

for (const [event, happen] of Object.entries({
  "the partition is revoked": (scene) => scene.core.remove([scene.core.assigned(at(0))]),
  "the program stores its own metadata": (scene) =>
    scene.stored.set(0, { ...at(10), metadata: "mine" }),
} satisfies Record<string, (scene: QueueScene) => unknown>)) {
  test(`no note is committed or asked for again if ${event} during the fetch`, () =>
    QueueScene.run(RETRIED, async (scene) => {
      fail(scene.own());
      const updating = scene.updateNotes();
      await scene.member.pass(1);
      happen(scene);
      await updating;
      await scene.updateNotes();
      assert.deepEqual(await scene.requestsAfter(), ["fetch 0"]);
      assert.deepEqual(scene.member.logged(POSTPONED), []);
    }));
}

test("the offset of a replaced topic gets no note, and does not stop the notes of others", () =>
  QueueScene.run(RETRIED, async (scene) => {
    const replaced = fail(scene.own(0, { topicId: ZERO_UUID }));
    fail(scene.own(1));
    const updating = scene.updateNotes();
    await scene.member.pass(1);
    replaced.topicId = FORMER_ID;
    await updating;
    assert.deepEqual(await scene.requestsAfter(), ["fetch 0,1", "commit 1@10"]);
  }));

test("a consumer outside its group asks for no offsets, and logs no failure", () =>
  QueueScene.run(RETRIED, async (scene) => {
    fail(scene.own());
    scene.ownWithStart(1);
    scene.core.membership = undefined;
    await scene.updateNotes();
    await scene.handOver();
    const messages = [POSTPONED, "committed offsets could not be renewed"];
    assert.deepEqual(
      messages.flatMap((message) => scene.member.logged(message)),
      [],
    );
  }));

test("a consumer without outdated notes does not wait for a commit that is under way", () =>
  QueueScene.run(RETRIED, async (scene) => {
    const { progress } = scene.own();
    const committing = scene.commit(at(15));
    await scene.updateNotes();
    assert.equal(progress.committed.offset, 10);
    await committing;
  }));

for (const [shown, isGuarded, show] of [
  ["nothing", true, () => undefined],
  ["a commit", false, (scene) => scene.commit(at(10, 2))],
  ["a transaction", false, (scene) => scene.queue.lock.send(async () => undefined)],
  ["that it is a worker", false, (scene) => (scene.core.history.expectsCommits = true)],
] satisfies [string, boolean, (scene: QueueScene) => unknown][]) {
  test(`if a program has shown ${shown}, notes ${isGuarded ? "wait for its calls, and hold back records" : "are stored beside its calls"}`, () =>
    QueueScene.run(RETRIED, async (scene) => {
      const [busy, waiting] = [fail(scene.own(0)), fail(scene.own(1))];
      scene.member.work(new Map());
      scene.core.loop!.isAtWorkOn = (partition) => partition === busy;
      await show(scene);
      await scene.requestsAfter();
      const updating = scene.updateNotes();
      assert.deepEqual(await scene.requestsAfter(1), [isGuarded ? "fetch 1" : "fetch 0,1"]);
      assert.deepEqual([busy.isReadable, waiting.isReadable], [true, !isGuarded]);
      await updating;
      await scene.requestsAfter();
      await scene.updateNotes();
      assert.deepEqual([await scene.requestsAfter(), waiting.isReadable], [[], true]);
    }));
}

for (const code of ["NOT_COORDINATOR", "OFFSET_METADATA_TOO_LARGE"] as const) {
  const isRetried = code === "NOT_COORDINATOR";
  test(`a note that is refused with ${code} is ${isRetried ? "stored a second later" : "given up"}`, () =>
    QueueScene.run(RETRIED, async (scene) => {
      const partition = fail(scene.own());
      const refusal = refusalOf(code);
      scene.refusals.push(refusal);
      scene.queue.startRenewals();
      assert.equal((await scene.requestsAfter(5_000)).length, isRetried ? 4 : 2);
      assert.deepEqual(
        [notedAttempts(scene), scene.member.logged(POSTPONED), partition.isReadable],
        isRetried ? [1, [{ reason: refusal.message }], true] : [undefined, [], true],
      );
    }));
}

for (const [when, stopMs] of [
  ["between two updates", 500],
  ["during an update", 1_000 + REQUEST_MS / 2],
] as const) {
  test(`notes end with a stop ${when}, and come once a second after a new start`, () =>
    QueueScene.run(RETRIED, async (scene) => {
      fail(scene.own());
      scene.fetchErrors.push(...Array.from({ length: 20 }, () => new Error("unavailable")));
      scene.queue.startRenewals();
      scene.queue.startRenewals();
      await scene.requestsAfter(stopMs);
      scene.queue.stopRenewals();
      assert.deepEqual(await scene.requestsAfter(3_000), []);
      scene.queue.startRenewals();
      assert.equal((await scene.requestsAfter(3_500)).length, 3);
    }));
}
