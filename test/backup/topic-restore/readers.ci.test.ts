/** The plan of a restore names the groups and the stream programs that it affects, and no others. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { RestoreDifference } from "../../../src/common/protocol/restore-difference.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { sinkDifferences } from "../../../src/tools/admin/restore/sink-differences.ts";
import { subscriberDifferences } from "../../../src/tools/admin/restore/subscriber-differences.ts";
import { planRestore } from "../../../src/tools/admin/topic-restore.ts";
import { KitScene } from "../../client/kit-scene.fixture.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { makePoint, WITH_ACLS, withOperator } from "./operator.fixture.ts";

/** No recovery point has the groups that begin during a test. */
const SETTINGS = [
  "rsm.config.backup.interval.ms=600000",
  "share.coordinator.state.topic.num.partitions=1",
];
const CHOICE = {
  topic: "orders",
  target: "orders",
  point: "",
  timeMs: -1,
  withGroups: true,
  replace: true,
};

function namesIn(differences: readonly RestoreDifference[], kinds = /./): string[] {
  return differences
    .filter(({ kind }) => kinds.test(kind))
    .map(({ kind, subject }) => `${subject} ${kind}`)
    .sort();
}

/** Resolves when the member has received a record. */
function join(member: AsyncIterable<unknown>): Promise<unknown> {
  return member[Symbol.asyncIterator]().next();
}

function startShareGroup({ admin }: Kafka, group: string): Promise<unknown> {
  return admin.alterShareGroupOffsets(group, [{ topic: "orders", partition: 0, startOffset: 0 }]);
}

async function joinShareGroup(kafka: Kafka, group: string): Promise<AsyncDisposable> {
  await startShareGroup(kafka, group);
  const member = kafka.share("orders", { group, deadLetter: false });
  await join(member);
  return member;
}

test("a replacement names the running groups that it moves, and the groups that lose their offsets", () =>
  withOperator({ configs: UNTIERED, set: SETTINGS }, async (operator) => {
    await using kafka = await operator.connect();
    await operator.ok("topic create other -p 1");
    for (const topic of ["orders", "other"]) await operator.ok(`produce ${topic} a`);
    for (const group of ["running", "stopped"])
      await operator.ok(`group seek ${group} orders:0=0 --yes`);
    await using running = kafka.consume("orders", { group: "running" });
    await using elsewhere = kafka.consume("other", { group: "elsewhere", from: "earliest" });
    await Promise.all([join(running), join(elsewhere)]);
    await using _workers = await joinShareGroup(kafka, "workers");
    const point = /"after":"(\d+\.\d+)"/.exec(await operator.ok("backup now"))![1]!;
    const offsets = ["other", "orders"].map((topic) => ({ topic, partition: 0, offset: 1 }));
    await kafka.admin.alterGroupOffsets("new", offsets);
    await kafka.admin.alterGroupOffsets("new-elsewhere", offsets.slice(0, 1));
    await startShareGroup(kafka, "new-workers");
    const named = async (change: Partial<typeof CHOICE>): Promise<string[]> => {
      const { differences } = await planRestore(kafka.cluster, { ...CHOICE, point, ...change });
      return namesIn(differences, /group-(running|left-out)/);
    };
    const withoutOffsets = ["new group-left-out", "new-workers share-group-left-out"];
    assert.deepEqual(await named({}), [...withoutOffsets, "running group-running"]);
    assert.deepEqual(await named({ withGroups: false }), [
      ...withoutOffsets,
      "running group-left-out",
      "stopped group-left-out",
      "workers share-group-left-out",
    ]);
    assert.deepEqual(await named({ target: "copy", replace: false }), ["running group-running"]);
  }));

test("a group whose offsets cannot be read may lose them in a replacement, but not through a copy", () =>
  withOperator({ configs: UNTIERED, set: [...SETTINGS, ...WITH_ACLS] }, async (operator) => {
    await using kafka = await operator.connect();
    await operator.ok("group seek billing orders:0=0 --yes");
    const restore = `${await makePoint(operator)} --dry-run -o table`;
    await kafka.admin.alterGroupOffsets("hidden", [{ topic: "orders", partition: 0, offset: 0 }]);
    await operator.ok("acl create User:* all group:hidden --deny --yes");
    assert.match(await operator.ok(restore), /"hidden" loses any offsets/);
    assert.doesNotMatch(await operator.ok(`${restore} --as copy`), /loses any offsets/);
  }));

test("a copy names the running groups whose subscription matches its name or may match it", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  for (const name of ["orders", "other", "orders-old"]) {
    await kafka.admin.createTopic({ name, partitions: 1 });
    await kafka.producer().send(name, { value: "a" });
  }
  const members = [
    ["by-name", "orders-old", "consumer"],
    ["by-pattern", /^orders.*/, "consumer"],
    ["other-pattern", /^oth.*/, "consumer"],
    ["classic", "orders", "classic"],
    ["elsewhere", "other", "classic"],
  ] as const;
  for (const [group, topic, groupProtocol] of members)
    await join(kafka.consume(topic, { group, groupProtocol, from: "earliest" }));
  await join(kafka.consume(/^oth.*/, { group: "by-pattern", from: "earliest" }));
  await joinShareGroup(kafka, "workers");
  await kafka.admin.alterGroupOffsets("stopped", [{ topic: "orders", partition: 0, offset: 0 }]);
  const named = (target: string): Promise<RestoreDifference[]> =>
    subscriberDifferences(kafka.cluster, { ...CHOICE, target });
  assert.deepEqual(await named("orders"), []);
  const differences = await named("orders-old");
  assert.deepEqual(namesIn(differences), [
    "by-name more-readers",
    "by-pattern more-readers",
    "classic pattern-unknown",
  ]);
  assert.match(differences.map(({ message }) => message).join(), /"classic" reads orders\./);

  for (const api of ["DescribeGroups", "ConsumerGroupDescribe", "ShareGroupDescribe"] as const)
    scene.broker.faults.answer(api, "GROUP_AUTHORIZATION_FAILED", { times: Infinity });
  assert.deepEqual(
    (await named("orders-old")).map(({ message }) => /"(.*)" cannot be/.exec(message)?.[1]).sort(),
    [...members.map(([group]) => group), "workers"].sort(),
  );
});

test("a restore names the programs that write to the topic, and those whose manifest does not tell", async () => {
  await using scene = await KitScene.open();
  const kafka = await scene.connect();
  const step = (kind: string, topic?: string): object => ({
    id: `${kind} ${topic}`,
    kind,
    topic,
    inputs: [],
    stores: [],
  });
  const manifestWith = (steps?: readonly object[]): string =>
    JSON.stringify({ version: 1, revision: 1, inputs: [], topics: [], steps });
  for (const [program, value] of [
    ["writer", manifestWith([step("sink", "other"), step("sink", "orders")])],
    ["reader", manifestWith([step("source", "orders"), step("map"), step("sink", "other")])],
    ["unnamed-sink", manifestWith([step("sink")])],
    ["older", manifestWith()],
    ["application", "no manifest"],
  ] as const) {
    await kafka.admin.createTopics(
      ["manifest", "status"].map((suffix) => ({ name: `${program}-${suffix}`, partitions: 1 })),
    );
    await kafka.producer().send(`${program}-manifest`, { key: "manifest", value });
  }
  const named = async (): Promise<unknown[]> =>
    (await sinkDifferences(kafka.cluster, "orders")).map(
      ({ message }) => /program (.*) to orders/.exec(message)?.[1],
    );
  assert.deepEqual(await named(), ["older may write", "unnamed-sink may write", "writer writes"]);
  scene.broker.faults.answer("Fetch", "KAFKA_STORAGE_ERROR", { times: Infinity });
  assert.deepEqual(
    await named(),
    ["application", "older", "reader", "unnamed-sink", "writer"].map((one) => `${one} may write`),
  );
});
