/** Requests within the limit of bytes that would take long in one piece. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { BODY_CONTAINERS_MAX } from "../../src/tools/console/http/request.ts";
import { produce } from "../../src/tools/console/messages/produce.ts";
import { jsonRequest } from "./console-client.fixture.ts";
import { allOf, Features } from "./pairs/features.fixture.ts";

const MESSAGES = "/api/topics/orders/messages";

test("a body with too many arrays or objects is refused; brackets in strings do not count", async () => {
  await using features = await Features.start();
  const console_ = await features.console();
  const many = (text: string): string => text.repeat(BODY_CONTAINERS_MAX);
  for (const value of [many("[") + many("]"), `[${many("{},")}0]`]) {
    const body = `{"key":"\\\\","value":${value}}`;
    const response = await console_.fetch(MESSAGES, { ...jsonRequest("POST"), body });
    assert.match(await response.text(), /more than 100000 arrays and objects/);
  }
  const { status } = await console_.ask("POST", MESSAGES, { key: null, value: many('"[{') });
  assert.equal(status, 200);
});

test("other work runs while a long template is filled in", async (t) => {
  await using features = await Features.start();
  const { kafka } = features;
  const { clock } = kafka.cluster.platform;
  // Work takes no virtual time, so each placeholder is made to take a millisecond.
  let filled = 0;
  let filledBeforeOthers = Infinity;
  const [nowMs, monotonicMs] = [clock.nowMs(), clock.monotonicMs.bind(clock)];
  t.mock.method(clock, "monotonicMs", () => monotonicMs() + filled);
  t.mock.method(clock, "nowMs", () => {
    if (++filled === 10) clock.defer(() => (filledBeforeOthers = filled));
    return nowMs;
  });
  const request = { key: null, value: "i{{now}}".repeat(500) };
  await produce({ kafka, schemas: undefined }, "orders", request)(t.signal, () => undefined);
  assert.ok(filledBeforeOthers < 250, `after ${filledBeforeOthers} placeholders`);
  const [record] = await features.records();
  assert.equal(String(record?.value), `i${new Date(nowMs).toISOString()}`.repeat(500));
});

test("a batch of a consumer ends with the record that reaches maxBytes", async () => {
  await using features = await Features.start();
  await features.write([5000, 1000, 1000, 1000].map((bytes) => Buffer.alloc(bytes)));
  for (const withinMs of [0, 100]) {
    const consumer = features.kafka.consume("orders", { until: "end" });
    const batches = await allOf(consumer.batches({ maxBytes: 1500, withinMs }));
    assert.deepEqual(
      batches.map(({ length }) => length),
      [1, 2, 1],
    );
  }
});
