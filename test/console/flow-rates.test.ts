import assert from "node:assert/strict";
import { test } from "node:test";
import { sleep } from "../../src/common/platform/waiting.ts";
import type { FlowSample } from "../../src/tools/console/shared/flow-api.ts";
import { keepBusy } from "./busy-figures.fixture.ts";
import { ConsoleCluster } from "./console.fixture.ts";

test("a producer has its rate on a flow page that opens after someone else has fetched the counters", async () => {
  await using cluster = await ConsoleCluster.start();
  await keepBusy(cluster, "orders");
  const insight = cluster.insight();
  const client = await cluster.startConsole({ insight });
  await client.events("/api/live", "overview", () => true);
  await sleep(cluster.clock, 3000);
  // The recording, a scrape and the pages of other users share these counters.
  await insight.refresh("scrape");
  const rateOf = ({ edges }: FlowSample): number | undefined =>
    edges.find(({ to }) => to === "topic:orders")?.records;
  const samples = await client.events<FlowSample>(
    "/api/live?flow=1",
    "flow",
    (sample) => rateOf(sample) !== undefined,
  );
  const last = samples.at(-1)!;
  assert.ok(rateOf(last)! > 15 && rateOf(last)! < 25, `${rateOf(last)} records a second`);
});
