/** A deleted user, a changed password and a deleted ACL stop working within a minute. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import type { NewAcl } from "../../src/libraries/client/calls/acls.ts";
import { valuesOf } from "../../src/libraries/client/calls/outcome.ts";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import type { TopicRows } from "../../src/tools/console/shared/topic-api.ts";
import { hostRegistry } from "../../src/tools/host/registry-host.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { ConsoleClient, jsonRequest } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";
import { AS_ADA, loginAccessOf, WITH_LOGINS } from "./logins.fixture.ts";

const MINUTE_MS = 60_000;
const KIM = { user: "kim", mechanism: "SCRAM-SHA-256", password: "first" } as const;
const STREAMS = ["/api/live", "/api/live?flow=1", "/api/topics/orders/tail"];

function may(operation: NewAcl["operation"], topic?: string): NewAcl {
  const resourceType = topic === undefined ? "cluster" : "topic";
  return { principal: "User:kim", operation, resourceType, resourceName: topic ?? "kafka-cluster" };
}

const basic = (login: string) => ({ authorization: `Basic ${btoa(login)}` });

function startCluster(): Promise<ConsoleCluster> {
  return ConsoleCluster.startBrokers({
    settings: { ...WITH_LOGINS, "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256" },
  });
}

/** `kim` uses the console, its metrics and the registry. */
async function kimAt(cluster: ConsoleCluster) {
  await cluster.connectShop(AS_ADA);
  const {
    kafka: { admin },
    serving,
    logger,
  } = cluster;
  await admin.createTopic({ name: "orders" });
  valuesOf(await admin.alterUserScramCredentials([KIM]));
  valuesOf(
    await admin.createAcls([
      may("alter"),
      may("describe"),
      may("read", "orders"),
      may("read", "_schemas"),
      may("describe", "_schemas"),
    ]),
  );
  const access = loginAccessOf(cluster);
  const ownRegistry = await hostRegistry({
    ...access,
    platform: serving.platform,
    host: "127.0.0.1",
    port: 0,
    logger,
  });
  cluster.defer(() => ownRegistry.close());
  const registry = new ConsoleClient(ownRegistry, serving.fetch);
  await registry.fetch(
    "/subjects/orders-value/versions",
    jsonRequest("POST", { schema: '"int"' }, basic("ada:secret")),
  );
  const auditFile = join(cluster.folder, "audit.log");
  const page = await cluster.startConsole({ ...access, ownRegistry, auditFile });
  const entered = await page.fetch(
    "/api/session",
    jsonRequest("POST", { user: "kim", password: "first" }),
  );
  const session = { headers: { cookie: entered.headers.get("set-cookie")?.split(";")[0] ?? "" } };
  const password = { headers: basic("kim:first") };
  const statuses = async () => ({
    audit: await statusOf(page.fetch("/api/audit", session)),
    subjects: await statusOf(page.fetch("/api/schemas", session)),
    metrics: await statusOf(page.fetch("/metrics", password)),
    schema: await statusOf(registry.fetch("/schemas/ids/1", password)),
  });
  assert.deepEqual(await statuses(), all(200));
  const openStreams = new Set(STREAMS);
  for (const path of STREAMS) {
    const { status, body } = await page.fetch(path, session);
    assert.equal(status, 200);
    void body?.pipeTo(new WritableStream()).then(
      () => openStreams.delete(path),
      () => undefined,
    );
  }
  return { admin, page, session, statuses, openStreams };
}

async function statusOf(answer: Promise<Response>): Promise<number> {
  const response = await answer;
  await response.text();
  return response.status;
}

function all(status: number) {
  return { audit: status, subjects: status, metrics: status, schema: status };
}

for (const [name, change] of [
  ["a deleted user", { ...KIM, password: null }],
  ["an old password", { ...KIM, password: "second" }],
] as const) {
  test(`${name} loses the session, its streams, the metrics and the registry`, async () => {
    await using cluster = await startCluster();
    const { admin, statuses, openStreams } = await kimAt(cluster);
    valuesOf(await admin.alterUserScramCredentials([change]));
    await sleep(cluster.clock, MINUTE_MS);
    assert.deepEqual([...openStreams], []);
    assert.deepEqual(await statuses(), all(401));
  });
}

test("a session and the registry follow ACLs that are deleted and created, also for what they keep in memory", async () => {
  await using cluster = await startCluster();
  const { admin, statuses } = await kimAt(cluster);
  const acls = [may("alter"), may("read", "_schemas")];
  valuesOf(await admin.deleteAcls(acls));
  await sleep(cluster.clock, MINUTE_MS);
  assert.deepEqual(await statuses(), { ...all(403), metrics: 200 });
  valuesOf(await admin.createAcls(acls));
  await sleep(cluster.clock, MINUTE_MS);
  assert.deepEqual(await statuses(), all(200));
});

test("a topic and its producers leave an open page with the ACL, and the page stays connected", async () => {
  await using cluster = await startCluster();
  const { admin, page, session, statuses, openStreams } = await kimAt(cluster);
  const producer = cluster.kafka.producer();
  const isShown = async () => {
    await producer.send("orders", { value: "1" });
    const [rows] = await page.events<TopicRows>("/api/live", "topics", () => true, session);
    // The counters of the broker arrive with the next sample.
    const sentMs = cluster.clock.nowMs();
    const isLater = ({ atMs }: FlowSample): boolean => atMs > sentMs;
    const flow = (await page.events("/api/live?flow=1", "flow", isLater, session)).at(-1);
    return [
      rows?.changed.some(({ name }) => name === "orders"),
      flow?.producers.some(({ clientId }) => clientId === "shop"),
    ];
  };
  assert.deepEqual(await isShown(), [true, true]);
  valuesOf(await admin.deleteAcls([may("read", "orders")]));
  await sleep(cluster.clock, MINUTE_MS);
  assert.deepEqual(await isShown(), [false, false]);
  assert.deepEqual([...openStreams], ["/api/live", "/api/live?flow=1"]);
  assert.deepEqual(await statuses(), all(200));
});

test("a login that no broker can confirm gets nothing, and works again after the outage", async () => {
  await using cluster = await startCluster();
  const { statuses, openStreams } = await kimAt(cluster);
  await cluster.broker.faults.stop();
  await sleep(cluster.clock, MINUTE_MS);
  assert.deepEqual([...openStreams], []);
  assert.deepEqual(await statuses(), { ...all(503), schema: 500 });
  await cluster.broker.faults.start();
  assert.deepEqual(await statuses(), all(200));
});
