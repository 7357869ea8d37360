/** Tests the console's HTTP API. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { OpenStreams } from "../../src/tools/console/http/event-stream.ts";
import type { ConfigRow, Problem } from "../../src/tools/console/shared/api.ts";
import type { ClusterInfo } from "../../src/tools/console/shared/cluster-api.ts";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import type {
  MessageDetail,
  MessagePage,
  WriteProgress,
} from "../../src/tools/console/shared/message-api.ts";
import type { TopicDetail } from "../../src/tools/console/shared/topic-api.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SIM_PROCESS_USAGE } from "../../src/common/platform/simulated/host-platform.ts";
import { StreamsMember } from "../client/streams-member.fixture.ts";
import { type ConsoleClient, jsonRequest } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";
import type { OffsetRow } from "../../src/tools/changes/declared/groups.ts";

let cluster: ConsoleCluster;
let console_: ConsoleClient;

before(async () => {
  cluster = await ConsoleCluster.start();
  console_ = await cluster.startConsole();
  const { admin } = cluster.kafka;
  await admin.createTopic({
    name: "orders",
    partitions: 3,
    configs: { "max.message.bytes": "2000000", "retention.ms": "-1" },
  });
  const producer = cluster.kafka.producer();
  for (let index = 0; index < 120; index++) {
    await producer.send("orders", {
      key: `customer-${index % 10}`,
      value: JSON.stringify({ number: index, region: ["EU", "US"][index % 2] }),
      headers: { source: index === 77 ? "needle" : "shop" },
      timestamp: 1_700_000_000_000 + index * 1000,
    });
  }
});

after(() => cluster?.close());

function ask<T>(
  method: string,
  path: string,
  body?: unknown,
): Promise<{ status: number; value: T }> {
  return console_.ask<T>(method, path, body);
}

/** Sends a request with any headers and any body. */
async function raw(
  path: string,
  init: RequestInit,
): Promise<{ status: number; headers: Headers; text: string }> {
  const response = await console_.fetch(path, init);
  return { status: response.status, headers: response.headers, text: await response.text() };
}

test("pages in both directions have every message once, in the order of time", async () => {
  const seen: number[] = [];
  let query = "limit=25";
  for (;;) {
    const { value } = await ask<MessagePage>("GET", `/api/topics/orders/messages?${query}`);
    seen.unshift(
      ...value.messages.map(
        ({ value: { text } }) => (JSON.parse(text) as { number: number }).number,
      ),
    );
    if (value.older === undefined) break;
    query = `limit=25&before=${value.older}`;
  }
  assert.deepEqual(
    seen,
    Array.from({ length: 120 }, (_, index) => index),
  );

  const forwards: number[] = [];
  query = "from=oldest&limit=33";
  for (;;) {
    const { value } = await ask<MessagePage>("GET", `/api/topics/orders/messages?${query}`);
    forwards.push(
      ...value.messages.map(
        ({ value: { text } }) => (JSON.parse(text) as { number: number }).number,
      ),
    );
    if (value.newer === undefined) break;
    query = `limit=33&after=${value.newer}`;
  }
  assert.deepEqual(forwards, seen);
});

test("a search covers keys, values and headers, and a page can begin at a time or an offset", async () => {
  const find = async (query: string) =>
    (await ask<MessagePage>("GET", `/api/topics/orders/messages?${query}`)).value;
  assert.equal((await find("search=NEEDLE")).messages.length, 1);
  assert.equal((await find("search=customer-3&limit=500")).messages.length, 12);
  assert.equal((await find("search=nothing-of-that-kind")).messages.length, 0);
  const [first] = (await find(`from=time:${1_700_000_000_000 + 60_000}&limit=1`)).messages;
  assert.equal(first?.value.text, '{"number":60,"region":"EU"}');
  const { messages } = await find("from=offset:5&partition=0&limit=1");
  assert.deepEqual([messages[0]?.partition, messages[0]?.offset], [0, 5]);
});

test("a single message comes whole, with the previous one of its key", async () => {
  const { value: page } = await ask<MessagePage>("GET", "/api/topics/orders/messages?limit=1");
  const { partition, offset } = page.messages[0]!;
  const { value } = await ask<MessageDetail>(
    "GET",
    `/api/topics/orders/messages/${partition}/${offset}`,
  );
  assert.equal(value.message.value.text, '{"number":119,"region":"US"}');
  assert.equal(value.previous?.value.text, '{"number":109,"region":"US"}');
  const missing = await ask<Problem>("GET", "/api/topics/orders/messages/0/100000");
  assert.equal(missing.status, 400);
});

test("topics can be created, described, configured, extended and deleted", async () => {
  const created = await ask("POST", "/api/topics", {
    name: "made",
    partitions: 2,
    config: { "retention.ms": "1000" },
  });
  assert.equal(created.status, 201);
  const again = await ask<Problem>("POST", "/api/topics", { name: "made" });
  assert.deepEqual([again.status, again.value.code], [409, "TOPIC_ALREADY_EXISTS"]);
  const retention = async () =>
    (await ask<ConfigRow[]>("GET", "/api/topics/made/config")).value.find(
      ({ name }) => name === "retention.ms",
    );
  assert.deepEqual([(await retention())?.value, (await retention())?.source], ["1000", "topic"]);
  await ask("PATCH", "/api/topics/made/config", { changes: { "segment.bytes": "2000000" } });
  const { value: rows } = await ask<ConfigRow[]>("GET", "/api/topics/made/config");
  const segment = rows.find(({ name }) => name === "segment.bytes");
  assert.deepEqual([segment?.value, segment?.defaultValue], ["2000000", "1073741824"]);
  assert.ok(((await retention())?.doc.length ?? 0) > 10);
  const tried = await ask<Problem>("PATCH", "/api/topics/made/config", {
    changes: { "retention.ms": "much" },
    dryRun: true,
  });
  assert.deepEqual([tried.status, tried.value.code], [400, "INVALID_CONFIG"]);
  await ask("PATCH", "/api/topics/made/config", { changes: { "retention.ms": null } });
  assert.equal((await retention())?.source, "default");
  await ask("POST", "/api/topics/made/partitions", { count: 5 });
  const { value: detail } = await ask<TopicDetail>("GET", "/api/topics/made");
  assert.equal(detail.partitionRows.length, 5);
  assert.equal((await ask("DELETE", "/api/topics/made")).status, 200);
  assert.equal((await ask<Problem>("GET", "/api/topics/made")).status, 404);
});

test("a produced message has its key, value, headers and partition, and repeated ones are numbered", async () => {
  await ask("POST", "/api/topics", { name: "written", partitions: 2 });
  const one = await ask("POST", "/api/topics/written/messages", {
    key: "k",
    value: null,
    headers: [{ key: "a", value: "b" }],
    partition: 1,
  });
  assert.equal(one.status, 200);
  const many = await ask<{ count: number }>("POST", "/api/topics/written/messages", {
    key: null,
    value: '{"i":{{i}},"id":"{{uuid}}"}',
    repeat: { count: 20, perSecond: 1000 },
  });
  assert.equal(many.value.count, 20);
  const { value } = await ask<MessagePage>(
    "GET",
    "/api/topics/written/messages?from=oldest&limit=100",
  );
  const tombstone = value.messages.find(({ key }) => key.text === "k");
  assert.deepEqual(
    [tombstone?.partition, tombstone?.value.kind, tombstone?.headers[0]?.value.text],
    [1, "null", "b"],
  );
  const numbers = value.messages
    .filter(({ value: { kind } }) => kind === "json")
    .map((message) => (JSON.parse(message.value.text) as { i: number }).i);
  assert.deepEqual(
    numbers.sort((a, b) => a - b),
    Array.from({ length: 20 }, (_, index) => index),
  );
});

function replay(range: object): Promise<WriteProgress[]> {
  const request = jsonRequest("POST", range);
  return console_.events<WriteProgress>(
    "/api/topics/orders/replay",
    "progress",
    ({ done }) => done,
    request,
  );
}

test("a replay copies a range with timestamps and headers to a topic like the source", async () => {
  const progress = await replay({
    target: "orders-again",
    from: { timeMs: 1_700_000_100_000 },
    to: "end",
  });
  assert.deepEqual(progress.at(-1), { copied: 20, total: 20, done: true });
  const { value } = await ask<MessagePage>("GET", "/api/topics/orders-again/messages?from=oldest");
  assert.equal(value.messages.length, 20);
  assert.equal(value.messages[0]?.timestamp, 1_700_000_100_000);
  assert.equal(value.messages[0]?.headers[0]?.key, "source");
  const { value: settings } = await ask<ConfigRow[]>("GET", "/api/topics/orders-again/config");
  assert.equal(settings.find(({ name }) => name === "max.message.bytes")?.value, "2000000");
  const itself = await replay({ target: "orders", from: "earliest", to: "end" });
  assert.match(itself.at(-1)?.error ?? "", /into itself/);
});

test("a group can be described, reset after a dry run, and deleted", async () => {
  const consumer = cluster.kafka.consume("orders", { group: "billing", from: "earliest" });
  let read = 0;
  for await (const _record of consumer) if (++read === 120) break;
  const detail = await eventually(
    cluster.clock,
    "a member that reads",
    async () => (await ask<GroupDetail>("GET", "/api/groups/billing")).value,
    { holds: ({ memberRows }) => memberRows.length === 1 },
  );
  assert.equal(detail.memberRows[0]?.clientId, "shop");
  assert.match(detail.memberRows[0]?.software ?? "", /^moldau /);
  assert.equal(detail.memberRows[0]?.assignment.length, 3);
  const busy = await ask<Problem>("POST", "/api/groups/billing/offsets", {
    to: "earliest",
    dryRun: false,
  });
  assert.equal(busy.status >= 400, true);
  await consumer.close();

  const dry = await ask<{ applied: boolean; rows: OffsetRow[] }>(
    "POST",
    "/api/groups/billing/offsets",
    {
      to: { shift: -5 },
      dryRun: true,
    },
  );
  assert.equal(dry.value.applied, false);
  assert.ok(dry.value.rows.every(({ before = 0, after }) => after === before - 5));
  const done = await ask<{ applied: boolean }>("POST", "/api/groups/billing/offsets", {
    to: "earliest",
    dryRun: false,
  });
  assert.equal(done.value.applied, true);
  const reset = (await ask<GroupDetail>("GET", "/api/groups/billing")).value;
  assert.equal(reset.lag, 120);
  assert.ok(reset.partitionRows.every(({ verdict }) => verdict.kind === "no-member"));
  assert.equal((await ask("DELETE", "/api/groups/billing")).status, 200);
  assert.equal((await ask("GET", "/api/groups/billing")).status, 404);
});

test("live figures follow the traffic within about a second", async () => {
  await using fresh = await cluster.startConsole();
  const beganMs = cluster.clock.nowMs();
  await using producer = cluster.kafka.producer();
  await using _posting = cluster.repeat(10, () => producer.post("orders", { value: "x" }));
  const samples = await fresh.events<OverviewSample>(
    "/api/live",
    "overview",
    ({ inRecords = 0 }) => inRecords > 20,
  );
  const last = samples.at(-1);
  assert.equal(last?.process?.residentBytes, SIM_PROCESS_USAGE.residentBytes);
  assert.ok((last?.topics ?? 0) >= 2);
  assert.ok((last?.atMs ?? Infinity) - beganMs <= 1500, `${last?.atMs} after ${beganMs}`);
});

test("the flow has the rate from a producer to its topic", async () => {
  await using producer = cluster.kafka.producer();
  await using _posting = cluster.repeat(10, () => producer.post("orders", { value: "x" }));
  const rateOf = ({ edges }: FlowSample): number =>
    edges.find(({ from, to }) => from.startsWith("producer:shop@") && to === "topic:orders")
      ?.records ?? 0;
  const samples = await console_.events<FlowSample>(
    "/api/live?flow=1",
    "flow",
    (sample) => rateOf(sample) > 20,
  );
  assert.ok(samples.every((sample) => rateOf(sample) <= 200));
});

test("a tail sends new messages", async () => {
  await using producer = cluster.kafka.producer();
  await using _posting = cluster.repeat(50, () => producer.post("orders", { value: "tail me" }));
  const rows = await console_.events<{ value: { text: string } }[]>(
    "/api/topics/orders/tail",
    "message",
    () => true,
  );
  assert.equal(rows[0]?.[0]?.value.text, "tail me");
});

test("metrics have Prometheus' text format, and /health reports the state", async () => {
  const { text, headers } = await raw("/metrics", {});
  assert.match(headers.get("content-type") ?? "", /^text\/plain; version=0\.0\.4/);
  assert.match(text, /^moldau_topic_partition_end_offset\{topic="orders",partition="0"\} \d+$/m);
  assert.match(text, /^moldau_request_duration_seconds_bucket\{api="Fetch",le="\+Inf"\} \d+$/m);
  assert.match(text, /^moldau_process_resident_bytes \d+$/m);
  for (const line of text.split("\n")) {
    assert.match(line, /^$|^# (?:HELP|TYPE) \w+ .+$|^\w+(?:\{[^}]*\})? [-+.\deE]+(?:Inf|NaN)?$/);
  }
  const health = await raw("/health", {});
  assert.deepEqual([health.status, health.text], [200, '{"status":"ok"}']);
});

test("another site can neither read nor change anything", async () => {
  const host = new URL(console_.address).host;
  const change = (headers: Record<string, string>, body = '{"name":"evil"}') =>
    raw("/api/topics", { method: "POST", headers, body });
  const json = { "content-type": "application/json" };
  for (const headers of [
    { ...json, origin: "http://evil.example" },
    { ...json, origin: "null" },
    { ...json, "sec-fetch-site": "cross-site" },
    { ...json, "sec-fetch-site": "same-site" },
    { ...json, host: "evil.example" },
  ]) {
    assert.equal((await change(headers)).status, 403, JSON.stringify(headers));
  }
  for (const type of ["text/plain", "application/x-www-form-urlencoded", "multipart/form-data"]) {
    assert.equal((await change({ "content-type": type })).status, 415, type);
  }
  assert.equal((await raw("/api/cluster", { headers: { host: "evil.example" } })).status, 403);
  assert.equal(
    (await raw("/api/cluster", { headers: { "sec-fetch-site": "cross-site" } })).status,
    403,
  );
  assert.equal((await raw("/api/cluster", { headers: { host } })).status, 200);
  // For a browser, another port of the same host is the same site.
  const sameSite = { "sec-fetch-site": "same-site" };
  assert.equal((await raw("/api/cluster", { headers: sameSite })).status, 403);
  assert.equal((await raw("/metrics", { headers: sameSite })).status, 403);
  // A link on another site may open the page. A frame or a fetch may not.
  const navigation = {
    "sec-fetch-site": "cross-site",
    "sec-fetch-mode": "navigate",
    "sec-fetch-dest": "document",
  };
  const page = await raw("/", { headers: navigation });
  assert.equal(page.status, 200);
  assert.match(String(page.headers.get("content-security-policy")), /frame-ancestors 'none'/);
  for (const [path, changes] of [
    ["/api/cluster", {}],
    ["/metrics", {}],
    ["/", { "sec-fetch-dest": "iframe" }],
    ["/", { "sec-fetch-mode": "no-cors" }],
  ] as const) {
    assert.equal((await raw(path, { headers: { ...navigation, ...changes } })).status, 403, path);
  }
  const posted = await raw("/", {
    method: "POST",
    headers: { ...navigation, ...json },
    body: "{}",
  });
  assert.equal(posted.status, 403);
  const rebound = { host: `console.evil.example:${new URL(console_.address).port}` };
  assert.equal((await raw("/", { headers: rebound })).status, 403);
  const topics = await cluster.kafka.admin.listTopics();
  assert.ok(topics.every(({ name }) => name !== "evil"));
});

test("invalid requests are refused with a reason, and too large ones before their body is read", async () => {
  for (const path of [
    "/api/topics/orders/messages?from=yesterday",
    "/api/topics/orders/messages?partition=x",
    "/api/topics/orders/messages?before=1",
    "/api/topics/orders/messages/0/-1",
  ]) {
    const { status, value } = await ask<Problem>("GET", path);
    assert.deepEqual([status, value.code], [400, "BAD_REQUEST"], path);
  }
  for (const body of ["[]", "{", '"x"', "{}", '{"name":7}']) {
    const answer = await raw("/api/topics", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    assert.equal(answer.status, 400, body);
  }
  // This body never ends.
  const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from("{")) });
  const headers = { "content-type": "application/json", "content-length": "3000000" };
  const large = await raw("/api/topics", { method: "POST", headers, body });
  assert.equal(large.status, 413);
  assert.equal((await raw("/api/nothing", {})).status, 404);
  assert.equal((await raw("/../package.json", {})).status, 404);
  assert.equal((await raw("/assets/..%2f..%2fpackage.json", {})).status, 404);
  assert.deepEqual(cluster.errors, []);
});

test("the number of event streams is limited, and closed ones do not count", async () => {
  const streams = new OpenStreams(2);
  const aborts = [new AbortController(), new AbortController()];
  const open = ({ signal }: AbortController): Promise<unknown> => {
    const stream = streams.open();
    const ended = new Promise((resolve) => signal.addEventListener("abort", resolve));
    stream.events(() => ended.then(() => undefined));
    return ended;
  };
  for (const abort of aborts) void open(abort);
  assert.throws(() => streams.open(), { code: "TOO_MANY_STREAMS", retriable: true });
  aborts[0]?.abort();
  await eventually(cluster.clock, "one stream closed", async () => streams.count, {
    holds: (count) => count === 1,
  });
  void open(new AbortController());
});

test("closed pages leave no connections open", async () => {
  const aborts = Array.from({ length: 40 }, () => new AbortController());
  const connections = async (): Promise<number> => {
    const [sample] = await console_.events<OverviewSample>("/api/live", "overview", () => true);
    return sample?.process?.connections ?? 0;
  };
  const before_ = await connections();
  const bodies = await Promise.all(
    aborts.map(async ({ signal }, index) => {
      const path = ["/api/live", "/api/live?flow=1", "/api/topics/orders/tail"][index % 3] ?? "";
      const response = await console_.fetch(path, { signal });
      assert.equal(response.status, 200);
      return response;
    }),
  );
  assert.equal(bodies.length, aborts.length);
  for (const abort of aborts) abort.abort();
  await eventually(cluster.clock, "as many clients as before", connections, {
    holds: (now) => now <= before_,
  });
});

test("a console of any other Kafka works without the broker's own facts", async () => {
  await using other = await cluster.startConsole({ insight: undefined });
  const { product, startedMs } = await other.get<ClusterInfo>("/api/cluster");
  assert.deepEqual([product, startedMs], ["other", undefined]);
  assert.doesNotMatch(await other.text("/metrics"), /moldau_process/);
});

test("a streams group has its topology", async () => {
  const { kafka } = cluster;
  const group = { type: "group", name: "app" } as const;
  await kafka.admin.alterConfigs(group, { "streams.initial.rebalance.delay.ms": 0 });
  const member = await StreamsMember.join(kafka, "app", "orders");
  const node = { sourceTopics: [], stores: [], successors: [] };
  await member.describeTopology({
    subtopologies: [
      {
        subtopologyId: "0",
        nodes: [
          { ...node, name: "out", nodeType: 3, sinkTopic: "totals" },
          { ...node, name: "read", nodeType: 1, sourceTopics: ["orders"], successors: ["out"] },
        ],
      },
    ],
    globalStores: [],
  });
  const { value } = await ask<GroupDetail>("GET", "/api/groups/app");
  await member.leave();
  const part = { subtopologyId: "0", sources: ["orders"], sinks: [], changelogs: [] };
  const nodes = [
    { name: "read", topics: ["orders"], stores: [], successors: ["out"] },
    { name: "out", topics: ["totals"], stores: [], successors: [] },
  ];
  assert.deepEqual(value.subtopologies, [{ ...part, active: 3, standby: 0, nodes }]);
  assert.equal(value.memberRows[0]?.assignment.length, 3);
});

test("the first sample has the offsets of all topics", async () => {
  const topics = ["new-1", "new-2", "new-3", "new-4"];
  await cluster.kafka.admin.createTopics(topics.map((name) => ({ name, partitions: 1 })));
  await using producer = cluster.kafka.producer();
  for (const topic of topics) await producer.send(topic, { value: "x" });
  await using fresh = await cluster.startConsole();
  const metrics = await fresh.text("/metrics");
  for (const topic of topics) {
    const line = `moldau_topic_partition_end_offset{topic="${topic}",partition="0"} 1\n`;
    assert.ok(metrics.includes(line), line);
  }
});
