/** Tests the routes of the search bar: one selection in every view, what a search leaves out, and what it must not reveal. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Masks } from "../../src/tools/console/messages/masks.ts";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import {
  readCondition,
  timeCondition,
  type Condition,
} from "../../src/tools/console/shared/conditions.ts";
import type { MessagePage, MessageRow } from "../../src/tools/console/shared/message-api.ts";
import type { SearchAnswer, SearchProgress } from "../../src/tools/console/shared/search-api.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { RecordFilter } from "../../src/tools/selection/record-filter.ts";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { jsonRequest, type ConsoleClient } from "./console-client.fixture.ts";
import { Features } from "./pairs/features.fixture.ts";

const ORDERS = "/api/topics/orders";
const AS_EVENTS = { headers: { accept: "text/event-stream" } };
const WHOLE = { target: "copy", from: "earliest", to: "end" };

function queryOf(conditions: readonly Condition[]): string {
  return new URLSearchParams(
    conditions.map(({ name, value }): [string, string] => [name, value]),
  ).toString();
}

async function offsetsOf(
  client: ConsoleClient,
  conditions: readonly Condition[],
): Promise<number[]> {
  const { messages } = await client.get<MessagePage>(
    `${ORDERS}/messages?first=oldest&${queryOf(conditions)}`,
  );
  return messages.map(({ offset }) => offset);
}

test("several words, keys, partitions and comparisons choose the same records in every view", async () => {
  await using features = await Features.start({ partitions: 3 });
  const client = await features.console();
  const conditions = [
    "green",
    "TEA",
    "key = a",
    "key = b",
    "partition = 0",
    "partition = 2",
    "value.n > 1",
    "value.n < 4",
  ].map(readCondition);
  const query = queryOf(conditions);
  const record = (id: string, { key = "a", partition = 0, item = "tea, green", n = 2 }) => ({
    key,
    partition,
    value: JSON.stringify({ id, item, n }),
  });
  const live = ["tail?", "../../live?tail=orders&"].map((route) => {
    let count = 0;
    return client.events<MessageRow[]>(
      `${ORDERS}/${route}${query}`,
      "message",
      (rows) => (count += rows.length) >= 2,
    );
  });
  await sleep(features.cluster.clock, 1000);
  await features.kafka
    .producer()
    .sendAll("orders", [
      ...[
        { key: "c" },
        { partition: 1 },
        { item: "tea" },
        { item: "green" },
        { n: 1 },
        { n: 4 },
      ].map((one) => record("wrong", one)),
      record("first", {}),
      record("second", { key: "b", partition: 2, n: 3 }),
    ]);
  await (
    await client.fetch(`${ORDERS}/replay`, jsonRequest("POST", { ...WHOLE, conditions }))
  ).text();
  const views = [
    ...(await Promise.all(live)).map((events) => JSON.stringify(events)),
    await client.text(`${ORDERS}/messages?first=newest&${query}`),
    await client.text(`${ORDERS}/messages.ndjson?first=newest&${query}`),
    await client.text(`${ORDERS}/messages.csv?first=newest&${query}`),
    await client.text(`${ORDERS}/search?by=value.id&${query}`),
    await client.text(`${ORDERS}/count?by=value.id&${query}`),
    (await features.records("copy")).map(({ value }) => String(value)).join(),
  ];
  for (const text of views)
    assert.deepEqual(
      new Set(text.match(/first|second|wrong/g)),
      new Set(["first", "second"]),
      text,
    );
  const { count, searched, share, notes } = await client.get<SearchAnswer>(
    `${ORDERS}/search?${query}`,
  );
  assert.deepEqual(
    { count, searched, share, notes },
    { count: 2, searched: 7, share: 1, notes: [] },
  );
});

test("a download of a selection has all of it, and a list does not leave its range", async () => {
  await using features = await Features.start();
  await features.write(Array.from({ length: 600 }, () => "x"));
  const client = await features.console();
  assert.equal(jsonLines(await client.text(`${ORDERS}/messages.ndjson`)).length, 600);
  for (const [first, offsets] of [
    ["newest", [8, 9]],
    ["oldest", [5, 6]],
  ] as const) {
    const page = await client.get<MessagePage>(
      `${ORDERS}/messages?first=${first}&from=offset:5&to=offset:10&limit=2`,
    );
    assert.deepEqual([page.messages.map(({ offset }) => offset), page.remaining], [offsets, 3]);
    assert.equal(first === "newest" ? page.newer : page.older, undefined);
  }
});

test("each row of a count, each bar and each group of records that is left out leads to exactly its records", async () => {
  await using features = await Features.start();
  const values =
    String.raw`5 "5" 5.0 "5.0" "05" 12.50 12.5 9007199254740993 9007199254740992 null "null" "" true "true" "True" [1] "[1]" {"a":1,"b":2} {"b":2,"a":1} "a\"b" "it's" "a\u0020and\u0020b" "\ud800"`.split(
      " ",
    );
  const keys = [
    null,
    "",
    "17",
    Buffer.from("00000011", "hex"),
    Buffer.from("ff0102", "hex"),
    "null",
  ];
  const unknownSchema = Buffer.from("00000000070102", "hex");
  const all = [
    ...values.map((value) => `{"v":${value},"n":1}`),
    "{}",
    '{"n":"one"}',
    "plain",
    unknownSchema,
    null,
  ];
  const nowMs = Math.round(features.cluster.clock.nowMs());
  await features.kafka.producer().sendAll(
    "orders",
    all.map((value, at) => ({
      key: keys[at % keys.length],
      value,
      timestamp: nowMs - ((at * 7) % 5) * 1000,
      headers: at % 2 ? { h: "x" } : {},
    })),
  );
  const client = await features.console();
  for (const [fields, ...typed] of [
    ["by=value.v"],
    ["by=key"],
    ["by=value"],
    ["by=headers.h"],
    ["by=timestamp"],
    ["sum=value.n"],
    ["by=key&sum=value.n"],
    ["by=key.id&sum=value.n"],
    ["by=key", "value.n > 0"],
    ["by=value.v", "value.n > 0", "left out: type"],
    ["by=key", "value.n > 0", "left out: unreadable"],
    ["by=partition", "v"],
  ]) {
    const selection = typed.map(readCondition);
    const { rows, leftOut, fromMs, stepMs } = await client.get<SearchAnswer>(
      `${ORDERS}/search?${fields}&${queryOf(selection)}`,
    );
    if (fields === "by=value.v") assert.ok(rows.every((row) => row.conditions?.length === 1));
    const found: number[] = [];
    for (const { count, conditions = [] } of [...rows, ...leftOut]) {
      const offsets = await offsetsOf(client, [...selection, ...conditions]);
      assert.equal(offsets.length, count, `${fields} ${JSON.stringify(conditions)}`);
      for (const offset of offsets) found.push(offset);
    }
    assert.equal(new Set(found).size, found.length, fields);
    if (typed.length === 0) assert.equal(found.length, all.length, fields);
    if (fields !== "by=headers.h") continue;
    for (const { series, conditions = [] } of rows) {
      for (const [bar, count] of series.entries())
        assert.equal(
          (await offsetsOf(client, [...conditions, timeCondition(fromMs + bar * stepMs, stepMs)]))
            .length,
          count,
        );
    }
  }
  const leftOutBy = async (query: string) =>
    (await client.get<SearchAnswer>(`${ORDERS}/search?${query}`)).leftOut.map(({ text }) => text);
  assert.deepEqual(await leftOutBy("where=value.n>0"), [
    "Left out 1 record in which value.n is not a number.",
    "Left out 1 record in which the value is not JSON.",
    "Left out 1 record in which the schema of the value is unknown.",
  ]);
  assert.deepEqual(
    await leftOutBy("where=value.n>0&where=offset<3"),
    [],
    "another condition rejects them anyway",
  );
});

test("a refusal says which condition is to blame", async () => {
  await using features = await Features.start();
  await features.write(['{"email":"a","n":1}']);
  const hidden = { masks: new Masks(["value.email"]), exceptUsers: new Set<string>() };
  const client = await features.console("ada", { hidden });
  for (const typed of [
    "total > 1",
    "partition = 9",
    "value.n = 1 and value.email = a",
    "left out: all",
  ]) {
    const condition = readCondition(typed);
    const conditions = [readCondition("value.n > 0"), condition];
    for (const route of ["messages", "messages.ndjson", "search", "count"]) {
      const { status, value } = await client.ask<Problem>(
        "GET",
        `${ORDERS}/${route}?${queryOf(conditions)}`,
      );
      assert.deepEqual([status, value.condition], [400, condition], route);
    }
    const plan = await client.ask<Problem>("POST", `${ORDERS}/replay?dryRun=true`, {
      ...WHOLE,
      conditions,
    });
    assert.deepEqual(plan.value.condition, condition);
  }
  const [problem] = await client.events<Problem>(
    "/api/live?tail=orders&where=total>1",
    "problem",
    () => true,
  );
  assert.deepEqual(problem?.condition, { name: "where", value: "total>1" });
  assert.equal((await client.fetch(`${ORDERS}/search?filter=true`)).status, 400);
  assert.equal((await client.fetch(`${ORDERS}/search?${"search=a&".repeat(51)}`)).status, 400);
  assert.equal((await client.fetch(`${ORDERS}/search?bars=0,1,101`)).status, 400);
});

test("a search stops when its connection is closed", async (t) => {
  await using features = await Features.start();
  const records = 10_000;
  await features.write(Array.from({ length: records }, () => "x".repeat(1000)));
  const client = await features.console();
  const { mock } = t.mock.method(RecordFilter.prototype, "matches");
  const progress = await client.events<SearchProgress>(
    `${ORDERS}/search?search=x`,
    "progress",
    () => true,
    AS_EVENTS,
  );
  assert.ok(progress[0]!.share < 1);
  await sleep(features.cluster.clock, 60_000);
  assert.ok(mock.callCount() < records / 2, `${mock.callCount()} records were checked`);
});

test("a record that hides more than the rules name is left out and counted in every view", async () => {
  await using features = await Features.start();
  const masks = new Masks(["value.user.email"]);
  const client = await features.console("ada", { hidden: { masks, exceptUsers: new Set() } });
  const conditions = [readCondition("value.user.n > 0")];
  const query = queryOf(conditions);
  const live = client.events(`/api/live?tail=orders&${query}`, "message", () => true);
  await sleep(features.cluster.clock, 1000);
  const unknownSchema = Buffer.from("00000000070102", "hex");
  const values = ["secret", unknownSchema, '{"user":"secret"}', '{"user":{"n":1,"id":"found"}}'];
  await features.kafka.producer().sendAll(
    "orders",
    values.map((value) => ({ value })),
  );
  const replay = jsonRequest("POST", { ...WHOLE, conditions });
  const replayed = await (await client.fetch(`${ORDERS}/replay`, replay)).text();
  assert.match(replayed, /leaves out 3 records .* hidden or not JSON/);
  const views = [
    JSON.stringify(await live),
    (await features.records("copy")).map(({ value }) => String(value)).join(),
  ];
  for (const route of ["messages", "messages.ndjson", "messages.csv"])
    views.push(await client.text(`${ORDERS}/${route}?${query}`));
  for (const route of ["search", "count"])
    views.push(await client.text(`${ORDERS}/${route}?by=value.user.id`));
  for (const text of views)
    assert.deepEqual(new Set(text.match(/found|secret/g)), new Set(["found"]), text);
  for (const question of [query, "by=value.user.n", "sum=value.user.n"]) {
    const { count, leftOut } = await client.get<SearchAnswer>(`${ORDERS}/search?${question}`);
    assert.deepEqual([count, leftOut.map((records) => records.count)], [1, [3]]);
    assert.match(leftOut[0]!.text, /the value is hidden as a whole/);
    const chosen = [...(question === query ? conditions : []), ...leftOut[0]!.conditions!];
    assert.deepEqual(await offsetsOf(client, chosen), [0, 1, 2]);
  }
  assert.equal((await client.fetch(`${ORDERS}/search?by=value.user.email`)).status, 400);
});

test("topics that differ only in hidden values get the same answers", async () => {
  const secrets = [
    ["ada@a.org", "ada@a.org", "ada@a.org", "ada@a.org"],
    [7, "***", { deep: ["ada", "green"] }, "*\\bob"],
  ];
  const withoutFields = [
    ["ada", "ada", "ada", "ada"],
    ["7", "***", '{"n":1,"item":"green"', Buffer.of(0xff, 7)],
  ];
  const questions = [
    "",
    "search=ada",
    "search=green",
    "search=*",
    'search="email":"',
    'search="email":7',
    "search=deep",
    "search=7",
    "key=ada@a.org",
    "key=***",
    "where=value.n>0",
    "where=value.email=7",
    "where=value.email>a",
    "where=value.email=null",
    "where=value.email.deep=a",
    "where=value.email is readable",
    'where=value.email is "7"',
    "where=headers.mail=7",
    "where=key=7",
    "where=value=7",
    "where=value>a",
    "where=value.n>0&leftOut=type",
    "where=value.n>0&leftOut=unreadable",
    "where=value.n=1",
    "where=value.n!=1",
    "where=value.n=null",
    "where=value.n is unreadable",
    "where=value.n>0&leftOut=schema",
    "by=value.item",
    "by=value",
    "by=key",
    "by=value.email",
    "sum=value.email",
    "by=value.n&sum=value.n",
    "columns=value.email,key,headers.mail",
  ];
  const answers: Map<string, string>[] = [];
  for (const [index, own] of secrets.entries()) {
    await using features = await Features.start({ startMs: 1_800_000_000_000 });
    const hidden = {
      masks: new Masks(["value.email", "key", "headers.mail"]),
      exceptUsers: new Set<string>(),
    };
    const client = await features.console("ada", { hidden });
    const live = client.events("/api/live?tail=orders&search=green", "message", () => true);
    await sleep(features.cluster.clock, 1000);
    const records = own.map((email, n) => {
      const text = typeof email === "string" ? email : JSON.stringify(email);
      const value = JSON.stringify({
        n: n === 3 ? "three" : n,
        item: n === 0 ? "green" : "black",
        email,
      });
      return { key: text, value, headers: { mail: text }, timestamp: 1_800_000_000_000 - n };
    });
    await features.kafka
      .producer()
      .sendAll("orders", [
        ...records,
        ...withoutFields[index]!.map((value) => ({ value, timestamp: 1_800_000_000_000 })),
      ]);
    const answer = new Map([["live", JSON.stringify(await live)]]);
    const routes = ["messages", "messages.ndjson", "messages.csv", "search", "count", "histogram"];
    for (const path of routes.flatMap((route) =>
      questions.map((query) => `${route}?notes=last&${query}`),
    )) {
      const text = await (await client.fetch(`${ORDERS}/${path}`)).text();
      answer.set(path, text.replace(/"tookMs":\d+/, ""));
    }
    answers.push(answer);
  }
  assert.deepEqual(answers[0], answers[1]);
  assert.match(
    answers[0]?.get("search?notes=last&search=green") ?? "",
    /"count":1,.*hidden fields/,
  );
  assert.match(answers[0]?.get("search?notes=last&by=value.item") ?? "", /Left out 4 records/);
});

test("a search needs the permission to read, and a histogram that to describe", async () => {
  await using features = await Features.start({ logins: true });
  const { admin } = features.kafka;
  for (const name of ["payments", "mails"]) {
    await admin.createTopic({ name });
    await features.kafka.producer().send(name, { value: "x" });
  }
  await admin.createAcls([
    {
      resourceType: "topic",
      resourceName: "payments",
      principal: "User:bob",
      operation: "describe",
    },
  ]);
  const client = await features.console("bob");
  for (const [path, status] of Object.entries({
    "payments/search": 403,
    "payments/histogram": 200,
    "mails/search": 403,
    "mails/histogram": 403,
  }))
    assert.equal((await client.fetch(`/api/topics/${path}`)).status, status, path);
});
