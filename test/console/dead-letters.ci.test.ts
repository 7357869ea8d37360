import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { remedyFor } from "../../src/libraries/client/failures/failure-text.ts";
import { HIDDEN_ERROR, Masks } from "../../src/tools/console/messages/masks.ts";
import type { AuditList } from "../../src/tools/console/shared/audit-api.ts";
import type { LetterPlan } from "../../src/tools/changes/declared/dead-letters.ts";
import type { CauseList, LetterProgress } from "../../src/tools/console/shared/dead-letter-api.ts";
import { causesCsv } from "../../src/tools/console/shared/dead-letter-csv.ts";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { actionsIn, letter, markTopic, noteFailure } from "../client/dead-letters.fixture.ts";
import { jsonRequest, type ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";
import { AS_ADA, loginAccessOf, WITH_LOGINS } from "./logins.fixture.ts";

const LETTERS = "/api/groups/billing/dead-letters";
const failure = {
  offset: 0,
  attempts: 12,
  sinceMs: 0,
  name: "GatewayError",
  message: "Ada times out",
};

/** The group `billing` has two letters of one cause and one of another, and `audit` has one in the same topic. */
async function fill({ kafka }: ConsoleCluster): Promise<void> {
  await kafka.admin.createTopics([{ name: "orders" }, { name: "dead" }]);
  await kafka.producer().send("orders", { value: "order" });
  await kafka
    .producer()
    .sendAll("dead", [
      letter({ offset: 1 }),
      letter({ offset: 2 }),
      letter({ offset: 3, name: "=Blocked", error: "@Ada is blocked" }),
      letter({ offset: 1, group: "audit" }),
    ]);
  await markTopic(kafka, { group: "billing", topic: "dead" });
}

async function filled(): Promise<ConsoleCluster> {
  const cluster = await ConsoleCluster.start();
  await fill(cluster);
  return cluster;
}

async function change(
  api: ConsoleClient,
  action: string,
  body: object,
  cookie = "",
): Promise<LetterProgress> {
  const init = jsonRequest("POST", body, { cookie });
  const events = await api.events<LetterProgress>(
    `${LETTERS}/${action}`,
    "progress",
    ({ done }) => done,
    init,
  );
  return events.at(-1) ?? assert.fail("there must be an event");
}

test("a rerun takes the letters of its dry run, once and for one group, and a discard takes the rest", async () => {
  await using cluster = await filled();
  const api = await cluster.startConsole();
  const counts = async (): Promise<string[]> =>
    (await api.get<CauseList>(LETTERS)).causes.map(
      ({ name, dead, queued }) => `${name} ${dead} ${queued}`,
    );
  assert.deepEqual(await counts(), ["Declined 2 0", "=Blocked 1 0"]);
  const cause = (await api.get<CauseList>(LETTERS)).causes[0]?.id;
  const { value: plan } = await api.ask<LetterPlan & { applied: false }>(
    "POST",
    `${LETTERS}/rerun`,
    {
      cause,
      dryRun: true,
    },
  );
  assert.deepEqual([plan.letters, plan.applied], [2, false]);
  assert.deepEqual(
    plan.messages.map(({ letters }) => letters),
    [1, 1],
  );
  await cluster.kafka.producer().send("dead", letter({ offset: 4 }));
  for (const letters of [2, 0])
    assert.equal((await change(api, "rerun", { cause, before: plan.ends })).letters, letters);
  assert.deepEqual(await counts(), ["Declined 1 2", "=Blocked 1 0"]);
  assert.equal((await change(api, "discard", { all: true })).letters, 2);
  assert.deepEqual(await actionsIn(cluster.kafka, "dead"), [
    "rerun billing 1",
    "rerun billing 2",
    "discard billing 3",
    "discard billing 4",
  ]);
});

test("a rerun stops when its client leaves, and a second one queues exactly the rest", async () => {
  await using cluster = await filled();
  const total = 1600;
  const more = Array.from({ length: total - 3 }, (_, index) => letter({ offset: 10 + index }));
  await cluster.kafka.producer().sendAll("dead", more);
  const api = await cluster.startConsole({ auditFile: join(cluster.folder, "audit.jsonl") });
  cluster.broker.faults.delay({ ms: 100 });
  const init = jsonRequest("POST", { all: true });
  await api.events<LetterProgress>(
    `${LETTERS}/rerun`,
    "progress",
    ({ letters }) => letters > 0,
    init,
  );
  const [entry] = await eventually(cluster.clock, "the rerun has ended", async () => {
    const { entries } = await api.get<AuditList>("/api/audit");
    return entries.length === 2 ? entries : undefined;
  });
  assert.deepEqual(
    [entry?.action, entry?.target, entry?.details, entry?.result, entry?.code],
    ["rerun dead letters", "billing", '{"all":true}', "partly", "STOPPED"],
  );
  const first = (await actionsIn(cluster.kafka, "dead")).length;
  assert.ok(first > 0 && first < total, `${first} letters are queued`);
  assert.equal((await change(api, "rerun", { all: true })).letters, total - first);
  assert.equal(new Set(await actionsIn(cluster.kafka, "dead")).size, total);
});

test("a topic lists the letters of all writers, and offers a rerun only where a group would run it", async () => {
  await using cluster = await filled();
  await cluster.kafka.producer().sendAll("dead", [
    {
      value: "a",
      headers: {
        "__connect.errors.topic": "orders",
        "__connect.errors.connector.name": "billing",
      },
    },
    { value: "b", headers: { "kafka_dlt-original-topic": "orders" } },
    { value: "c", headers: { "__dlq.errors.topic": "orders", "__dlq.errors.group": "jobs" } },
    { value: "no letter" },
  ]);
  const api = await cluster.startConsole();
  const { causes, unrecognized } = await api.get<CauseList>("/api/topics/dead/dead-letters");
  assert.deepEqual(
    causes.map(({ writer, group, canRerun }) => `${writer} ${group} ${canRerun}`).sort(),
    [
      "broker jobs false",
      "connect billing false",
      "moldau audit false",
      "moldau billing true",
      "moldau billing true",
      "spring null false",
    ],
  );
  assert.equal(unrecognized, 1);
  assert.match(
    causesCsv(causes),
    /,'=Blocked,'@Ada is blocked,billing,orders,1,,[^,]+,[^,]+,'@Ada is blocked\r\n/,
  );
});

test("an unclear choice, an unknown name and a read-only console are refused", async () => {
  await using cluster = await filled();
  const api = await cluster.startConsole();
  const choices = [
    {},
    { all: false },
    { all: true, cause: "0123abcd" },
    { cause: "x" },
    { cause: null },
    { record: 1 },
    { all: true, before: [{}] },
  ];
  for (const body of choices)
    assert.equal(
      (await api.ask("POST", `${LETTERS}/discard`, body)).status,
      400,
      JSON.stringify(body),
    );
  for (const kind of ["groups", "topics"])
    assert.equal((await api.ask("GET", `/api/${kind}/unknown/dead-letters`)).status, 404);
  await api.close();
  const readOnly = await cluster.startConsole({ isReadOnly: true });
  await readOnly.get(LETTERS);
  for (const action of ["rerun", "discard"])
    assert.equal((await readOnly.ask("POST", `${LETTERS}/${action}`, { all: true })).status, 403);
  assert.deepEqual(await actionsIn(cluster.kafka, "dead"), []);
});

test("a user needs Read for the list, and Write for a rerun", async () => {
  await using cluster = await ConsoleCluster.startBrokers({ settings: WITH_LOGINS });
  await cluster.connectShop(AS_ADA);
  await fill(cluster);
  const allow = (
    resourceType: "topic" | "group",
    resourceName: string,
    operation: "describe" | "read",
  ) =>
    cluster.kafka.admin.createAcls([
      { resourceType, resourceName, operation, principal: "User:bob" },
    ]);
  await allow("group", "billing", "describe");
  await allow("topic", "dead", "describe");
  const api = await cluster.startConsole(loginAccessOf(cluster));
  const login = await api.fetch(
    "/api/session",
    jsonRequest("POST", { user: "bob", password: "sawed" }),
  );
  const cookie = login.headers.get("set-cookie")?.split(";")[0] ?? "";
  const listStatus = async (): Promise<number> =>
    (await api.fetch(LETTERS, { headers: { cookie } })).status;
  assert.equal(await listStatus(), 403);
  await allow("topic", "dead", "read");
  assert.equal(await listStatus(), 200);
  const { problem } = await change(api, "rerun", { all: true }, cookie);
  assert.equal(problem?.code, "TRANSACTIONAL_ID_AUTHORIZATION_FAILED");
  assert.deepEqual(await actionsIn(cluster.kafka, "dead"), []);
});

test("the overview follows the failing record of a group, although its offset does not move", async () => {
  await using cluster = await filled();
  const api = await cluster.startConsole();
  const overviewWith = (holds: (text: string) => boolean) =>
    api.events<OverviewSample>("/api/live", "overview", ({ warnings }) =>
      holds(
        warnings
          .filter(({ title }) => !title.endsWith("dead letters"))
          .map(({ title, why }) => `${title}: ${why}`)
          .join("\n"),
      ),
    );
  for (const attempts of [12, 13]) {
    await noteFailure(cluster.kafka, { group: "billing", topic: "orders", ...failure, attempts });
    const expected = new RegExp(
      `^Group billing fails at a record: orders-0@0 has failed ${attempts} times since 1970-01-01 00:00 UTC .*: GatewayError: Ada times out\\. The group's lag is 1 record\\.$`,
    );
    await overviewWith((text) => expected.test(text));
  }
  await cluster.kafka.admin.alterGroupOffsets("billing", [
    { topic: "orders", partition: 0, offset: 1 },
  ]);
  await overviewWith((text) => text === "");
});

test("the page of a failing group has the remedy that the command line prints", async () => {
  await using cluster = await filled();
  const held = { ...failure, topic: "orders", partition: 0, heldBy: "deadLetter" } as const;
  await noteFailure(cluster.kafka, { group: "billing", ...held });
  const api = await cluster.startConsole();
  const page = await api.text("/api/groups/billing");
  assert.ok(page.includes(remedyFor("billing", held, ["dead"])), page);
});

test("with masks, no response has the message or the stack of an error", async () => {
  await using cluster = await filled();
  const stack = {
    "moldau.deadletter.topic": "orders",
    "moldau.deadletter.error.stack": "Error: Ada",
  };
  await cluster.kafka.producer().send("dead", { value: "{}", headers: stack });
  await noteFailure(cluster.kafka, { group: "billing", topic: "orders", ...failure });
  const hidden = { masks: new Masks(["orders:value.name"]), exceptUsers: new Set<string>() };
  const api = await cluster.startConsole({ hidden });
  const first = async (path: string, kind: string, has: string): Promise<string> =>
    JSON.stringify(await api.events(path, kind, (data) => JSON.stringify(data).includes(has)));
  const withErrors = [
    await api.text(LETTERS),
    await api.text("/api/topics/dead/dead-letters"),
    await api.text("/api/groups/billing"),
    JSON.stringify(
      (await api.ask("POST", `${LETTERS}/discard`, { all: true, dryRun: true })).value,
    ),
    await first(`${LETTERS}?progress=true`, "progress", "Blocked"),
    await first("/api/live", "overview", "GatewayError"),
    await first("/api/live", "groups", "GatewayError"),
  ];
  for (const text of withErrors) assert.ok(text.includes(HIDDEN_ERROR), text);
  const records = [
    await api.text("/api/topics/dead/messages"),
    await api.text("/api/topics/dead/messages.csv"),
  ];
  records.push(JSON.stringify(await change(api, "discard", { all: true })));
  for (const text of [...withErrors, ...records]) assert.doesNotMatch(text, /Ada/);
});

test("Flow has a stopped group whose lag has grown, and a failing one, beside forty busier groups", async () => {
  await using cluster = await filled();
  const { kafka, clock } = cluster;
  await kafka.admin.createTopic({ name: "quiet" });
  const start = (group: string, topic: string) =>
    kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset: 0 }]);
  await Promise.all(Array.from({ length: 41 }, (_, index) => start(`a${index}`, "quiet")));
  await start("stopped", "orders");
  await noteFailure(kafka, { group: "worker", topic: "quiet", ...failure });
  const api = await cluster.startConsole();
  await using _page = await api.watch("/api/live?flow=1");
  await sleep(clock, 3000);
  await kafka.producer().send("orders", { value: "order" });
  // The trend of the lag is 0 again after ten seconds.
  await sleep(clock, 15_000);
  const [sample] = await api.events<FlowSample>("/api/live?flow=1", "flow", () => true);
  const inTrouble = sample?.groups.filter(({ isInTrouble }) => isInTrouble).map(({ name }) => name);
  assert.deepEqual([sample?.groups.length, inTrouble?.sort()], [42, ["stopped", "worker"]]);
});

test("a share group has its letters on its page and on that of their topic, and runs them again", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka } = cluster;
  const { clock } = kafka.cluster.platform;
  await kafka.admin.createTopics([
    { name: "orders" },
    { name: "dead", config: { "retention.ms": -1 } },
  ]);
  await kafka.producer().send("dead", letter({ offset: 1 }));
  const share = kafka.share("orders", { group: "billing", deadLetter: "dead" });
  const runs: string[] = [];
  const working = share.forEach(({ topic, offset }) => runs.push(`${topic}@${offset}`));
  await share.ready();
  const api = await cluster.startConsole();
  const version = async (): Promise<string | undefined> =>
    (await api.get<GroupDetail>("/api/groups/billing")).lettersVersion;
  const before = await eventually(clock, "the page has the letters", version, { everyMs: 500 });
  const { causes } = await api.get<CauseList>("/api/topics/dead/dead-letters");
  assert.equal(causes[0]?.canRerun, true);
  assert.equal((await change(api, "rerun", { all: true })).letters, 1);
  const isDone = async (): Promise<boolean> =>
    (await version()) !== before && (await api.get<CauseList>(LETTERS)).causes.length === 0;
  await eventually(clock, "the page has no letters", isDone, { everyMs: 500 });
  await share.close();
  await working;
  assert.deepEqual(runs, ["orders@1"]);
});
