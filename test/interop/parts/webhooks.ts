/** The webhooks of the worker's guide reach each partner in order, while some partners are down, and workers and a broker are killed. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { json as readJson } from "node:stream/consumers";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { json, topic, type Kafka } from "../../../src/index.ts";
import type { Product } from "../broker.ts";
import { here } from "../cache.ts";
import type { MixedNodes } from "../mixed-nodes.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { start, type Running } from "../processes.ts";
import { withThreeNodes } from "../three-nodes.ts";

const name = "webhooks";
const PROGRAM = join(here, "moldau-client", "webhook-service.ts");
const SESSION_MS = 6_000;
const PARTNERS = 20;
const DOWN = 4;
/** For each partner. A partition then has more waiting records than fit into memory. */
const HOOKS = 600;
const hooks = topic("hooks", { key: "string", value: json<number>(), partitions: 2 });

const records = Array.from({ length: PARTNERS * HOOKS }, (_, index) => ({
  key: `${index % PARTNERS}`,
  value: Math.floor(index / PARTNERS),
  partition: index % PARTNERS < 2 * DOWN ? 0 : 1,
}));

/** The endpoints of all partners. A webhook's value is its number. */
class Partners {
  readonly counts = Array.from({ length: PARTNERS }, () => 0);
  readonly skips: string[] = [];
  repeats = 0;
  isDown = true;
  readonly server = createServer((request, response) => {
    const partner = Number(request.url!.slice(1));
    readJson(request).then(
      (number) => {
        if (!this.isDown || partner >= DOWN) this.#receive(partner, Number(number));
        else if (partner % 2 === 0) response.statusCode = 503;
        else request.socket.destroy();
        response.end();
      },
      () => response.destroy(),
    );
  });

  get total(): number {
    return this.counts.reduce((sum, count) => sum + count);
  }

  #receive(partner: number, number: number): void {
    const expected = this.counts[partner]!;
    if (number === expected) this.counts[partner] = expected + 1;
    else if (number < expected) this.repeats++;
    else this.skips.push(`partner ${partner} has got ${number} before ${expected}`);
  }
}

async function deliver(
  kafka: Kafka,
  nodes: MixedNodes,
  product: Product,
  folder: string,
): Promise<void> {
  const partners = new Partners();
  await once(partners.server.listen(0, "127.0.0.1"), "listening");
  const url = `http://127.0.0.1:${(partners.server.address() as AddressInfo).port}`;
  const workers: Running[] = [];
  let starts = 0;
  const killWorkers = () => Promise.all(workers.splice(0).map((one) => one.stop("SIGKILL")));
  const replaceWorkers = async (): Promise<void> => {
    await killWorkers();
    while (workers.length < 2)
      workers.push(
        start(
          process.execPath,
          [PROGRAM, nodes.bootstrap, url],
          join(folder, `worker-${++starts}.log`),
        ),
      );
  };
  const until = (what: string, holds: () => boolean | Promise<boolean>) => {
    const ask = (): boolean | Promise<boolean> => {
      assert.deepEqual(partners.skips.slice(0, 3), []);
      for (const one of workers) assert.ok(one.alive, one.output().slice(-2_000));
      return holds();
    };
    return eventually(nodeClock, what, ask, { everyMs: 50, withinMs: 120_000 });
  };
  const healthy = (PARTNERS - DOWN) * HOOKS;
  try {
    await kafka.admin.ensure(hooks);
    await kafka.producer().sendAll(hooks, records);
    await replaceWorkers();
    await until("the workers are busy", () => partners.total > healthy / 3);
    await Promise.all([nodes.stop(3, "SIGKILL"), replaceWorkers()]);
    await until("the healthy partners have all webhooks", () => partners.total === healthy);
    await until("the commits name only the partners that are down", async () => {
      const [first, second] = (await kafka.admin.groupLag("hooks")).partitions;
      const { doneUntil, keys } = first?.waiting ?? {};
      return doneUntil === first?.end && keys?.length === DOWN && second?.lag === 0;
    });
    const { repeats } = partners;
    await Promise.all([nodes.start(3, product), killWorkers()]);
    partners.isDown = false;
    await replaceWorkers();
    await until("the others catch up", () => partners.total > healthy);
    assert.equal(
      partners.repeats,
      repeats,
      "the next owner must repeat nothing that the note covers",
    );
    await until("they are busy", () => partners.total > healthy + HOOKS);
    await replaceWorkers();
    await until("all are committed", async () => (await kafka.admin.groupLag("hooks")).lag === 0);
    assert.equal(partners.total, records.length);
    console.log(
      `# ${name} on ${product}: ${partners.repeats} repeats of ${records.length} webhooks`,
    );
  } finally {
    await killWorkers();
    partners.server.close();
  }
}

export const webhooksPart: PartWithOwnBrokers = {
  name,
  about: "the guide's webhooks keep their order through dead endpoints and kills",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const folder = join(scratch, product);
      await report.test(
        name,
        `a dead endpoint delays only itself on three nodes of ${product}`,
        () =>
          withThreeNodes({ product, folder, sessionMs: SESSION_MS }, (kafka, nodes) =>
            deliver(kafka, nodes, product, folder),
          ),
      );
    }
  },
};
