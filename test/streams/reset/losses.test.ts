import assert from "node:assert/strict";
import { test } from "node:test";
import { decideLosses } from "../../../src/libraries/client/admin/stream-programs/missing-input.ts";
import { planOf, streams } from "../../../src/libraries/streams/app.ts";
import { outlineOf } from "../../../src/libraries/streams/rebuild/rebuilt-plan.ts";
import { commandsOf } from "../../cli/pairs/commands.fixture.ts";
import { counting, Deployment } from "../programs/deployment.fixture.ts";
import { numbers } from "./programs.fixture.ts";

test("compaction harms the states that need earlier records of a key, and deletion harms all", () => {
  const app = streams("app");
  const [orders, prices] = [app.stream(numbers("orders")), app.table(numbers("prices"))];
  const fold = { start: () => 0, add: Math.max, remove: Math.min };
  orders.count("unrelated");
  orders.lookup(prices).keyBy("by", String).count("looked-up");
  orders.lookup(app.globalTable(numbers("rates")), { by: String }).count("global");
  prices.updates().count("changes").regroup("of-changes", String, fold);
  prices.filter(Boolean).regroup("of-rows", String, fold).join("joined", prices, { by: String });
  app.table(numbers("versions"), { historyMs: 1 });
  const lostWith = (records: string[], history: string[]): string => {
    const gaps = new Map(["prices", "versions"].map((topic) => [topic, { records, history }]));
    return [...decideLosses(outlineOf(planOf(app)), gaps)]
      .flatMap(([name, reasons]) => (reasons.length > 0 ? name : []))
      .join(" ");
  };
  assert.equal(lostWith([], []), "global");
  assert.equal(lostWith([], ["compacted"]), "looked-up global changes of-changes versions");
  assert.equal(
    lostWith(["deleted"], []),
    "prices looked-up global changes of-changes of-rows joined versions",
  );
});

test("the plan, the question and the output of a reset name a state that cannot be rebuilt", async () => {
  await using deployment = await Deployment.open();
  const { ok, run } = commandsOf(deployment);
  const plan = (to: string) => ok(`streams reset app --to ${to} --dry-run -o table`);
  await deployment.expect(counting(), 1);
  assert.match(await plan("earliest"), /^rebuild state counts$/m);
  assert.match(await plan("latest"), /counts, which cannot .* skips 6 offsets of clicks/);
  await deployment.moldau("topic empty clicks");
  await deployment.moldau("config set topic clicks cleanup.policy=compact --yes");
  const loss = /counts.*cannot be rebuilt .* records of 6 offsets; clicks is compacted/;
  assert.match(await plan("earliest"), loss);
  assert.match((await run("streams reset app --to earliest")).stderr, /cannot rebuild counts\?/);
  assert.match(await ok("streams reset app --to earliest --yes"), loss);
  await deployment.run(counting());
  await deployment.moldau("config set topic clicks cleanup.policy=delete --yes");
  assert.match(await plan("earliest"), /counts.*clicks was compacted/);
});

test("a reset is refused if it loses a state for a reason that its plan did not show", async () => {
  await using deployment = await Deployment.open();
  const { ok } = commandsOf(deployment);
  const reset = (meanwhile: string, flags = "") =>
    commandsOf(deployment, { beforeAnswer: () => ok(meanwhile) }).run(
      `streams reset app --to earliest${flags}`,
      "y\n",
    );
  await deployment.expect(counting(), 1);
  for (const [meanwhile, flags, reason] of [
    ["topic empty clicks --yes", "", /out of date: .*counts.*clicks no longer has the records/],
    [
      "topic alter clicks -c cleanup.policy=compact --yes",
      " --step counts",
      /out of date: .*is compacted/,
    ],
  ] as const) {
    const { code, stderr } = await reset(meanwhile, flags);
    assert.notEqual(code, 0);
    assert.match(stderr, reason);
    assert.match(await ok("topic list --internal"), /app-counts-changelog/);
  }
  assert.equal((await reset("produce clicks --key a 1")).code, 0);
});
