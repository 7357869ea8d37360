/** The event handler and the mail queue of docs/develop/worker.md run as processes, while they and a broker are killed. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { pathToFileURL } from "node:url";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import type { Kafka } from "../../../src/libraries/client/kafka.ts";
import { reservePort } from "../../real-time/ports.fixture.ts";
import type { Product } from "../broker.ts";
import { root } from "../cache.ts";
import type { MixedNodes } from "../mixed-nodes.ts";
import type { PartWithOwnBrokers } from "../part.ts";
import { start, type Running } from "../processes.ts";
import { withThreeNodes } from "../three-nodes.ts";

const name = "worker-guide";
const HOOKS = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
const RECORDS_PER_STAGE = 600;
const CALL_MS = 50;

interface Around {
  readonly bootstrap: string;
  readonly gateway: string;
}

interface Example {
  readonly topic: string;
  readonly group: string;
  readonly partitions: number;
  /** The status with which the gateway refuses a bad record. */
  readonly refusal: number;
  /** Whether the records of a key must succeed in their order. */
  readonly isOrdered: boolean;
  program(around: Around): string;
}

const EXAMPLES: readonly Example[] = [
  {
    topic: "web-orders",
    group: "billing",
    partitions: 6,
    refusal: 400,
    isOrdered: true,
    program: ({ bootstrap, gateway }) =>
      markedBlock("worker-service")
        .replace('"localhost:9092"', bootstrap)
        .replace("http://localhost:4000/charges", gateway)
        .replace("listen(3000)", 'listen(0, "127.0.0.1")'),
  },
  {
    topic: "mails",
    group: "mail",
    partitions: 1,
    refusal: 550,
    isOrdered: false,
    program: ({ bootstrap, gateway }) => `
import { connect, json, RetryLater, topic, Unprocessable } from "moldau";
const kafka = await connect(${bootstrap});
async function sendMail(mail, signal) {
  const { ok, status } = await fetch("${gateway}", { method: "POST", body: JSON.stringify(mail), signal });
  if (!ok) throw Object.assign(new Error("refused"), { responseCode: status });
}
${markedBlock("worker-jobs").replace(/^await kafka\.producer.*$/m, "")}
await mailer.done;`,
  },
];

function isBad(id: number): boolean {
  return id % 100 === 7;
}

function keyOf(id: number): string {
  return `customer-${id % 30}`;
}

/** Two instances of an example, and the gateway that they call. */
class Service implements AsyncDisposable {
  readonly #example: Example;
  readonly #kafka: Kafka;
  readonly #folder: string;
  readonly #instances: Running[] = [];
  /** The ids in the order of their first success. */
  readonly #succeeded = new Set<number>();
  readonly #gateway = createServer((request, response) => {
    const answer = async (): Promise<void> => {
      const id = Number(((await json(request)) as { id: string }).id);
      await sleep(nodeClock, CALL_MS);
      // The call of a killed process has no effect, so its record must run again.
      if (!isBad(id) && !response.destroyed) this.#succeeded.add(id);
      response.writeHead(isBad(id) ? this.#example.refusal : 200).end();
    };
    answer().catch(() => response.destroy());
  });
  #sent = 0;
  #starts = 0;

  constructor(example: Example, kafka: Kafka, folder: string) {
    this.#example = example;
    this.#kafka = kafka;
    this.#folder = folder;
  }

  async open({ bootstrap }: MixedNodes): Promise<void> {
    const { topic, partitions } = this.#example;
    const port = await reservePort();
    await once(this.#gateway.listen(port, "127.0.0.1"), "listening");
    const around = { bootstrap: JSON.stringify(bootstrap), gateway: `http://127.0.0.1:${port}/` };
    writeFileSync(this.#file(".mjs"), this.#example.program(around));
    await this.#kafka.admin.createTopic({ name: topic, partitions });
    this.#start();
    this.#start();
  }

  /** Resolves while the instances are in the middle of the new records. */
  async load(): Promise<void> {
    const ids = Array.from({ length: RECORDS_PER_STAGE }, () => this.#sent++);
    const records = ids.map((id) => ({ key: keyOf(id), value: `{"id":"${id}"}` }));
    await this.#kafka.producer().sendAll(this.#example.topic, records);
    await this.#until("new records run", () => ids.some((id) => this.#succeeded.has(id)));
  }

  async killInstances(): Promise<void> {
    await Promise.all(this.#instances.splice(0).map((one) => one.stop("SIGKILL")));
    this.#start();
    this.#start();
  }

  /** Waits until every record has succeeded or is a letter, and checks which and in which order. */
  async check(): Promise<void> {
    const { group, isOrdered } = this.#example;
    const beganMs = performance.now();
    const ids = Array.from({ length: this.#sent }, (_, id) => id);
    const isDone = (id: number): boolean => isBad(id) || this.#succeeded.has(id);
    await this.#until("all good records have succeeded", () => ids.every(isDone));
    await this.#until("the group has no lag", async () => {
      const found = await this.#kafka.admin.groupLag(group).catch(() => undefined);
      return found?.partitions.every(({ topic, lag }) => topic === `${group}-dead` || lag === 0);
    });
    console.log(
      `# ${name}: ${group} has caught up after ${Math.round(performance.now() - beganMs)} ms`,
    );
    const letters = new Set<number>();
    for await (const { value, headers } of this.#kafka.consume(`${group}-dead`, { until: "end" })) {
      const { id } = JSON.parse(String(value)) as { id: string };
      if (headers.text("moldau.deadletter.action") === undefined) letters.add(Number(id));
    }
    assert.deepEqual(letters, new Set(ids.filter(isBad)), `the letters of ${group}`);
    if (!isOrdered) return;
    for (const ofKey of Map.groupBy(this.#succeeded, keyOf).values())
      assert.deepEqual(
        ofKey,
        ofKey.toSorted((a, b) => a - b),
        `the order of ${group}`,
      );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#instances.map((one) => one.stop("SIGKILL")));
    this.#gateway.close();
  }

  #file(ending: string): string {
    return join(this.#folder, this.#example.group + ending);
  }

  #start(): void {
    const args = ["--import", HOOKS, this.#file(".mjs")];
    const env = { NODE_COMPILE_CACHE: join(this.#folder, "compiled") };
    const logPath = this.#file(`-${++this.#starts}.log`);
    this.#instances.push(start(process.execPath, args, logPath, { env }));
  }

  async #until(what: string, holds: () => unknown): Promise<void> {
    const ask = (): unknown => {
      for (const one of this.#instances)
        if (!one.alive) throw new Error(`a worker has exited:\n${one.output().slice(-2000)}`);
      return holds();
    };
    const waits = { everyMs: 50, withinMs: 120_000 };
    await eventually(nodeClock, `${this.#example.group}: ${what}`, ask, waits);
  }
}

async function runOn(product: Product, folder: string): Promise<void> {
  await withThreeNodes({ product, folder, sessionMs: 6_000 }, async (kafka, nodes) => {
    await using cleanup = new AsyncDisposableStack();
    const services = EXAMPLES.map((example) => cleanup.use(new Service(example, kafka, folder)));
    const each = (step: (service: Service) => Promise<void>): Promise<unknown> =>
      Promise.all(services.map(step));
    await each((service) => service.open(nodes));
    await each((service) => service.load().then(() => service.killInstances()));
    await each((service) => service.check());
    const node = await kafka.cluster.leaderOf({ topic: "mails", partition: 0 });
    await each((service) => service.load());
    await Promise.all([nodes.stop(node, "SIGKILL"), each((service) => service.killInstances())]);
    await each((service) => service.check());
    await Promise.all([nodes.start(node, product), each((service) => service.load())]);
    await each((service) => service.check());
  });
}

export const workerGuidePart: PartWithOwnBrokers = {
  name,
  about: "the event handler and the mail queue of the worker's guide outlast kills",
  ownBrokers: true,
  runsAlone: true,
  async run({ report, scratch }) {
    for (const product of ["moldau", "kafka"] as const) {
      const title = `each record succeeds or is a letter on three nodes of ${product}`;
      await report.test(name, title, () => runOn(product, join(scratch, product)));
    }
  },
};
