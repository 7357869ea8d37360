/** The registry where it meets logins, transactions and several brokers. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker, type TestAcl, type TestBroker } from "../../src/testing/index.ts";
import { avroRecord, startTestRegistry } from "./registry.fixture.ts";
import { commandPlatform } from "../cli/moldau.fixture.ts";

const schemaOf = (name: string): string => avroRecord(name, []);

async function registerAs(
  { schemaRegistry }: TestBroker,
  user: string,
  name: string,
): Promise<string> {
  const response = await schemaRegistry.fetch(`/subjects/${name}/versions`, {
    method: "POST",
    headers: { authorization: `Basic ${btoa(`${user}:secret`)}` },
    body: JSON.stringify({ schema: schemaOf(name) }),
  });
  return response.text();
}

test("a known schema needs only read, a new one write, and a refusal names the ACLs", async () => {
  const read: TestAcl = { resourceType: "topic", resourceName: "_schemas", operation: "read" };
  const write: readonly TestAcl[] = [
    { ...read, operation: "write" },
    {
      resourceType: "transactionalId",
      resourceName: "moldau-schema-registry",
      operation: "write",
    },
  ];
  const user = (...acls: readonly TestAcl[]) => ({ password: "secret", acls });
  const users = {
    nobody: user(),
    reader: user(read),
    writer: user(read, ...write),
    admin: "secret",
  };
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: "login", users });
  assert.match(
    await registerAs(broker, "writer", "Known"),
    /40301.*create while that topic is missing/,
  );
  await broker.schemaRegistry.register("Known", schemaOf("Known"));
  assert.match(await registerAs(broker, "nobody", "Known"), /40301.*read on the topic _schemas/);
  assert.equal(await registerAs(broker, "reader", "Known"), '{"id":1}');
  assert.match(
    await registerAs(broker, "reader", "New"),
    /40301.*write on the topic _schemas and on the transactional id moldau-schema-registry/,
  );
  assert.equal(await registerAs(broker, "writer", "New"), '{"id":2}');
  const { admin } = await broker.connect({
    sasl: { mechanism: "PLAIN", username: "admin", password: "secret" },
  });
  await admin.createAcls([read, ...write].map((acl) => ({ ...acl, principal: "User:nobody" })));
  assert.equal(await registerAs(broker, "nobody", "Newer"), '{"id":3}');
});

test("a transaction that is open on another topic neither delays a schema nor takes it back", async () => {
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true });
  await broker.topic("orders").create();
  const transaction = await (await broker.connect()).transactionalProducer("shop").begin();
  await transaction.send("orders", { value: "open" });
  assert.equal(await broker.schemaRegistry.register("A", schemaOf("A")), 1);
  await transaction.send("orders", { value: "still open" });
  await transaction.abort();
  assert.deepEqual(await (await broker.schemaRegistry.fetch("/subjects")).json(), ["A"]);
});

test("the broker's compaction loses no id, and is not taken for a loss", async () => {
  const settings = { "log.cleaner.backoff.ms": 1000, "transaction.state.log.num.partitions": 1 };
  await using broker = await testBroker({ clock: "virtual", schemaRegistry: true, settings });
  const config = {
    "cleanup.policy": "compact",
    "segment.ms": 1000,
    "delete.retention.ms": 1,
    "min.cleanable.dirty.ratio": 0,
  };
  const schemas = await broker.topic("_schemas").create({ partitions: 1, config });
  const { schemaRegistry: first } = broker;
  await first.register("A", schemaOf("A"));
  for (const query of ["", "?permanent=true"])
    await first.fetch(`/subjects/A${query}`, { method: "DELETE" });
  while ((await schemas.records()).some(({ key }) => String(key).includes('"SCHEMA"'))) {
    await broker.clock.advance(2000);
    await first.fetch("/config", { method: "PUT", body: "{}" });
  }
  const second = await startTestRegistry(broker.bootstrap, commandPlatform(broker.platform()));
  const answer = await second.call("POST", "/subjects/B/versions", { schema: schemaOf("B") });
  await second.close();
  assert.deepEqual(answer, [200, { id: 2 }]);
});

test("two registries on three brokers agree on every id, also when the leader of their topic is killed", async () => {
  const settings = { "default.replication.factor": 1, "transaction.state.log.num.partitions": 1 };
  await using broker = await testBroker({ clock: "virtual", brokers: 3, settings, seed: 1 });
  const registries = await Promise.all(
    ["one", "other"].map((name) =>
      startTestRegistry(broker.bootstrap, commandPlatform(broker.platform(name))),
    ),
  );
  await using _closing = {
    [Symbol.asyncDispose]: async () => {
      await Promise.all(registries.map((one) => one.close()));
    },
  };
  const register = async (at: number): Promise<readonly [id: number, schema: string]> => {
    const schema = schemaOf(`R${at}`);
    const [status, body] = await registries[at % 2]!.call("POST", `/subjects/s${at}/versions`, {
      schema,
    });
    assert.equal(status, 200, JSON.stringify(body));
    return [(body as { id: number }).id, schema];
  };
  const ids = new Map(await Promise.all([0, 1, 2, 3, 4, 5].map(register)));
  const kafka = await broker.connect();
  const { replicationFactor, partitions } = await kafka.admin.describeTopic("_schemas");
  assert.equal(replicationFactor, 3);
  await broker.faults.kill({ broker: partitions[0]!.leader! });
  for (const [id, schema] of await Promise.all([6, 7, 8, 9].map(register))) ids.set(id, schema);
  assert.equal(ids.size, 10);
  for (const [id, schema] of ids) {
    for (const { call } of registries)
      assert.deepEqual(await call("GET", `/schemas/ids/${id}`), [200, { schema }]);
  }
  // As Confluent's registry reads the topic.
  for await (const { value } of kafka.consume("_schemas", {
    from: "earliest",
    until: "end",
    isolation: "read_uncommitted",
  })) {
    const { id, schema } = JSON.parse(String(value)) as { id: number; schema: string };
    assert.equal(schema, ids.get(id) ?? schema);
  }
});
