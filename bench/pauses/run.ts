/** `npm run bench -- pauses`: the longest delay of a record in the everyday events of a service, on three nodes. */
import { join } from "node:path";
import { bundleLibrary } from "../../scripts/build/bundle-library.ts";
import type { Product } from "../../test/interop/broker.ts";
import { Nodes } from "../broker/nodes.ts";
import { printConditions, printTable, saveTable, type Table } from "../report.ts";
import { BROKER_EVENTS } from "./broker-events.ts";
import { clientsOf, type Client } from "./clients.ts";
import { parseOptions, type Options } from "./options.ts";
import { FIRST_START, firstStart, SERVICE_EVENTS, type Figure } from "./service-events.ts";
import type { Service } from "./service.ts";

const EVENTS = [FIRST_START, ...SERVICE_EVENTS, ...BROKER_EVENTS];
const OWN_START = "of which the process's own start";

const SETTINGS = {
  // This is the default, which the other benchmarks turn off.
  "group.initial.rebalance.delay.ms": "3000",
  "default.replication.factor": "3",
  // The peers would create the topic that they are to wait for.
  "auto.create.topics.enable": "false",
};

/** The cells of the table, by the titles of their rows. */
class Cells {
  readonly #rows = new Map<string, Map<Client, string>>();

  add(title: string, client: Client, { delayMs, isLonger, ownStartMs }: Figure): void {
    const text = isLonger === true ? `over ${delayMs / 1000}` : (delayMs / 1000).toFixed(1);
    const seconds = String(Math.round(process.uptime())).padStart(4);
    console.log(`# ${seconds} s ${client.title}: ${title}: ${text} s`);
    this.#set(title, client, text);
    if (ownStartMs !== undefined) this.#set(OWN_START, client, (ownStartMs / 1000).toFixed(1));
  }

  #set(title: string, client: Client, text: string): void {
    this.#rows.set(title, (this.#rows.get(title) ?? new Map<Client, string>()).set(client, text));
  }

  table(clients: readonly Client[]): Table {
    const rows = EVENTS.flatMap(({ name, title }) =>
      name === "crash" ? [title, OWN_START] : title,
    )
      .filter((title) => this.#rows.has(title))
      .map((title) => [title, ...clients.map((one) => this.#rows.get(title)!.get(one) ?? "–")]);
    return [["longest delay, s", ...clients.map(({ title }) => title)], ...rows];
  }
}

/** The coordinators' topics are created on first use, which is no part of a group's first start. */
async function startCluster(product: Product, folder: string): Promise<Nodes> {
  const contestant = { name: product, product, settings: SETTINGS };
  const nodes = await Nodes.start(contestant, join(folder, product), 3);
  const topic = await nodes.createTopic();
  const { client } = nodes;
  await client.producer().send(topic, { value: "first" });
  await client.worker(topic, { group: topic, transactional: true, until: "end" }, () => undefined)
    .done;
  return nodes;
}

/** Resolves with the service that is still running afterwards. */
async function runServiceEvents(
  client: Client,
  nodes: Nodes,
  { isChosen }: Options,
  cells: Cells,
): Promise<Service> {
  const [lane, first] = await firstStart(client, nodes);
  if (isChosen(FIRST_START)) cells.add(FIRST_START.title, client, first);
  for (const event of SERVICE_EVENTS.filter(isChosen))
    cells.add(event.title, client, await event.run(lane));
  return lane.service;
}

export async function measurePauses(args: readonly string[]): Promise<void> {
  const options = parseOptions(args, EVENTS);
  await bundleLibrary();
  const clients = await clientsOf(options);
  printConditions();
  const clusters = new Map<Product, Nodes>();
  for (const product of options.products)
    clusters.set(product, await startCluster(product, options.folder));
  const cells = new Cells();
  try {
    const services = await Promise.all(
      clients.map((one) => runServiceEvents(one, clusters.get(one.product)!, options, cells)),
    );
    // The start of a broker takes the processor, so the clusters take turns.
    for (const nodes of [...clusters.values()].toReversed()) {
      const own = services.filter((service) => service.nodes === nodes);
      for (const event of BROKER_EVENTS.filter(options.isChosen)) {
        for (const [{ client }, figure] of await event.run(nodes, own))
          cells.add(event.title, client, figure);
      }
      await Promise.all(own.map((service) => service.close()));
      await nodes.stop({ keepData: true });
    }
  } finally {
    printTable(cells.table(clients));
  }
  if (options.save) saveTable("pauses", cells.table(clients), { method: "One run." });
}
