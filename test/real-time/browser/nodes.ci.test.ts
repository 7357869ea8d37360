/** Nodes of a cluster in the console: replicas move to a broker and away from it, while another one stops and starts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import type { NodesInfo } from "../../../src/tools/console/shared/cluster-api.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { cluster, console_, hurry, open, useConsole } from "./cluster.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

/** How often the page asks for the nodes. */
const REFRESH_MS = 2000;

useBrowser({}, (view) => view.clock.install());
useConsole({
  brokers: 3,
  async prepare() {
    const assignments = Array.from({ length: 6 }, () => [1, 2]);
    await cluster.kafka.admin.createTopic({ name: "orders", assignments });
  },
  start: () => cluster.startConsole({ insight: undefined }),
});

/** Waits for something that the page shows after it has asked again, without waiting for its timer. */
async function refreshed(locator: Locator): Promise<void> {
  const look = async (): Promise<boolean> => {
    await Promise.all([page.waitForResponse("**/api/nodes"), page.clock.fastForward(REFRESH_MS)]);
    return locator.isVisible();
  };
  await hurry(eventually(nodeClock, `the page shows ${String(locator)}`, look));
}

const node = (id: number) => page.locator(".card", { has: page.getByText(`Node ${id}`) });

test("a new node gets its share of the replicas, and gives them back", async () => {
  await open("#/nodes");
  await refreshed(node(3).getByText("leads 0 of 0"));
  await node(3).getByRole("button", { name: "Add replicas", disabled: false }).press("Enter");
  const dialog = page.getByRole("dialog");
  const start = dialog.getByRole("button", { name: "Start" });
  assert.equal(await start.isDisabled(), true, "it needs a preview first");
  await dialog.getByLabel(/^Copy rate limit/).fill("10");
  await dialog.getByRole("button", { name: "Preview" }).click();
  await dialog.getByText("4 partitions", { exact: true }).waitFor();
  await start.click();
  await refreshed(node(3).getByText(/leads \d of 4/));
  // The limit ends with the moves.
  await hurry(
    eventually(cluster.clock, "the limit is gone", () => console_.get<NodesInfo>("/api/nodes"), {
      holds: ({ throttle, moves }) => throttle === undefined && moves.length === 0,
    }),
  );
  await node(3).getByRole("button", { name: "Remove" }).click();
  await dialog.getByRole("button", { name: "Preview" }).click();
  await start.click();
  await refreshed(node(3).getByText("leads 0 of 0"));
});

test("a node that stops is fenced, and its leaders come back after an election", async () => {
  await open("#/nodes");
  await cluster.broker.faults.stop({ broker: 1 });
  await refreshed(node(1).getByText("fenced", { exact: true }));
  await refreshed(node(1).getByText(/6 replicas behind/));
  await cluster.broker.faults.start({ broker: 1 });
  await refreshed(node(1).getByText("all replicas in sync"));
  await page.getByRole("button", { name: "Elect preferred leaders" }).click();
  await refreshed(page.getByText("all lead", { exact: true }));
});

test("a topic whose partition has no leader says so", async () => {
  await hurry(cluster.kafka.admin.createTopic({ name: "single", assignments: [[1]] }));
  await hurry(cluster.broker.faults.stop({ broker: 1 }));
  await open("#/topics");
  await hurry(page.locator(".list-row", { hasText: "single" }).getByText("no leader").waitFor());
});
