/** The cluster changes between a plan and its confirmation, and the response to the confirmation is lost. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import type { UndoAdvice } from "../../src/tools/console/shared/backup-api.ts";
import type { Warned } from "../../src/tools/console/shared/warned.ts";
import { Project } from "../cli/apply/project.fixture.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import type { Answer, ConsoleClient } from "../console/console-client.fixture.ts";
import { jobs, type Features } from "../console/pairs/features.fixture.ts";

type Step = (features: Features) => Promise<unknown>;
type Route = readonly [route: string, body?: object];

interface Row {
  readonly name: string;
  readonly frontEnds: readonly (string | Route)[];
  readonly before?: Step;
  readonly meanwhile: Step;
  /** What the result says. */
  readonly says?: RegExp;
  /** How the state differs from that after `meanwhile`, or the reason for the refusal. */
  readonly then: Partial<State> | RegExp;
}

interface State {
  readonly first?: number | undefined;
  readonly committed?: number | undefined;
  readonly partitions?: number | undefined;
  readonly retention?: string | null | undefined;
}

const ORDERS = { type: "topic", name: "orders" } as const;
const RESET = "POST /api/groups/billing/offsets";
const GONE = {
  first: undefined,
  committed: undefined,
  partitions: undefined,
  retention: undefined,
};

const write: Step = (features) => features.write(jobs(7));
const writeOld: Step = async ({ kafka }) => {
  await using producer = kafka.producer();
  await producer.send("orders", { value: "old", timestamp: 1000 });
};
const clear: Step = ({ kafka }) =>
  kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 10 }]);
const commit =
  (offset: number, group = "billing", topic = "orders"): Step =>
  ({ kafka }) =>
    kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset }]);
const configure =
  (name: string, value: string): Step =>
  ({ kafka }) =>
    kafka.admin.alterConfigs(ORDERS, { [name]: value });

/** `orders` is new, with ten records, of which `billing` has processed four. */
async function prepare(features: Features): Promise<void> {
  const { admin } = features.kafka;
  await admin.deleteTopics(["orders", "other"]);
  await admin.deleteGroups(["billing", "audit"]);
  for (const name of ["orders", "other"]) await admin.createTopic({ name, partitions: 1 });
  await features.write(jobs(10));
  await commit(4)(features);
}

async function stateOf({ kafka: { admin } }: Features): Promise<State> {
  const [topic] = await admin.describeTopics(["orders"]);
  if (topic?.value === undefined) return GONE;
  const [first] = await admin.listOffsets([{ topic: "orders", partition: 0, at: "earliest" }]);
  const [offsets] = await admin.groupOffsetsOf(["billing"]);
  const settings = await admin.describeConfigs(ORDERS);
  return {
    first: first?.value?.offset ?? undefined,
    committed: offsets?.value?.find((one) => one.topic === "orders")?.offset,
    partitions: topic.value.partitions.length,
    retention: settings.find(({ name, source }) => name === "retention.ms" && source === "topic")
      ?.value,
  };
}

const TO_END = ["group reset billing --to latest", [RESET, { to: "latest" }]] as const;
const SHIFT = ["group reset billing --shift=-2", [RESET, { to: { shift: -2 } }]] as const;
const DELETE = [
  "topic delete orders",
  ["DELETE /api/topics/orders"],
  ["POST /api/bulk", { action: "delete-topics", names: ["orders"] }],
] as const;
const EMPTY = [
  "topic empty orders",
  "record delete orders:0 --before latest",
  ["POST /api/topics/orders/delete-records"],
  ["POST /api/topics/orders/delete-records", { partition: 0 }],
  ["POST /api/bulk", { action: "empty-topics", names: ["orders"] }],
] as const;
const SHORTEN = [
  "config set topic orders retention.ms=1h",
  "topic alter orders -c retention.ms=1h",
  "apply @/kafka.yaml",
  ["PATCH /api/topics/orders/config", { changes: { "retention.ms": "1 hour" } }],
] as const;
const DELETE_GROUP = ["group delete billing", ["DELETE /api/groups/billing"]] as const;

const ROWS: readonly Row[] = [
  {
    name: "a reset skips no later record",
    frontEnds: TO_END,
    meanwhile: write,
    then: { committed: 10 },
  },
  { name: "a shift is made once", frontEnds: SHIFT, meanwhile: write, then: { committed: 2 } },
  {
    name: "offsets that the group has moved stay",
    frontEnds: [
      ...TO_END,
      ...SHIFT,
      "group seek billing orders:0=1",
      "group delete-offsets billing orders",
      ...DELETE_GROUP,
    ],
    meanwhile: commit(6),
    then: /was 4, and is now 6/,
  },
  {
    name: "a group is not moved to a deleted record",
    frontEnds: ["group reset billing --to earliest", [RESET, { to: "earliest" }]],
    meanwhile: ({ kafka }) =>
      kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 3 }]),
    then: /offset 0 was deleted/,
  },
  { name: "later records are kept", frontEnds: EMPTY, meanwhile: write, then: { first: 10 } },
  {
    name: "new records do not keep a topic, and the result counts them",
    frontEnds: DELETE,
    meanwhile: write,
    then: GONE,
    says: /"field":"records","before":"17"|^\{.*loses up to 17 records/,
  },
  {
    name: "a topic that was shown as empty keeps its first records",
    frontEnds: DELETE,
    before: clear,
    meanwhile: write,
    then: /showed no loss of records/,
  },
  {
    name: "a retention that was shown to lose nothing deletes no old record",
    // Without a loss, the other commands ask no question.
    frontEnds: SHORTEN.slice(2),
    before: clear,
    meanwhile: writeOld,
    then: /out of date/,
  },
  {
    name: "the result of a shorter retention counts new records",
    frontEnds: SHORTEN,
    before: (features) => clear(features).then(() => writeOld(features)),
    meanwhile: writeOld,
    then: { retention: "3600000" },
    says: /loses up to 2 records/,
  },
  {
    name: "a new reader keeps a topic",
    frontEnds: DELETE,
    meanwhile: commit(0, "audit"),
    then: /group audit/,
  },
  {
    name: "another topic of the same name stays",
    frontEnds: [
      ...DELETE,
      ...EMPTY,
      ...SHORTEN,
      ...TO_END,
      ["POST /api/topics/orders/partitions", { count: 2 }],
    ],
    meanwhile: prepare,
    then: /\bid\b/,
  },
  {
    name: "new records do not keep a setting",
    frontEnds: SHORTEN,
    meanwhile: write,
    then: { retention: "3600000" },
  },
  {
    name: "a setting that someone has changed stays",
    frontEnds: SHORTEN,
    meanwhile: configure("retention.ms", "-1"),
    then: /retention.ms was \d+, and is now -1/,
  },
  {
    name: "a topic that has become compacted gets no partitions",
    frontEnds: [["POST /api/topics/orders/partitions", { count: 2 }]],
    meanwhile: configure("cleanup.policy", "compact"),
    then: /keeps its old value/,
  },
  {
    name: "new records do not keep a group",
    frontEnds: DELETE_GROUP,
    meanwhile: write,
    then: { committed: undefined },
  },
  {
    name: "a group that was shown to skip nothing stays if it has a lag now",
    frontEnds: [...DELETE_GROUP, "group delete-offsets billing orders"],
    before: commit(10),
    meanwhile: write,
    then: /showed no loss of records/,
  },
  {
    name: "a group that reads another topic now stays",
    frontEnds: DELETE_GROUP,
    meanwhile: commit(0, "billing", "other"),
    then: /other-0 was not there/,
  },
];

/** Shows the plan, and returns the function that confirms it. */
async function preview(
  api: ConsoleClient,
  [route, body]: Route,
): Promise<() => Promise<Answer<Problem & UndoAdvice>>> {
  const [method = "", path = ""] = route.split(" ");
  const { status, value } = await api.ask<Warned>(method, path, { ...body, dryRun: true });
  assert.equal(status, 200, JSON.stringify(value));
  return () => api.ask(method, `${path}?plan=${value.planId}`, { ...body, dryRun: false });
}

test("a confirmation makes the change that was shown once, or refuses it", async (t) => {
  await using project = await Project.start();
  const { features } = project;
  const api = await features.console();
  project.write({
    "kafka.yaml": { topics: { orders: { config: { "retention.ms": 3_600_000 } } } },
  });
  for (const { name, frontEnds, before, meanwhile, then, says = /^/ } of ROWS) {
    await t.test(name, async () => {
      for (const way of frontEnds) {
        await prepare(features);
        await before?.(features);
        let expected: State | undefined;
        const interfere = async (): Promise<void> => {
          await meanwhile(features);
          expected = { ...(await stateOf(features)), ...(then instanceof RegExp ? {} : then) };
        };
        let refusal: string;
        if (typeof way === "string") {
          const line = way.replace("@/kafka.yaml", project.file);
          const { code, stdout, stderr } = await commandsOf(features, {
            beforeAnswer: interfere,
          }).run(line, "y\n");
          assert.match(stderr + stdout, says);
          refusal = code === 0 ? "" : stderr.slice(stderr.indexOf("MLD"));
        } else {
          const confirm = await preview(api, way);
          await interfere();
          const lost = await confirm();
          assert.deepEqual(await confirm(), lost);
          assert.match(JSON.stringify(lost.value), says);
          refusal = lost.status === 200 ? "" : lost.value.message;
        }
        assert.deepEqual({ way, ...(await stateOf(features)) }, { way, ...expected });
        assert.match(refusal, then instanceof RegExp ? then : /^$/, JSON.stringify(way));
      }
    });
  }
});

test("a deletion of records that is refused claims no loss", async () => {
  await using project = await Project.start();
  const { features, moldau } = project;
  const api = await features.console();
  await prepare(features);
  const confirm = await preview(api, EMPTY[4]);
  features.cluster.broker.faults.answer("DeleteRecords", "TOPIC_AUTHORIZATION_FAILED");
  const failure = JSON.stringify((await confirm()).value);
  assert.match(failure, /TOPIC_AUTHORIZATION_FAILED/);
  assert.doesNotMatch(failure, /loses/);
  await configure("cleanup.policy", "compact")(features);
  for (const way of EMPTY) {
    const answer =
      typeof way === "string"
        ? await moldau.run(`${way} --dry-run`)
        : await api.ask("POST", way[0].slice("POST ".length), { ...way[1], dryRun: true });
    assert.match(JSON.stringify(answer), /cannot be deleted.*cleanup.policy=compact,delete/);
    assert.doesNotMatch(JSON.stringify(answer), /loses|"status":5/);
  }
});

test("a plan is confirmed only by its own request, also if that is sent twice at once", async () => {
  await using project = await Project.start();
  const { features } = project;
  const api = await features.console();
  await prepare(features);
  const path = "/api/groups/billing/offsets";
  const { value } = await api.ask<Warned>("POST", path, { shift: -1, dryRun: true });
  const confirm = async (shift: number, id = value.planId): Promise<number> =>
    (await api.ask("POST", `${path}?plan=${id}`, { shift, dryRun: false })).status;
  const ofNoTopic = { shift: -1, topics: [], dryRun: false };
  assert.equal((await api.ask("POST", path, ofNoTopic)).status, 400);
  assert.deepEqual([await confirm(-3), await confirm(-1, "forgotten")], [400, 409]);
  const member = features.kafka.consume("orders", { group: "billing" });
  await member[Symbol.asyncIterator]().next();
  assert.notEqual(await confirm(-1), 200);
  await member.close();
  await commit(4)(features);
  assert.deepEqual(await Promise.all([confirm(-1), confirm(-1)]), [200, 200]);
  assert.equal((await stateOf(features)).committed, 3);
});

test("the undo of a reset or of a setting restores the state without a backup", async () => {
  await using project = await Project.start();
  const { features } = project;
  const api = await features.console();
  await prepare(features);
  for (const route of [
    TO_END[1],
    SHORTEN[3],
    ["PATCH /api/topics/orders/config", { changes: { "retention.ms": null } }],
  ] as const) {
    const before = await stateOf(features);
    const { undo } = (await (await preview(api, route))()).value;
    assert.notDeepEqual(await stateOf(features), before);
    const { method, path, body = {} } = undo?.request ?? assert.fail(route[0]);
    await (
      await preview(api, [`${method} /${path}`, body])
    )();
    assert.deepEqual(await stateOf(features), before);
    if (route === SHORTEN[3]) await configure("retention.ms", "-1")(features);
  }
});

test("a reset that fails midway says how to continue without a second shift", async () => {
  await using project = await Project.start({ logins: true });
  const { features, moldau } = project;
  await prepare(features);
  await moldau.ok("produce other a b c d");
  await moldau.ok("acl create eve describe topic:other");
  const api = await features.console("eve");
  const byRoute = async (): Promise<string | undefined> => {
    const confirm = await preview(api, ["POST /api/groups/mail/offsets", { shift: -1 }]);
    const lost = await confirm();
    assert.deepEqual(await confirm(), lost);
    assert.match(lost.value.undo?.about ?? "", /in 1 partition/);
    return lost.value.progress;
  };
  const byCommand = (line: string) => async (): Promise<string> => {
    const { code, stderr } = await project.as("eve").run(line);
    assert.notEqual(code, 0, line);
    return stderr;
  };
  for (const reset of [
    byRoute,
    byCommand("group reset mail --shift=-1 -y"),
    byCommand(
      "kafka-consumer-groups --group mail --reset-offsets --all-topics --shift-by=-1 --execute",
    ),
  ]) {
    await moldau.ok("group seek mail orders:0=3 other:0=3 -y");
    const [, rest] =
      /were made: offset mail orders-0\. .* run: moldau (.*)/.exec((await reset()) ?? "") ?? [];
    await moldau.ok(`${rest} -y`);
    const offsets = await features.kafka.admin.groupOffsets("mail");
    assert.deepEqual(
      offsets.map(({ offset }) => offset),
      [2, 2],
    );
  }
});

test("a command and its route accept and refuse the same input", async () => {
  await using project = await Project.start();
  const api = await project.features.console();
  await prepare(project.features);
  const retention = (value: string) =>
    [
      `config set topic orders retention.ms=${value}`,
      "PATCH /api/topics/orders/config",
      { changes: { "retention.ms": value } },
    ] as const;
  const reset = (to: string) => [`group reset billing --to=${to}`, RESET, { to }] as const;
  const topic = (partitions: string) =>
    [
      `topic create new --partitions=${partitions}`,
      "POST /api/topics",
      { name: "new", partitions },
    ] as const;
  for (const [isValid, inputs] of [
    [true, [retention("1.5days"), reset("15m"), reset("-3"), reset("2026-01-31"), topic("2")]],
    [false, [retention("1,5days"), reset("1,5h"), reset("2026-02-30"), topic("0"), topic("1e1")]],
  ] as const) {
    for (const [line, route, body] of inputs) {
      const [method = "", path = ""] = route.split(" ");
      const { code } = await project.moldau.run(`${line} --dry-run`);
      const { status } = await api.ask(method, path, { ...body, dryRun: true });
      assert.deepEqual([line, code, status], isValid ? [line, 0, 200] : [line, 2, 400]);
    }
  }
});
