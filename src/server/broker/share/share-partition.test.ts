import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { batchesIn } from "../../../common/records/record-batch.ts";
import { RECENT_MS } from "../../storage/reading/recent-records.ts";
import {
  acquiredNow,
  LOCK_MS,
  Scene,
  textOfAcquired,
  wanted,
  type SceneOptions,
} from "./share-partition.fixture.ts";
import type { WantedRecords } from "./share-partition.ts";

const THREE = "0-4, 5-9, 10-14";
const ABORTED = "0-1 of 7, 2-3 of 8, 4 abort 7, 5 commit 8, 6-7 of 7, 8 commit 7";
const strictly = (maxRecords: number) => ({ isStrict: true, maxRecords });

type Fetches = readonly [name: string, SceneOptions, Partial<WantedRecords>, acquired: string[]];

// One member fetches until it gets nothing.
for (const [name, options, changes, acquired] of [
  ["all records up to the high watermark", { log: THREE, highWatermark: 10 }, {}, ["0-9"]],
  ["nothing before the high watermark moves", { highWatermark: 0 }, {}, []],
  ["whole batches up to its limit", { log: THREE }, { maxRecords: 5 }, ["0-4", "5-9", "10-14"]],
  ["the whole batch in which its limit lies", { log: THREE }, { maxRecords: 6 }, ["0-9", "10-14"]],
  ["parts of batches with a strict limit", { log: THREE }, strictly(7), ["0-6", "7-13", "14-14"]],
  ["one batch however few bytes it wants", {}, { maxBytes: 1 }, ["0-4", "5-9"]],
  ["a range for each batch of its size", { log: THREE }, { batchSize: 5 }, ["0-4, 5-9, 10-14"]],
  ["smaller batches joined to its size", { log: THREE }, { batchSize: 6 }, ["0-9, 10-14"]],
  ["no more at the limit of locks", { log: THREE, locksMax: 5 }, { maxRecords: 5 }, ["0-4"]],
  ["more below the limit of locks", { log: THREE, locksMax: 6 }, { maxRecords: 5 }, ["0-4", "5-9"]],
  ["no offsets that compaction has removed", { log: "3-4, 8-9" }, {}, ["3-4, 8-9"]],
  ["the records behind a long gap at the start", { log: "90000-90001" }, {}, ["90000-90001"]],
  ["the records behind a gap of 20,000", { log: "0-1, 20000-20001" }, {}, ["0-1, 20000-20001"]],
  ["nothing behind a longer gap while it holds records", { log: "0-1, 20001-20002" }, {}, ["0-1"]],
  [
    "the records behind a longer gap if the limit of locks is larger",
    { log: "0-1, 20001-20002", locksMax: 20_002 },
    {},
    ["0-1, 20001-20002"],
  ],
  ["aborted records and no markers with read_uncommitted", { log: ABORTED }, {}, ["0-3, 6-7"]],
  [
    "committed records with read_committed",
    { log: ABORTED, isCommittedOnly: true },
    {},
    ["2-3, 6-7"],
  ],
  [
    "a committed transaction before an aborted one of its producer",
    { log: "0-1 of 7, 2 commit 7, 3-4 of 7, 5 abort 7", isCommittedOnly: true },
    {},
    ["0-1"],
  ],
  [
    "the records behind aborted ones in the same fetch",
    { log: ABORTED, isCommittedOnly: true },
    { maxBytes: 1 },
    ["2-3", "6-7"],
  ],
  [
    "nothing from an open transaction on with read_committed",
    { log: "0-1, 2-3 of 7, 4-5", isCommittedOnly: true },
    {},
    ["0-1"],
  ],
  [
    "what the leader before has not stored as done",
    { stored: "1-2 acknowledged, 4-4 archived, 6-6 available x2, 7-7 acquired" },
    {},
    ["0-0, 3-3, 5-5, 6-6 x3, 7-7 x2, 8-9"],
  ],
  [
    "no stored records that compaction has removed since",
    { log: "0-1, 5-6", stored: "0-6 available" },
    {},
    ["0-1 x2, 5-6 x2"],
  ],
  [
    "half of a batch that has failed often, apart from other batches",
    { log: "0-1, 2-5, 6-7", stored: "2-5 available x3" },
    {},
    ["0-1", "2-3 x4", "4-5 x4", "6-7"],
  ],
  [
    "each record alone for its last delivery",
    { log: "0-1, 2-3", stored: "0-1 available x4" },
    {},
    ["0-0 x5", "1-1 x5", "2-3"],
  ],
] satisfies Fetches[]) {
  test(`a member gets ${name}`, (t) => {
    const scene = new Scene(t, options);
    const fetched = [...acquired, ""].map(() => scene.acquire("a", changes));
    assert.deepEqual(fetched, [...acquired, ""]);
    assert.deepEqual(scene.writes, []);
  });
}

test("a member gets nothing from a log of markers, and the group is stored as past them", (t) => {
  const scene = new Scene(t, { log: "0 commit 7, 1 abort 7" });
  assert.deepEqual([scene.acquire("a"), scene.acquire("a")], ["", ""]);
  assert.deepEqual(scene.writes, ["from 2, 0 done"]);
});

test("a response has the batches up to the last acquired record, and no others", (t) => {
  const { shared } = new Scene(t, { log: THREE });
  const batchesFor = (changes: Partial<WantedRecords>): number[] => {
    const { records } = acquiredNow(shared.acquire({ ...wanted, ...changes }));
    return Array.from(batchesIn(records), ({ baseOffset }) => baseOffset);
  };
  assert.deepEqual(batchesFor(strictly(7)), [0, 5]);
  assert.deepEqual(batchesFor(strictly(3)), [5]);
  assert.deepEqual(batchesFor({}), [10]);
  assert.deepEqual(batchesFor({}), []);
});

test("a partition has records while a member could get some", async (t) => {
  const scene = new Scene(t, { locksMax: 5 });
  const seen = [scene.shared.hasRecords];
  for (const step of [
    () => scene.acquire("a", { maxRecords: 5 }),
    () => scene.acknowledge("a", "1-4 accept"),
    () => scene.acknowledge("a", "0-0 release"),
    () => scene.acquire("b", strictly(1)),
    () => scene.acknowledge("b", "0-0 accept"),
    () => scene.acquire("a"),
  ]) {
    await step();
    seen.push(scene.shared.hasRecords);
  }
  assert.deepEqual(seen, [true, false, false, true, false, true, false]);
});

test("a partition at the end of its log has no records", (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  assert.equal(scene.shared.hasRecords, false);
});

test("records behind a long gap come when those before it are done", async (t) => {
  const scene = new Scene(t, { log: "0-1, 90000-90001" });
  assert.equal(scene.acquire("a"), "0-1");
  await scene.acknowledge("a", "0-1 accept");
  assert.equal(scene.acquire("a"), "90000-90001");
});

test("the offsets of a batch without records are skipped like a gap", async (t) => {
  const scene = new Scene(t, { log: "0-1, 2-89999 empty, 90000-90001, 90002-90003 empty, 90004" });
  assert.equal(scene.acquire("a"), "0-1");
  await scene.acknowledge("a", "0-1 accept");
  assert.equal(scene.acquire("a"), "90000-90001, 90004-90004");
});

test("a log that cannot be read gives its error, and locks nothing", (t) => {
  const scene = new Scene(t);
  scene.partition.log.abandon();
  assert.equal(scene.acquire("a"), "KAFKA_STORAGE_ERROR");
  assert.equal(scene.clock.timers, 0);
});

test("with read_committed nothing is delivered while the aborted transactions cannot be read", (t) => {
  const scene = new Scene(t, { log: ABORTED, isCommittedOnly: true });
  const { path } = scene.partition.log.segments[0]!.transactionIndex;
  scene.host.disk.faults.plan({ operation: "read", path });
  assert.equal(scene.acquire("a"), "KAFKA_STORAGE_ERROR");
  assert.equal(scene.acquire("a"), "2-3, 6-7");
});

// Member a has 0 to 4, and member b has 5 to 9. Afterwards member c fetches.
for (const [acknowledged, error, write, again] of [
  ["0-4 accept", "NONE", "from 5, 0 done", ""],
  ["0-4 reject", "NONE", "from 5, 0 done", ""],
  ["0-4 gap", "NONE", "from 5, 0 done", ""],
  ["0-4 release", "NONE", "from 0, 0 done: 0-4 available", "0-4 x2"],
  ["0-1 accept", "NONE", "from 2, 0 done", ""],
  ["0-0 accept, 3-4 accept", "NONE", "from 1, 2 done: 3-4 acknowledged", ""],
  [
    "1-4 accept release reject gap",
    "NONE",
    "from 0, 3 done: 1-1 acknowledged, 2-2 available, 3-4 archived",
    "2-2 x2",
  ],
  ["0-4 renew", "NONE", undefined, ""],
  ["0-1 renew accept", "NONE", "from 0, 1 done: 1-1 acknowledged", ""],
  ["5-9 accept", "INVALID_RECORD_STATE", undefined, ""],
  ["4-5 release", "INVALID_RECORD_STATE", undefined, ""],
  ["0-1 release, 9-9 accept", "INVALID_RECORD_STATE", undefined, ""],
  ["0-1 release, 9-10 accept", "INVALID_REQUEST", undefined, ""],
] as const) {
  test(`of a member with 0 to 4, the acknowledgement ${acknowledged} gets ${error}`, async (t) => {
    const scene = new Scene(t);
    scene.acquire("a", { maxRecords: 5 });
    scene.acquire("b");
    assert.equal(await scene.acknowledge("a", acknowledged), error);
    assert.deepEqual(scene.writes, write === undefined ? [] : [write]);
    assert.equal(scene.acquire("c"), again);
    assert.deepEqual(scene.letters, []);
  });
}

for (const [name, before, error] of [
  ["was never delivered", () => undefined, "INVALID_RECORD_STATE"],
  ["is accepted", (s: Scene) => s.acknowledge("a", "2-2 accept"), "INVALID_RECORD_STATE"],
  ["is released", (s: Scene) => s.acknowledge("a", "2-2 release"), "INVALID_RECORD_STATE"],
  ["has lost its lock", (s: Scene) => s.pass(LOCK_MS), "INVALID_RECORD_STATE"],
  [
    "is the first that is not done",
    (s: Scene) => s.acknowledge("a", "0-1 accept, 2-2 release"),
    "INVALID_RECORD_STATE",
  ],
  ["is before the start", (s: Scene) => s.acknowledge("a", "0-2 accept"), "NONE"],
] as const) {
  test(`accepting a record that ${name} gets ${error} and writes nothing`, async (t) => {
    const scene = new Scene(t);
    if (name !== "was never delivered") scene.acquire("a");
    await before(scene);
    const { length } = scene.writes;
    assert.equal(await scene.acknowledge("a", "2-2 accept"), error);
    assert.equal(scene.writes.length, length);
  });
}

test("a lock ends after the time that the group had set when it began", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a", { maxRecords: 5 });
  scene.settings = { ...scene.settings, lockMs: 2 * LOCK_MS };
  scene.acquire("a");
  await scene.acknowledge("a", "1-1 accept");
  await scene.pass(LOCK_MS - 1);
  assert.equal(scene.acquire("b"), "");
  await scene.pass(1);
  assert.equal(scene.writes.at(-1), "from 0, 1 done: 0-0 available, 2-4 available");
  assert.equal(scene.acquire("b"), "0-0 x2, 2-4 x2");
  await scene.pass(LOCK_MS);
  assert.equal(scene.acquire("b"), "5-9 x2");
});

test("the end of a lock whose records are done writes nothing", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  await scene.acknowledge("a", "0-9 accept");
  await scene.pass(LOCK_MS);
  assert.deepEqual(scene.writes, ["from 10, 0 done"]);
});

test("a renewed record has a whole lock again, and the others keep theirs", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  await scene.pass(1000);
  await scene.acknowledge("a", "3-4 renew");
  await scene.pass(LOCK_MS - 1);
  assert.equal(scene.acquire("b"), "0-2 x2, 5-9 x2");
  await scene.pass(1);
  assert.equal(scene.acquire("b"), "3-4 x2");
});

test("only a renewal that succeeds begins a lock", async (t) => {
  const scene = new Scene(t, { mayRenew: false });
  scene.acquire("a");
  assert.equal(await scene.acknowledge("a", "0-1 accept renew"), "INVALID_RECORD_STATE");
  assert.equal(await scene.acknowledge("a", "0-0 accept"), "NONE");
  assert.equal(scene.clock.timers, 1);
});

const givingBack = [
  ["releases it", (s: Scene) => s.acknowledge("a", "0-0 release")],
  ["lets its lock end", (s: Scene) => s.pass(LOCK_MS)],
  ["leaves", (s: Scene) => s.shared.releaseOf("a")],
] as const;

for (const [how, giveBack] of givingBack) {
  test(`a record is given up after its last delivery, when its member ${how}`, async (t) => {
    const scene = new Scene(t, { log: "0-0", deliveryCountMax: 2 });
    for (const acquired of ["0-0", "0-0 x2", ""]) {
      assert.equal(scene.acquire("a"), acquired);
      await giveBack(scene);
    }
    assert.deepEqual(scene.writes, ["from 0, 0 done: 0-0 available", "from 1, 0 done"]);
  });

  test(`a member keeps a record for another lock when it ${how} and the write fails`, async (t) => {
    const scene = new Scene(t, { log: "0-0" });
    scene.acquire("a");
    await scene.pass(1000);
    scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    await giveBack(scene);
    await scene.pass(1);
    await scene.pass(LOCK_MS - 2);
    assert.equal(scene.acquire("b"), "");
    await scene.pass(1001);
    assert.equal(scene.acquire("b"), "0-0 x2");
  });
}

test("a member that leaves gives back its own records alone", async (t) => {
  const scene = new Scene(t, { log: THREE });
  for (const member of ["a", "b", "a"]) scene.acquire(member, { maxRecords: 5 });
  await scene.shared.releaseOf("nobody");
  await scene.shared.releaseOf("a");
  assert.deepEqual(scene.writes, ["from 0, 0 done: 0-4 available, 10-14 available"]);
  assert.equal(scene.acquire("c"), "0-4 x2, 10-14 x2");
});

test("an acknowledgement that cannot be stored fails, and can be repeated", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  assert.equal(await scene.acknowledge("a", "0-9 accept"), "COORDINATOR_NOT_AVAILABLE");
  assert.equal(await scene.acknowledge("a", "0-9 accept"), "NONE");
  assert.deepEqual(scene.writes, ["from 10, 0 done", "from 10, 0 done"]);
});

test("while a change is stored its records go to nobody, and later changes wait for one write together", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  const endWrites = scene.hold("writes");
  const answers = ["0-1 release", "2-3 accept", "4-9 reject"].map((one) =>
    scene.acknowledge("a", one),
  );
  assert.equal(await scene.acknowledge("a", "0-0 accept"), "INVALID_RECORD_STATE");
  await scene.pass(LOCK_MS);
  assert.equal(scene.acquire("b"), "");
  assert.deepEqual(scene.writes, ["from 0, 0 done: 0-1 available"]);
  await endWrites();
  assert.deepEqual(await Promise.all(answers), ["NONE", "NONE", "NONE"]);
  assert.deepEqual(scene.writes.slice(1), ["from 0, 8 done: 2-3 acknowledged, 4-9 archived"]);
  assert.equal(scene.acquire("b"), "0-1 x2");
});

test("fetches that wait are woken by a stored change and by the end of the partition", async (t) => {
  const scene = new Scene(t);
  const woken: string[] = [];
  const [stays, leaves] = ["stays", "leaves"].map((name) => ({
    grown: () => void woken.push(name),
  }));
  scene.shared.addWaiting(stays!);
  scene.shared.addWaiting(leaves!);
  scene.acquire("a");
  await scene.acknowledge("a", "0-0 release");
  scene.shared.removeWaiting(leaves!);
  scene.shared.close();
  assert.deepEqual(woken, ["stays", "leaves", "stays"]);
});

test("accepted records wake the waiting fetches only if that makes room for more locks", async (t) => {
  const scene = new Scene(t, { locksMax: 5 });
  const grown = t.mock.fn();
  scene.shared.addWaiting({ grown });
  for (const range of ["0-4", "5-9"]) {
    assert.equal(scene.acquire("a"), range);
    await scene.acknowledge("a", `${range} accept`);
    assert.equal(grown.mock.callCount(), 1);
  }
});

test("a closed partition has no locks, also after a write that fails", async (t) => {
  const scene = new Scene(t);
  scene.acquire("a");
  scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  const answer = scene.acknowledge("a", "0-0 accept");
  scene.shared.close();
  await answer;
  assert.equal(scene.clock.timers, 0);
});

for (const [logStartOffset, acquired] of [
  [3, "3-4 x2, 5-9"],
  [5, "5-9"],
  [7, "7-9"],
  [10, ""],
] as const) {
  test(`when the log start moves to ${logStartOffset}, the records before it are not delivered again`, async (t) => {
    const scene = new Scene(t);
    scene.acquire("a", { maxRecords: 5 });
    await scene.pass(LOCK_MS);
    scene.partition.log.advanceLogStartOffset(logStartOffset);
    assert.equal(scene.acquire("b"), acquired);
  });
}

for (const writeError of [ErrorCode.NONE, ErrorCode.COORDINATOR_NOT_AVAILABLE]) {
  test(`the log start may pass records whose change is being stored, with error ${writeError}`, async (t) => {
    const scene = new Scene(t);
    scene.acquire("a", { maxRecords: 5 });
    const endWrites = scene.hold("writes");
    scene.writeErrors.push(writeError);
    const answers = ["0-0 release", "1-2 release"].map((one) => scene.acknowledge("a", one));
    scene.partition.log.advanceLogStartOffset(2);
    assert.equal(scene.acquire("b"), "5-9");
    await endWrites();
    await Promise.all(answers);
    assert.equal(scene.writes.at(-1), "from 2, 0 done: 2-2 available");
    assert.equal(scene.acquire("b"), "2-2 x2");
  });
}

const REJECTED = "Offset rejected by client.";
const TOO_OFTEN = "Offset delivery count exceeded the threshold.";

test("a rejected record stays in the state until its dead letter is written", async (t) => {
  const scene = new Scene(t, { hasDeadLetters: true });
  scene.acquire("a");
  const endLetters = scene.hold("letters");
  assert.equal(await scene.acknowledge("a", "0-3 reject accept gap reject"), "NONE");
  assert.deepEqual(scene.letters, [`0 x1 ${REJECTED}`, `3 x1 ${REJECTED}`]);
  assert.deepEqual(scene.writes, [
    "from 0, 2 done: 0-0 archiving, 1-1 acknowledged, 2-2 archived, 3-3 archiving",
  ]);
  assert.equal(scene.acquire("b"), "");
  await endLetters();
  assert.deepEqual(scene.writes.slice(1), ["from 4, 0 done"]);
  assert.equal(scene.clock.timers, 1, "only the lock of the other records is left");
});

for (const [how, giveBack] of givingBack) {
  test(`a record becomes a dead letter after its last delivery, when its member ${how}`, async (t) => {
    const stored = "0-0 available";
    const scene = new Scene(t, { log: "0-0", stored, deliveryCountMax: 2, hasDeadLetters: true });
    scene.acquire("a");
    await giveBack(scene);
    await scene.pass(0);
    assert.deepEqual(scene.letters, [`0 x2 ${TOO_OFTEN}`]);
    assert.deepEqual(scene.writes, ["from 0, 0 done: 0-0 archiving x2", "from 1, 0 done"]);
  });
}

test("a rejection that cannot be stored writes no dead letter", async (t) => {
  const scene = new Scene(t, { hasDeadLetters: true });
  scene.acquire("a");
  scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  await scene.acknowledge("a", "0-0 reject");
  assert.deepEqual(scene.letters, []);
});

test("a new leader writes the dead letters that the leader before has left", async (t) => {
  const scene = new Scene(t, { stored: "1-1 archiving x5, 2-2 archived", hasDeadLetters: true });
  await scene.pass(0);
  assert.deepEqual(scene.letters, [`1 x5 ${TOO_OFTEN}`]);
  assert.deepEqual(scene.writes, ["from 0, 2 done: 1-1 archived x5"]);
  assert.equal(scene.acquire("a"), "0-0, 3-9");
});

for (const [name, meanwhile, later] of [
  ["again after a second", () => undefined, ["from 2, 0 done"]],
  ["not again by a closed partition", (s: Scene) => s.shared.close(), []],
  ["again as far as the log has it", (s: Scene) => moveLogStart(s, 1), ["from 2, 0 done"]],
  ["not again when the log has lost it", (s: Scene) => moveLogStart(s, 2), []],
] as const) {
  test(`the end of a dead letter that cannot be stored is tried ${name}`, async (t) => {
    const scene = new Scene(t, { stored: "0-1 archiving", hasDeadLetters: true });
    scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    await scene.pass(0);
    await scene.pass(999);
    assert.equal(scene.writes.length, 1);
    meanwhile(scene);
    await scene.pass(1);
    assert.deepEqual(scene.writes.slice(1), later);
    assert.equal(scene.letters.length, 2);
    assert.equal(scene.clock.timers, 0);
  });
}

test("a partition that closes while it stores the end of a dead letter leaves no timer", async (t) => {
  const scene = new Scene(t, { stored: "0-0 archiving", hasDeadLetters: true });
  const endWrites = scene.hold("writes");
  scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
  await scene.pass(0);
  scene.shared.close();
  await endWrites();
  assert.equal(scene.clock.timers, 0);
});

function moveLogStart({ partition, shared }: Scene, offset: number): void {
  partition.log.advanceLogStartOffset(offset);
  // A fetch notices it.
  assert.equal(shared.hasRecords, true);
}

for (const [acknowledged, write] of [
  ["0-4 accept", "from 5, 0 done"],
  [
    "0-4 reject reject release accept release",
    "from 2, 1 done: 2-2 available, 3-3 acknowledged, 4-4 available",
  ],
] as const) {
  test(`when the log start has moved to 2, the rest of ${acknowledged} counts`, async (t) => {
    const scene = new Scene(t);
    scene.acquire("a", { maxRecords: 5 });
    moveLogStart(scene, 2);
    assert.equal(await scene.acknowledge("a", acknowledged), "NONE");
    assert.deepEqual(scene.writes, [write]);
  });
}

for (const [locksMax, acquired] of [
  [5, "0-4"],
  [6, "0-9"],
  [10, "0-9"],
  [11, "0-14"],
] as const) {
  test(`with a limit of ${locksMax} locks, one fetch gets the batches ${acquired}`, (t) => {
    assert.equal(new Scene(t, { log: THREE, locksMax }).acquire("a"), acquired);
  });
}

test("at the limit of locks a fetch gets the released records, and no new ones", async (t) => {
  const scene = new Scene(t, { log: THREE, locksMax: 10 });
  scene.acquire("a");
  await scene.acknowledge("a", "1-1 release, 9-9 release");
  assert.equal(scene.acquire("b"), "1-1 x2, 9-9 x2");
});

test("at the limit of locks a fetch gets past available records that compaction has removed", (t) => {
  const scene = new Scene(t, { log: "5-9", stored: "0-4 available", locksMax: 5 });
  assert.equal(scene.acquire("a"), "5-9");
});

test("members that wait for the disk together get different records, and one that has left gets none", async (t) => {
  const { shared, world } = new Scene(t, { log: THREE });
  await world.clock.advance(2 * RECENT_MS);
  const members = new Set(["a", "b", "c"]);
  const fetches = Array.from(members, async (memberId) =>
    shared.acquire({
      ...wanted,
      memberId,
      maxRecords: 5,
      isStillWanted: () => members.has(memberId),
    }),
  );
  members.delete("a");
  const acquired = await world.clock.wait(Promise.all(fetches));
  assert.deepEqual(acquired.map(textOfAcquired).sort(), ["", "0-4", "5-9"]);
  for (const { records, ranges } of acquired) {
    assert.deepEqual(
      Array.from(batchesIn(records), ({ baseOffset }) => baseOffset),
      ranges.map(({ firstOffset }) => firstOffset),
    );
  }
});

test("many aborted records are skipped in several turns", async (t) => {
  const log = "0-2999 of 7, 3000 abort 7, 3001-3002";
  const { shared, clock } = new Scene(t, { log, isCommittedOnly: true });
  const acquired = shared.acquire({ ...wanted, maxBytes: 1000 });
  assert.ok(acquired instanceof Promise);
  clock.advance();
  assert.equal(textOfAcquired(await acquired), "3001-3002");
});

for (const hasDeadLetters of [false, true]) {
  test(`only a stored release at the delivery limit can drop a record (dead letters: ${hasDeadLetters})`, async (t) => {
    const scene = new Scene(t, { log: "0-4", deliveryCountMax: 2, hasDeadLetters });
    scene.acquire("a");
    await scene.acknowledge("a", "0-4 release");
    assert.equal(scene.acquire("a"), "0-4 x2");
    scene.writeErrors.push(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    await scene.acknowledge("a", "0-0 release");
    await scene.acknowledge("a", "0-3 accept reject gap release");
    await scene.pass(LOCK_MS);
    assert.deepEqual(scene.dropped, hasDeadLetters ? [] : [3, 4]);
  });
}
