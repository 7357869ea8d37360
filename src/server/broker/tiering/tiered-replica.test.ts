import assert from "node:assert/strict";
import { test } from "node:test";
import { ending, transactional } from "../../storage/producers/producer-batches.fixture.ts";
import { batchOf } from "../../storage/storage.fixture.ts";
import { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import { ORDERS, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import { EVENT_WRITE_MS_MAX, type SegmentJournal } from "../../tiering/tasks/task-context.ts";
import { alone } from "../partition/replica-host.fixture.ts";
import { BrokerTiering } from "./broker-tiering.ts";
import { TieredReplica } from "./tiered-replica.ts";
import { finishedCopy, TieringHost } from "./tiering-host.fixture.ts";

const INTERVAL_MS = 30_000;

/** A leader with a journal in memory. Its log has one closed segment with offset 0. */
function setUp() {
  const host = new TieringHost();
  const config = { tiered: true, retentionMs: -1, localRetentionMs: -1 };
  const partition = host.replica(alone, { topicId: ORDERS.topicId, config });
  const catalogue = new SegmentCatalogue(ORDERS);
  let current: TieredReplica | undefined;
  const journal: SegmentJournal = {
    catalogueOf: () => catalogue,
    write: async (events) => {
      for (const event of events) catalogue.apply(event);
      if (events.length > 0) current?.catalogueChanged();
    },
  };
  const policy = { checkWritable: async () => undefined, keeps: async () => true };
  const context = { ...new BrokerTiering(host.options).context, journal, policy };
  const start = async (isWriter = true): Promise<TieredReplica> => {
    const { tasks } = host;
    current?.stop();
    current = new TieredReplica(partition, {
      context,
      copyTasks: tasks,
      deletionTasks: tasks,
      metadataTasks: tasks,
      isWriter,
      retainedFrom: () => 77,
      before: current,
    });
    current.update();
    await host.settle();
    return current;
  };
  const addSegment = (batch = batchOf(1)): void => {
    host.append(partition, batch);
    partition.log.tiering.roll();
  };
  addSegment();
  return {
    host,
    clock: host.clock,
    partition,
    log: partition.log,
    catalogue,
    journal,
    context,
    start,
    addSegment,
  };
}

test("a writer copies at a roll, and when a transaction ends", async (t) => {
  const { host, partition, log, journal, start, addSegment } = setUp();
  const replica = await start();
  addSegment();
  addSegment(transactional(0));
  await host.settle();
  assert.deepEqual([log.tiering.highestOffset, log.tiering.retainedFrom], [1, 77]);
  assert.ok(replica.figures().copyWaitingMs > 0);
  const lookUp = t.mock.method(journal, "catalogueOf");
  host.append(partition, batchOf(1));
  await host.settle();
  assert.equal(lookUp.mock.callCount(), 0, "other appends must not wake the copier");
  host.append(partition, ending("commit"));
  await host.settle();
  assert.equal(log.tiering.highestOffset, 2);
  replica.stop();
  lookUp.mock.resetCalls();
  await host.clock.advance(INTERVAL_MS);
  assert.deepEqual([lookUp.mock.callCount(), log.onRoll], [0, undefined]);
});

test("another replica only follows the catalogue, and reports its lag", async () => {
  const { clock, log, catalogue, journal, start, addSegment } = setUp();
  addSegment();
  const replica = await start(false);
  assert.partialDeepStrictEqual(replica.figures(), {
    copyWaitingMs: 0,
    remote: { segments: 0, copyLagSegments: 2, copyLagBytes: log.sizeBytes },
  });
  for (const event of finishedCopy(segmentOf(0, [5]))) catalogue.apply(event);
  log.config = { ...log.config, remoteLogCopyDisable: true };
  await clock.advance(INTERVAL_MS);
  assert.partialDeepStrictEqual(replica.figures().remote, { highestOffset: 0, copyLagSegments: 0 });
  assert.equal(replica.confirmDeletion({ offset: 1, timeoutMs: 1000 }), undefined);
  journal.catalogueOf = () => undefined;
  replica.catalogueChanged();
  assert.deepEqual([log.tiering.highestOffset, replica.figures().remote], [-1, undefined]);
});

test("a failed copy shows in the figures", async () => {
  const { host, start } = setUp();
  host.world.objectStore.plan({ operation: "put" });
  assert.match((await start()).figures().failure!.message, /slow-down/);
});

test("a deletion of records confirms an inherited log start, and waits for the catalogue", async () => {
  const { clock, log, start } = setUp();
  await start();
  log.advanceLogStartOffset(1);
  const replica = await start();
  const confirm = (offset: number): Promise<unknown> | undefined =>
    replica.confirmDeletion({ offset, timeoutMs: 9000 });
  assert.equal(confirm(0), undefined);
  await clock.wait(confirm(1)!);
  assert.partialDeepStrictEqual(replica.figures().remote, {
    segments: 0,
    deleteLagSegments: 1,
    deleteLagBytes: batchOf(1).length,
  });
  assert.deepEqual([confirm(1), clock.monotonicMs() < 1000], [undefined, true]);
});

test("without a catalogue a deletion waits for half its timeout, five seconds or a stop", async () => {
  const { clock, journal, start } = setUp();
  journal.catalogueOf = () => undefined;
  const replica = await start();
  clock.setTimer(5600, () => replica.stop());
  for (const [timeoutMs, waitMs] of [
    [1000, 500],
    [60_000, 5000],
    [60_000, 100],
  ] as const) {
    const startMs = clock.monotonicMs();
    const deletion = replica.confirmDeletion({ offset: 1, timeoutMs })!;
    replica.catalogueChanged();
    await clock.wait(deletion);
    assert.equal(clock.monotonicMs() - startMs, waitMs);
  }
});

test("new settings wake the expiry, and a change of the catalogue does so only for a waiting deletion", async () => {
  const { host, log, catalogue, start, addSegment } = setUp();
  addSegment();
  const replica = await start();
  const segmentsAfter = async (change: () => unknown): Promise<number> => {
    change();
    await host.settle();
    return catalogue.finished.length;
  };
  await segmentsAfter(() => replica.confirmDeletion({ offset: 1, timeoutMs: 9000 }));
  for (const offset of [1, 2]) {
    log.advanceLogStartOffset(offset);
    assert.equal(await segmentsAfter(() => replica.catalogueChanged()), 1);
  }
  assert.equal(await segmentsAfter(() => replica.update()), 0);
});

test("after tiering was off, listed segments count only when earlier deletions must have arrived", async (t) => {
  const { clock, log, catalogue, journal, start, addSegment } = setUp();
  addSegment();
  addSegment();
  await start();
  log.config = { ...log.config, tiered: false };
  log.advanceLogStartOffset(1);
  await start(false);
  log.config = { ...log.config, tiered: true };
  await start(false);
  await start();
  assert.deepEqual([log.tiering.highestOffset, catalogue.finished.length], [-1, 2]);
  const write = t.mock.method(journal, "write");
  await clock.advance(EVENT_WRITE_MS_MAX);
  assert.deepEqual(
    write.mock.calls.flatMap((call) => call.arguments[0].map(({ segment }) => segment)),
    [catalogue.finished[1]],
  );
  assert.equal(log.tiering.highestOffset, 2);
});

test("after tiering was off, copying begins as soon as an empty catalogue is loaded", async () => {
  const { host, log, catalogue, journal, start } = setUp();
  journal.catalogueOf = () => undefined;
  log.config = { ...log.config, tiered: false };
  await start();
  log.config = { ...log.config, tiered: true };
  const replica = await start();
  assert.equal(replica.figures().copyWaitingMs, 0);
  journal.catalogueOf = () => catalogue;
  replica.catalogueChanged();
  await host.settle();
  assert.equal(log.tiering.highestOffset, 0);
});

test("an offline log is told nothing, and a stopped replica no longer listens to appends", async (t) => {
  const { partition, log, journal, start } = setUp();
  const unsubscribe = t.mock.fn<() => void>();
  partition.onHighWatermark = () => unsubscribe;
  const replica = await start();
  t.mock.getter(log, "isOffline", () => true);
  journal.catalogueOf = () => undefined;
  replica.catalogueChanged();
  replica.stop();
  assert.deepEqual([log.tiering.highestOffset, unsubscribe.mock.callCount()], [0, 1]);
});
