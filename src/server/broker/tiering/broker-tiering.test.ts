import assert from "node:assert/strict";
import { test } from "node:test";
import { stateWith } from "../../controller/cluster-state.fixture.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import { batchOf, TOPIC_ID } from "../../storage/storage.fixture.ts";
import { ORDERS, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import { OBJECT_KINDS } from "../../tiering/objects/object-keys.ts";
import { ALL } from "../../tiering/reading/reader-scene.fixture.ts";
import { tenRecords } from "../../tiering/tasks/retained-log.fixture.ts";
import { TopicDeletion } from "../../tiering/tasks/topic-deletion.ts";
import { changeRecord, topicRecords } from "../partition/replica-manager.fixture.ts";
import { BrokerTiering } from "./broker-tiering.ts";
import { MetadataTopic } from "./metadata-topic/metadata-topic.ts";
import { TieredReplica } from "./tiered-replica.ts";
import {
  eventBatch,
  finishedCopy,
  JOURNAL_ID,
  journalRecords,
  TieringHost,
} from "./tiering-host.fixture.ts";

function setting(name: string, value = "true", resourceName = "orders"): ClusterRecord {
  return {
    kind: "ConfigRecord",
    version: 0,
    value: { resourceType: ConfigResourceType.TOPIC, resourceName, name, value },
  };
}

const removal = (topicId: string): ClusterRecord => ({
  kind: "RemoveTopicRecord",
  version: 0,
  value: { topicId },
});

/** The broker leads the journal and the tiered topic `orders`, which has one closed segment. */
async function setUp(set: readonly string[] = []) {
  const host = new TieringHost(set);
  const tiering = new BrokerTiering(host.options);
  tiering.policy = { checkWritable: async () => undefined, keeps: async () => false };
  host.onDelta = (delta) => tiering.onMetadata(delta);
  await host.apply(...journalRecords(), ...topicRecords(1, { replicas: [1, 2], isr: [1] }));
  const partition = host.first!;
  const addSegment = async (): Promise<void> => {
    host.append(partition, batchOf(1));
    partition.log.tiering.roll();
    await host.settle();
  };
  await addSegment();
  await host.apply(setting("remote.storage.enable"));
  const stored = (): number => host.world.objectStore.objects.size / OBJECT_KINDS.length;
  return { host, clock: host.clock, tiering, partition, log: partition.log, addSegment, stored };
}

test("a topic that becomes tiered is copied, reported, and read from the bucket", async () => {
  const { host, clock, tiering, partition, log, addSegment } = await setUp();
  host.logged.expect(/orders has 2 replicas/, /copied offsets 0 to 0/);
  const sizes: number[] = [];
  tiering.catalogueListeners.add(({ finished }) => sizes.push(finished.length));
  await host.apply(setting("local.retention.bytes", "0"));
  await addSegment();
  assert.deepEqual(
    [sizes, tiering.figures().copiedSegments, tiering.report(undefined).tieredBytes],
    [[1, 2], 2, 2 * batchOf(1).length],
  );
  await clock.wait(host.logs.deleteOldSegments());
  const read = await clock.wait(
    tiering.reader.readWaiting(partition, 0, { ...ALL, timeoutMs: 100 }),
  );
  assert.deepEqual([log.localStartOffset, read?.nextOffset], [2, 1]);
});

test("a follower gets the end, the last epoch with records and the state of each segment", async () => {
  const { host, clock, tiering, partition } = await setUp();
  const other = { ...segmentOf(0, [2, 3, 4]), topicId: TOPIC_ID, endOffset: 1 };
  await clock.wait(tiering.context.journal.write(finishedCopy(other), host.signal));
  const segments = tiering.segmentsWith(partition, 0)!;
  assert.deepEqual(
    segments.map(({ endOffset, lastEpoch }) => [endOffset, lastEpoch]),
    [
      [0, 0],
      [1, 3],
    ],
  );
  assert.equal(String((await clock.wait(segments[0]!.loadState())).leaderEpoch), "0\n1\n0 0\n");
  await host.apply(removal(JOURNAL_ID));
  assert.deepEqual(
    [tiering.segmentsWith(partition, 0), partition.log.tiering.highestOffset],
    [undefined, -1],
  );
});

test("a leader copies neither while it is being filled nor after its removal", async () => {
  const { tiering, partition, addSegment, stored } = await setUp();
  for (const [isFilling, expected] of [
    [true, 1],
    [false, 3],
  ] as const) {
    if (isFilling) partition.beginFill();
    else partition.stopFill();
    tiering.update(partition);
    await addSegment();
    assert.equal(stored(), expected);
  }
  tiering.remove(partition);
  tiering.remove(partition);
  await addSegment();
  assert.deepEqual([stored(), [...tiering.partitionFigures()]], [3, []]);
  assert.equal(tiering.confirmDeletion(partition, { offset: 1, timeoutMs: 1 }), undefined);
});

test("the tasks of a replica are replaced only when its role or the replica itself changes", async (t) => {
  const { host, tiering, partition } = await setUp();
  const stop = t.mock.method(TieredReplica.prototype, "stop");
  tiering.update(partition);
  assert.equal(stop.mock.callCount(), 0);
  await host.apply(changeRecord({ leader: 2, isr: [1, 2] }));
  tiering.update(partition);
  assert.equal(stop.mock.callCount(), 1);
  tiering.update(host.replica(partition.state, { topic: "reopened", config: { tiered: true } }));
  assert.equal(stop.mock.callCount(), 2);
});

test("only topics of users get tasks, and only if they are tiered or have to leave the bucket", async () => {
  const { host, tiering, partition } = await setUp();
  for (const [index, [topic, config, hasTasks]] of (
    [
      ["__consumer_offsets", { tiered: true }, false],
      ["__remote_log_metadata", { tiered: true }, false],
      ["plain", {}, false],
      ["former", { remoteLogDeleteOnDisable: true }, true],
    ] as const
  ).entries()) {
    const replica = host.replica(partition.state, { topic, config, partition: index + 1 });
    tiering.update(replica);
    assert.equal(replica.log.onRoll !== undefined, hasTasks, topic);
  }
  await host.apply(setting("remote.storage.enable", "false"));
  assert.deepEqual([...tiering.partitionFigures()], []);
});

test("changed settings update only the replicas of their topic, unless it is new", async (t) => {
  const { host, tiering } = await setUp();
  const update = t.mock.method(tiering, "update");
  const announce = t.mock.method(tiering.ownership!, "onMetadata");
  await host.apply(
    ...topicRecords(1, { topicId: ORDERS.topicId }, "new"),
    setting("preallocate", "false", "new"),
    setting("preallocate", "false"),
    changeRecord({ isr: [1, 2] }),
  );
  await host.apply({
    kind: "ConfigRecord",
    version: 0,
    value: {
      resourceType: ConfigResourceType.GROUP,
      resourceName: "orders",
      name: "a",
      value: "b",
    },
  });
  assert.deepEqual(
    [update.mock.calls.map((call) => call.arguments[0].topic), announce.mock.callCount()],
    [["orders"], 2],
  );
});

test("local retention and deletions of records reach the replica", async () => {
  const { host, clock, tiering, partition, log, stored } = await setUp();
  assert.equal(log.tiering.retainedFrom, Infinity);
  tiering.retainLocally(() => 7);
  assert.equal(log.tiering.retainedFrom, 7);
  tiering.policy.keeps = async () => true;
  log.advanceLogStartOffset(1);
  await clock.wait(tiering.confirmDeletion(partition, { offset: 1, timeoutMs: 1000 })!);
  await host.settle();
  assert.deepEqual([tiering.catalogueOf(partition)?.deleting.size, stored()], [1, 1]);
});

for (const [role, wasWriter, leadsJournal, expected] of [
  ["its last leader at once", true, false, [0, 0]],
  ["the leader of the journal at the next interval", false, true, [1, 0]],
  ["no other broker", false, false, [1, 1]],
] as const) {
  test(`the segments of a deleted topic are removed by ${role}`, async (t) => {
    const { host, clock, tiering, partition, stored } = await setUp();
    if (!leadsJournal) t.mock.method(MetadataTopic.prototype, "ledCatalogues", () => []);
    if (!wasWriter) partition.beginFill();
    tiering.update(partition);
    host.onDelta = (delta) => {
      tiering.remove(partition);
      tiering.onMetadata(delta);
    };
    await host.apply(removal(TOPIC_ID));
    const atOnce = stored();
    await clock.advance(30_000);
    assert.deepEqual([atOnce, stored()], expected);
    const lookUp = t.mock.method(tiering, "catalogueOf");
    await clock.advance(30_000);
    assert.equal(lookUp.mock.callCount(), 0, "an emptied partition must be forgotten");
  });
}

test("failures are logged and reported under the name of their activity", async () => {
  const { host, clock, tiering, partition, addSegment } = await setUp();
  host.logged.expect(/replicas/, /copied/);
  tiering.policy.checkWritable = () => Promise.reject(new MoldauError("no", { code: "TEST" }));
  await addSegment();
  tiering.remove(partition);
  await host.apply(removal(TOPIC_ID));
  await clock.advance(30_000);
  await host.apply(changeRecord({ topicId: JOURNAL_ID, leader: -1 }));
  assert.deepEqual(
    tiering.report(undefined).failures.map(({ task }) => task),
    ["deletion"],
  );
  await clock.advance(5000);
  host.logged.expect(
    /copying to the bucket fails/,
    /deleting from the bucket fails for deleted topics/,
    /works again/,
    /reading the list of tiered segments fails/,
  );
});

test("a broker with a read-only bucket follows the catalogue, and changes nothing", async (t) => {
  const deletion = t.mock.method(TopicDeletion.prototype, "run");
  const { host, clock, tiering, log } = await setUp(["rsm.config.read.only=true"]);
  host.append(
    host.journalReplica(),
    eventBatch({}, finishedCopy({ ...segmentOf(0, [0]), topicId: TOPIC_ID })),
  );
  await host.settle();
  assert.deepEqual(
    [
      log.tiering.highestOffset,
      deletion.mock.callCount(),
      tiering.ownership,
      tiering.report(undefined).isReadOnly,
    ],
    [0, 0, undefined, true],
  );
  await assert.rejects(clock.wait(tiering.store.delete("key")), /only for reading/);
  tiering.close();
  host.logged.expect();
});

test("by default the claim and the recovery points decide about changes", async () => {
  const { clock, options } = new TieringHost();
  const { policy } = new BrokerTiering(options).context;
  await assert.rejects(clock.wait(policy.checkWritable()), { retriable: true });
  assert.equal(await clock.wait(policy.keeps(tenRecords(0))), false);
});

test("current metadata are awaited with doubling pauses, and a stopped task gets no confirmation", async () => {
  const { clock, options, signal } = new TieringHost();
  const asked: number[] = [];
  const { context } = new BrokerTiering({
    ...options,
    hasMetadataOf: () => asked.push(clock.monotonicMs()) > 8,
  });
  await clock.wait(context.confirmMetadata(signal), 100);
  assert.deepEqual(asked, [0, 10, 30, 70, 150, 310, 630, 1270, 2270]);
  await assert.rejects(clock.wait(context.confirmMetadata(AbortSignal.abort())), {
    code: "TASK_STOPPED",
  });
});

test("a close ends all parts, and later changes start nothing", async (t) => {
  const { host, clock, tiering, partition, log } = await setUp();
  const { ownership } = tiering;
  const calls = [
    t.mock.method(ownership!, "close"),
    t.mock.method(ownership!, "onMetadata"),
    t.mock.method(TopicDeletion.prototype, "run"),
  ];
  tiering.close();
  tiering.update(partition);
  await host.apply(setting("preallocate", "false"));
  await clock.advance(30_000);
  assert.deepEqual(
    calls.map(({ mock }) => mock.callCount()),
    [1, 0, 0],
  );
  assert.deepEqual(
    [log.onRoll, tiering.catalogueOf(partition), tiering.reader.isClosed],
    [undefined, undefined, true],
  );
  await assert.rejects(clock.wait(tiering.store.list("")), { kind: "aborted" });
});

test("changes that do not concern tiering cause no work", async (t) => {
  const { host, clock, tiering, partition } = await setUp();
  const calls = [
    t.mock.method(TieredReplica.prototype, "catalogueChanged"),
    t.mock.method(tiering, "catalogueOf"),
    t.mock.method(TopicDeletion.prototype, "run"),
  ];
  tiering.retainLocally(() => Infinity);
  tiering.remove(partition);
  await host.apply(removal(TOPIC_ID));
  assert.deepEqual(
    calls.map(({ mock }) => mock.callCount()),
    [0, 0, 0],
  );
  await clock.advance(30_000);
  assert.deepEqual(
    calls.map(({ mock }) => mock.callCount()),
    [0, 0, 1],
  );
});

test("the last leader of a deleted topic waits for a catalogue that is loading", async (t) => {
  const { host, clock, tiering, partition, stored } = await setUp();
  t.mock.method(MetadataTopic.prototype, "ledCatalogues", () => []);
  const loading = t.mock.method(tiering, "catalogueOf", () => undefined);
  await host.apply(removal(TOPIC_ID));
  tiering.remove(partition);
  await clock.advance(30_000);
  loading.mock.restore();
  await host.apply();
  assert.equal(stored(), 1);
  await clock.advance(30_000);
  assert.equal(stored(), 0);
});

test("the journal is read over its own listener, whatever the letter case of the setting", async (t) => {
  const host = new TieringHost(["remote.log.metadata.manager.listener.name=plaintext"]);
  const connect = t.mock.method(host.options.network, "connect");
  const tiering = new BrokerTiering({ ...host.options, listenerName: "OTHER" });
  const endpoints = [{ name: "PLAINTEXT", host: "broker-2", port: 9092, securityProtocol: 0 }];
  host.image = stateWith({ brokers: { 2: { endpoints } } }).image;
  host.onDelta = (delta) => tiering.onMetadata(delta);
  await host.apply(...journalRecords(1, { replicas: [2] }));
  tiering.catalogueOf(ORDERS);
  await host.settle();
  assert.equal(connect.mock.callCount(), 1);
});
