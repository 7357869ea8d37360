/** What the console concludes from the report of a capture. */
import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { consoleMasks } from "../../src/tools/cli/console/console-masks.ts";
import type { GroupDetail } from "../../src/tools/console/shared/group-api.ts";
import type { OverviewSample } from "../../src/tools/console/shared/live-api.ts";
import { noteReport } from "./captures.fixture.ts";
import type { ConsoleClient } from "./console-client.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

let cluster: ConsoleCluster;
let console_: ConsoleClient;

before(async () => {
  cluster = await ConsoleCluster.start();
  console_ = await cluster.startConsole();
});
after(() => cluster?.close());

/** The capture once it has this state, and the warnings about it. */
async function captureIn(name: string, state: string, api = console_) {
  const { capture } = await eventually(
    cluster.clock,
    `the capture is ${state}`,
    () => api.get<GroupDetail>(`/api/groups/${name}.capture`),
    { holds: (group) => group.capture?.state === state, everyMs: 2000 },
  );
  const [overview] = await api.events<OverviewSample>("/api/live", "overview", () => true);
  const warnings = overview!.warnings.filter(({ title }) => title.includes(name));
  return { capture: capture!, warnings };
}

test("a capture follows its reports, and becomes silent without any change of its group", async () => {
  const copy = { topic: "public.orders", rows: 5000, estimatedRows: 20_000, tablesLeft: 2 };
  await noteReport(cluster.kafka, "shop", { state: "copying", copy, retainedBytes: 7 });
  const copying = await captureIn("shop", "copying");
  assert.partialDeepStrictEqual(copying.capture, { isHealthy: true, copy, retainedBytes: 7 });
  assert.deepEqual(copying.warnings, []);

  await noteReport(cluster.kafka, "shop");
  assert.deepEqual((await captureIn("shop", "streaming")).warnings, []);

  assert.partialDeepStrictEqual(await captureIn("shop", "silent"), {
    capture: { isHealthy: false },
    warnings: [
      { severity: "error", title: "Capture shop is silent", link: "#/groups/shop.capture" },
    ],
  });

  await noteReport(cluster.kafka, "shop");
  assert.deepEqual((await captureIn("shop", "streaming")).warnings, []);
});

test("a capture that reports but makes no progress is not healthy", async () => {
  await noteReport(cluster.kafka, "crm", { progressMs: cluster.clock.nowMs() - 600_000 });
  assert.partialDeepStrictEqual(await captureIn("crm", "stalled"), {
    capture: { isHealthy: false },
    warnings: [{ title: "Capture crm is stalled", why: "It has made no progress for 10 minutes." }],
  });
});

test("the error of a capture is shown, unless the console has masks", async () => {
  await using masked = await cluster.startConsole({ hidden: consoleMasks({ mask: ["key"] }) });
  await noteReport(cluster.kafka, "people", { error: "the row ada@example.org is too large" });
  const { capture, warnings } = await captureIn("people", "failing");
  assert.equal(capture.isHealthy, false);
  assert.match(warnings[0]!.why, /Last error: the row ada@example.org is too large/);
  assert.doesNotMatch(JSON.stringify(await captureIn("people", "failing", masked)), /ada@/);
});

test("a group with a malformed report is an ordinary group", async () => {
  const reports = [
    { timeMs: "now" },
    { state: {} },
    { copy: null },
    { copy: {} },
    { error: {} },
    { retainedBytes: "" },
  ];
  for (const [index, report] of reports.entries())
    await noteReport(cluster.kafka, `odd${index}`, report as never);
  await noteReport(cluster.kafka, "right");
  await captureIn("right", "streaming");
  for (const [index, report] of reports.entries()) {
    const { capture } = await console_.get<GroupDetail>(`/api/groups/odd${index}.capture`);
    assert.equal(capture, undefined, JSON.stringify(report));
  }
});
