/** A dry run reports what the real run would do. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { Features } from "../console/pairs/features.fixture.ts";

test("the dry run of consume prints the records that the group would get next", async () => {
  await using features = await Features.start();
  const { ok } = commandsOf(features);
  await features.write(["a", "b"]);
  await ok("consume orders -g billing -n 1");
  const preview = "consume orders -e -o raw --dry-run";
  assert.equal(await ok(`${preview} -g billing --from latest`), "b\n");
  assert.equal(await ok(`${preview} -g new`), "a\nb\n");
  assert.equal(await ok(`${preview} -g new --from latest`), "");
});

test("the dry run of a route has the counts and the errors of the real run", async () => {
  await using features = await Features.start();
  await features.write(["a", "b", "c"]);
  await features.accept(1, "busy");
  const api = await features.console();
  for (const [method, path, body] of [
    ["POST", "/api/topics/orders/delete-records", { partition: 0, before: 9 }],
    ["POST", "/api/topics/orders/delete-records", { partition: 0, before: 1 }],
    ["POST", "/api/topics/orders/delete-records", {}],
    ["POST", "/api/topics/orders/messages", { key: null, value: "a", repeat: { count: 2 } }],
    ["POST", "/api/topics", { name: "orders" }],
    ["DELETE", "/api/topics/missing", {}],
    ["DELETE", "/api/groups/missing", {}],
    ["DELETE", "/api/groups/busy", {}],
    ["DELETE", "/api/nodes/9", {}],
  ] as const) {
    const ask = async (dryRun: boolean): Promise<unknown[]> => {
      const { status, value } = await api.ask<Record<string, unknown>>(method, path, {
        ...body,
        dryRun,
      });
      return [path, status, value["code"], value["deleted"], value["count"]];
    };
    assert.deepEqual(await ask(true), await ask(false));
  }
});

test("the dry run of a command fails if the cluster would refuse the real run", async () => {
  await using features = await Features.start();
  const { ok, run } = commandsOf(features);
  await ok("topic create sales -p 2");
  const server = `--bootstrap-server ${features.cluster.bootstrap}`;
  for (const [line, reason] of [
    ["topic create new --replicas 9", /replica/i],
    ["topic alter sales -p 1", /increase/],
    [`kafka-topics ${server} --create --topic new --replication-factor 9`, /replica/i],
    [`kafka-topics ${server} --alter --topic sales --partitions 1`, /increase/],
    [
      `kafka-topics ${server} --alter --topic sales --partitions 3 --replica-assignment 1,1,9`,
      /broker/i,
    ],
    [
      `kafka-configs ${server} --alter --topic sales --add-config segment.bytes=1`,
      /segment\.bytes/,
    ],
    [
      `kafka-configs ${server} --alter --user joe --add-config consumer_byte_rate=0`,
      /consumer_byte_rate/,
    ],
  ] as const) {
    const [dry, real] = [await run(`${line} --dry-run`), await run(line)];
    assert.notEqual(real.code, 0, line);
    assert.equal(dry.code, real.code, line);
    assert.match(dry.stdout + dry.stderr, reason);
  }
});
