/** The effects in which `kafka-*` could destroy more than Kafka's tools. `npm run task -- interop tool-effects` compares all flags. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import { PASSWORD } from "../console/pairs/features.fixture.ts";
import { Project } from "./apply/project.fixture.ts";
import { Machines, STATIC } from "./machines.fixture.ts";
import { commandsOf } from "./pairs/commands.fixture.ts";

let project: Project;
before(async () => {
  project = await Project.start({
    logins: true,
    settings: { "group.streams.initial.rebalance.delay.ms": 0 },
  });
  await project.moldau.ok("produce orders a b c -p 0");
});
after(() => project[Symbol.asyncDispose]());

/** Leaves a streams group without members. Its input is also a changelog, and has the name of an internal topic. */
async function stoppedProgram(group: string): Promise<void> {
  const { kafka } = project.features;
  const input = `${group}-in-changelog`;
  const topics = [input, `${group}-a-changelog`, `${group}-b-changelog`];
  await kafka.admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
  await (await StreamsMember.join(kafka, group, input, 50, topics)).leave();
  await kafka.admin.alterGroupOffsets(group, [{ topic: input, partition: 0, offset: 0 }]);
}

const RESET = "--reset-offsets --all-input-topics --shift-by 1";

for (const [group, flags, remaining] of [
  ["reset", `${RESET} --execute`, "a b in"],
  ["deleted", "--delete", "a b in"],
  ["planned", `${RESET} --delete-all-internal-topics`, "a b in"],
  ["one", `${RESET} --execute --delete-internal-topic one-a-changelog`, "b in"],
  ["all", `${RESET} --execute --delete-all-internal-topics`, "in"],
  ["gone", "--delete --delete-all-internal-topics", "in"],
] as const) {
  test(`kafka-streams-groups ${flags} keeps the topics ${remaining}`, async () => {
    await stoppedProgram(group);
    await project.moldau.ok(`kafka-streams-groups --group ${group} ${flags}`);
    const listed = await project.moldau.ok(`kafka-topics --list --topic ${group}-.*`);
    assert.equal(listed.match(/\w+(?=-changelog)/g)?.join(" "), remaining);
  });
}

test("kafka-consumer-groups --all-groups deletes only the consumer groups that fit its filters", async () => {
  const { ok } = project.moldau;
  await stoppedProgram("counter");
  await ok("group seek billing orders:0=1 -y");
  await ok("kafka-streams-groups --delete --all-groups --state Stable");
  const deletion = "kafka-consumer-groups --delete --all-groups";
  assert.match(await ok(`${deletion} --type consumer`), /\(\)/);
  assert.match(await ok(`${deletion} --state Empty`), /\('billing'\)/);
  assert.match(await ok("kafka-streams-groups --list"), /^counter$/m);
});

test("a command that would change more or less than its flags say is refused", async () => {
  project.write({ negative: { partitions: [{ topic: "orders", partition: 0, offset: -2 }] } });
  for (const line of [
    `kafka-delete-records --offset-json-file ${project.path("negative")}`,
    "kafka-topics --delete --topic orders --partitions 99",
    "kafka-topics --alter --topic orders --partitions 99 --replication-factor 2",
    "kafka-topics --create --topic first --topic second",
    "kafka-configs --alter --entity-type users --entity-name a --entity-name b --add-config producer_byte_rate=1",
    `kafka-leader-election --election-type unclean --topic other --path-to-json-file ${project.path("negative")}`,
    "kafka-consumer-groups --delete --group billing --topic orders",
    "kafka-consumer-groups --delete --group billing --all-groups",
    "kafka-streams-groups --delete --group counter --input-topic orders",
    "kafka-acls --remove --force --topic orders --principal User:joe",
    "kafka-acls --add --allow-principal User:joe --topic orders --producer --operation Read",
    "kafka-configs --alter --user bob --client shop --delete-config SCRAM-SHA-256",
    "kafka-leader-election --election-type unclean --topic orders --all-topic-partitions",
    "kafka-cluster unregister",
  ])
    assert.equal((await project.moldau.run(line)).code, 2, line);
});

test("the order of --entity-default and --entity-name decides which entity gets a quota", async () => {
  const entity = "--entity-type users --entity-default --entity-type clients --entity-name shop";
  await project.moldau.ok(`kafka-configs --alter ${entity} --add-config producer_byte_rate=9999`);
  const [quota] = await project.features.kafka.admin.describeClientQuotas();
  assert.deepEqual(quota?.entity, { user: null, "client-id": "shop" });
});

async function offsetsOf(group: string): Promise<string[]> {
  const offsets = await project.features.kafka.admin.groupOffsets(group);
  return offsets.map(({ topic, offset }) => `${topic}=${offset}`).sort();
}

test("kafka-streams-groups resets and deletes a classic group", async () => {
  const { ok } = project.moldau;
  await ok("topic create app-a-repartition");
  await ok("produce app-a-repartition a -p 0");
  await ok("group seek app orders:0=1 app-a-repartition:0=0 -y");
  await ok(`kafka-streams-groups --group app ${RESET} --execute`);
  assert.deepEqual(await offsetsOf("app"), ["app-a-repartition=0", "orders=2"]);
  await ok("kafka-streams-groups --group app --delete-offsets --all-input-topics");
  assert.deepEqual(await offsetsOf("app"), ["app-a-repartition=0"]);
  await ok("kafka-streams-groups --group app --delete");
  assert.doesNotMatch(await ok("kafka-consumer-groups --list"), /^app$/m);
});

test("a reset shifts without a committed offset, and applies lines without a group to all groups", async () => {
  const reset = "kafka-consumer-groups --reset-offsets --execute";
  await project.moldau.ok(`${reset} --group x --group y --topic orders:0 --shift-by 1`);
  assert.deepEqual(await offsetsOf("x"), ["orders=1"]);
  project.write({ offsets: "orders,0,2" });
  await project.moldau.ok(`${reset} --all-groups --from-file ${project.path("offsets")}`);
  for (const group of ["x", "y"]) assert.deepEqual(await offsetsOf(group), ["orders=2"]);
});

test("flags that agree with the change are accepted", async () => {
  project.write({ election: { partitions: [{ topic: "orders", partition: 0 }] } });
  for (const line of [
    "kafka-topics --create --topic same --topic same --partitions 1",
    "kafka-topics --alter --topic same --partitions 2 --replication-factor 1",
    "kafka-configs --alter --topic same --entity-name same --add-config flush.ms=9",
    "kafka-topics --delete --topic same --partitions 2",
    "kafka-acls --list --producer --operation Read",
    `kafka-leader-election --election-type preferred --topic orders --path-to-json-file ${project.path("election")}`,
  ])
    await project.moldau.ok(line);
});

test("kafka-configs sets a password together with the quota of a user's client", async () => {
  const { ok } = project.moldau;
  const settings =
    "producer_byte_rate=9999,SCRAM-SHA-256=[salt=YQ,iterations=5000,password=secret]";
  await ok(`kafka-configs --alter --user joe --client shop --add-config ${settings}`);
  assert.match(await ok("kafka-configs --describe --user joe"), /iterations=5000/);
});

test("kafka-acls changes the ACLs of the cluster that its flags name, and no others", async () => {
  const joe = "--allow-principal User:joe --cluster";
  for (const [flags, operations] of [
    [`--add ${joe} --producer --operation Write`, ["idempotentWrite"]],
    ["--remove --producer --idempotent", ["idempotentWrite"]],
    [`--remove ${joe} --producer --principal User:joe`, []],
    [`--add ${joe} --operation Describe --resource-pattern-type prefixed`, ["describe"]],
    [`--remove ${joe} --operation Describe --resource-pattern-type any`, []],
  ] as const) {
    await project.moldau.ok(`kafka-acls --force --topic a ${flags}`);
    const acls = await project.features.kafka.admin.describeAcls({
      resourceType: "cluster",
      principal: "User:joe",
    });
    assert.deepEqual(
      acls.map(({ operation }) => operation),
      operations,
      flags,
    );
  }
});

test("kafka-console-consumer commits where it begins, and nothing with enable.auto.commit=false", async () => {
  const offsetAfter = async (group: string, flags: string): Promise<number | undefined> => {
    await project.moldau.ok(`kafka-console-consumer --topic orders --group ${group} ${flags}`);
    return (await project.features.kafka.admin.groupOffsets(group))[0]?.offset;
  };
  assert.equal(await offsetAfter("late", "--timeout-ms 100"), 3);
  const manual = "--from-beginning --max-messages 1 --command-property enable.auto.commit=false";
  assert.equal(await offsetAfter("manual", manual), undefined);
});

test("add-controller logs in with the settings of the node's file", async () => {
  project.write({
    server: [
      "node.id=2",
      `log.dirs=${project.path("second").replaceAll("\\", "/")}`,
      "security.protocol=SASL_PLAINTEXT",
      "sasl.mechanism=PLAIN",
      `sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="ada" password="${PASSWORD}";`,
    ].join("\n"),
    "second/meta.properties":
      "version=1\nnode.id=2\ncluster.id=MkU3OEVBNTcwNTJENDM2Qg\ndirectory.id=TW9sZGF1SW50ZXJvcDEyMw",
  });
  const line = `kafka-metadata-quorum add-controller --command-config ${project.path("server")} --dry-run`;
  assert.match(await commandsOf(project.features).ok(line), /^DRY RUN of adding controller 2 /);
});

test("kafka-reassign-partitions finds an unknown broker before it starts a move", async () => {
  project.write({ move: { partitions: [{ topic: "orders", partition: 0, replicas: [99] }] } });
  const line = `kafka-reassign-partitions --execute --dry-run --reassignment-json-file ${project.path("move")}`;
  assert.match((await project.moldau.run(line)).stderr, /broker 99 is not registered/);
});

test("kafka-reassign-partitions proposes replicas in different racks", async () => {
  using machines = new Machines();
  await Promise.all(
    ["a", "a", "b"].map((rack, index) => machines.start(index + 1, STATIC, `broker.rack=${rack}`)),
  );
  await machines.ok("topic create orders --assign 1,2/1,2/1,3");
  project.write({ "topics.json": { topics: [{ topic: "orders" }] } });
  const generate = `kafka-reassign-partitions --generate --broker-list 1,2,3 --topics-to-move-json-file ${project.path("topics.json")}`;
  const inOneRack = /Proposed[^]*"replicas":\[[12],[12]\]/;
  assert.doesNotMatch(await machines.ok(generate), inOneRack);
  assert.match(await machines.ok(`${generate} --disable-rack-aware`), inOneRack);
});
