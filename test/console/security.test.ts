/** Changes of ACLs, users and quotas. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Problem } from "../../src/tools/console/shared/api.ts";
import { ConsoleCluster, WITH_AUTHORIZER } from "./console.fixture.ts";
import type { UndoAdvice } from "../../src/tools/console/shared/backup-api.ts";
import type { Warned } from "../../src/tools/console/shared/warned.ts";
import { assertExit, Project } from "../cli/apply/project.fixture.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { avroRecord } from "../registry/registry.fixture.ts";

test("wrong changes are refused with the reason", async () => {
  await using cluster = await ConsoleCluster.start({ settings: WITH_AUTHORIZER });
  const console_ = await cluster.startConsole();
  const refused = async (path: string, body: object): Promise<string> => {
    const { status, value } = await console_.ask<Problem>("POST", `/api/${path}`, body);
    assert.equal(status, 400);
    return value.message;
  };
  const acl = {
    resourceType: "topic",
    resourceName: "orders",
    patternType: "literal",
    principal: "User:ada",
    host: "*",
    operation: "fly",
    permission: "allow",
  };
  assert.match(await refused("acls", { create: [acl], delete: [], dryRun: false }), /fly/);
  assert.match(
    await refused("acls", { create: [], delete: [{}], dryRun: true }),
    /must be a string/,
  );
  assert.match(await refused("acls", { create: [], delete: [], dryRun: "no" }), /"dryRun" must be/);
  const user = { user: "ada", set: ["SCRAM-SHA-512"], delete: [], dryRun: false };
  assert.match(await refused("users", { ...user, password: "" }), /password is empty/);
  assert.match(await refused("users", { ...user, set: ["PLAIN"] }), /takes one of SCRAM-SHA-256/);
  const quota = { entity: { user: "ada" }, quotas: { speed: 1 }, dryRun: true };
  assert.match(await refused("quotas", quota), /speed/);
});

const DENIAL = {
  resourceType: "topic",
  resourceName: "sal",
  patternType: "prefixed",
  principal: "User:eve",
  host: "*",
  operation: "read",
  permission: "deny",
} as const;
const SHA_256 = "SCRAM-SHA-256";
const SHA_512 = "SCRAM-SHA-512";

/** Shows a change. The result confirms it. */
async function preview(api: ConsoleClient, method: string, path: string, body: object = {}) {
  const { status, value } = await api.ask<Warned>(method, `/${path}`, { ...body, dryRun: true });
  assert.equal(status, 200, JSON.stringify(value));
  return () =>
    api.ask<Problem & UndoAdvice>(method, `/${path}?plan=${value.planId}`, {
      ...body,
      dryRun: false,
    });
}

test("an undo cannot take back what somebody else has done to an ACL since the preview", async () => {
  await using project = await Project.start({ settings: WITH_AUTHORIZER });
  const api = await project.features.console();
  const { admin } = project.features.kafka;
  const other = { ...DENIAL, operation: "write" } as const;
  for (const [verb, meanwhile, afterUndo] of [
    ["create", () => admin.createAcls([DENIAL]), [DENIAL]],
    ["delete", () => admin.deleteAcls([DENIAL]), [other]],
  ] as const) {
    if (verb === "delete") await admin.createAcls([other]);
    const body = { create: [], delete: [], [verb]: [DENIAL, other] };
    const confirm = await preview(api, "POST", "api/acls", body);
    await meanwhile();
    assert.equal((await confirm()).value.code, "PLAN_OUTDATED", verb);
    const {
      method,
      path,
      body: undo,
    } = (await (await preview(api, "POST", "api/acls", body))()).value.undo!.request;
    await (
      await preview(api, method, path.replace(/^\//, ""), undo)
    )();
    assert.deepEqual(await admin.describeAcls(), afterUndo);
  }
});

test("an ACL that can never match is listed apart from a prefix, and deleted by its text", async () => {
  await using project = await Project.start({ settings: WITH_AUTHORIZER });
  const { moldau, features } = project;
  await features.kafka.admin.createAcls([
    DENIAL,
    { ...DENIAL, resourceName: "sal*", patternType: "literal" },
  ]);
  assert.deepEqual((await moldau.ok("acl list -o table")).match(/topic:\S+/g), [
    'topic:"sal*"',
    "topic:sal*",
  ]);
  await moldau.ok('acl delete topic:"sal*" -y');
  assert.deepEqual(await features.kafka.admin.describeAcls(), [DENIAL]);
  await moldau.ok("acl create ada read topic:a --host ::1");
  await moldau.ok("acl delete --host ::1 -y");
  assert.deepEqual(await features.kafka.admin.describeAcls(), [DENIAL]);
});

test("a user who could not log in is refused, but not by kafka-configs", async () => {
  const settings = { ...WITH_AUTHORIZER, "sasl.enabled.mechanisms": SHA_512 };
  await using project = await Project.start({ settings });
  const api = await project.features.console();
  const set = async (user: string, mechanism: string): Promise<unknown> => {
    const { code } = await project.moldau.run(
      `user set ${user} --mechanism ${mechanism} --dry-run`,
    );
    const { status } = await api.ask("POST", "/api/users", {
      user,
      set: [mechanism],
      delete: [],
      dryRun: true,
    });
    return `${code} ${status}`;
  };
  assert.equal(await set("eve", SHA_256), "2 400");
  for (const user of ["eve\u00a0", "User:eve", "*"])
    assert.equal(await set(user, SHA_512), "2 400");
  assert.equal(await set("eve", SHA_512), "0 200");
  await project.moldau.ok("user set eve --new-password-file -", "secret");
  assert.equal(await set("eve", SHA_256), "0 200");
  await project.moldau.ok(
    `kafka-configs --alter --user eve\u00a0 --add-config ${SHA_256}=[password=secret]`,
  );
  assert.match(await project.moldau.ok("user list -o table"), /"eve\\u00a0"/);
  await project.moldau.ok("user delete eve\u00a0 -y");
});

test("a subject that only looks like another one is refused in every way", async () => {
  await using project = await Project.start({ schemas: true });
  const api = await project.features.console();
  const subject = "orders-value\u00a0";
  project.write({
    "a.proto": 'syntax = "proto3"; import "b.proto"; message A { B b = 1; }',
    "b.proto": 'syntax = "proto3"; message B {}',
    "kafka.yaml": {
      topics: {
        a: { schemas: { value: { file: "a.proto", references: { "b.proto": subject } } } },
      },
    },
  });
  const file = project.file.replace("kafka.yaml", "b.proto");
  for (const line of [
    `schema register ${subject} ${file}`,
    `schema check ${subject} ${file}`,
    `schema compatibility ${subject} FULL`,
    `apply ${project.file}`,
  ])
    assertExit(await project.moldau.run(line), 2, /space at an end/);
  const path = `/api/schemas/${encodeURIComponent(subject)}`;
  const schema = { type: "AVRO", schema: '"int"', references: [], dryRun: false };
  assert.equal((await api.ask("POST", `${path}/versions`, schema)).status, 400);
  assert.equal((await api.ask("PUT", `${path}/compatibility`, { level: "FULL" })).status, 400);
});

test("the printed undo of a deleted version brings back only that version", async () => {
  await using project = await Project.start({ schemas: true });
  const { registry } = project.features;
  const register = (subject: string, type: string): Promise<number> =>
    registry.register(subject, {
      schemaType: "AVRO",
      schema: avroRecord("A", [["a", type]]),
      references: [],
    });
  for (const type of ["int", "long"]) await register("a", type);
  const path = "subjects/a/versions/2";
  const before = await registry.call({ method: "GET", path });
  for (const format of ["table", "json"]) {
    const { stdout, stderr } = await project.moldau.run(
      `schema delete a --version 2 -y -o ${format}`,
    );
    const [, undo = ""] = /moldau (schema restore [^"\n]*)/.exec(stdout + stderr) ?? [];
    await register(format, "string");
    await project.moldau.ok(undo);
    assert.deepEqual(
      { ...Object(await registry.call({ method: "GET", path })), ts: 0 },
      { ...Object(before), ts: 0 },
    );
    assert.deepEqual(await registry.versions(format), [1]);
  }
  await register("a", "double");
  assert.deepEqual(await registry.versions("a"), [1, 2, 3]);
  await registry.call({ method: "PUT", path: "mode/a", body: { mode: "READONLY" } });
  assertExit(await project.moldau.run("schema restore a"), 2, /has the mode READONLY/);
  assertExit(await project.moldau.run("schema restore a --version 9"), 2, /has no version 9/);
});

test("each change that needs no backup is made once, and its undo restores the state", async () => {
  await using project = await Project.start({ settings: WITH_AUTHORIZER, schemas: true });
  const {
    kafka: { admin },
    registry,
  } = project.features;
  const api = await project.features.console();
  const odd = {
    ...DENIAL,
    resourceType: "group",
    resourceName: "a *",
    patternType: "literal",
    principal: "Group:a",
  } as const;
  await admin.createAcls([odd]);
  await admin.alterClientQuotas([{ entity: { user: "eve" }, quotas: { producer_byte_rate: 5e6 } }]);
  for (const schema of ['"int"', '"long"', '"double"'])
    await registry.register("a", { schemaType: "AVRO", schema, references: [] });
  await registry.delete("a", { version: 1 });
  const state = async (): Promise<string> =>
    JSON.stringify([
      await admin.describeAcls(),
      await admin.describeClientQuotas(),
      await admin.describeUserScramCredentials(),
      await registry.versions("a").catch(() => []),
      await registry.ownCompatibility("a"),
      await registry.compatibility(),
    ]);
  const before = await state();
  for (const [method, path, body] of [
    ["POST", "api/acls", { create: [DENIAL], delete: [odd] }],
    ["POST", "api/users", { user: "eve", set: [SHA_256, SHA_512], delete: [], password: "secret" }],
    [
      "POST",
      "api/quotas",
      {
        entity: { user: "eve" },
        quotas: { producer_byte_rate: null, consumer_byte_rate: "10MiB" },
      },
    ],
    ["POST", "api/schemas/a/delete", { isPermanent: false }],
    ["PUT", "api/schemas/a/compatibility", { level: "FULL" }],
    ["PUT", "api/schema-compatibility", { level: "NONE" }],
  ] as const) {
    const confirm = await preview(api, method, path, body);
    const { value } = await confirm();
    assert.deepEqual((await confirm()).value, value);
    assert.notEqual(await state(), before, path);
    assert.ok(value.undo, JSON.stringify(value));
    const { request } = value.undo;
    await (
      await preview(api, request.method, request.path, request.body)
    )();
    assert.equal(await state(), before, path);
  }
});

test("a confirmation is refused if a password, a quota or a version has come since its plan", async () => {
  await using project = await Project.start({ schemas: true });
  const {
    kafka: { admin },
    registry,
  } = project.features;
  const api = await project.features.console();
  const register = (schema: string) =>
    registry.register("a", { schemaType: "AVRO", schema, references: [] });
  await register('"int"');
  const entity = { user: "eve" };
  for (const [path, body, meanwhile] of [
    [
      "api/users",
      { user: "eve", set: [SHA_512], delete: [], password: "mine" },
      () =>
        admin.alterUserScramCredentials([{ user: "eve", mechanism: SHA_512, password: "theirs" }]),
    ],
    [
      "api/quotas",
      { entity, quotas: { request_percentage: 10 } },
      () => admin.alterClientQuotas([{ entity, quotas: { request_percentage: 20 } }]),
    ],
    ["api/schemas/a/delete", { isPermanent: true }, () => register('"long"')],
  ] as const) {
    const confirm = await preview(api, "POST", path, body);
    await meanwhile();
    assert.equal((await confirm()).value.code, "PLAN_OUTDATED", path);
  }
});
