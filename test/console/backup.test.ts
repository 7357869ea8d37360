import assert from "node:assert/strict";
import { test } from "node:test";
import { requestBackup } from "../../src/tools/admin/backup.ts";
import { planRestore } from "../../src/tools/admin/topic-restore.ts";
import type { BackupInfo } from "../../src/tools/console/shared/backup-api.ts";
import { BackupAction } from "../../src/common/protocol/backup-request.ts";
import { Features } from "./pairs/features.fixture.ts";
import { WITH_BUCKET } from "./tiered-topic.fixture.ts";

test("deleted topics are listed once, and only an administrator restores them", async () => {
  await using features = await Features.start({ ...WITH_BUCKET, logins: true });
  const { admin, cluster } = features.kafka;
  await admin.createAcls([
    {
      resourceType: "topic",
      resourceName: "orders",
      patternType: "literal",
      principal: "User:eve",
      host: "*",
      operation: "all",
      permission: "allow",
    },
  ]);
  for (const name of ["kept", "again"]) await admin.createTopic({ name });
  const points: (string | undefined)[] = [];
  for (const name of ["again", "orders"]) {
    points.push(
      (await requestBackup(cluster, { action: BackupAction.MAKE_POINT })).points[0]?.name,
    );
    await admin.deleteTopic(name);
  }
  await admin.createTopic({ name: "again" });
  const [ada, eve, bob] = [
    await features.console("ada"),
    await features.console("eve"),
    await features.console("bob"),
  ];
  const { deletedTopics } = await eve.get<BackupInfo>("/api/backup");
  assert.deepEqual(
    deletedTopics.map(({ name, point, isNameTaken }) => [name, point, isNameTaken]),
    [
      ["orders", points[1], false],
      ["again", points[0], true],
    ],
  );
  assert.equal((await bob.ask("GET", "/api/backup")).status, 403);

  // A user who may create the topic cannot send the request of an administrator either.
  const choice = { topic: "orders", target: "orders", point: "", timeMs: -1, withGroups: false };
  const { settings } = await planRestore(cluster, choice);
  const config = Object.fromEntries(settings.map(({ name, value }) => [name, value]));
  assert.equal((await eve.ask("POST", "/api/topics", { name: "orders", config })).status, 403);
  for (const [api, body, status] of [
    [eve, {}, 403],
    [ada, { groups: "yes" }, 400],
    [ada, { replace: 1 }, 400],
    [ada, { as: 1 }, 400],
    [ada, { as: "x".repeat(40_000) }, 400],
    [ada, { as: "kept" }, 400],
    [ada, { point: "9.9" }, 404],
    [ada, { groups: true }, 200],
  ] as const)
    assert.equal(
      (await api.ask("POST", "/api/topics/orders/restore", body)).status,
      status,
      JSON.stringify(body).slice(0, 50),
    );
  assert.equal((await features.kafka.producer().send("orders", { value: "new" })).offset, 0);

  // A user who may delete a topic may still be unable to make a point first.
  const empty = (query: string) => eve.ask("POST", `/api/topics/orders/delete-records${query}`, {});
  for (const query of ["", "?undo=required"]) assert.equal((await empty(query)).status, 400);
  assert.equal((await empty("?undo=optional")).status, 200);
  await features.kafka.producer().send("orders", { value: "newer" });
  for (const [method, path, body, command] of [
    [
      "POST",
      "groups/mail/offsets",
      { to: "latest", topics: [{ topic: "orders" }], dryRun: false },
      "group restore mail",
    ],
    ["DELETE", "groups/mail", undefined, "group restore mail"],
    ["POST", "topics/orders/delete-records", {}, "topic restore orders"],
    ["PATCH", "topics/kept/config", { changes: { "retention.ms": "1" } }, "topic restore kept"],
    ["POST", "bulk", { action: "delete-topics", names: ["kept"] }, "topic restore kept"],
    ["DELETE", "topics/orders", undefined, "topic restore orders"],
  ] as const)
    assert.match(
      JSON.stringify((await ada.ask(method, `/api/${path}`, body)).value),
      new RegExp(`moldau ${command} --point`),
    );
});
