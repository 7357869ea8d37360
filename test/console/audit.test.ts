/** The record of changes that users make with the console. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { describeChange } from "../../src/console/audit/recorded-changes.ts";
import { stateRoutes } from "../../src/console/console-app.ts";
import type { AuditList } from "../../src/console/shared/audit-api.ts";
import { ConsoleState } from "../../src/console/state/console-state.ts";
import { silentLogger } from "../../src/logging/logger.ts";
import { ConsoleCluster } from "./console.fixture.ts";

test("changes are recorded with their result and without previews or contents, also over a restart", async () => {
  await using cluster = await ConsoleCluster.start();
  const options = { auditFile: join(cluster.folder, "audit.jsonl") };
  const first = await cluster.startConsole(options);
  await first.ask("POST", "/api/topics", { name: "audited" });
  const config = "/api/topics/audited/config";
  await first.ask("PATCH", config, { changes: { "retention.ms": "7000" }, dryRun: true });
  await first.ask("POST", "/api/topics/audited/messages", { key: null, value: "private" });
  await first.ask("DELETE", "/api/topics/missing");
  await first.close();
  const text = await (await cluster.startConsole(options)).text("/api/audit");
  const { entries } = JSON.parse(text) as AuditList;
  assert.deepEqual(
    entries.map(
      ({ address, action, target, result }) => `${address} ${action} ${target}: ${result}`,
    ),
    [
      "127.0.0.1 delete topic missing: failed",
      "127.0.0.1 produce audited: done",
      "127.0.0.1 create topic audited: done",
    ],
  );
  assert.doesNotMatch(text, /private/);
});

test("every request that changes something has a name in the log", async () => {
  await using cluster = await ConsoleCluster.start();
  const { kafka, bootstrap } = cluster;
  const state = new ConsoleState({ kafka, logger: silentLogger, bootstrap, insight: undefined });
  try {
    const changing = stateRoutes(state, silentLogger).routes.filter(({ method }) =>
      ["POST", "PUT", "PATCH", "DELETE"].includes(method),
    );
    assert.ok(changing.length > 20);
    const unnamed = changing.filter(({ method, path }) => {
      const change = describeChange(method, path.replaceAll(/:\w+/g, "x"), {});
      return change?.action.startsWith(method) === true;
    });
    assert.deepEqual(unnamed, [], "name them in recorded-changes.ts");
  } finally {
    await state.close();
  }
});
