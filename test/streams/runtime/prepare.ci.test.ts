import assert from "node:assert/strict";
import { test } from "node:test";
import { crc32 } from "node:zlib";
import { findProgram } from "../../../src/libraries/client/admin/stream-programs/find-programs.ts";
import {
  readManifest,
  writeManifest,
} from "../../../src/libraries/streams/manifest/manifest-topic.ts";
import { streams } from "../../../src/libraries/streams/app.ts";
import { prepareProgram } from "../../../src/libraries/streams/manifest/prepare.ts";
import { SourceWatch } from "../../../src/libraries/streams/placement/source-watch.ts";
import { SETTINGS } from "../../../src/libraries/streams/manifest/topic-settings.ts";
import { startStreams } from "../../../src/libraries/streams/runtime/start.ts";
import { counts, Parts, sharedKit, textTopic, type Build } from "./parts.fixture.ts";

const kit = await sharedKit();
const rekeyed: Build = (app, source) => app.stream(source).keyBy("by", String).count("n");
const table: Build = (app, source) => app.table(source);
const changed = (message: RegExp, remedy: RegExp) => ({
  code: "TOPOLOGY_CHANGED",
  message,
  remedy,
});

async function ownTopics({ kafka, name }: Parts): Promise<string[]> {
  const names = (await kafka.admin.listTopics()).map((topic) => topic.name);
  return names.filter((topic) => topic.startsWith(`${name}-`)).sort();
}

test("a program that can never start creates no topic", async () => {
  await using parts = await Parts.open(kit, "none");
  const { kafka } = parts;
  const plan = parts.plan((app, source) =>
    app
      .stream(source)
      .repartition("two", { partitions: 2 })
      .lookup(
        app
          .stream(textTopic("x"), { tombstones: true })
          .repartition("three", { partitions: 3 })
          .toTable("rows"),
      )
      .map(String)
      .to(textTopic("y")),
  );
  await assert.rejects(prepareProgram(kafka, plan), {
    name: "ProgramRefused",
    code: "TOPIC_MISSING",
    message: /"x", "y"$/,
    remedy: /Create each topic/,
  });
  await kafka.admin.createTopics(["x", "y"].map((name) => ({ name, partitions: 2 })));
  await assert.rejects(prepareProgram(kafka, plan), {
    code: "NOT_COPARTITIONED",
    message: /" has \d and "/,
  });
  assert.deepEqual(await ownTopics(parts), []);
});

test("a program takes over an existing topic only if it fits and is empty", async () => {
  await using parts = await Parts.open(kit, "own", 2);
  const { kafka } = parts;
  const cases = [
    { name: "own-status", message: /cleanup.policy=delete instead of compact,delete/ },
    { name: "own-status", config: SETTINGS.status, written: 0, message: /another application/ },
    { name: "own-manifest", config: SETTINGS.manifest, written: 1, message: /another application/ },
    { name: "own-manifest", written: 0, code: "MANIFEST_UNREADABLE", message: /not the manifest/ },
    { name: "own-n-changelog", partitions: 1, message: /1 partitions instead of 2/ },
    { name: "own-n-changelog", written: 1, message: /already has records/ },
  ];
  for (const { written, message, code = "INTERNAL_TOPIC_UNUSABLE", ...foreign } of cases) {
    await kafka.admin.createTopic({ partitions: 2, ...foreign });
    if (written !== undefined) await parts.write(["k"], foreign.name, written);
    await assert.rejects(prepareProgram(kafka, parts.plan()), {
      code,
      message,
      remedy: /another name/,
    });
    await kafka.admin.deleteTopic(foreign.name);
  }
  await kafka.admin.createTopic({
    name: "own-a-n-changelog",
    partitions: 2,
    config: SETTINGS.changelog,
  });
  await prepareProgram(
    kafka,
    parts.plan((app, source) => app.stream(source).count("a-n")),
  );
  await using other = await Parts.open(kit, "own-a", 2);
  await assert.rejects(prepareProgram(kafka, other.plan()), /belongs to the program "own"/);
});

test("limits follow the settings of topics, and settings that lose records are refused", async () => {
  await using parts = await Parts.open(kit, "set");
  const { kafka } = parts;
  const plan = parts.plan(rekeyed);
  const alter = (name: string, config: Record<string, string | number>) =>
    kafka.admin.alterConfigs({ type: "topic", name }, config);
  await alter("set.in", {
    "max.message.bytes": 2_000_000,
    "message.timestamp.before.max.ms": 5,
    "message.timestamp.after.max.ms": 6,
    "delete.retention.ms": 7,
    "retention.ms": 8,
  });
  const program = await prepareProgram(kafka, plan);
  assert.deepEqual(program.limitsOf("set.in"), {
    recordBytesMax: 1_999_744,
    deleteRetentionMs: 7,
    hasRetention: true,
    expiresRecords: true,
    retentionMs: 8,
    isCompacted: false,
    timestampMsMax: { before: 5, after: 6 },
  });
  assert.deepEqual(program.limitsOf("set-n-changelog"), {
    recordBytesMax: 2_000_768,
    deleteRetentionMs: 86_400_000,
    hasRetention: false,
    expiresRecords: false,
    retentionMs: undefined,
    isCompacted: true,
    timestampMsMax: { before: 2 ** 63, after: 2 ** 63 },
  });
  assert.equal(program.topicIdOf("set.in"), (await kafka.admin.describeTopic("set.in")).topicId);
  assert.equal(await program.refreshLimits(), false);
  await alter("set.in", { "message.timestamp.type": "LogAppendTime", "segment.bytes": 1_500_256 });
  assert.equal(await program.refreshLimits(), true);
  assert.equal(program.limitsOf("set.in")?.timestampMsMax.after, Infinity);
  assert.equal(program.recordBytesMax("set.in"), 1_500_000);
  kit.broker.faults.answer("IncrementalAlterConfigs", "POLICY_VIOLATION");
  await prepareProgram(kafka, plan, { maxMessageBytes: 2_500_000 });
  assert.match(parts.takeWarnings(), /cannot be raised.*"needed":2500000/);
  for (const maxMessageBytes of [3_000_256, 2_000]) {
    const raised = await prepareProgram(kafka, plan, { maxMessageBytes });
    assert.equal(raised.changelogOf("n").rowBytesMax, 3_000_000);
  }
  for (const [name, setting, unsafe, safe] of [
    ["set-manifest", "cleanup.policy", "delete", "compact"],
    ["set-n-changelog", "cleanup.policy", "delete", "compact"],
    ["set-n-changelog", "message.timestamp.type", "LogAppendTime", "CreateTime"],
    ["set-by-repartition", "retention.ms", 1_000, -1],
    ["set-by-repartition", "retention.bytes", 1_000, -1],
  ] as const) {
    await alter(name, { [setting]: unsafe });
    await assert.rejects(prepareProgram(kafka, plan), {
      code: "INTERNAL_TOPIC_UNUSABLE",
      message: new RegExp(`"${name}" has ${setting}=${unsafe}`),
      remedy: `Set ${setting}=${safe} for the topic.`,
    });
    await alter(name, { [setting]: safe });
  }
});

test("a new table must not start after its first rows", async () => {
  await using parts = await Parts.open(kit, "rows", 2);
  const { kafka } = parts;
  const both = parts.plan((app, source) => [counts(app, source), table(app, source)]);
  await parts.write(["a", "b"]);
  await parts.deleteBefore(1);
  await kafka.admin.alterConfigs(
    { type: "topic", name: "rows.in" },
    { "cleanup.policy": "compact" },
  );
  await parts.setOffset(2);
  await assert.rejects(
    prepareProgram(kafka, both),
    changed(/group "rows" has already read/, /group reset rows --topic rows.in/),
  );
  await prepareProgram(kafka, parts.plan());
  await assert.rejects(prepareProgram(kafka, both), changed(/new table "rows.in"/, /globalTable/));
  await parts.setOffset(1);
  await prepareProgram(kafka, both);
  await parts.setOffset(2);
  await prepareProgram(kafka, parts.plan(table, { dropped: ["n"] }));
  assert.deepEqual(await ownTopics(parts), [
    "rows-dead",
    "rows-manifest",
    "rows-rows.in-changelog",
    "rows-status",
  ]);
});

test("a repartition can be dropped once it is stopped and drained, unless it has placed rows", async () => {
  await using parts = await Parts.open(kit, "drop", 2);
  const { kafka } = parts;
  const drop = () => prepareProgram(kafka, parts.plan(counts, { dropped: ["by"] }));
  const running = await startStreams(parts.plan(rekeyed), kafka);
  await assert.rejects(drop(), changed(/while instances write/, /Stop all instances/));
  const withTable = parts.plan((app, source) => [rekeyed(app, source), table(app, source)]);
  await assert.rejects(prepareProgram(kafka, withTable), /new table "drop.in"/);
  await running.close();
  await parts.write(["k"], "drop-by-repartition");
  await assert.rejects(drop(), changed(/were not processed/, /until it has no lag/));
  await parts.setOffset(1, "drop-by-repartition");
  await parts.write(["k"], "drop-n-changelog");
  await assert.rejects(
    drop(),
    changed(/rows were placed by "drop-by-repartition"/, /dropped: \["n"\]/),
  );
  await prepareProgram(
    kafka,
    parts.plan((app, source) => app.stream(source).count("m"), { dropped: ["by", "n"] }),
  );
  assert.deepEqual(await ownTopics(parts), [
    "drop-dead",
    "drop-m-changelog",
    "drop-manifest",
    "drop-status",
  ]);
  await prepareProgram(
    kafka,
    parts.plan((app, source) => app.stream(source).repartition("r").count("m")),
  );
  assert.match(parts.takeWarnings(), /"m" keeps its state but reads another topic.*"drop"/);
});

test("a rollback needs a stopped program, and a step that has missed records says so", async () => {
  await using parts = await Parts.open(kit, "back");
  const { kafka } = parts;
  const newer = parts.plan((app, source) => [counts(app, source), app.stream(source).count("m")]);
  const superseded = { code: "TOPOLOGY_SUPERSEDED", message: /taken over/, remedy: /stop all/ };
  const older = await prepareProgram(kafka, parts.plan());
  const running = await startStreams(newer, kafka);
  await assert.rejects(older.check(), superseded);
  await assert.rejects(prepareProgram(kafka, parts.plan()), superseded);
  await running.close();
  await prepareProgram(kafka, parts.plan());
  assert.match(parts.takeWarnings(), /^the step "m" of a newer version is suspended.*$/);
  await parts.write(["k"]);
  await parts.setOffset(1);
  await assert.rejects(
    prepareProgram(kafka, newer),
    changed(/"m" lacks the records of "back.in"/, /acceptOffsets/),
  );
  await using _resumed = await startStreams(newer, kafka, { acceptOffsets: true });
  assert.match(parts.takeWarnings(), /"m" lacks the records/);
  // Running instances get an hour to stop using the topic of a dropped step.
  const replaced = parts.plan((app, source) => app.stream(source).count("m"), { dropped: ["n"] });
  for (const aheadMs of [0, 3_601_000]) {
    parts.aheadMs = aheadMs;
    await prepareProgram(kafka, replaced);
    assert.equal((await ownTopics(parts)).includes("back-n-changelog"), aheadMs === 0);
  }
});

test("a manifest is written only over its predecessor, and its loss is noticed", async () => {
  await using parts = await Parts.open(kit, "lost");
  const { kafka } = parts;
  const plan = parts.plan();
  await (await startStreams(plan, kafka)).close();
  const program = await prepareProgram(kafka, plan);
  const preparation = {
    kafka,
    plan,
    deadline: kafka.cluster.deadline({}),
    replicationFactor: undefined,
  };
  const manifest = (await readManifest(preparation))!;
  assert.equal(manifest.revision, 2);
  assert.equal(program.recordBytesMax("lost-n-changelog"), program.recordBytesMax("lost.in"));
  const next = { ...manifest, revision: 3 };
  const overtaken = {
    code: "CONCURRENT_TRANSACTIONS",
    message: /another instance/,
    retriable: true,
  };
  await assert.rejects(writeManifest(preparation, manifest), overtaken);
  const fence = () => kafka.admin.fenceProducers(["lost-manifest"]);
  await assert.rejects(writeManifest(preparation, next, fence), overtaken);
  await assert.rejects(
    writeManifest(preparation, next, () => Promise.reject(new Error("refused"))),
    /refused/,
  );
  assert.deepEqual(await readManifest(preparation), manifest);
  await kafka.admin.deleteTopic("lost-manifest");
  await assert.rejects(program.check(), {
    code: "PROGRAM_RESET",
    message: /was reset/,
    remedy: /Start the instance again/,
  });
  await assert.rejects(prepareProgram(kafka, plan), {
    code: "STATE_LOST",
    message: /manifest of "lost" was deleted/,
  });
  const found = await findProgram(kafka.cluster, "lost");
  assert.deepEqual([found?.sources, found?.internalTopics], [["lost.in"], ["lost-n-changelog"]]);
});

test("no commit passes while another task has a misplaced key of a source that was empty", async () => {
  await using parts = await Parts.open(kit, "gate", 2);
  const declared = parts.plan((app, source) =>
    app.stream(source).keyBy("by", String).lookup(app.table(source)),
  );
  const program = await prepareProgram(parts.kafka, declared);
  const watch = new SourceWatch(parts.context(program.plan), () => 2);
  const outdated = { name: "PlanOutdated", source: { topic: "gate.in", hash: "murmur2" } };
  await watch.beforeCommit([]);
  await assert.rejects(watch.beforeCommit([{ topic: "gate.in", fits: () => false }]), outdated);
  await parts.write(["a", "b", "c", "d", "e"]);
  await assert.rejects(watch.beforeCommit([]), outdated);
  await prepareProgram(parts.kafka, declared);
  await assert.rejects(program.check(), { name: "PlanOutdated", source: undefined });
});

test("a new join is refused if its table has rows that another partitioner has placed", async () => {
  await using parts = await Parts.open(kit, "placed", 2);
  await parts.kafka.producer().sendAll(
    parts.source,
    ["a", "b", "c", "d", "e"].map((key) => ({ key, value: "v", partition: crc32(key) % 2 })),
  );
  const running = await startStreams(
    parts.plan((app, source) => app.table(source)),
    parts.kafka,
  );
  await kit.pause(1_000);
  await running.close();
  const joined = parts.plan((app, source) =>
    app.stream(source).keyBy("by", String).lookup(app.table(source)),
  );
  await assert.rejects(
    prepareProgram(parts.kafka, joined),
    changed(/another partitioner/, /streams reset/),
  );
});

test("a table keeps one row for each key when librdkafka takes over its topic", async () => {
  await using parts = await Parts.open(kit, "taken", 3);
  const keys = ["a", "b", "c", "d", "e"];
  const producer = parts.kafka.producer();
  await producer.sendAll(
    parts.source,
    keys.map((key) => ({ key, value: "old" })),
  );
  const app = streams("taken");
  const table = app.table(parts.source);
  await using running = await app.start(parts.kafka);
  await kit.pause(1_000);
  await producer.sendAll(
    parts.source,
    keys.slice(1).map((key) => ({ key, value: "new", partition: crc32(key) % 3 })),
  );
  await kit.pause(2_000);
  assert.deepEqual(await Promise.all(keys.map((key) => running.get(table, key))), [
    "old",
    "new",
    "new",
    "new",
    "new",
  ]);
});
