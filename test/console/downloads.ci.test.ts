import assert from "node:assert/strict";
import { test } from "node:test";
import { MessageReader } from "../../src/tools/console/messages/message-reader.ts";
import { readCursor } from "../../src/tools/console/shared/message-cursor.ts";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { Features, jobs } from "./pairs/features.fixture.ts";

const PATH = "/api/topics/orders/messages";
const range = (from: number, to: number): number[] =>
  Array.from({ length: to - from }, (_, index) => from + index);

test("a download has all messages, although they exceed the memory of a page", async () => {
  await using features = await Features.start();
  const values = jobs(100).map((text, index) => text.padEnd((index % 2) * 700_000, "x"));
  await features.write(values);
  const lines = jsonLines(await (await features.console()).text(`${PATH}.ndjson`));
  assert.deepEqual(
    lines.map(({ offset }) => offset),
    range(0, 100),
  );
  assert.ok(
    lines.every(({ value }, index) => value === values[index]),
    "values must be whole",
  );
});

test("a download has each message once, even if timestamps go back", async () => {
  await using features = await Features.start({ partitions: 2 });
  const nowMs = Math.round(features.cluster.clock.nowMs());
  await features.kafka.producer().sendAll(
    "orders",
    range(0, 5200).map((index) => ({
      value: String(index),
      partition: index % 2,
      timestamp: nowMs - index,
    })),
  );
  const lines = jsonLines(await (await features.console()).text(`${PATH}.ndjson?from=oldest`));
  assert.deepEqual(
    lines.map(({ value }) => Number(value)).sort((a, b) => a - b),
    range(0, 5200),
  );
});

test("a page of a download keeps all records that no unread one can precede", async () => {
  await using features = await Features.start({ partitions: 3 });
  const nowMs = Math.round(features.cluster.clock.nowMs());
  const partitions = Array.from("012012012012" + "00000" + "12121", Number);
  await features.kafka.producer().sendAll(
    "orders",
    partitions.map((partition, index) => ({
      value: String(index),
      partition,
      timestamp: nowMs + index,
    })),
  );
  const reader = new MessageReader(features.kafka);
  const pages: number[][] = [];
  let newer: string | undefined;
  do {
    const page = await reader.page({
      topic: "orders",
      partitions: undefined,
      beginning: { kind: "oldest" },
      before: undefined,
      after: newer === undefined ? undefined : readCursor(newer),
      limit: 4,
      mayExceedLimit: true,
      bytesMax: 100,
      signal: new AbortController().signal,
    });
    pages.push(page.messages.map(({ value }) => Number(value.text)));
    ({ newer } = page);
  } while (newer !== undefined);
  assert.deepEqual(pages, [range(0, 10), range(10, 16), range(16, 22)]);
});

test("a download without parameters has all records", async () => {
  await using features = await Features.start({ partitions: 2 });
  await features.kafka.producer().sendAll(
    "orders",
    jobs(20).map((value) => ({ value, partition: 1, timestamp: 1 })),
  );
  for (const id of ["first", "second"]) await (await features.begin(jobs(251), id)).commit();
  const lines = jsonLines(await (await features.console()).text(`${PATH}.ndjson`));
  assert.deepEqual(
    lines.map(({ offset }) => offset),
    [...range(0, 20), ...range(0, 251), ...range(252, 503)],
  );
});

for (const [format, count, bytes, lastLine] of [
  ["ndjson", 12, 700_000, /^\{"error":".*no longer available/],
  ["csv", 5100, 500, /^error,.*deleted meanwhile/],
] as const) {
  test(`${format}: a download waits for its reader, and reports records deleted meanwhile`, async () => {
    await using features = await Features.start();
    await features.write(jobs(count).map((text) => text.padEnd(bytes, "x")));
    const { body } = await (await features.console()).fetch(`${PATH}.${format}?from=oldest`);
    let text = "";
    for await (const chunk of body!.pipeThrough(new TextDecoderStream())) {
      if (chunk.includes("job 0")) {
        await features.kafka.admin.deleteRecords([
          { topic: "orders", partition: 0, before: "end" },
        ]);
      }
      text += chunk;
    }
    assert.match(text.trim().split("\n").at(-1)!.slice(0, 200), lastLine);
  });
}

test("a download is refused while a partition has no leader, but the others can be saved", async () => {
  await using features = await Features.start({ brokers: 3 });
  const client = await features.console();
  const { admin } = features.kafka;
  await admin.createTopic({ name: "single", partitions: 3, replicationFactor: 1 });
  await features.kafka.producer().send("single", { value: "x", partition: 1 });
  const leader = async () => (await admin.describeTopic("single")).partitions[0]!.leader;
  await features.cluster.broker.faults.kill({ broker: (await leader())! });
  await features.eventually("the leader is fenced", async () => (await leader()) === null);
  for (const path of ["messages.ndjson", "messages.csv", "messages?complete=1"]) {
    const answer = await client.ask("GET", `/api/topics/single/${path}`);
    assert.partialDeepStrictEqual(answer, { status: 503, value: { code: "INCOMPLETE_READ" } });
  }
  assert.equal(
    jsonLines(await client.text("/api/topics/single/messages.ndjson?partition=1")).length,
    1,
  );
});
