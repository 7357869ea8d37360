/** Tests the routes that count and follow records: their answers, and what masks and ACLs keep out of them. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Masks } from "../../src/tools/console/messages/masks.ts";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import type { RecordCount } from "../../src/tools/selection/record-count.ts";
import type { TrailAnswer } from "../../src/tools/console/shared/trail-api.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { SEARCHES_MAX } from "../../src/tools/console/messages/search-turns.ts";
import { RecordFilter } from "../../src/tools/selection/record-filter.ts";
import { letter } from "../client/dead-letters.fixture.ts";
import { Features } from "./pairs/features.fixture.ts";

const COUNT = "/api/topics/orders/count";
const TRAIL = "/api/topics/orders/messages/0/0/trail";
const TRACE = "ab".repeat(16);
const KEY = '{"email":"PRIVATE"}';
const AS_EVENTS = { headers: { accept: "text/event-stream" } };

/** An order with a payment of the same key, and a mail of the same trace. */
async function writeOrder({ kafka, cluster }: Features): Promise<void> {
  await kafka.admin.createTopics([{ name: "payments" }, { name: "mails" }]);
  const headers = { traceparent: `00-${TRACE}-${"1".repeat(16)}-01` };
  const value = JSON.stringify({ region: "north", total: 0.1, email: "PRIVATE" });
  const timestamp = cluster.clock.nowMs();
  const producer = kafka.producer();
  await producer.send("orders", { key: KEY, value, headers, timestamp });
  await producer.send("orders", { key: "other", value: '{"region":"north","total":0.2}' });
  await producer.send("payments", { key: KEY, value, timestamp: timestamp + 5 });
  await producer.send("mails", { key: "mail", value, headers, timestamp: timestamp + 7 });
  for (const group of ["mail", "audit"])
    await kafka.admin.alterGroupOffsets(group, [{ topic: "orders", partition: 0, offset: 0 }]);
}

function topicsIn({ steps }: TrailAnswer): string[] {
  return steps.map(({ topic }) => topic);
}

test("a read-only console counts committed records and follows one, with progress on request", async () => {
  await using features = await Features.start();
  await writeOrder(features);
  await (await features.begin(['{"region":"south","total":1}'])).abort();
  const client = await features.console("ada", { isReadOnly: true });
  const path = `${COUNT}?by=value.region&sum=value.total&uncommitted=1`;
  const { rows, notes } = await client.get<RecordCount>(path);
  assert.deepEqual(
    rows.map(({ value, count, sum }) => [value, count, sum]),
    [["north", 2, "0.3"]],
  );
  assert.deepEqual(notes, ["The count leaves out open and aborted records."]);
  for (const query of [
    "key=other",
    "search=private",
    "where=value.total>0.1",
    "to=offset:1",
    "from=offset:1",
  ])
    assert.equal((await client.get<RecordCount>(`${COUNT}?${query}`)).count, 1, query);
  assert.match(
    await (await client.fetch(path, AS_EVENTS)).text(),
    /^event: progress\n[^]*event: done\n/,
  );

  const trail = await client.get<TrailAnswer>(TRAIL);
  assert.deepEqual(
    trail.steps.map(({ topic, afterMs, waitingGroups }) => [topic, afterMs, waitingGroups]),
    [
      ["orders", undefined, ["audit", "mail"]],
      ["payments", 5, []],
      ["mails", 2, []],
    ],
  );
  const paidMs = trail.steps[1]?.record.timestamp;
  for (const [query, topics] of [
    ["by=key", ["orders", "payments"]],
    ["by=trace", ["orders", "mails"]],
    [`from=time:${paidMs}`, ["payments", "mails"]],
    [`to=time:${paidMs}`, ["orders"]],
  ] as const)
    assert.deepEqual(topicsIn(await client.get(`${TRAIL}?${query}`)), topics, query);
});

test("a hidden field is not counted, added, followed or shown", async () => {
  await using features = await Features.start();
  await writeOrder(features);
  const { kafka } = features;
  await kafka.admin.createTopic({ name: "dead" });
  await kafka
    .producer()
    .send("dead", { ...letter({ topic: "payments", offset: 0, error: "PRIVATE" }), key: "other" });
  const masks = new Masks(["value.email", "orders:key.email"]);
  const client = await features.console("ada", { hidden: { masks, exceptUsers: new Set() } });
  for (const query of [
    "by=value.email",
    "sum=value.email",
    "by=key.email",
    "where=value.email=a",
  ]) {
    const [problem] = await client.events<Problem>(
      `${COUNT}?${query}`,
      "problem",
      () => true,
      AS_EVENTS,
    );
    assert.match(problem?.message ?? "", /is hidden in orders/, query);
  }
  for (const path of [`${COUNT}?by=value`, TRAIL, "/api/topics/dead/messages/0/0/trail"])
    assert.doesNotMatch(await client.text(path), /PRIVATE/, path);
  const trail = await client.get<TrailAnswer>(TRAIL);
  assert.deepEqual([trail.key, topicsIn(trail)], [undefined, ["orders", "mails"]]);
  assert.equal(trail.notes[0], "The key is hidden, so only the trace id is followed.");
  assert.equal((await client.fetch(`${TRAIL}?by=key`)).status, 400);
  const { steps } = await client.get<TrailAnswer>("/api/topics/dead/messages/0/0/trail");
  assert.match(steps[0]?.letter?.error ?? "", /^\w+: Hidden, since errors quote records/);
  const list = "/api/topics/orders/messages";
  for (const query of ["search=PRIVATE", "search=absent", "key=absent", "filtered=1"]) {
    for (const path of [`${list}?`, `${list}.ndjson?notes=only&`, `${list}.csv?notes=last&`])
      assert.match(await client.text(path + query), /hidden fields in orders were not/, query);
  }
  assert.doesNotMatch(await client.text(list), /were not searched/);
  assert.equal((await client.fetch(`${list}.ndjson?where=value.email=a`)).status, 400);
});

test("a record comes before the results that have its timestamp and its trace", async () => {
  await using features = await Features.start();
  await features.kafka.admin.createTopic({ name: "a-total" });
  const record = {
    value: "x",
    headers: { traceparent: TRACE },
    timestamp: features.cluster.clock.nowMs(),
  };
  for (const topic of ["orders", "a-total"])
    await features.kafka.producer().send(topic, { ...record, key: topic });
  assert.deepEqual(topicsIn(await (await features.console()).get(TRAIL)), ["orders", "a-total"]);
});

test("a user counts and follows only what the ACLs allow", async () => {
  await using features = await Features.start({ logins: true });
  await writeOrder(features);
  await features.kafka.admin.createAcls([
    {
      resourceType: "topic",
      resourceName: "payments",
      principal: "User:bob",
      operation: "describe",
    },
  ]);
  const client = await features.console("bob");
  assert.equal((await client.get<RecordCount>(COUNT)).count, 2);
  for (const topic of ["payments", "mails"]) {
    for (const route of ["count", "messages/0/0/trail"])
      assert.equal(
        (await client.fetch(`/api/topics/${topic}/${route}`)).status,
        403,
        `${topic} ${route}`,
      );
  }
  const trail = await client.get<TrailAnswer>(TRAIL);
  assert.deepEqual(
    trail.steps.map(({ topic, waitingGroups }) => [topic, waitingGroups]),
    [["orders", ["mail"]]],
  );
  assert.deepEqual(trail.notes, [
    "The answer leaves out the topics that you may not read: payments.",
  ]);
  assert.doesNotMatch(JSON.stringify(trail), /mails|audit/);
});

test("the counts, timelines and tables of all users take turns", async (t) => {
  await using features = await Features.start({ logins: true });
  await writeOrder(features);
  const clients = [await features.console("ada"), await features.console("bob")];
  const running = new Set<RecordFilter>();
  let most = 0;
  t.mock.method(RecordFilter.prototype, "matches", async function (this: RecordFilter) {
    most = Math.max(most, running.add(this).size);
    await sleep(features.cluster.clock, 50);
    running.delete(this);
    return true;
  });
  const paths = [
    COUNT,
    TRAIL,
    "/api/topics/orders/search",
    "/api/topics/orders/messages?rows=current",
  ];
  for (const path of paths) {
    most = 0;
    await Promise.all([...clients, ...clients, ...clients].map((client) => client.text(path)));
    assert.equal(most, SEARCHES_MAX, path);
  }
});

test("a sum, a list and a download have the same current rows", async () => {
  await using features = await Features.start();
  await features.kafka.admin.alterConfigs(
    { type: "topic", name: "orders" },
    { "cleanup.policy": "compact" },
  );
  const records = [10, 20, 30].map((n) => ({ key: n < 30 ? "a" : "b", value: `{"n":${n}}` }));
  await features.kafka.producer().sendAll("orders", records);
  const client = await features.console("ada");
  for (const route of ["count", "search"]) {
    const sums = [];
    for (const query of ["", "&rows=all", "&rows=current&where=value.n<25"])
      sums.push(
        (await client.get<RecordCount>(`/api/topics/orders/${route}?sum=value.n${query}`)).sum,
      );
    assert.deepEqual(sums, ["50", "60", "20"], route);
  }
  for (const route of ["messages", "messages.ndjson"]) {
    const path = `/api/topics/orders/${route}?rows=current`;
    assert.deepEqual((await client.text(path)).match(/"offset":\d/g), ['"offset":1', '"offset":2']);
    for (const more of ["rows=all", "rows=some", "uncommitted=1"])
      assert.equal((await client.fetch(`${path}&${more}`)).status, 400, `${route} ${more}`);
  }
});
