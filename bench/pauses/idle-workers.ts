/** `npm run bench -- pauses idle`: the heartbeats of 1,000 workers that get no records, and a broker's CPU time for them. */
import assert from "node:assert/strict";
import { tracingChannel } from "node:diagnostics_channel";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import { sourcePath } from "../../scripts/lib.ts";
import type { connect } from "../../src/libraries/client/connect.ts";
import type { RequestTrace } from "../../src/libraries/client/diagnostics/channels.ts";
import { root } from "../../test/interop/cache.ts";
import { Nodes, until } from "../broker/nodes.ts";
import { printConditions, printTable, saveTable, summary } from "../report.ts";
import { parseOptions } from "./options.ts";

const WORKERS = 1_000;
/** The workers start within the longest interval of heartbeats, so that their requests are spread evenly. */
const START_MS = 5_000;
const WARM_UP_MS = 5_000;
const MEASURE_MS = 10_000;
const ROUNDS = 2;

/** A worker without a partition does not fetch, so `spare` shows the cost of the heartbeats alone. */
const LOADS = [
  { name: "assigned", title: "each has a partition", groups: 100, partitions: 10 },
  { name: "spare", title: "ten have a partition", groups: 10, partitions: 1 },
];

const ROWS = {
  heartbeats: "heartbeats a second",
  others: "other requests a second",
  cpuPercent: "CPU time, % of a core",
};

type Cost = Readonly<Record<keyof typeof ROWS, number>>;

const sent = { heartbeats: 0, others: 0 };
tracingChannel("moldau:client:request").start.subscribe((trace) => {
  sent[(trace as RequestTrace).api === "ConsumerGroupHeartbeat" ? "heartbeats" : "others"]++;
});

async function measure(clone: string, nodes: Nodes, load: (typeof LOADS)[number]): Promise<Cost> {
  const module = pathToFileURL(sourcePath("client/connect.ts", clone)).href;
  const client = (await import(module)) as { connect: typeof connect };
  const [topic, deadLetter] = [
    await nodes.createTopic(load.partitions),
    await nodes.createTopic(1, { "retention.ms": "-1" }),
  ];
  const groups = Array.from({ length: load.groups }, (_, index) => `${topic}-${index}`);
  const clients = await Promise.all(
    Array.from({ length: WORKERS }, async (_, index) => {
      await sleep((index * START_MS) / WORKERS);
      const kafka = await client.connect(nodes.brokers[0]!.bootstrap, { logger: "error" });
      kafka.worker(topic, { group: groups[index % load.groups]!, deadLetter }, () => undefined);
      return kafka;
    }),
  );
  const areStable = async (): Promise<boolean> =>
    (await Promise.all(groups.map((group) => nodes.client.admin.describeGroup(group)))).every(
      ({ state, members }) => state === "Stable" && members.length === WORKERS / load.groups,
    );
  await sleep(WARM_UP_MS);
  // A group does not exist until its first member has joined.
  await until("the groups are stable", () => areStable().catch(() => false));
  await sleep(WARM_UP_MS);
  const [before, cpuBefore, beganMs] = [{ ...sent }, nodes.cpuSeconds, performance.now()];
  await sleep(MEASURE_MS);
  const seconds = (performance.now() - beganMs) / 1000;
  const cost = {
    heartbeats: (sent.heartbeats - before.heartbeats) / seconds,
    others: (sent.others - before.others) / seconds,
    cpuPercent: (100 * (nodes.cpuSeconds - cpuBefore)) / seconds,
  };
  assert(await areStable(), "no worker must have lost its group");
  await Promise.all(clients.map((kafka) => kafka.close()));
  return cost;
}

export async function measureIdleWorkers(args: readonly string[]): Promise<void> {
  const options = parseOptions(args, LOADS);
  const clones = new Map([["this worker", root]]);
  if (options.baseline !== undefined) clones.set("baseline", options.baseline);
  printConditions();
  const nodes = await Nodes.start("moldau", join(options.folder, "moldau"), 1);
  const table = [["measured", ...clones.keys()]];
  for (const load of LOADS.filter(options.isChosen)) {
    const columns = [...clones.values()].map((clone) => ({ clone, costs: new Array<Cost>() }));
    for (let round = 0; round < (options.quick ? 1 : ROUNDS); round++) {
      for (const { clone, costs } of round % 2 === 0 ? columns : columns.toReversed())
        costs.push(await measure(clone, nodes, load));
    }
    for (const name of ["heartbeats", "others", "cpuPercent"] as const) {
      const cells = columns.map(({ costs }) => summary(costs.map((cost) => cost[name])));
      table.push([`${load.title}: ${ROWS[name]}`, ...cells]);
    }
  }
  printTable(table);
  if (options.save) saveTable("idle-workers", table);
  await nodes.stop({ keepData: true });
}
