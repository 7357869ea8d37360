/** The same change has the same warnings in `apply`, the other commands and the console. */
import assert from "node:assert/strict";
import * as fs from "node:fs";
import { test } from "node:test";
import type { Warned } from "../../../src/tools/console/shared/warned.ts";
import { jsonRequest, type ConsoleClient } from "../../console/console-client.fixture.ts";
import { WITH_AUTHORIZER } from "../../console/console.fixture.ts";
import { Machines } from "../machines.fixture.ts";
import { assertExit, Project } from "./project.fixture.ts";

const OPEN = {
  "authorizer.class.name": WITH_AUTHORIZER["authorizer.class.name"],
  "allow.everyone.if.no.acl.found": "true",
};

/** Runs a command that must succeed without a question. */
async function warningsOf(project: Project, line: string, input?: string): Promise<string> {
  const outcome = await project.moldau.run(line, input);
  assertExit(outcome, 0);
  return (outcome.stderr.match(/(?<=^warning: ).*/gm) ?? []).join("\n");
}

function confirmed(line: string): string {
  return /^(?:config|topic alter)/.test(line) ? `${line} --yes` : line;
}

/** Compares the dry runs of all ways, and then makes the change with the last command. */
async function assertSame(
  project: Project,
  page: ConsoleClient,
  [method, path, body]: readonly [string, string, object],
  lines: readonly string[],
  expected: RegExp,
): Promise<void> {
  const { status, value } = await page.ask<Warned>(method, `/api/${path}`, {
    ...body,
    dryRun: true,
  });
  assert.equal(status, 200, JSON.stringify(value));
  const warnings = value.warnings?.join("\n") ?? "";
  assert.match(warnings, expected);
  for (const line of [...lines.map((one) => `${one} --dry-run`), ...lines.slice(-1)])
    assert.equal(await warningsOf(project, confirmed(line)), warnings, line);
}

test("a setting of a topic has the same warning in every way", async () => {
  await using project = await Project.start({ settings: { "log.retention.hours": 720 } });
  const page = await project.features.console();
  for (const [name, value, expected] of [
    ["retention.ms", null, /^$/],
    ["retention.ms", "604800", /from 30 days to 10\.08 minutes/],
    ["retention.ms", "-1", /^$/],
    ["retention.ms", null, /from unlimited to the broker's default/],
    ["local.retention.ms", "1000", /from 30 days to 1 second/],
    ["cleanup.policy", "compact", /from "delete" to "compact".*without a key are refused/],
    ["unclean.leader.election.enable", "true", /lose committed records/],
  ] as const) {
    project.write({ "kafka.yaml": { topics: { orders: { config: { [name]: value } } } } });
    const lines =
      value === null
        ? [
            `kafka-configs --alter --topic orders --delete-config ${name}`,
            `topic alter orders --unset ${name}`,
            `config unset topic orders ${name}`,
          ]
        : [
            `kafka-configs --alter --topic orders --add-config ${name}=${value}`,
            `config set topic orders ${name}=${value}`,
            `topic alter orders -c ${name}=${value}`,
          ];
    await assertSame(
      project,
      page,
      ["PATCH", "topics/orders/config", { changes: { [name]: value } }],
      [`apply ${project.file}`, ...lines],
      expected,
    );
  }
  assert.match(
    await warningsOf(project, "config set topic orders cleanup.policy+=delete --yes"),
    /to "compact,delete"/,
  );
});

test("a default of the brokers has a warning with the topics that inherit it", async () => {
  await using project = await Project.start({ settings: { "log.retention.hours": 48 } });
  await project.moldau.ok("topic create own -c retention.ms=-1");
  await project.moldau.ok("topic create table -c cleanup.policy=compact");
  for (const [line, expected] of [
    ["config set broker default log.retention.ms=-1", /^$/],
    [
      "config unset broker default log.retention.ms",
      /from unlimited to 2 days.*inherit it: orders\.$/,
    ],
    [
      "kafka-configs --alter --broker-defaults --add-config log.retention.ms=60000",
      /all brokers is lowered from 2 days to 1 minute/,
    ],
    [
      "config set broker default log.cleanup.policy=compact --dry-run",
      /inherit it: orders, own\.$/,
    ],
  ] as const)
    assert.match(await warningsOf(project, confirmed(line)), expected);
  await assertSame(
    project,
    await project.features.console(),
    ["PATCH", "brokers/1/config", { changes: { "log.retention.ms": "1000" } }],
    [
      "config set broker 1 log.retention.ms=1000",
      "kafka-configs --alter --broker 1 --add-config log.retention.ms=1000",
    ],
    /broker 1 is lowered from 1 minute to 1 second/,
  );
  assert.equal(await warningsOf(project, "config set broker default log.retention.ms=1"), "");
});

test("the first and the last ACL of an open resource have the same warning in every way", async () => {
  await using project = await Project.start({ settings: OPEN });
  const page = await project.features.console();
  for (const [resource, flag, resourceType, resourceName, expected] of [
    ["topic:ledger", "--topic ledger", "topic", "ledger", /first ACL: topic:ledger/],
    [
      "cluster",
      "--cluster",
      "cluster",
      "kafka-cluster",
      /User:\* can lose the permission to change ACLs\. The brokers have no super users/,
    ],
  ] as const) {
    const acl = {
      resourceType,
      resourceName,
      patternType: "literal",
      principal: "User:ANONYMOUS",
      host: "*",
      operation: "all",
      permission: "allow",
    };
    const flags = `${flag} --allow-principal User:ANONYMOUS`;
    project.write({
      "kafka.yaml": `acls: { ANONYMOUS: [{ allow: all, resources: ${resource} }] }`,
    });
    await assertSame(
      project,
      page,
      ["POST", "acls", { create: [acl], delete: [] }],
      [
        `kafka-acls --add ${flags}`,
        `acl create ANONYMOUS all ${resource}`,
        `apply ${project.file}`,
      ],
      expected,
    );
    await assertSame(
      project,
      page,
      ["POST", "acls", { create: [], delete: [acl] }],
      [`acl delete ${resource}`, `kafka-acls --remove ${flags} --force`],
      /last ACL/,
    );
  }
});

test("an ACL that a file refuses as misspelt is refused by the command and the console, and kafka-acls warns of it", async () => {
  await using project = await Project.start({ settings: WITH_AUTHORIZER });
  const page = await project.features.console();
  for (const [principal, resourceType, resourceName, host, mistake] of [
    ["user:app", "topic", "orders", "*", "principal"],
    ["User:app,shop", "topic", "orders", "*", "principal"],
    ["User:app-*", "topic", "orders", "*", "principal"],
    ["User:app", "topic", "orders,prices", "*", "resource"],
    ["User:app", "group", "*-test", "*", "resource"],
    ["User:app", "group", "a;b", "*", "resource"],
    ["User:app", "topic", "orders", "localhost", "host"],
    ["User:app", "topic", "orders", "10.0.0.*", "host"],
    ["User:CN=*.example.com,O=Shop", "topic", "*", "10.0.0.0/8", undefined],
    ["User:app@example.com", "group", "a/b", "::1", undefined],
  ] as const) {
    const resource = `${resourceType}:${resourceName}`;
    project.write({
      "kafka.yaml": { acls: { [principal]: [{ deny: "read", resources: [resource], host }] } },
    });
    assertExit(
      await project.moldau.run(`apply ${project.file} --dry-run`),
      mistake === undefined ? 0 : 2,
    );
    const names = { principal, resourceType, resourceName, host };
    const acl = { ...names, patternType: "literal", operation: "read", permission: "deny" };
    const { status } = await page.ask("POST", "/api/acls", {
      create: [acl],
      delete: [],
      dryRun: true,
    });
    const { code } = await project.moldau.run(
      `acl create ${principal} read ${resource} --deny --host ${host} --dry-run`,
    );
    assert.deepEqual(
      [status, code],
      mistake === undefined ? [200, 0] : [400, 2],
      `${principal} ${resource}`,
    );
    assert.match(
      await warningsOf(
        project,
        `kafka-acls --add --deny-principal ${principal} --deny-host ${host} --operation Read --${resourceType} ${resourceName}`,
      ),
      mistake === undefined ? /^$/ : new RegExp(`no request matches .* because a ${mistake} is`),
    );
  }
});

test("a quota for nobody is refused unless kafka-configs sets it, and an invalid one fails its dry run", async () => {
  await using project = await Project.start();
  const page = await project.features.console();
  const quotas = { request_percentage: 50 };
  for (const [type, name] of [
    ["user", "User:ada"],
    ["user", "*"],
    ["client-id", "shop-*"],
  ] as const) {
    const body = { entity: { [type]: name }, quotas, dryRun: true };
    assert.equal((await page.ask("POST", "/api/quotas", body)).status, 400);
    assertExit(
      await project.moldau.run(`quota set ${type}=${name} request_percentage=50`),
      2,
      /no client has/,
    );
    const line = `kafka-configs --alter --${type.replace("-id", "")} ${name} --add-config request_percentage=50`;
    assert.match(await warningsOf(project, line), /Probably no client has/);
    assert.equal(await warningsOf(project, `quota unset ${type}=${name}`), "");
  }
  for (const quota of ["connection_creation_rate=0", "producer_byte_rate=5MiB"])
    assertExit(await project.moldau.run(`quota set ip= ${quota} --dry-run`), 1, /INVALID_REQUEST/);
});

test("a file does not lock its own user out of an open cluster", async () => {
  await using project = await Project.start({ settings: OPEN });
  const intern = "intern: [{ deny: alter, resources: [cluster] }]";
  assertExit(
    await project.apply(`topics: { new: {} }\nacls: { ${intern} }`, "-y"),
    1,
    /would lock you out/,
  );
  assert.deepEqual([await project.acls(), await project.topics()], [[], ["orders 1"]]);
  const yaml = `acls: { ANONYMOUS: [{ allow: all, resources: [cluster] }], ${intern} }`;
  assertExit(await project.apply(yaml), 0);
  assertExit(await project.apply(yaml, "--check"), 0);
  assert.match(
    await warningsOf(project, "acl create x write group:a --deny"),
    /No request matches/,
  );
  await project.moldau.ok(`apply ${project.file} --export -y`);
  await project.moldau.ok(`apply ${project.file} --check`);
});

test("a replaced or deleted password has the same warning in every way", async () => {
  await using project = await Project.start({ logins: true });
  const page = await project.features.console();
  const scram = "SCRAM-SHA-512";
  for (const expected of [/^$/, /earlier password of new/]) {
    await assertSame(
      project,
      page,
      ["POST", "users", { user: "new", set: [scram], delete: [] }],
      ["user set new", `kafka-configs --alter --user new --add-config ${scram}=[password=secret]`],
      expected,
    );
  }
  await assertSame(
    project,
    page,
    ["POST", "users", { user: "new", set: [], delete: [scram] }],
    ["user delete new", `kafka-configs --alter --user new --delete-config ${scram}`],
    /no longer log in as new/,
  );
  await assertSame(
    project,
    page,
    ["POST", "users", { user: "ada", set: ["SCRAM-SHA-256"], delete: [] }],
    [
      "user set ada --mechanism SCRAM-SHA-256",
      "kafka-configs --alter --user ada --add-config SCRAM-SHA-256=[password=secret]",
    ],
    /ada \(SCRAM-SHA-512\) stays valid/,
  );
  assert.match(
    await warningsOf(project, `user delete ada --mechanism ${scram} --dry-run`),
    /ada \(SCRAM-SHA-256\) stays valid/,
  );
  assert.match(await warningsOf(project, "user delete ada --dry-run"), /your own login/);
});

test("a copy to another cluster refuses the records that expire, and names the offsets that do not fit", async () => {
  await using old = await Project.start({
    settings: { "log.retention.hours": -1, "message.max.bytes": 5000 },
  });
  const timestamp = old.features.cluster.clock.nowMs() - 30 * 86_400_000;
  await old.moldau.ok(
    "replay - orders --from-file",
    `${JSON.stringify({ value: "a", timestamp })}\n`.repeat(20),
  );
  await old.features.kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 10 }]);
  const { stderr } = await old.moldau.run(`apply ${old.file} --export`);
  assert.deepEqual(stderr.match(/(?<=inherit )[\w.]+/g), ["max.message.bytes", "retention.ms"]);
  const [records, offsets] = [old.path("records.ndjson"), old.path("offsets.csv")];
  assert.match(
    await warningsOf(old, `replay orders --to-file ${records}`),
    /orders-0 \(10 becomes 0\)/,
  );
  assert.equal(
    await warningsOf(old, `group reset billing -t orders --to 15 --to-file ${offsets} -y`),
    "The group billing will start after 5 records of orders, where it has no offset yet.",
  );
  assert.match(await warningsOf(old, "group seek billing orders:0=5 -y"), /before the start/);

  await using copy = await Project.start({ settings: { "log.retention.hours": 168 } });
  await copy.moldau.ok("topic create other");
  const expiry = /keeps records for 7 days, so it would delete a record of/;
  const line = `replay ${records} orders --from-file`;
  assert.equal(await warningsOf(copy, `${line} --new-timestamps --dry-run`), "");
  assertExit(await copy.moldau.run(`${line} --dry-run`), 1, expiry);
  await copy.moldau.ok("topic alter orders -c retention.ms=-1");
  await copy.moldau.ok(line);
  assertExit(await copy.moldau.run("replay orders other --dry-run"), 1, expiry);
  const page = await copy.features.console();
  const request = jsonRequest("POST", { target: "other", from: "earliest", to: "end" });
  const replay = async (): Promise<string> =>
    (await page.fetch("/api/topics/orders/replay", request)).text();
  const refusal = await replay();
  assert.match(refusal, expiry);
  assert.deepEqual(await copy.features.records("other"), []);
  await copy.moldau.ok(/: moldau ([^"]*)/.exec(refusal)![1]!);
  assert.match(await replay(), /"copied":10,"total":10,"done":true/);
  await assertSame(
    copy,
    page,
    [
      "POST",
      "groups/billing/offsets",
      {
        topics: [{ topic: "orders" }],
        to: { offsets: [{ topic: "orders", partition: 0, offset: 15 }] },
      },
    ],
    [
      `kafka-consumer-groups --reset-offsets --group billing --from-file ${offsets}`,
      `group reset billing --from-file ${offsets} -y`,
    ],
    /beyond the end.*orders-0 \(15 becomes 10\)/,
  );
});

test("a moving partition has the number of its target replicas", async () => {
  await using project = await Project.start({ brokers: 3 });
  const { admin } = project.features.kafka;
  await admin.createTopic({ name: "moving", assignments: [[1]] });
  await project.features.cluster.broker.faults.stop({ broker: 3 });
  await admin.alterPartitionReassignments([{ topic: "moving", partition: 0, replicas: [3] }]);
  assertExit(
    await project.apply("topics: { moving: { replicas: 1, config: { segment.ms: 60000 } } }"),
    0,
  );
  assert.equal((await admin.describeTopic("moving")).replicationFactor, 2);
  assertExit(
    await project.apply("topics: { moving: { replicas: 2 } }"),
    1,
    /has 1 replica instead of 2/,
  );
  await project.moldau.ok(`apply ${project.file} --export -y`);
  assert.match(fs.readFileSync(project.file, "utf8"), /moving:\s+partitions: 1\s+replicas: 1/);
});

test("a higher min.insync.replicas has the same warning in every way", async () => {
  await using project = await Project.start({ brokers: 3 });
  await project.moldau.ok("topic create pair -r 2 -c min.insync.replicas=1");
  const changes = { "min.insync.replicas": "2" };
  project.write({ "kafka.yaml": { topics: { pair: { config: changes } } } });
  await assertSame(
    project,
    await project.features.console(),
    ["PATCH", "topics/pair/config", { changes }],
    ["topic alter pair -c min.insync.replicas=2", `apply ${project.file}`],
    /to pair need all replicas/,
  );
});

test("a limit that locks clients out has the same warning in every way, and needs no confirmation", async () => {
  await using project = await Project.start();
  const page = await project.features.console();
  for (const [name, value, expected] of [
    ["message.max.bytes", "1048576", /from 1048588 to 1048576.*larger batches.*inherit it: orders/],
    ["max.connections.per.ip", "500", /further connections are refused/],
    ["max.connections.per.ip", "600", /^$/],
    ["max.connections.per.ip.overrides", "10.9.9.1:0", /fall for 10\.9\.9\.1 \(to 0\)/],
    ["max.connections.per.ip.overrides", "10.9.9.1:900", /^$/],
    ["max.connections.per.ip.overrides", "shop:900", /10\.9\.9\.1 \(to 600\).*ignore shop/s],
  ] as const) {
    const request = ["PATCH", "brokers/1/config", { changes: { [name]: value } }] as const;
    await assertSame(project, page, request, [`config set broker 1 ${name}=${value}`], expected);
  }
  for (const [name, value, expected] of [
    ["max.message.bytes", "100", /to 100 B.*larger batches are refused/],
    ["max.message.bytes", "200", /^$/],
    ["message.timestamp.before.max.ms", "1000", /older timestamps are refused/],
    ["message.timestamp.after.max.ms", "1000", /further ahead are refused/],
  ] as const) {
    const changes = { [name]: value };
    project.write({ "kafka.yaml": { topics: { orders: { config: changes } } } });
    const lines = [`topic alter orders -c ${name}=${value}`, `apply ${project.file}`];
    await assertSame(
      project,
      page,
      ["PATCH", "topics/orders/config", { changes }],
      lines,
      expected,
    );
  }
  for (const [name, rate, expected] of [
    ["consumer_byte_rate", 1024, /cannot read past a batch of more than 10(\.0)? KiB/],
    ["producer_byte_rate", 1024, /can time out/],
    ["consumer_byte_rate", 200_000, /^$/],
  ] as const) {
    const body = { entity: { user: "ada" }, quotas: { [name]: rate } };
    const lines = [
      `kafka-configs --alter --user ada --add-config ${name}=${rate}`,
      `quota set user=ada ${name}=${rate}`,
    ];
    await assertSame(project, page, ["POST", "quotas", body], lines, expected);
  }
});

test("a higher min.insync.replicas has a warning even if the topics cannot be listed", async () => {
  using machines = new Machines();
  await machines.startAll([1], "controller.quorum.voters=1@one:9093");
  const { stdout, stderr } = await machines.run(
    "config set broker default min.insync.replicas=3 --bootstrap-controller one:9093 --dry-run",
  );
  assert.match(stderr, /may be refused; the in-sync replicas are unknown/, stdout + stderr);
});

test("apply stores a rule without effect, and names its line in every run", async () => {
  await using project = await Project.start({ settings: OPEN });
  for (const flags of ["", "--check"]) {
    const outcome = await project.apply(
      "acls:\n  shop: [{ deny: write, resources: group:shop }]",
      flags,
    );
    assertExit(outcome, 0);
    assert.match(outcome.stderr, /^warning: .*kafka\.yaml:2: a group has no operation write/m);
  }
});
