/**
 * Resets random steps of a generated program at random moments. The rule: each table and sink has the result of
 * exactly the input that existed at the last reset on which it depends, and of all later input.
 */
import assert from "node:assert/strict";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { Kafka } from "../../../src/libraries/client/index.ts";
import type { Random } from "../../../src/common/platform/random.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { Running } from "../../../src/libraries/streams/index.ts";
import {
  PARTITIONERS,
  type KeyHash,
} from "../../../src/libraries/streams/placement/partitioners.ts";
import { commandsOf } from "../../cli/pairs/commands.fixture.ts";
import { ConsoleCluster } from "../../console/console.fixture.ts";
import {
  declareProgram,
  evaluate,
  generateProgram,
  hasState,
  IDLE_MS,
  newest,
  numbers,
  pick,
  SOURCES,
  upstream,
  type Event,
  type Node,
  type Row,
} from "./programs.fixture.ts";

const HASHES = ["murmur2", "crc32"] as const;
const ROUNDS = 3;
const RESULTS_MS_MAX = 30_000;
const WRITES = ["Produce", "OffsetDelete", "OffsetCommit", "DeleteTopics"] as const;

export async function checkResets(seed: number): Promise<void> {
  const settings = { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 };
  await using cluster = await ConsoleCluster.start({ seed, settings });
  const trial = new Trial(cluster, new SimRandom(seed), new SimRandom(seed, "placement"));
  await trial.run().catch((cause: unknown) => {
    throw new Error(`seed ${seed}: ${trial.history.join("; ")}`, { cause });
  });
}

const format = (rows: readonly Pick<Row, "key" | "value">[]): string =>
  rows
    .map(({ key, value }) => `${key}=${value}`)
    .sort()
    .join(" ");

async function collect(rows: AsyncIterable<{ key: string | null; value: number }>) {
  const all = [];
  for await (const { key, value } of rows) all.push({ key: String(key), value });
  return all;
}

class Trial {
  readonly history: string[];
  readonly #cluster: ConsoleCluster;
  readonly #random: Random;
  readonly #nodes: readonly Node[];
  readonly #events: Event[] = [];
  readonly #deleted = new Set<Event>();
  /** What each step's last reset found: the deleted input, and the number of earlier results of a sink. */
  readonly #resets = new Map<Node, { deleted: ReadonlySet<Event>; written: number }>();
  readonly #widths: Map<string, number>;
  /** Draws the partitioners and the growth of the sources. */
  readonly #placement: Random;
  readonly #onError: "throw" | "skip";
  #hash: KeyHash;
  #wasReset = false;
  #instance: (ReturnType<typeof declareProgram> & { kafka: Kafka; running: Running }) | undefined;

  constructor(cluster: ConsoleCluster, random: Random, placement: Random) {
    this.#placement = placement;
    this.#onError = pick(placement, ["throw", "skip"] as const);
    this.#hash = pick(placement, HASHES);
    this.#cluster = cluster;
    this.#random = random;
    this.#nodes = generateProgram(random);
    this.#widths = new Map(SOURCES.map((name) => [name, name === "b" ? pick(random, [2, 3]) : 2]));
    this.history = this.#nodes.map(
      ({ name, inputs }) => `${name}(${inputs.map((input) => input.name).join()})`,
    );
  }

  async run(): Promise<void> {
    const random = this.#random;
    const { admin } = this.#cluster.kafka;
    for (const name of SOURCES) await admin.ensure(numbers(name, this.#widths.get(name)));
    for (const { name, type } of this.#nodes)
      if (type === "sink") await admin.ensure(numbers(name, 1));
    for (let round = 0; round < ROUNDS; round++) {
      await this.#write();
      await this.#start();
      if (random.below(2) === 0) {
        await this.#verify();
        if (random.below(3) > 0) await this.#deleteInput(pick(random, SOURCES));
      }
      if (random.below(2) === 0) await this.#write();
      await this.#cluster.broker.clock.advance(pick(random, [1, 20, 150, 400]));
      await this.#stop(pick(random, ["close", "close", "kill"] as const));
      await this.#changePlacement();
      for (let count = pick(random, [1, 1, 1, 2, 0]); count > 0; count--) await this.#reset();
    }
    await this.#start();
    await this.#write();
    await this.#verify();
    await this.#stop("close");
  }

  async #changePlacement(): Promise<void> {
    const random = this.#placement;
    if (random.below(2) === 0) this.#hash = pick(random, HASHES);
    this.history.push(this.#hash);
    if (random.below(4) > 0) return;
    const source = pick(random, SOURCES);
    this.history.push(`grow ${source}`);
    this.#widths.set(source, this.#widths.get(source)! + 1);
    await this.#cluster.kafka.admin.createPartitions(source, this.#widths.get(source)!);
  }

  async #write(): Promise<void> {
    const { kafka, clock, broker } = this.#cluster;
    const random = this.#random;
    await using producer = kafka.producer();
    for (let count = 0; count < 12; count++) {
      await broker.clock.advance(pick(random, this.#instance ? [2, 30] : [2, 300, 4_000]));
      const [source, time] = [pick(random, SOURCES), Math.floor(clock.nowMs())];
      const record = { key: `k${random.below(5)}`, value: 1 + random.below(50) };
      const partition = PARTITIONERS[this.#hash](record.key, this.#widths.get(source)!);
      await producer.send(numbers(source), { ...record, partition, timestamp: time });
      this.#events.push({ ...record, source, time });
    }
  }

  async #deleteInput(source: string): Promise<void> {
    this.history.push(`empty ${source}`);
    await commandsOf({ cluster: this.#cluster }).ok(`topic empty ${source} --yes`);
    for (const event of this.#events) if (event.source === source) this.#deleted.add(event);
  }

  async #start(): Promise<void> {
    const program = declareProgram(this.#nodes, this.#onError);
    const kafka = await this.#cluster.connect("app");
    const folder = this.#random.below(2) === 0 ? undefined : join(this.#cluster.folder, "state");
    // Otherwise a step that is reset after a loss withholds its first windows.
    const acceptOffsets = this.#wasReset && this.#deleted.size > 0;
    this.#wasReset = false;
    // A killed instance leaves the group before its transaction ends.
    const options = { folder, acceptOffsets, transactionTimeoutMs: 15_000 };
    const running = await program.app.start(kafka, options);
    running.ended.catch(() => undefined);
    this.#cluster.defer(() => running.close());
    this.#instance = { ...program, kafka, running };
  }

  async #stop(how: "close" | "kill"): Promise<void> {
    const { kafka, running } = this.#instance!;
    this.history.push(how);
    this.#instance = undefined;
    assert.equal(running.status().failure, undefined);
    if (how === "kill") kafka.cluster.close();
    await running.close();
    const isEmpty = async () =>
      (await this.#cluster.kafka.admin.describeGroup("app")).members.length === 0;
    await eventually(this.#cluster.clock, "the group is empty", isEmpty, { everyMs: 2_000 });
  }

  async #reset(): Promise<void> {
    const random = this.#random;
    const { faults } = this.#cluster.broker;
    const { run } = commandsOf({ cluster: this.#cluster });
    const step = pick(
      random,
      this.#nodes.filter((node) => hasState(node) || node.operation === "keyBy"),
    );
    const line = `streams reset app --step ${step.name} --to earliest -o table --yes`;
    this.history.push(`reset ${step.name}`);
    while (random.below(3) === 0) {
      const api = pick(random, WRITES);
      this.history.push(`interrupted at ${api}`);
      faults[pick(random, ["answer", "answerAfter"] as const)](api, "INVALID_REQUEST");
      await run(line);
      faults.heal();
    }
    const { code, stdout, stderr } = await run(line);
    assert.equal(code, 0, stderr);
    step.factor++;
    this.#wasReset = true;
    const gone = new Set([...this.#deleted].map(({ source }) => source));
    for (const node of this.#nodes) {
      const isRebuilt = upstream(node).includes(step);
      const lacksInput = upstream(node).some(({ name }) => gone.has(name));
      const isNamed = new RegExp(`^. state ${node.name} .*cannot be rebuilt`, "m").test(stdout);
      if (node.type === "table" || (isRebuilt && hasState(node)))
        assert.equal(isNamed, isRebuilt && lacksInput, `${node.name} in ${stdout}`);
      if (!isRebuilt) continue;
      const written = node.type === "sink" ? (await this.#readSink(node)).length : 0;
      this.#resets.set(node, { deleted: new Set(this.#deleted), written });
    }
  }

  #readSink({ name }: Node): Promise<Pick<Row, "key" | "value">[]> {
    const records = this.#cluster.kafka.consume(numbers(name), { from: "earliest", until: "end" });
    return collect(records);
  }

  async #verify(): Promise<void> {
    const { running, tableOf } = this.#instance!;
    const actual: Record<string, string> = {};
    const expected: Record<string, string> = {};
    this.history.push("verify");
    for (let waitedMs = 0; waitedMs < RESULTS_MS_MAX; waitedMs += IDLE_MS) {
      await this.#cluster.broker.clock.advance(IDLE_MS);
      assert.equal(running.status().failure, undefined);
      for (const node of this.#nodes.filter(({ type }) => type === "table" || type === "sink")) {
        const { deleted, written } = this.#resets.get(node) ?? {};
        const rows = evaluate(
          node,
          this.#events.filter((event) => deleted?.has(event) !== true),
        );
        const isSink = node.type === "sink";
        expected[node.name] = format(isSink ? rows : newest(rows));
        actual[node.name] = format(
          isSink
            ? (await this.#readSink(node)).slice(written)
            : await collect(running.all(tableOf(node))),
        );
      }
      if (isDeepStrictEqual(actual, expected) && running.status().figures.lag === 0) break;
    }
    assert.deepEqual(actual, expected);
  }
}
