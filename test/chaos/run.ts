/**
 * `npm run fuzz -- chaos`, whose options are in the README: real nodes, killed again and again at random moments while Kafka's
 * Java client, librdkafka and Moldau's client write (idempotent, acks=all) and a consumer group reads. Prints a table as
 * it goes, and ends with the count of invariants that held.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { printResult, refuseUsage } from "../../scripts/lib.ts";
import { connect } from "../../src/libraries/client/index.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { clientKinds, prepareClients, startClient, type Client } from "./clients.ts";
import { damageInvariants, DamageRounds } from "./damage-rounds.ts";
import { Ledger, type LoggedRecord } from "./ledger.ts";
import { Nodes, SEGMENT_BYTES } from "./nodes.ts";
import { readTopic, whatLags } from "./reading.ts";
import { SMALL_FILES } from "./round-data.ts";

const TOPIC = "chaos";
const GROUP = "chaos-readers";
/** The copy of the topic that transactions make, and their group. */
const COPY = "chaos-copy";
const COPIERS = "chaos-copiers";
const PARTITIONS = 4;
/** The time between two kills. */
const LIFE_MS: readonly [min: number, max: number] = [300, 1600];
/** With `--pauses` one in so many nodes is stopped for a time instead of killed. */
const PAUSE_EVERY = 3;
/** Some pauses are longer than a broker's session. */
const PAUSE_MS: readonly [min: number, max: number] = [100, 15_000];
/** The longest time between the starts of two nodes after a crash of all. */
const GAPS_MS_MAX = [0, 0, 500, 3000] as const;
/** From the last of those starts until all replicas are in sync. */
const WHOLE_MS_MAX = 60_000;
const READY_MS_MAX = 5000;
const DRAIN_MS_MAX = 90_000;
/** An audit reads the whole topic, so audits get rarer as it grows: after 10 kills, then 20, 40, 80. */
const FIRST_AUDIT = 10;
const ROW_EVERY = 10;
/** Makes up for the rounding of a share of the cycles. */
const ROUNDING = 1e-9;

const invariants = [
  "nothing acknowledged is lost",
  "nothing twice",
  "order is kept",
  "one value at each offset",
  "the group sees every record",
  "committed offsets never go back",
  "no send fails",
  `every start serves within ${READY_MS_MAX} ms`,
  "no process ends by itself",
  "transactions copy each record once, in order, and nothing that was aborted",
  `after a crash of all nodes every replica is in sync within ${WHOLE_MS_MAX} ms`,
  `after that the groups catch up within ${DRAIN_MS_MAX} ms`,
] as const;

const { values } = parseArgs({
  options: {
    nodes: { type: "string", default: "1" },
    cycles: { type: "string" },
    damage: { type: "string", default: "0" },
    crashes: { type: "string", default: "0" },
    minutes: { type: "string", default: "0" },
    seed: { type: "string", default: "1" },
    rate: { type: "string" },
    kafka: { type: "string", default: "0" },
    pauses: { type: "boolean", default: false },
    transactions: { type: "boolean", default: false },
    keep: { type: "boolean", default: false },
  },
});

interface ChaosOptions {
  readonly seed: number;
  /** Records a second of each writer. */
  readonly rate: string;
  readonly pauses: boolean;
  /** The share of the cycles that kill all nodes, and take the disk of one. */
  readonly crashShare: number;
  /** Whether transactions copy the topic. */
  readonly transactions: boolean;
  /** The number of rounds that damage a file. */
  readonly damage: number;
}

/** A run of so many kills. */
class Chaos {
  readonly ledger: Ledger;
  readonly #scratch: string;
  readonly #random: SimRandom;
  readonly #nodes: Nodes;
  readonly #clients: Client[] = [];
  /** The names of the clients that have printed a fact. Copiers print none while they work. */
  readonly #reportingClients = new Set<string>();
  readonly #startsMs: number[] = [];
  /** How often a node of each product was the active controller. */
  readonly #controllers = { kafka: 0, moldau: 0 };
  readonly #options: ChaosOptions;
  #nextAudit = FIRST_AUDIT;
  /** For each crash of all nodes, the time from the last start until all replicas were in sync. */
  readonly #recoveriesMs: number[] = [];

  constructor(scratch: string, nodes: Nodes, options: ChaosOptions) {
    const more = options.damage > 0 ? Object.values(damageInvariants) : [];
    this.ledger = new Ledger([...invariants, ...more]);
    this.#options = options;
    this.#scratch = scratch;
    this.#random = new SimRandom(options.seed, "chaos");
    this.#nodes = nodes;
  }

  /** Runs at least so many cycles, and at least so long. */
  async run(cycles: number, durationMs: number): Promise<void> {
    const commands = await prepareClients(this.#scratch);
    await Promise.all(this.#nodes.ids.map((id) => this.#nodes.start(id)));
    await this.#createTopic(TOPIC);
    if (this.#options.transactions) await this.#createTopic(COPY);
    const at = { bootstrap: this.#nodes.bootstrap, topic: TOPIC };
    for (const kind of clientKinds) {
      const args = { ...at, partitions: String(PARTITIONS), rate: this.#options.rate };
      const common = { commands, kind, scratch: this.#scratch };
      const name = `writer-${kind}`;
      this.#clients.push(startClient({ ...common, mode: "produce", name, args }));
      const reader = { mode: "consume", name: `reader-${kind}`, args: { ...at, group: GROUP } };
      this.#clients.push(startClient({ ...common, ...reader, mode: "consume" }));
      if (!this.#options.transactions) continue;
      const copier = { mode: "copy", name: `copier-${kind}` } as const;
      const places = { ...at, group: COPIERS, to: COPY };
      this.#clients.push(startClient({ ...common, ...copier, args: places }));
    }
    await this.#untilClientsWork();
    if (this.#options.damage > 0) await this.#damageFiles();
    if (cycles > 0 || durationMs > 0) await this.#killNodes(cycles, durationMs);
    await this.#end();
  }

  async #damageFiles(): Promise<void> {
    const { ledger } = this;
    const { seed, damage } = this.#options;
    const auditLoad = async (): Promise<void> => {
      this.#checkAlive();
      const copies = await readTopic(this.#nodes.bootstrap, COPY, PARTITIONS);
      ledger.auditCopies(await this.#audit(), copies, { isComplete: false });
      if (ledger.failureCount > 0) throw new Error("an invariant of the load is broken");
    };
    const topics = [TOPIC, COPY];
    const rounds = new DamageRounds({ nodes: this.#nodes, ledger, seed, topics, auditLoad });
    await rounds.prepare();
    for (let round = 1; round <= damage; round++) {
      await rounds.round(round);
      if (round % ROW_EVERY !== 0) continue;
      await this.#untilGroupsCatchUp();
      const copied = await this.#look();
      console.log(`${ledger.acknowledgedCount} records acknowledged, ${copied} copied`);
    }
    await rounds.finish();
    console.log(`${damage} rounds of damage`);
  }

  async #killNodes(cycles: number, durationMs: number): Promise<void> {
    const counts = ["kills", "acknowledged", "consumed", "copied"];
    console.log(rowOf(...counts, "start p50 ms", "start max ms", "broken"));
    const endMs = performance.now() + durationMs;
    let cycle = 0;
    while (cycle < cycles || performance.now() < endMs) await this.#cycle(++cycle);
    console.log(`${cycle} ${this.#options.pauses ? "kills and pauses" : "kills"}`);
    if (this.#recoveriesMs.length > 0) {
      const longestMs = Math.round(Math.max(...this.#recoveriesMs));
      console.log(
        `${this.#recoveriesMs.length} of them of all nodes, with a lost disk; in sync after ${longestMs} ms at most`,
      );
    }
  }

  /** Kills all clients and nodes. */
  async stop(): Promise<void> {
    for (const { running } of this.#clients) await running.stop("SIGKILL");
    await Promise.all(this.#nodes.ids.map((id) => this.#nodes.kill(id)));
  }

  /** A client that is still loading would miss the first kills, and take the CPU from the nodes whose starts are timed. */
  async #untilClientsWork(): Promise<void> {
    const haveReported = (): boolean => {
      this.#gather();
      return this.#clients.every(
        ({ name }) => name.startsWith("copier") || this.#reportingClients.has(name),
      );
    };
    await eventually(nodeClock, "all writers and readers to work", haveReported);
    if (!this.#options.transactions) return;
    await using kafka = await connect(this.#nodes.bootstrap);
    const haveJoined = async (): Promise<boolean> =>
      (await committedBy(kafka, COPIERS)) > 0 &&
      (await kafka.admin.describeGroup(COPIERS)).members.length === clientKinds.length;
    await eventually(nodeClock, "all copiers to join their group", haveJoined);
  }

  async #cycle(cycle: number): Promise<void> {
    await sleep(nodeClock, this.#random.between(...LIFE_MS));
    this.#checkAlive();
    const id = this.#random.pick(this.#nodes.ids);
    if (this.#recoveriesMs.length < Math.floor(cycle * this.#options.crashShare + ROUNDING)) {
      await this.#crashAll(id);
    } else if (this.#options.pauses && cycle % PAUSE_EVERY === 0) {
      await this.#nodes.pause(id, this.#random.between(...PAUSE_MS));
    } else {
      await this.#nodes.kill(id);
      await this.#start(id);
    }
    if (cycle === this.#nextAudit) {
      this.#nextAudit *= 2;
      await this.#audit();
    }
    if (cycle % ROW_EVERY === 0) this.#printRow(cycle, await this.#look());
  }

  /** Kills all nodes at once. They return in any order, and one of them with an empty disk. */
  async #crashAll(emptied: number): Promise<void> {
    const random = this.#random;
    const nodes = this.#nodes;
    await Promise.all(nodes.ids.map((id) => nodes.kill(id)));
    nodes.loseDisk(emptied);
    const starts: Promise<void>[] = [];
    for (const left = [...nodes.ids]; left.length > 0;) {
      await sleep(nodeClock, random.fraction() * random.pick(GAPS_MS_MAX));
      starts.push(nodes.start(left.splice(random.below(left.length), 1)[0]!));
    }
    const startedMs = performance.now();
    await Promise.all(starts);
    // The next lost disk must not take the last copy of a record.
    await this.#untilWhole();
    this.#recoveriesMs.push(performance.now() - startedMs);
    await this.#audit();
    await this.#untilGroupsCatchUp();
  }

  /**
   * A member whose session has ended in the outage may join with a new id, and the rebalance waits until its former id expires.
   * Each new coordinator begins that wait again, so that without this pause the groups would do no work between the kills.
   */
  async #untilGroupsCatchUp(): Promise<void> {
    const { acknowledgedCount } = this.ledger;
    await using kafka = await connect(this.#nodes.bootstrap);
    for (const group of this.#options.transactions ? [GROUP, COPIERS] : [GROUP]) {
      const hasCaughtUp = async (): Promise<boolean> =>
        (await committedBy(kafka, group)) >= acknowledgedCount;
      await eventually(nodeClock, `${group} to catch up`, hasCaughtUp, {
        withinMs: DRAIN_MS_MAX,
      }).catch((thrown: unknown) => this.ledger.fail(invariants[11], String(thrown)));
    }
  }

  async #untilWhole(): Promise<void> {
    let lagging: string | undefined = "the cluster does not answer";
    const isWhole = async (): Promise<boolean> => {
      lagging = await whatLags(this.#nodes.bootstrap);
      return lagging === undefined;
    };
    try {
      await eventually(nodeClock, "all replicas to be in sync", isWhole, {
        withinMs: WHOLE_MS_MAX,
      });
    } catch (thrown) {
      this.ledger.fail(invariants[10], lagging ?? String(thrown));
      throw thrown;
    }
  }

  async #start(id: number): Promise<void> {
    const startedMs = performance.now();
    await this.#nodes.start(id);
    if (this.#nodes.productOf(id) === "kafka") return;
    const tookMs = performance.now() - startedMs;
    this.#startsMs.push(tookMs);
    if (tookMs > READY_MS_MAX) this.ledger.fail(invariants[7], `${Math.round(tookMs)} ms`);
  }

  #checkAlive(): void {
    const { ledger } = this;
    for (const id of this.#nodes.ended) ledger.fail(invariants[8], `node ${id}`);
    for (const { name, running } of this.#clients) {
      if (!running.alive) ledger.fail(invariants[8], name);
    }
  }

  async #createTopic(name: string): Promise<void> {
    const kafka = await connect(this.#nodes.bootstrap);
    await kafka.admin.createTopic({
      name,
      partitions: PARTITIONS,
      replicationFactor: this.#nodes.replicationFactor,
      configs: { "segment.bytes": String(SEGMENT_BYTES) },
    });
    await kafka.close();
  }

  #gather(): void {
    for (const { name, facts } of this.#clients) {
      for (const fact of facts.next()) {
        this.ledger.take(name, fact);
        this.#reportingClients.add(name);
      }
    }
  }

  /** Reads everything: what was acknowledged before the reading began must be there. */
  async #audit(): Promise<LoggedRecord[]> {
    this.#gather();
    const records = await readTopic(this.#nodes.bootstrap, TOPIC, PARTITIONS);
    this.ledger.audit(records);
    return records;
  }

  /** Counts the active controller. Resolves with the number of records that committed transactions have copied. */
  async #look(): Promise<number> {
    await using kafka = await connect(this.#nodes.bootstrap);
    const { leaderId } = await kafka.admin.describeMetadataQuorum();
    this.#controllers[this.#nodes.productOf(leaderId)]++;
    return this.#options.transactions ? await committedBy(kafka, COPIERS) : 0;
  }

  #printRow(cycle: number, copied: number): void {
    this.#gather();
    const sorted = [...this.#startsMs].sort((a, b) => a - b);
    const median = sorted[Math.floor(sorted.length / 2)] ?? 0;
    const broken = this.ledger.failureCount;
    const { acknowledgedCount, consumedCount } = this.ledger;
    const counts = [cycle, acknowledgedCount, consumedCount, copied];
    console.log(rowOf(...counts, median, sorted.at(-1) ?? 0, broken));
  }

  /** Writers finish, readers catch up, and everything is compared. */
  async #end(): Promise<void> {
    const writers = this.#clients.filter(({ name }) => name.startsWith("writer"));
    await Promise.all(writers.map(({ running }) => running.stop("SIGTERM", DRAIN_MS_MAX)));
    const records = await readTopic(this.#nodes.bootstrap, TOPIC, PARTITIONS);
    await eventually(
      nodeClock,
      "the group to have read everything",
      () => {
        this.#gather();
        return this.ledger.unseen(records) === 0;
      },
      { withinMs: DRAIN_MS_MAX },
    ).catch(() => {
      const message = `${this.ledger.unseen(records)} of ${records.length} were not read`;
      this.ledger.fail("the group sees every record", message);
    });
    if (this.#options.transactions) await this.#auditCopies(records);
    await Promise.all(this.#clients.map(({ running }) => running.stop("SIGTERM", DRAIN_MS_MAX)));
    this.#gather();
    this.ledger.audit(records);
    this.ledger.auditCommits();
    console.log(`${records.length} records in the log; ${this.ledger.failedSends} sends failed`);
    const { kafka, moldau } = this.#controllers;
    if (kafka > 0) console.log(`active controller: Apache Kafka ${kafka}×, Moldau ${moldau}×`);
  }

  /** Waits until everything is copied, and compares the copy. */
  async #auditCopies(records: readonly LoggedRecord[]): Promise<void> {
    const copies = await eventually(
      nodeClock,
      "all records to be copied",
      async () => {
        const copied = await readTopic(this.#nodes.bootstrap, COPY, PARTITIONS);
        return copied.length >= records.length ? copied : undefined;
      },
      { withinMs: DRAIN_MS_MAX },
    ).catch(() => readTopic(this.#nodes.bootstrap, COPY, PARTITIONS));
    this.ledger.auditCopies(records, copies);
    console.log(`${copies.length} of ${records.length} records copied in transactions`);
  }
}

/** The number of records whose offsets a group has committed. */
async function committedBy(kafka: Kafka, group: string): Promise<number> {
  const offsets = await kafka.admin.groupOffsets(group);
  return offsets.reduce((sum, { offset }) => sum + offset, 0);
}

function rowOf(...cells: readonly (string | number)[]): string {
  return cells
    .map((cell) => (typeof cell === "number" ? String(Math.round(cell)) : cell).padStart(13))
    .join("");
}

const damage = Number(values.damage);
if (!Number.isInteger(damage) || damage < 0 || (damage > 0 && values.nodes !== "3")) {
  refuseUsage("--damage needs a number of rounds, and --nodes 3", "See test/chaos/README.md.");
}
const cycles = Number(values.cycles ?? (damage > 0 ? 0 : 20));
const crashShare = Number(values.crashes) / Math.max(1, cycles);
if (crashShare > 0 && (crashShare > 1 || Number(values.nodes) < 3)) {
  refuseUsage(
    "--crashes needs at least three nodes, and at least as many --cycles",
    "See test/chaos/README.md.",
  );
}
const scratch = mkdtempSync(join(tmpdir(), "moldau-chaos-"));
const counts = { nodes: Number(values.nodes), kafka: Number(values.kafka) };
const nodes = await Nodes.prepare(scratch, counts, damage > 0 ? SMALL_FILES : {});
const chaos = new Chaos(scratch, nodes, {
  seed: Number(values.seed),
  // Each round of damage reads all records.
  rate: values.rate ?? (damage > 0 ? "8" : "150"),
  pauses: values.pauses,
  transactions: values.transactions || damage > 0,
  crashShare,
  damage,
});
let problem: unknown;
try {
  await chaos.run(cycles, Number(values.minutes) * 60_000);
} catch (thrown) {
  problem = thrown;
} finally {
  await chaos.stop();
}
let failed = 0;
for (const [name, failures] of chaos.ledger.failures) {
  console.log(`${failures.length === 0 ? "ok    " : "FAILED"} ${name}`);
  if (failures.length > 0) failed++;
  for (const failure of failures.slice(0, 10)) console.log(`         ${failure}`);
}
if (problem !== undefined) {
  console.error(problem);
  failed++;
}
if (values.keep || failed > 0) console.log(`kept: ${scratch}`);
else rmSync(scratch, { recursive: true });
printResult(chaos.ledger.failures.size + (problem === undefined ? 0 : 1) - failed, failed);
process.exit();
