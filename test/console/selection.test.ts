/** Tests which records the list, the live list and the downloads choose. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRecordJson } from "../../src/tools/cli/records/parse-record-json.ts";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import type {
  MessageDetail,
  MessagePage,
  MessageRow,
} from "../../src/tools/console/shared/message-api.ts";
import { jsonRequest, type ConsoleClient } from "./console-client.fixture.ts";
import { Features } from "./pairs/features.fixture.ts";

const ORDERS = "/api/topics/orders";
const HELD = "The answer ends at a transaction that is still open in orders-0.";
/** A download reads so large a record twice. */
const PADDING = " ".repeat(2000);

function describe({ value, transaction }: MessageRow): string {
  return `${value.text.trim()} ${transaction ?? "committed"}`;
}

async function linesOf(client: ConsoleClient, path: string): Promise<string[]> {
  return (await client.text(`${ORDERS}/${path}`)).trimEnd().split(/\r?\n/);
}

/** Returns the last transaction, which stays open. */
async function writeAllKinds(features: Features) {
  await features.write(["a"]);
  await (await features.begin(["b", `c${PADDING}`])).abort();
  await (await features.begin(["d"])).commit();
  return features.begin(["e"]);
}

test("at an open transaction, lists say that it holds records back, and files, counts and copies fail and name it", async () => {
  await using features = await Features.start();
  const open = await writeAllKinds(features);
  const client = await features.console();
  for (const from of ["newest", "oldest", "offset:0", "time:0"]) {
    const { messages, heldBack } = await client.get<MessagePage>(`${ORDERS}/messages?from=${from}`);
    assert.deepEqual([messages.map(describe), heldBack], [["a committed", "d committed"], HELD]);
  }
  for (const [path, request] of [
    ["messages.ndjson"],
    ["messages.csv?from=oldest"],
    ["count"],
    ["replay", jsonRequest("POST", { target: "copy", from: "earliest", to: "end" })],
  ] as const) {
    const text = await (await client.fetch(`${ORDERS}/${path}`, request)).text();
    assert.match(text, /the transaction import is open from offset 6 on/);
  }
  assert.deepEqual((await client.get<{ notes: string[] }>(`${ORDERS}/search`)).notes, [HELD]);
  assert.ok((await features.kafka.admin.listTopics()).every(({ name }) => name !== "copy"));
  assert.equal((await linesOf(client, "messages.csv?to=offset:5")).length, 3);
  assert.equal(
    (await client.get<MessagePage>(`${ORDERS}/messages?to=offset:5`)).heldBack,
    undefined,
  );
  await open.commit();
  await features.eventually("the list is complete", async () => {
    const { messages, heldBack } = await client.get<MessagePage>(`${ORDERS}/messages`);
    return messages.length === 3 && heldBack === undefined;
  });
  for (const from of ["newest", "oldest", "offset:0", "time:0"]) {
    const lines = await linesOf(client, `messages.ndjson?from=${from}`);
    assert.deepEqual(
      lines.map((line) => String(parseRecordJson(line, from).value)),
      ["a", "d", "e"],
    );
    assert.equal((await linesOf(client, `messages.csv?from=${from}`)).length, 4);
  }
});

test("other records are marked wherever they appear, and their lines cannot be imported", async () => {
  await using features = await Features.start();
  await writeAllKinds(features);
  const client = await features.console();
  const expected = ["a committed", "b aborted", "c aborted", "d committed", "e open"];
  for (const query of ["uncommitted=1&from=newest", "uncommitted=1&from=oldest"]) {
    const { messages, heldBack } = await client.get<MessagePage>(`${ORDERS}/messages?${query}`);
    assert.deepEqual([messages.map(describe), heldBack], [expected, undefined]);
    const lines = await linesOf(client, `messages.ndjson?${query}`);
    const rows = await linesOf(client, `messages.csv?${query}`);
    assert.match(rows[0] ?? "", /,transaction$/);
    for (const [index, { offset, transaction }] of messages.entries()) {
      const { message } = await client.get<MessageDetail>(`${ORDERS}/messages/0/${offset}`);
      assert.equal(message.transaction, transaction);
      assert.ok(rows[index + 1]?.endsWith(`,${transaction ?? "committed"}`));
      const parse = (): unknown => parseRecordJson(lines[index] ?? "", "the line");
      if (transaction === undefined) parse();
      else assert.throws(parse, /transaction/);
    }
  }
});

test("the previous record of a key is a committed one", async () => {
  await using features = await Features.start();
  const producer = features.kafka.transactionalProducer("pay");
  for (const end of ["commit", "abort", "commit"] as const) {
    const transaction = await producer.begin();
    await transaction.send("orders", { key: "ada", value: end });
    await transaction[end]();
  }
  const { previous } = await (
    await features.console()
  ).get<MessageDetail>(`${ORDERS}/messages/0/4`);
  assert.equal(previous?.offset, 0);
});

test("the live list waits for a transaction and says so, or marks its records on request", async () => {
  await using features = await Features.start();
  const client = await features.console();
  const open = await features.begin(['{"n":2}', '{"n":0}']);
  const rowsOf = (query: string) =>
    client.events<MessageRow[]>(`${ORDERS}/tail?where=value.n>0&${query}`, "message", () => true);
  const [committed, all] = [rowsOf(""), rowsOf("uncommitted=1")];
  assert.deepEqual(await client.events(`${ORDERS}/tail`, "notes", () => true), [[HELD]]);
  const aborted = await features.begin(['{"n":1}'], "other");
  assert.deepEqual((await all).flat().map(describe), ['{"n":1} open']);
  await aborted.abort();
  await open.commit();
  assert.deepEqual((await committed).flat().map(describe), ['{"n":2} committed']);
});

test("a key is found in every partition, with or without the old parameter", async () => {
  await using features = await Features.start({ partitions: 5 });
  const records = [0, 1, 2, 3, 4].map((partition) => ({ partition, key: "ada", value: "x" }));
  await features.kafka.producer().sendAll("orders", [...records, { key: "eve", value: "x" }]);
  const client = await features.console();
  for (const query of ["key=ada", "key=ada&everywhere=1"]) {
    assert.equal((await client.get<MessagePage>(`${ORDERS}/messages?${query}`)).messages.length, 5);
    assert.equal((await linesOf(client, `messages.ndjson?${query}`)).length, 5);
  }
});

test("comparisons and an end choose the records, and a mistake in them is refused", async () => {
  await using features = await Features.start();
  const timestamp = features.cluster.clock.nowMs();
  await features.kafka.producer().sendAll(
    "orders",
    [0, 1, 2, 3, 4].map((n) => ({ value: JSON.stringify({ n }), timestamp: timestamp + n })),
  );
  const client = await features.console();
  for (const from of ["newest", "oldest"]) {
    for (const to of ["offset:4", `time:${timestamp + 4}`]) {
      const query = `from=${from}&to=${to}&where=value.n>1`;
      const { messages, older, newer } = await client.get<MessagePage>(
        `${ORDERS}/messages?${query}`,
      );
      assert.deepEqual(
        [messages.map(({ offset }) => offset), older, newer],
        [[2, 3], undefined, undefined],
      );
      assert.equal((await linesOf(client, `messages.ndjson?${query}`)).length, 2);
    }
  }
  for (const route of ["messages", "messages.csv", "tail"]) {
    for (const query of ["where=n>1", "to=oldest"]) {
      const { status, value } = await client.ask<Problem>("GET", `${ORDERS}/${route}?${query}`);
      assert.deepEqual([status, typeof value.remedy], [400, "string"]);
    }
  }
});

test("the list and the live list name a partition that is unavailable", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { admin } = features.kafka;
  await admin.createTopic({ name: "single", partitions: 3, replicationFactor: 1 });
  const { partitions } = await admin.describeTopic("single");
  const lost = partitions.find(({ leader }) => leader === 3)?.partition;
  const client = await features.console();
  await features.cluster.broker.faults.stop({ broker: 3 });
  const notes = [`The answer lacks records of partitions that are unavailable: single-${lost}.`];
  assert.deepEqual((await client.get<MessagePage>("/api/topics/single/messages")).notes, notes);
  assert.deepEqual(await client.events("/api/topics/single/tail", "notes", () => true), [notes]);
});

test("a download has the notes of its search only on request", async () => {
  await using features = await Features.start();
  await features.write(["no JSON", '{"x":-1}']);
  const client = await features.console();
  const path = "messages.ndjson?where=value.x<0";
  const records = await linesOf(client, path);
  const notes = await linesOf(client, `${path}&notes=only`);
  assert.equal(records.length, 1);
  assert.match(notes.join(), /^\{"notes":\["The answer leaves out records in which value.x/);
  assert.deepEqual(await linesOf(client, `${path}&notes=last`), [...records, ...notes]);
});

test("a route refuses a parameter that would choose records, if it would ignore it", async () => {
  await using features = await Features.start();
  await features.write(["a"]);
  const client = await features.console();
  const ignored = [
    "text=a",
    "grep=a",
    "key-is=a",
    "to=offset:1&to=offset:2",
    "from=oldest&from=newest",
  ];
  for (const route of [
    "messages",
    "messages.ndjson",
    "messages.csv",
    "count",
    "search",
    "histogram",
    "tail",
    "messages/0/0/trail",
  ]) {
    for (const query of ignored)
      assert.equal(
        (await client.fetch(`${ORDERS}/${route}?${query}`)).status,
        400,
        `${route}?${query}`,
      );
  }
  await client.get(`${ORDERS}/messages?_=1&text=&partition=0&partition=0`);
  const body = { target: "copy", from: "earliest", to: "end" };
  for (const [query, fields] of [
    ["?key=a", {}],
    ["", { where: "key = a" }],
    ...["filter", "uncommitted", "text"].map(
      (name) => ["?dryRun=true", { conditions: [{ name, value: "1" }] }] as const,
    ),
  ] as const) {
    const response = await client.fetch(
      `${ORDERS}/replay${query}`,
      jsonRequest("POST", { ...body, ...fields }),
    );
    assert.equal(response.status, 400, await response.text());
  }
});
