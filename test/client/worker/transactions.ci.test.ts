import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { test } from "node:test";
import type { RequestTrace } from "../../../src/libraries/client/diagnostics/channels.ts";
import { topic, type Kafka, type WorkerOptions } from "../../../src/index.ts";
import { numbers, sorted } from "../kit-scene.fixture.ts";
import { dead, forever, group, invoices, openShop, orders } from "./shop.fixture.ts";

const JOB = { group, until: "end", transactional: true } as const;

function copy(kafka: Kafka, options: Pick<WorkerOptions, "until" | "from"> = {}) {
  return kafka.worker(
    orders,
    { ...JOB, retry: { attempts: 1 }, ...options },
    ({ partition, offset }, { send }) => send(invoices, { value: partition * 10 + offset }),
  );
}

for (const batch of [false, true]) {
  test(`only the records of successful calls appear, even if nothing awaits them (batch: ${batch})`, async () => {
    await using shop = await openShop("aXbLc");
    await shop.kafka.worker(
      orders,
      { ...JOB, batch, retry: { attempts: 2 } },
      (given, { send }) => {
        for (const { key, offset, attempt } of [given].flat()) {
          void send(invoices, {
            value: offset,
            headers: { pad: key === "L" ? "x".repeat(2e6) : "" },
          });
          if (key === "X" || (key === "b" && attempt === 1)) throw new Error("failed");
        }
      },
    ).done;
    assert.deepEqual(
      [await shop.invoiced(), await shop.letters(), await shop.committed()],
      [[0, 2, 4], [1, 3], 5],
    );
    assert.deepEqual(shop.warned(/transaction/), []);
  });
}

test("two instances and a rolling deployment write each result once, without a warning", async () => {
  await using shop = await openShop(numbers(5));
  const first = copy(shop.kafka, { until: undefined });
  const second = copy(await shop.connect("second"), { until: undefined });
  await shop.scene.pause(20_000);
  await shop.fill(numbers(5), 1);
  await first.stop();
  await Promise.all([shop.fill(numbers(5)), shop.fill(numbers(5), 1)]);
  await shop.scene.pause(20_000);
  await second.stop();
  assert.deepEqual([sorted(await shop.invoiced()), shop.warned(/./)], [numbers(20), []]);
});

test("after a kill within a transaction, the successor waits only for the session", async () => {
  await using shop = await openShop("ab");
  const options = {
    ...JOB,
    until: undefined,
    groupProtocol: "classic",
    sessionTimeoutMs: 6_000,
  } as const;
  const killed = await shop.connect("killed");
  const sent = Promise.withResolvers<unknown>();
  const worker = killed.worker(
    orders,
    options,
    (_, { send }) => (sent.resolve(send(invoices, { value: -1 })), forever()),
  );
  worker.done.catch(() => undefined);
  await sent.promise;
  killed.cluster.close();
  await using _ = copy(shop.kafka, options);
  await shop.scene.pause(9_000);
  assert.deepEqual(await shop.invoiced(), [0, 1]);
});

for (const api of ["InitProducerId", "Produce", "TxnOffsetCommit", "EndTxn"] as const) {
  test(`a long outage of ${api} makes no letter and repeats no result`, async () => {
    await using shop = await openShop("ab");
    const code = api === "Produce" ? "NOT_ENOUGH_REPLICAS" : "COORDINATOR_NOT_AVAILABLE";
    shop.broker.faults.answer(api, code, { times: Infinity });
    const worker = copy(shop.kafka);
    await shop.scene.pause(200_000);
    assert.deepEqual([worker.status().alive, shop.warned(/has not returned/)], [true, []]);
    shop.broker.faults.heal();
    await worker.done;
    assert.deepEqual([await shop.invoiced(), await shop.letters()], [[0, 1], []]);
  });
}

test("a transaction whose commit only seems to have failed is not repeated", async () => {
  await using shop = await openShop("ab");
  shop.broker.faults.answerAfter("EndTxn", "COORDINATOR_NOT_AVAILABLE", { times: Infinity });
  const worker = copy(shop.kafka);
  await shop.scene.pause(100_000);
  shop.broker.faults.heal();
  await worker.done;
  assert.deepEqual([await shop.invoiced(), await shop.letters()], [[0, 1], []]);
});

test("a worker that begins at the end misses nothing after a restart without a record", async () => {
  await using shop = await openShop("a");
  const first = copy(shop.kafka, { from: "latest", until: undefined });
  await shop.scene.pause(10_000);
  await first.stop();
  await shop.fill("b");
  await copy(shop.kafka, { from: "latest" }).done;
  assert.deepEqual(await shop.invoiced(), [1]);
});

test("a missing permission rejects done, and makes no letter", async () => {
  const acls = [
    { resourceType: "group", resourceName: group, operation: "read" },
    { resourceType: "topic", resourceName: "orders", operation: "read" },
    { resourceType: "topic", resourceName: "invoices", operation: "write" },
    {
      resourceType: "transactionalId",
      resourceName: `${group}:`,
      patternType: "prefixed",
      operation: "write",
    },
    ...(["read", "write", "describeConfigs"] as const).map(
      (operation) => ({ resourceType: "topic", resourceName: dead.name, operation }) as const,
    ),
  ] as const;
  const user = (lacks: number) => ({
    password: "secret",
    acls: acls.filter((_, index) => index !== lacks),
  });
  const users = {
    root: "secret",
    complete: user(-1),
    0: user(0),
    1: user(1),
    2: user(2),
    3: user(3),
  };
  await using shop = await openShop("a", { users });
  const complete = await shop.connect("complete");
  await assert.rejects(copy(complete).done, { remedy: /moldau topic create billing-dead/ });
  await shop.kafka.admin.ensure(dead);
  for (const name of "0123") {
    const worker = copy(await shop.connect(name));
    await assert.rejects(worker.done, {
      code: /AUTHORIZATION_FAILED/,
      remedy: /write 'txn:billing:\*'$/,
    });
    assert.partialDeepStrictEqual(worker.status(), { ready: false, alive: false });
  }
  await copy(complete).done;
  assert.deepEqual([await shop.invoiced(), await shop.letters()], [[0], []]);
});

test("the group reports a call that hangs before the worker's first commit", async () => {
  await using shop = await openShop("a");
  await using _ = shop.kafka.worker(orders, JOB, () => shop.scene.pause(45_000));
  await shop.scene.pause(40_000);
  const { failing } = await shop.kafka.admin.deadLetters({ group });
  assert.partialDeepStrictEqual(failing, [{ offset: 0, name: "StuckCall" }]);
});

test("a worker with 200 busy partitions initialises no id again, and keeps a producer until its partition is revoked", async (t) => {
  await using shop = await openShop("");
  const wide = topic("wide", { partitions: 200 });
  await shop.kafka.admin.ensure(wide);
  const kafka = await shop.connect("wide");
  let inits = 0;
  const count = (message: unknown): void => {
    const { api, clientId } = message as RequestTrace;
    if (api === "InitProducerId" && clientId === "wide") inits++;
  };
  subscribe("tracing:moldau:client:request:start", count);
  t.after(() => unsubscribe("tracing:moldau:client:request:start", count));
  let calls = 0;
  await using worker = kafka.worker(wide, { group, transactional: true }, (_, { send }) => {
    calls++;
    return send(invoices, { value: 1 });
  });
  const costs = [];
  for (const round of [1, 2]) {
    const records = numbers(200).map((partition) => ({ partition, value: "order" }));
    await shop.kafka.producer().sendAll(wide, records);
    await shop.until(() => calls === round * 200);
    await shop.scene.pause(1_000);
    costs.push({ inits, connections: kafka.cluster.metrics.connectionsCreated });
  }
  assert.deepEqual(costs[1], costs[0]);
  assert.equal((await shop.invoiced()).length, 400);

  await using _second = shop.kafka.worker(wide, { group, transactional: true }, () => undefined);
  await shop.scene.pause(20_000);
  const producers = () => kafka.cluster.metrics.producers.size;
  assert.ok(producers() >= 100 && producers() <= 101, "half of the producers must be closed");
  await worker.stop();
  assert.equal(producers(), 0);
});
