/** Sends unknown options, as JavaScript programs and configuration files may have them, to a broker. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { connect } from "../../src/libraries/client/index.ts";
import { testBroker } from "../../src/testing/index.ts";

const broker = await testBroker({ clock: "virtual" });
const kafka = await broker.connect();

after(async () => {
  await kafka.close();
  await broker.close();
});

/** A value that the compiler has not checked. */
function untyped(json: string): never {
  return JSON.parse(json) as never;
}

test("ssl never connects without TLS", async () => {
  await assert.rejects(connect(broker.bootstrap, untyped('{ "ssl": true }')), {
    code: "INVALID_ARGUMENT",
    message: "there is no option ssl; tls is meant",
    remedy: "Write tls instead of ssl.",
  });
  await assert.rejects(connect(broker.bootstrap, untyped('{ "sasl": { "user": "ada" } }')), {
    message: "there is no option sasl.user; sasl.username is meant",
  });
});

test("option names of kafkajs are refused with Moldau's names", async () => {
  const { admin } = kafka;
  assert.throws(() => kafka.consume("t", untyped('{ "groupId": "billing" }')), {
    message: "there is no option groupId; group is meant",
  });
  assert.throws(() => kafka.consume("t", untyped('{ "group": "g", "autoCommit": false }')), {
    message: "there is no option autoCommit; commit is meant",
    remedy: /commit: "manual"/,
  });
  assert.throws(() => kafka.consume("t", untyped('{ "fromBeginning": true }')), {
    message: "there is no option fromBeginning; from is meant",
  });
  assert.throws(() => kafka.producer(untyped('{ "compresion": "gzip" }')), {
    message: "there is no option compresion; compression is meant",
  });
  await assert.rejects(admin.createTopic(untyped('{ "name": "t", "numPartitions": 3 }')), {
    message: "there is no option numPartitions; partitions is meant",
  });
  await assert.rejects(admin.createTopic(untyped('{ "topic": "t" }')), {
    message: "there is no option topic; name is meant",
  });
  await assert.rejects(admin.createTopics(untyped('{ "topics": [] }')), {
    message: /^topics cannot be an object; it takes a list/,
  });
  await assert.rejects(
    admin.deleteRecords(untyped('[{ "topic": "t", "partition": 0, "offset": "5" }]')),
    { message: "there is no field records[0].offset; records[0].before is meant" },
  );
  assert.deepEqual(await admin.listTopics(), []);
});

test("a misspelt field of a record is refused, additional ones are not", async () => {
  const producer = kafka.producer();
  const refused: readonly (readonly [record: string, message: string])[] = [
    ['{ "key": "ada", "vlaue": "x" }', "there is no field vlaue; value is meant"],
    ['{ "key": "ada", "payload": "x" }', "there is no field payload; value is meant"],
    ['{ "kye": "ada", "value": "x" }', "there is no field kye; key is meant"],
    ['{ "value": "x", "header": {} }', "there is no field header; headers is meant"],
  ];
  await kafka.admin.createTopic({ name: "fields" });
  for (const [record, message] of refused) {
    await assert.rejects(producer.send("fields", untyped(record)), {
      code: "INVALID_ARGUMENT",
      message,
    });
    assert.throws(() => producer.post("fields", untyped(record)), { message });
  }
  // Rows of a database and records of other clients have additional fields.
  await producer.send("fields", untyped('{ "id": 7, "key": "ada", "value": "x", "offset": "3" }'));
  const read: (string | undefined)[] = [];
  for await (const record of kafka.consume("fields", { until: "end" })) {
    read.push(record.value?.toString());
    await producer.send("fields", record);
  }
  assert.deepEqual(read, ["x"]);
});

test("a topic accepts its settings as config and as configs", async () => {
  for (const settings of ["config", "configs"]) {
    const created = await kafka.admin.createTopic({
      name: settings,
      [settings]: { "retention.ms": 5000 },
    });
    const found = created.configs?.find(({ name }) => name === "retention.ms");
    assert.equal(found?.value, "5000", settings);
  }
});

test("every call that takes a list refuses a single name, and a missing list", async () => {
  const { admin } = kafka;
  const ofLists = `describeTopics createTopics deleteTopics createPartitionsOf topicOffsetsOf listOffsets
    deleteRecords describeConfigsOf alterConfigsOf describeGroups deleteGroups groupOffsetsOf shareGroupOffsetsOf
    groupLagOf describeTransactions describeProducers fenceProducers alterPartitionReassignments
    describeReplicaLogDirs alterReplicaLogDirs updateFeatures createAcls deleteAcls alterUserScramCredentials
    alterClientQuotas`;
  const ofGroups =
    "alterGroupOffsets deleteGroupOffsets alterShareGroupOffsets deleteShareGroupOffsets";
  for (const [names, before] of [
    [ofLists, []],
    [ofGroups, ["billing"]],
  ] as const)
    for (const name of names.split(/\s+/))
      for (const given of ["orders", undefined])
        await assert.rejects(
          Reflect.apply(Reflect.get(admin, name), admin, [...before, given]),
          { code: "INVALID_ARGUMENT", message: /it takes a list/ },
          name,
        );
});
