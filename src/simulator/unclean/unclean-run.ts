import { Kafka } from "../../client/kafka.ts";
import type { Logger } from "../../logging/logger.ts";
import type { SimWorld } from "../../platform/simulated/platform.ts";
import { Chronicle } from "../cluster/chronicle.ts";
import type { SeedPlan, UncleanPart } from "../knobs/seed-plan.ts";
import { REPLICA_IDS } from "../knobs/unclean-plan.ts";
import { playStory } from "../play-story.ts";
import { runLogger } from "../run-logger.ts";
import { STEPS, type RunOptions } from "../run-options.ts";
import { makeScene } from "../workloads/make-scene.ts";
import type { Scene } from "../workloads/scene.ts";
import { untilSettled, untilTransactionsAreComplete } from "../workloads/transactional-programs.ts";
import { ElectionNemesis } from "./election-nemesis.ts";
import { Reader, readerKinds } from "./reader.ts";
import type { StoredRecord } from "./replica-records.ts";
import { ReplicaSet, servedRecords } from "./replica-set.ts";
import { describeRecord, findDifference, WriteLedger } from "./write-ledger.ts";
import { Writers } from "./writers.ts";

const INTERNAL_TOPICS = ["__consumer_offsets", "__transaction_state"];
const END_MS_MAX = 60_000;
/** Every absence of a replica is longer than the time for which tombstones and markers stay. */
const COMPACTION = {
  "cleanup.policy": "compact",
  "min.cleanable.dirty.ratio": "0.01",
  "segment.ms": "700",
  "delete.retention.ms": "500",
};

/** The run of `--unclean`: clients work while replicas that lack acknowledged records are elected. */
export class UncleanRun {
  readonly scene: Scene;
  readonly #logger: Logger;
  readonly #events = new WriteLedger("events");
  readonly #trimmed: WriteLedger | undefined;
  readonly #table: WriteLedger | undefined;
  readonly #payments: WriteLedger | undefined;
  readonly #replicas: ReplicaSet;

  constructor(world: SimWorld, plan: SeedPlan, options: RunOptions) {
    this.#logger = runLogger(options, world.clock);
    this.scene = makeScene(world, plan, {
      stepsMax: options.steps ?? STEPS,
      logger: this.#logger,
      wallClockMaxMs: () => Infinity,
    });
    if (this.#has("deleted records")) this.#trimmed = new WriteLedger("trimmed");
    if (this.#has("compaction")) this.#table = new WriteLedger("table", { isCompacted: true });
    if (this.#has("transactions")) this.#payments = new WriteLedger("payments");
    this.#replicas = new ReplicaSet(
      this.scene,
      present(this.#events, this.#trimmed, this.#table, this.#payments),
      this.#has("lost records of coordinators") ? INTERNAL_TOPICS : [],
    );
  }

  play(): Promise<void> {
    return playStory(this.scene, () => this.#story());
  }

  #has(part: UncleanPart): boolean {
    return this.scene.plan.unclean?.includes(part) === true;
  }

  async #story(): Promise<void> {
    const { scene } = this;
    if (!(await scene.cluster.start())) return;
    new Chronicle(scene.cluster, scene.world).begin();
    const operator = await this.#connect("operator");
    await this.#createTopics(operator);
    const writers = new Writers(scene, await this.#connect("writers"));
    for (const ledger of present(this.#events, this.#trimmed, this.#table))
      writers.writeRecords(ledger);
    if (this.#payments !== undefined) {
      const ledgers = present(this.#payments, this.#table);
      writers.writeTransactions(ledgers, 2);
      if (this.#has("transaction version 1")) writers.writeTransactions(ledgers, 1);
    }
    const kafka = await this.#connect("readers");
    const readers = readerKinds.map((kind) => new Reader(scene, kafka, this.#events.topic, kind));

    await new ElectionNemesis(scene, operator, this.#replicas, this.#trimmed).run();

    writers.isFinishing = true;
    await this.#until("client-liveness", () => {
      const [name] = writers.running;
      return name === undefined ? undefined : `${name} does not succeed again`;
    });
    const auditor = await this.#connect("auditor");
    await this.#endTransactions(auditor);
    await this.#checkLogs(auditor);
    await this.#checkReaders(auditor, readers);
    scene.end();
  }

  #connect(name: string): Promise<Kafka> {
    const { world, cluster } = this.scene;
    return Kafka.connect({
      platform: world.host(name).start().platform,
      bootstrap: cluster.bootstrap,
      requestTimeoutMs: 2000,
      logger: this.#logger.child({ client: name }),
    });
  }

  async #createTopics({ admin }: Kafka): Promise<void> {
    const { ledgers, topics } = this.#replicas;
    const common = {
      "unclean.leader.election.enable": String(this.#has("automatic elections")),
      "internal.segment.bytes": String(this.scene.random("segments").pick([10_000, 1_000_000])),
    };
    const steadyId = this.scene.cluster.brokers.at(-1)!.address.id;
    const outcomes = await admin.createTopics([
      ...ledgers.map(({ topic, isCompacted }) => ({
        name: topic,
        assignments: [REPLICA_IDS],
        config: { ...common, ...(isCompacted && COMPACTION) },
      })),
      ...INTERNAL_TOPICS.map((name) => ({
        name,
        assignments: [topics.includes(name) ? REPLICA_IDS : [steadyId]],
        config: { ...common, "cleanup.policy": "compact" },
      })),
    ]);
    for (const { error } of outcomes)
      if (error !== undefined && error.code !== "TOPIC_ALREADY_EXISTS") throw error;
  }

  /** The operator aborts the transactions whose markers are lost, and whose producers have not returned. */
  async #endTransactions(kafka: Kafka): Promise<void> {
    const { scene } = this;
    await untilTransactionsAreComplete(scene, kafka);
    await this.#replicas.untilInSync();
    this.#replicas.check("ended-transactions", (ledger, log) => ledger.findHanging(log));
    for (const { topic } of this.#replicas.ledgers) {
      const place = { topic, partition: 0 };
      const [outcome] = await kafka.admin.describeProducers([place]);
      for (const { currentTransactionStartOffset: startOffset } of outcome?.value ?? []) {
        if (startOffset === null) continue;
        scene.world.trace.reached("hanging transactions");
        await kafka.admin.abortTransaction({ ...place, startOffset });
      }
    }
    await this.#until("ended-transactions", () => {
      const [open] = scene.cluster.openTransactions;
      return open && `a transaction stays open in ${open.partition} on node ${open.node}`;
    });
  }

  /** All replicas have what they must have, and a new consumer reads the same. */
  async #checkLogs(kafka: Kafka): Promise<void> {
    const replicas = this.#replicas;
    replicas.check("bounded-loss", (ledger, log) => ledger.findFlaw(log));
    const contents = new Map<WriteLedger, string[]>();
    for (const ledger of replicas.ledgers) {
      const consumer = kafka.consume(ledger.topic, { from: "earliest", until: "end" });
      const records: StoredRecord[] = [];
      for await (const { offset, key, value, headers } of consumer)
        records.push({
          id: Number(String(headers.get("id"))),
          offset,
          key: String(key),
          isTombstone: value === null,
          state: "visible",
        });
      contents.set(ledger, ledger.contentOf(records));
    }
    replicas.check("converged-replicas", (ledger, log) =>
      findDifference(ledger.contentOf(log), contents.get(ledger)!),
    );
  }

  async #checkReaders({ admin }: Kafka, readers: readonly Reader[]): Promise<void> {
    const log = servedRecords(this.#replicas.nodes[0]!, this.#events.topic).map(describeRecord);
    for (const reader of readers)
      await this.#until("noticed-truncation", () => reader.findDifference(log));
    await this.#until("group-progress", async () => {
      const offset = (await admin.groupOffsets("readers"))[0]?.offset;
      return offset === log.length ? undefined : `the group stays at ${offset} of ${log.length}`;
    });
  }

  #until(
    checker: string,
    whyNot: () => string | undefined | Promise<string | undefined>,
  ): Promise<void> {
    return untilSettled(this.scene, async () => whyNot(), checker, END_MS_MAX);
  }
}

function present(...ledgers: readonly (WriteLedger | undefined)[]): WriteLedger[] {
  return ledgers.filter((ledger) => ledger !== undefined);
}
