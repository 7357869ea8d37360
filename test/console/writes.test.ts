/** A replay and the producer write what was confirmed, once, and say what is left. The command `replay` is asked too. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessagePage, WriteProgress } from "../../src/tools/console/shared/message-api.ts";
import type { ReplayPlan } from "../../src/tools/console/shared/replay-api.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { jsonRequest, type ConsoleClient } from "./console-client.fixture.ts";
import { Features, jobs } from "./pairs/features.fixture.ts";

const REPLAY = "/api/topics/orders/replay";
const PRODUCE = "/api/topics/orders/messages";
const WHOLE = { target: "copy", from: "earliest", to: "end" };

async function plan(api: ConsoleClient, path: string, body: object) {
  type Planned = ReplayPlan & { readonly planId: string };
  const { status, value } = await api.ask<Planned>("POST", `${path}?dryRun=true`, body);
  assert.equal(status, 200, JSON.stringify(value));
  return { ...value, confirmation: `${path}?plan=${value.planId}` };
}

/** Leaves after the event for which `isLast` returns true. */
async function send(
  api: ConsoleClient,
  path: string,
  body: object,
  isLast = ({ done }: WriteProgress): boolean => done,
): Promise<WriteProgress> {
  const request = jsonRequest("POST", body, { accept: "text/event-stream" });
  return (await api.events(path, "progress", isLast, request)).at(-1) ?? assert.fail("no event");
}

async function valuesIn(features: Features, topic: string): Promise<string[]> {
  return (await features.records(topic)).map(({ value }) => String(value)).sort();
}

/** Fills two partitions in turn, and creates a compacted target, which refuses the records without a key. */
async function fill({ kafka }: Features, count: number, isKeyless = (_index: number) => false) {
  const config = { "cleanup.policy": "compact" };
  await kafka.admin.createTopic({ name: "copy", partitions: 2, config });
  const records = jobs(count).map((value, index) => ({
    key: isKeyless(index) ? null : value,
    value,
    partition: index % 2,
  }));
  await kafka.producer().sendAll("orders", records);
}

test("a replay stops after many refused records, and its rest has them and the unread ones", async () => {
  await using features = await Features.start({ partitions: 2 });
  await fill(features, 6000, (index) => index % 3 !== 0);
  const api = await features.console();
  const { copied, rest } = await send(api, REPLAY, { ...WHOLE, perSecond: 5000 });
  assert.ok(copied > 0 && copied < 2000, `${copied} copied`);
  await send(api, REPLAY, { ...WHOLE, target: "others", offsets: rest });
  const both = [...(await valuesIn(features, "copy")), ...(await valuesIn(features, "others"))];
  assert.deepEqual(both.sort(), jobs(6000).sort());
});

test("the command says how to copy exactly the rest, however often it fails and whatever its range", async () => {
  for (const [range, expected] of [
    ["", jobs(60)],
    ["--from -20", jobs(60).slice(20)],
    ["--from 1h --text 1", jobs(60).filter((job) => job.includes("1"))],
    ["--offsets 0:0-4,0:20-24", jobs(50).filter((_, at) => at % 2 === 0 && at % 40 < 10)],
  ] as const) {
    await using features = await Features.start({ partitions: 2 });
    await fill(features, 60);
    const { run } = commandsOf(features);
    const start = `replay orders copy --rate 1${range.includes("--text") ? " --text 1" : ""}`;
    let flags = range.replace(" --text 1", "");
    for (let failures = 0; failures < 2; failures++) {
      const before = (await valuesIn(features, "copy")).length;
      const running = run(`${start} ${flags}`.trim());
      await features.eventually(
        "a record is copied",
        async () => (await valuesIn(features, "copy")).length > before,
      );
      features.cluster.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED");
      const { code, stderr } = await running;
      const copied = (await valuesIn(features, "copy")).length - before;
      assert.equal(code, 5, stderr);
      assert.match(
        stderr,
        new RegExp(`record orders-.@.* failed: .*; ${copied} records? \\w+ copied`),
      );
      flags = /with (--.*--offsets [\d:,-]+|--offsets [\d:,-]+)/.exec(stderr)?.[1] ?? "";
      await features.write(["later 1"]);
    }
    assert.equal((await run(`${start} ${flags}`)).code, 0);
    assert.deepEqual(await valuesIn(features, "copy"), expected.toSorted(), range);
  }
});

test("a confirmation that has lost its connection is told the rest, and copies nothing twice", async () => {
  await using features = await Features.start({ partitions: 2 });
  await fill(features, 100);
  const api = await features.console();
  const slow = { ...WHOLE, perSecond: 10 };
  const { confirmation, total, offsets } = await plan(api, REPLAY, slow);
  assert.deepEqual([total, offsets], [100, "0:0-49,1:0-49"]);
  await features.write(["later"]);
  await send(api, confirmation, slow, ({ copied }) => copied > 3);
  const stopped = await send(api, `${confirmation}&stop=true`, slow);
  assert.deepEqual([stopped.total, stopped.error], [100, undefined]);
  assert.deepEqual(await send(api, confirmation, slow), stopped);
  assert.equal((await valuesIn(features, "copy")).length, stopped.copied);
  const rest = { ...WHOLE, offsets: stopped.rest };
  const next = await plan(api, REPLAY, rest);
  assert.equal(next.total, 100 - stopped.copied);
  await send(api, next.confirmation, rest);
  assert.deepEqual(await valuesIn(features, "copy"), jobs(100).sort());
});

test("a confirmation is refused if its records are deleted or replaced, and a stop does not begin it", async () => {
  await using features = await Features.start();
  const { admin } = features.kafka;
  const api = await features.console();
  await features.write(jobs(5));
  const [stopped, deleted, replaced] = [
    await plan(api, REPLAY, WHOLE),
    await plan(api, REPLAY, WHOLE),
    await plan(api, REPLAY, WHOLE),
  ];
  assert.equal((await send(api, `${stopped.confirmation}&stop=true`, WHOLE)).copied, 0);
  await admin.deleteRecords([{ topic: "orders", partition: 0, before: 2 }]);
  const refusalOf = async ({ confirmation }: typeof deleted): Promise<string> => {
    const { status, value } = await api.ask("POST", confirmation, WHOLE);
    return `${status} ${JSON.stringify(value)}`;
  };
  assert.match(await refusalOf(deleted), /^409 .*PLAN_OUTDATED.*orders-0 lacks some/);
  await admin.deleteTopic("orders");
  await admin.createTopic({ name: "orders", partitions: 1 });
  await api.ask("POST", PRODUCE, { key: null, value: "new", repeat: { count: 5 } });
  assert.match(await refusalOf(replaced), /^409 .*PLAN_OUTDATED.*have changed/);
  assert.ok((await admin.listTopics()).every(({ name }) => name !== "copy"));
});

test("records from a template are continued after a failure, and each is written once", async () => {
  await using features = await Features.start();
  const api = await features.console();
  const body = { key: null, value: "job {{i}}", repeat: { count: 20, perSecond: 5 } };
  const { confirmation } = await plan(api, PRODUCE, body);
  const failed = await send(api, confirmation, body, ({ done }) => {
    if (!done) features.cluster.broker.faults.answer("Produce", "TOPIC_AUTHORIZATION_FAILED");
    return done;
  });
  features.cluster.broker.faults.heal();
  assert.deepEqual([failed.total, failed.rest], [20, `0:${failed.copied}-19`]);
  assert.match(failed.error ?? "", new RegExp(`^record ${failed.copied + 1} failed`));
  assert.deepEqual(await send(api, confirmation, body), failed);
  await api.ask("POST", PRODUCE, { ...body, repeat: { ...body.repeat, rest: failed.rest } });
  assert.deepEqual(await valuesIn(features, "orders"), jobs(20).sort());
});

test("headers have their placeholders filled in, and Base64 that would lose bytes is refused", async () => {
  await using features = await Features.start();
  const api = await features.console();
  const headers = [{ key: "id", value: "{{i}} {{uuid}}" }];
  await api.ask("POST", PRODUCE, { key: null, value: "", headers, repeat: { count: 2 } });
  await api.ask("POST", PRODUCE, { key: null, value: "", headers, placeholders: false });
  const base64 = { base64: "a" };
  for (const part of [
    { key: base64 },
    { value: base64 },
    { headers: [{ key: "h", value: base64 }] },
  ])
    assert.equal((await api.ask("POST", PRODUCE, { key: null, value: "", ...part })).status, 400);
  const { run } = commandsOf(features);
  assert.equal((await run("produce orders --encode value=base64 a")).code, 2);
  assert.equal((await run("produce orders -f ndjson", '{"valueBase64":"a"}\n')).code, 2);
  const { messages } = await api.get<MessagePage>(PRODUCE);
  assert.match(
    messages.map(({ headers: [header] }) => header?.value.text).join(),
    /^0 [\da-f-]{36},1 [\da-f-]{36},\{\{i\}\} \{\{uuid\}\}$/,
  );
});
