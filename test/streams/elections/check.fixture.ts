/**
 * Elects a stale replica of one partition under a stream program. The rule: the results and the global table are those
 * of the records that remain, or the program stops and names the loss, and the remedy of its error works.
 */
import assert from "node:assert/strict";
import { valueOf } from "../../../src/libraries/client/calls/outcome.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import type { Running } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import { commandPlatform, moldauHere } from "../../cli/moldau.fixture.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { input, Scene } from "../runtime/scene.fixture.ts";
import {
  ascending,
  checkResults,
  declareProgram,
  keyOf,
  KEYS,
  merged,
  results,
  rows,
  type Result,
} from "./model.fixture.ts";

/** The error that may name a loss in each topic. A loss in the other topics must not stop the program. */
const ERRORS = {
  in: /^INPUT_LOST.* in-0/,
  "app-by-repartition": /^INPUT_LOST.* app-by-repartition-0/,
  "app-first-changelog": /^STATE_LOST.* a changelog of task/,
  "app-second-changelog": /^STATE_LOST.* a changelog of task/,
  merged: /^INPUT_LOST.* merged-0/,
  rows: undefined,
  out: undefined,
  "app-manifest": undefined,
};
export const SETTINGS = {
  "min.insync.replicas": 1,
  "transaction.state.log.min.isr": 1,
  "offsets.topic.num.partitions": 1,
  "transaction.state.log.num.partitions": 1,
};
/** A restore takes two minutes to give up on a short changelog. */
const WAIT = { withinMs: 200_000, everyMs: 1_000 };

export interface Election {
  readonly topic: keyof typeof ERRORS;
  readonly partitions: number;
  readonly instances: number;
  readonly standbys: number;
  /** The rounds of records that the elected replica lacks. */
  readonly lostRounds: number;
  /** Whether the elected replica has the records of one more transaction, but not its commit marker. */
  readonly losesMarker?: boolean;
  /** Whether an open transaction hides the lost records from their readers. */
  readonly isUnread: boolean;
  /** A restart just before the election, after which the instances have offsets but have read no record. */
  readonly restart: "none" | "plain" | "acceptOffsets";
  /** What happens to the instances during the election. */
  readonly fate: "running" | "cut off" | "closed" | "killed" | "wiped";
  /** The rounds that are written after the election, before the instances return. */
  readonly laterRounds: number;
  readonly remedy: "reset" | "acceptOffsets";
}

export function generateElection(seed: number): Election {
  const random = new SimRandom(seed, "election");
  const pick = <const V>(...values: V[]): V => values[random.below(values.length)]!;
  const topics = Object.keys(ERRORS) as Election["topic"][];
  const election: Election = {
    topic: topics[seed % topics.length]!,
    partitions: pick(1, 2),
    instances: pick(1, 2),
    standbys: pick(0, 1),
    lostRounds: pick(0, 1, 1, 1, 2, 5),
    isUnread: pick(false, false, true),
    restart: pick("none", "none", "plain", "acceptOffsets"),
    fate: pick("running", "cut off", "closed", "killed", "wiped"),
    laterRounds: pick(0, 1, 3),
    remedy: pick("reset", "acceptOffsets"),
  };
  // No task reads these topics.
  if (["out", "app-manifest"].includes(election.topic)) return { ...election, isUnread: false };
  const losesMarker = election.topic.startsWith("app-");
  return losesMarker && pick(false, true) ? { ...election, losesMarker, lostRounds: 0 } : election;
}

export async function checkElection(election: Election, seed = 1): Promise<void> {
  await using scene = await Scene.open(election.partitions, {
    seed,
    brokers: 3,
    settings: SETTINGS,
  });
  await new Trial(scene, election).run().catch((cause: unknown) => {
    throw new Error(`${JSON.stringify(election)}: ${[...new Set(scene.warnings)].join("; ")}`, {
      cause,
    });
  });
}

/** Elects a leader of partition 0, which has two replicas. */
export async function elect(
  scene: Scene,
  topic: string,
  { leader, inSync }: { leader: number; inSync: number },
): Promise<void> {
  const { admin } = scene.kafka;
  await scene.until(`broker ${leader} leads`, async () => {
    for (const type of ["preferred", "unclean"] as const)
      await admin.electLeaders(type, [{ topic, partition: 0 }]);
    const [found] = (await admin.describeTopic(topic)).partitions;
    return found?.leader === leader && found.replicas.length === 2 && found.isr.length === inSync;
  });
}

async function valuesOf<V>(records: AsyncIterable<{ readonly value: V }>): Promise<V[]> {
  const values = [];
  for await (const { value } of records) values.push(value);
  return values;
}

/** One run of an instance. */
interface Run {
  readonly name: string;
  running?: Running;
  failure?: unknown;
}

class Trial {
  readonly #scene: Scene;
  readonly #election: Election;
  readonly #program = declareProgram();
  readonly #folders: readonly MemoryFolder[];
  #runs: Run[] = [];
  #nextId = 0;
  #firstId = 0;
  #resultsBeforeReset = 0;
  /** The results that the sink has lost. Consumers may have read them, so the program must not write them again. */
  #lostResults: { readonly at: number; readonly values: readonly Result[] } = { at: 0, values: [] };

  constructor(scene: Scene, election: Election) {
    this.#scene = scene;
    this.#election = election;
    this.#folders = numbers(election.instances).map((index) => new MemoryFolder(`folder-${index}`));
  }

  async run(): Promise<void> {
    const { admin } = this.#scene.kafka;
    const { topic, partitions, isUnread, lostRounds } = this.#election;
    for (const { name } of [rows, merged]) await admin.createTopic({ name, partitions });
    this.#start();
    await this.#feed();
    await this.#expectResults("at first");
    await admin.alterPartitionReassignments([{ topic, partition: 0, replicas: [2, 3] }]);
    await elect(this.#scene, topic, { leader: 2, inSync: 2 });
    await this.#loseRecords();
    await this.#outcome("after the election");
    // A whole round would write all rows again that a changelog has lost with its marker.
    await this.#feed(this.#election.losesMarker ? 0.5 : 1);
    let failure = await this.#outcome("after the election and new records");
    if (failure === undefined && this.#election.losesMarker) {
      // A task that has not written since then has all its rows, and must notice the loss at its next start.
      await this.#stop("wiped");
      this.#start();
      await this.#feed();
      failure = await this.#outcome("after the election, with empty folders");
    }
    if (failure !== undefined) await this.#repair(failure);
    else
      assert.ok(topic !== "merged" || isUnread || lostRounds === 0, "a table has kept lost rows");
    // A folder may hide the faults of a changelog.
    await this.#stop("wiped");
    this.#start();
    await this.#feed();
    await this.#expectResults("with empty folders");
  }

  async #loseRecords(): Promise<void> {
    const { faults, kafka, kit } = this.#scene;
    const { topic, lostRounds, losesMarker, isUnread, restart, fate, laterRounds } = this.#election;
    // An open transaction in a changelog would keep a restarted task from writing the one that loses its marker.
    const isChangelog = topic.endsWith("-changelog");
    if (!losesMarker) await faults.stop({ broker: 3 });
    else if (isChangelog) await this.#stopFollowerBeforeMarker();
    const open = isUnread ? await kafka.transactionalProducer("other").begin() : undefined;
    await open?.send(topic, { key: "other", value: "0", partition: 0 });
    if (losesMarker && !isChangelog) await this.#stopFollowerBeforeMarker();
    const replicatedResults = (await this.#results()).length;
    for (let round = 0; round < lostRounds; round++) {
      await this.#feed();
      if (!isUnread) await this.#expectResults("in a round that will be lost");
    }
    const work = (): Promise<void> =>
      isUnread ? kit.pause(3_000) : this.#expectResults("before the election");
    await work();
    if (restart !== "none") {
      await this.#stop("closed");
      this.#start(restart === "acceptOffsets");
      await work();
    }
    // That option is meant for one start.
    if (restart === "acceptOffsets") {
      await this.#stop("closed");
      this.#start();
      await work();
    }
    if (fate === "cut off") for (const { name } of this.#runs) faults.cut({ client: name });
    else if (fate !== "running") await this.#stop(fate);
    if (topic === "out")
      this.#lostResults = {
        at: replicatedResults,
        values: (await this.#results()).slice(replicatedResults),
      };
    await faults.stop({ broker: 2 });
    await faults.start({ broker: 3 });
    await elect(this.#scene, topic, { leader: 3, inSync: 1 });
    await faults.start({ broker: 2 });
    await open?.abort();
    await this.#feed(laterRounds);
    faults.heal();
    if (this.#runs.length === 0) this.#start();
    if (losesMarker) await this.#abortHanging();
  }

  /** Slows the instances down, to catch a transaction between its records and its commit. */
  async #stopFollowerBeforeMarker(): Promise<void> {
    const { faults, kit } = this.#scene;
    const others = (await this.#openTransactions()).length;
    for (const { name } of this.#runs) faults.delay({ client: name, ms: 100 });
    await this.#feed();
    const isWritten = async (): Promise<boolean> =>
      (await this.#openTransactions()).length > others;
    await eventually(kit.clock, "a transaction has written", isWritten, {
      withinMs: 20_000,
      everyMs: 100,
    });
    faults.answer("EndTxn", "CONCURRENT_TRANSACTIONS", { times: Infinity });
    await kit.pause(100);
    await faults.stop({ broker: 3 });
    faults.heal();
  }

  /** Does what the manual tells an operator about a transaction without a marker. */
  async #abortHanging(): Promise<void> {
    const { kafka, kit } = this.#scene;
    const { topic } = this.#election;
    const before = await this.#openTransactions();
    await kit.pause(20_000);
    for (const startOffset of await this.#openTransactions())
      if (before.includes(startOffset))
        await kafka.admin.abortTransaction({ topic, partition: 0, startOffset });
  }

  /** Returns their first offsets. */
  async #openTransactions(): Promise<number[]> {
    const { topic } = this.#election;
    const [found] = await this.#scene.kafka.admin.describeProducers([{ topic, partition: 0 }]);
    return valueOf(found!).flatMap((producer) => producer.currentTransactionStartOffset ?? []);
  }

  async #repair(failure: unknown): Promise<void> {
    const { topic, lostRounds, losesMarker = false, remedy } = this.#election;
    const error = ERRORS[topic];
    if (
      !(failure instanceof MoldauError) ||
      error === undefined ||
      (lostRounds === 0 && !losesMarker)
    )
      throw failure;
    assert.match(`${failure.code} ${failure.message}`, error);
    await this.#stop("closed");
    if (remedy === "reset") await this.#reset(failure.remedy ?? "");
    else {
      assert.match(failure.remedy ?? "", /start once with acceptOffsets: true/);
      if (failure.remedy?.includes("delete the state folders") === true) await this.#stop("wiped");
      // Other instances accept the loss of a changelog, so that old folders return after it has grown again.
      this.#start(
        true,
        failure.code === "STATE_LOST" ? [new MemoryFolder("other")] : this.#folders,
      );
      this.#firstId = this.#nextId;
      await this.#expectResults("with acceptOffsets");
      await this.#scene.untilRead();
      await this.#feed();
      await this.#expectResults("with acceptOffsets and new records");
      await this.#stop("closed");
    }
    this.#start();
    await this.#feed();
    await this.#expectResults("after the remedy");
  }

  async #reset(remedy: string): Promise<void> {
    const { broker } = this.#scene.kit;
    const line = /moldau (streams reset [\w -]+)/.exec(remedy)?.[1];
    assert.ok(line !== undefined, remedy);
    await this.#scene.until("the killed instances have left the group", async () => {
      const { members } = await this.#scene.kafka.admin.describeGroup("app");
      return members.length === 0;
    });
    const { code, stderr } = await moldauHere([...line.split(" "), "--yes"], {
      platform: commandPlatform(broker.platform()),
      env: { MOLDAU_BOOTSTRAP: broker.bootstrap, XDG_CONFIG_HOME: "/nonexistent" },
    });
    assert.equal(code, 0, stderr);
    this.#resultsBeforeReset = (await this.#results()).length;
  }

  /** A round changes each key of both stages. */
  async #feed(rounds = 1): Promise<void> {
    const producer = this.#scene.kafka.producer();
    const ids = numbers(rounds * KEYS[0]).map(() => this.#nextId++);
    await producer.sendAll(
      rows,
      ids.map((id) => ({ key: String(id), value: id })),
    );
    for (const topic of [merged, input])
      await producer.sendAll(
        topic,
        ids.map((id) => ({ key: keyOf(id, 0), value: id })),
      );
  }

  #start(acceptOffsets = false, folders = this.#folders): void {
    const { standbys } = this.#election;
    this.#runs = folders.map((folder, index) => {
      const run: Run = { name: `instance-${index}` };
      this.#scene
        .start(run.name, this.#program.app, { folder: folder.open(), standbys, acceptOffsets })
        .then((running) => (run.running = running).ended)
        .catch((thrown: unknown) => (run.failure = thrown));
      return run;
    });
  }

  async #stop(fate: "closed" | "killed" | "wiped"): Promise<void> {
    const scene = this.#scene;
    const names = this.#runs.splice(0).map(({ name }) => name);
    if (fate === "closed") await Promise.all(names.map((name) => scene.clients.get(name)!.close()));
    for (const folder of this.#folders) folder[fate === "wiped" ? "wipe" : "crash"]();
    await Promise.all(names.map((name) => scene.kill(name)));
  }

  async #expectResults(when: string): Promise<void> {
    const cause = await this.#outcome(when);
    if (cause !== undefined) throw new Error(`the program has stopped ${when}`, { cause });
  }

  /** Waits for the results of the model, or returns the error that has stopped an instance. */
  async #outcome(when: string): Promise<unknown> {
    const failure = (): unknown => this.#runs.find((run) => run.failure !== undefined)?.failure;
    const expected = {
      ids: await this.#values(input),
      rows: await this.#values(rows),
      firstId: this.#firstId,
    };
    const isDecided = async (): Promise<boolean> => {
      if (failure() !== undefined) return true;
      assert.ok(
        this.#runs.every(({ running }) => running),
        "an instance has not started",
      );
      checkResults((await this.#results()).slice(this.#resultsBeforeReset), expected);
      for (const { running } of this.#runs) {
        const found = await valuesOf(running!.all(this.#program.table)).catch((thrown: unknown) =>
          assert.fail(String(thrown)),
        );
        assert.deepEqual(ascending(found), ascending(expected.rows));
      }
      return true;
    };
    await eventually(this.#scene.kit.clock, `the results are right ${when}`, isDecided, WAIT);
    return failure();
  }

  async #values(topic: typeof input): Promise<number[]> {
    await using consumer = this.#scene.kafka.consume(topic, { until: "end" });
    return await valuesOf(consumer);
  }

  async #results(): Promise<Result[]> {
    await using consumer = this.#scene.kafka.consume(results, { until: "end" });
    const { at, values } = this.#lostResults;
    return (await valuesOf(consumer)).toSpliced(at, 0, ...values);
  }
}
