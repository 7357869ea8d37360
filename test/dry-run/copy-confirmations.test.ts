/** As `confirmations.test.ts`, for the changes that write records and respond with their progress. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { WriteProgress } from "../../src/tools/console/shared/message-api.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { actionsIn, letter, markTopic } from "../client/dead-letters.fixture.ts";
import { jsonRequest, type ConsoleClient } from "../console/console-client.fixture.ts";
import { Features, jobs } from "../console/pairs/features.fixture.ts";

/** Plans, lets the cluster change, and confirms twice. Returns the last event, which must be the same both times. */
async function confirm<Last extends { readonly done: boolean }>(
  api: ConsoleClient,
  [path, body]: readonly [string, object],
  meanwhile: () => Promise<unknown>,
): Promise<Last | undefined> {
  const { value } = await api.ask<{ planId: string }>("POST", `${path}?dryRun=true`, body);
  await meanwhile();
  const request = jsonRequest("POST", body, { accept: "text/event-stream" });
  const send = async () =>
    (await api.events<Last>(`${path}?plan=${value.planId}`, "progress", () => false, request)).at(
      -1,
    );
  const lost = await send();
  assert.deepEqual(await send(), lost);
  return lost;
}

test("a replay with a refused record copies the others of its plan once, and names the rest", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  const config = { "cleanup.policy": "compact" };
  await kafka.admin.createTopics(["by-route", "by-command"].map((name) => ({ name, config })));
  const records = jobs(200).map((value, index) => ({ key: index === 17 ? null : value, value }));
  await kafka.producer().sendAll("orders", records);
  const { run } = commandsOf(features);
  const later = () => kafka.producer().send("orders", { key: "later", value: "later" });
  const { stderr: note } = await run("replay orders by-command --dry-run -o table");

  const body = { target: "by-route", from: "earliest", to: "end" };
  const route = ["/api/topics/orders/replay", body] as const;
  const last = await confirm<WriteProgress>(await features.console(), route, later);
  assert.deepEqual([last?.copied, (await features.records("by-route")).length], [199, 199]);
  assert.deepEqual([last?.total, last?.rest], [200, "0:17"]);
  assert.match(last?.error ?? "", /orders-0@17/);

  const { code, stderr } = await run(`replay orders by-command ${/--offsets \S+/.exec(note)?.[0]}`);
  assert.deepEqual([code, (await features.records("by-command")).length], [5, 199]);
  assert.match(stderr, /orders-0@17 failed.*199 records are copied[^]*--offsets 0:17\b/);
});

test("records from a template are written once", async () => {
  await using features = await Features.start();
  const body = { key: null, value: "{{uuid}}", repeat: { count: 3 } };
  const route = ["/api/topics/orders/messages", body] as const;
  await confirm(await features.console(), route, () => features.write(["other"]));
  assert.equal((await features.records()).length, 4);
});

test("a rerun or a discard takes the letters that were shown once, and no later one", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await kafka.admin.createTopic({ name: "dead" });
  const api = await features.console();
  const expected: string[] = [];
  for (const [group, action] of [
    ["one", "rerun"],
    ["two", "discard"],
    ["command", "discard"],
  ] as const) {
    const fail = (offset: number) => kafka.producer().send("dead", letter({ offset, group }));
    await fail(1);
    await markTopic(kafka, { group, topic: "dead" });
    const beforeAnswer = () => fail(2);
    const route = [`/api/groups/${group}/dead-letters/${action}`, { all: true }] as const;
    if (group !== "command") await confirm(api, route, beforeAnswer);
    else await commandsOf(features, { beforeAnswer }).ok(`group ${action} ${group} --all`, "y\n");
    expected.push(`${action} ${group} 1`);
    assert.deepEqual(await actionsIn(kafka, "dead"), expected);
  }
});
