import assert from "node:assert/strict";
import { test } from "node:test";
import { planProgramReset } from "../../../src/tools/changes/stream-programs/program-reset.ts";
import { findProgram } from "../../../src/libraries/client/admin/stream-programs/find-programs.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import { streams, type App, type StartOptions } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import type { TestAcl } from "../../../src/testing/index.ts";
import { input, numbersIn, output, Scene } from "../runtime/scene.fixture.ts";
import {
  labelled,
  perTen,
  span,
  tens,
  Versions,
  type Addition,
} from "../starts/versions.fixture.ts";

const own = { resourceName: "app-", patternType: "prefixed" } as const;
const ACLS = {
  in: { resourceType: "topic", resourceName: "in", operation: "read" },
  source: { resourceType: "topic", resourceName: "source", operation: "read" },
  global: { resourceType: "topic", resourceName: "global", operation: "read" },
  sink: { resourceType: "topic", resourceName: "out", operation: "write" },
  group: { resourceType: "group", resourceName: "app", operation: "read" },
  transactions: { resourceType: "transactionalId", ...own, operation: "write" },
  own: { resourceType: "topic", ...own, operation: "all" },
} as const satisfies Record<string, TestAcl>;
/** With these a start gets as far as the takeover. */
const BASIC: readonly TestAcl[] = [
  { resourceType: "topic", resourceName: "*", operation: "describe" },
  { resourceType: "group", resourceName: "*", operation: "describe" },
  { resourceType: "transactionalId", resourceName: "app-manifest", operation: "write" },
];
const GRANT = /topic:source topic:global write,describe-configs topic:out .* write 'txn:app-\*'$/;
const REFUSALS: readonly [user: string, StartOptions, object][] = [
  ["source", {}, { code: "TOPIC_AUTHORIZATION_FAILED", remedy: GRANT }],
  ["global", {}, { code: "TOPIC_AUTHORIZATION_FAILED", remedy: GRANT }],
  ["sink", {}, { code: "TOPIC_AUTHORIZATION_FAILED", remedy: GRANT }],
  ["group", {}, { code: "GROUP_AUTHORIZATION_FAILED", remedy: GRANT }],
  ["transactions", {}, { code: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", remedy: GRANT }],
  [
    "nothing",
    { sessionTimeoutMs: 500 },
    { code: "INVALID_SESSION_TIMEOUT", remedy: /sessionTimeoutMs.*group.min.session.timeout.ms/ },
  ],
  [
    "nothing",
    { transactionTimeoutMs: 1_000_000 },
    { code: "INVALID_TRANSACTION_TIMEOUT", remedy: /transactionTimeoutMs.*max.timeout.ms/ },
  ],
];

function first(): App {
  const app = streams("app");
  app.stream(input).count("old");
  return app;
}

function second(isFromHistory = true): App {
  const app = streams("app", {
    dropped: ["old"],
    startFrom: isFromHistory ? { new: "history" } : {},
  });
  app.stream(input).count("new");
  app.stream(numbersIn("source")).to(output);
  app.globalTable(numbersIn("global"));
  return app;
}

async function createInputs(scene: Scene): Promise<void> {
  for (const name of ["source", "global"])
    await scene.kafka.admin.createTopic({ name, partitions: 1 });
}

for (const kind of ["a takeover", "a handover", "the start of a stopped program"]) {
  test(`refused timeouts and missing ACLs are found before ${kind}`, async () => {
    const without = (missing: string) => ({
      password: "secret",
      acls: [...BASIC, ...Object.entries(ACLS).flatMap(([id, acl]) => (id === missing ? [] : acl))],
    });
    const users = Object.fromEntries(REFUSALS.map(([missing]) => [missing, without(missing)]));
    await using scene = await Scene.open(1, { users: { admin: "secret", ...users } });
    const { admin } = scene.kafka;
    await createInputs(scene);
    const start = (username: string, app: App, options?: StartOptions) =>
      scene.start(username, app, options, {
        sasl: { mechanism: "SCRAM-SHA-256", username, password: "secret" },
      });
    const old = await start("nothing", first());
    await scene.feed();
    await scene.untilRead();
    if (kind.includes("stopped")) await old.close();
    const manifestAndGroup = async (): Promise<unknown[]> => {
      const values = [];
      await using consumer = scene.kafka.consume("app-manifest", { until: "end" });
      for await (const { value } of consumer) values.push(String(value));
      return [values, (await admin.describeGroups(["app"]))[0]?.value];
    };
    const before = await manifestAndGroup();
    const next = second(kind !== "a takeover");
    for (const [user, options, error] of REFUSALS) {
      await assert.rejects(start(user, next, options), error);
      assert.deepEqual(await manifestAndGroup(), before);
    }
    await start("nothing", next);
  });
}

test("a handover that the group refuses leaves the old version in place", async () => {
  await using scene = await Scene.open(1);
  await createInputs(scene);
  await scene.start("old", first());
  // The first two responses go to the check before the handover, which must outlast a move of the coordinator.
  scene.faults.answer("JoinGroup", "NOT_COORDINATOR", { client: "new" });
  scene.faults.answer("JoinGroup", "UNKNOWN_MEMBER_ID", { client: "new" });
  scene.faults.answer("JoinGroup", "GROUP_MAX_SIZE_REACHED", { client: "new" });
  await assert.rejects(scene.start("new", second()), { code: "GROUP_MAX_SIZE_REACHED" });
  await scene.start("again", first());
});

test("a load before the takeover is shown, and a reset does not count the dropped state as lost", async () => {
  await using scene = await Scene.open(1);
  const { admin, cluster } = scene.kafka;
  const program = await Versions.create(scene, "app");
  const old = await scene.start("old", program.app(counted("gone")));
  await program.send("payments", span(0, 3));
  await program.settle(old);
  const folder = new MemoryFolder("new").open();
  let isFirstTask = true;
  const open: typeof folder.open = (id) => {
    if (isFirstTask)
      scene.faults.answer("Fetch", "NOT_LEADER_OR_FOLLOWER", { client: "new", times: Infinity });
    isFirstTask = false;
    return folder.open(id);
  };
  const next = program.app(undefined, { dropped: ["gone"] });
  const starting = scene.start("new", next, { loadFirst: true, folder: { ...folder, open } });
  const health = async () => (await admin.describeStreamProgram("app")).health;
  await scene.until("the load is shown", async () =>
    /A new instance is loading .* \d+ changelog records left\.$/.test((await health()).reason),
  );
  assert.equal((await health()).state, "running");
  scene.faults.heal();
  const added = await starting;
  assert.doesNotMatch((await health()).reason, /new instance/);
  await added.close();

  for (const steps of [[], ["kept"]]) {
    const reset = { named: [], target: { kind: "earliest" }, steps } as const;
    const plan = await planProgramReset(cluster, (await findProgram(cluster, "app"))!, reset);
    assert.ok(plan.changes.some(({ name }) => name === "app-gone-changelog"));
    assert.match(plan.warnings!.join(), /lose its state in [^,]* of app-kept-changelog\./);
  }
});

function counted(name: string): Addition {
  return (payments) => payments.count(name).updates();
}

async function errorOf(start: Promise<unknown>): Promise<MoldauError> {
  const error = await start.catch((thrown: unknown) => thrown);
  assert.ok(error instanceof MoldauError);
  return error;
}

/** The older version has the `keyBy` of the new window too, so the window gets a copy of it. */
function afterSharedKey(window?: string): Addition {
  return (payments) => {
    const keyed = payments.keyBy("shared", () => "all");
    keyed.count("total");
    return window === undefined
      ? keyed.filter(() => false)
      : labelled(keyed.window(tens).count(window).final());
  };
}

for (const [way, older, newer] of [
  ["renames the step at once", undefined, perTen],
  ["renames a step with a shared keyBy at once", afterSharedKey(), afterSharedKey],
  ["renames the step after the stop", undefined, perTen],
  ["accepts the gap", undefined, perTen],
] as const) {
  test(`after a restarted old instance has rolled back, the remedy works if the user ${way}`, async () => {
    await using scene = await Scene.open(1);
    const program = await Versions.create(scene, "app");
    await program.send("payments", span(0, 5));
    await program.run(older);
    const next = program.app(newer("new"), { startFrom: { new: "history" } });
    await program.settle(await scene.start("new", next));
    await scene.kill("new");
    await scene.kit.pause(5_000);
    const old = await scene.start("old", program.app(older));
    await program.send("payments", span(5, 8));
    await program.settle(old);

    let error = await errorOf(scene.start("new", next));
    // The rollback has dropped the copy of a shared step, so the newer version no longer has a former layout.
    const [code, message] =
      older === undefined
        ? ["TOPOLOGY_SUPERSEDED", /an older version has rolled "app" back.*"new"/]
        : ["TOPOLOGY_CHANGED", /"new" lacks .* an older version has read since the rollback/];
    assert.equal(error.code, code);
    assert.match(error.message, message);
    if (!way.endsWith("at once")) {
      assert.match(error.remedy!, /stop all instances.*start this version again/);
      await old.close();
      error = await errorOf(scene.start("new", next));
      assert.doesNotMatch(error.remedy!, /--step/);
    }
    await program.send("payments", span(8, 15));
    if (way === "accepts the gap") {
      assert.match(error.remedy!, /start once with acceptOffsets: true/);
      await program.settle(await scene.start("new", next, { acceptOffsets: true }));
      await program.expect(["0:7"]);
      return;
    }
    const option = (name: string) =>
      JSON.parse(new RegExp(`\`${name}: (.*?)\``).exec(error.remedy!)![1]!);
    await program.run(newer("NEW-NAME"), {
      dropped: option("dropped"),
      startFrom: option("startFrom"),
    });
    await program.expect(["0:10"]);
  });
}
