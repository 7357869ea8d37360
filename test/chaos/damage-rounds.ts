import assert from "node:assert/strict";
import { dirname } from "node:path";
import { clusterFacts } from "../../src/tools/admin/health/cluster-facts.ts";
import { healthOf } from "../../src/tools/admin/health/cluster-health.ts";
import { KafkaError } from "../../src/libraries/client/errors/errors.ts";
import { connect } from "../../src/libraries/client/index.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { messageOf } from "../../src/common/core/errors.ts";
import { nodeClock } from "../../src/common/platform/node/clock.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { SegmentSuffix } from "../../src/server/storage/file-names.ts";
import { damageAnyFile, type Damage } from "./file-damage.ts";
import type { Ledger } from "./ledger.ts";
import type { Nodes } from "./nodes.ts";
import { damageReports, makeLeader, scrub } from "./operating.ts";
import { RoundData, TABLE } from "./round-data.ts";
import { assertWholeDisks } from "./stored-replicas.ts";

const MOMENTS = ["running", "stopped", "killed"] as const;
const GROW_EVERY = 10;
/** The time of a segment, as a share of the run so far. */
const SEGMENT_SHARE = 0.25;
const REPAIR_MS_MAX = 60_000;
/** A step that takes longer has stalled, as a consumer does at a range that is never repaired. */
const STEP_MS_MAX = 150_000;
const waiting = { withinMs: REPAIR_MS_MAX, everyMs: 200 };

export const damageInvariants = {
  whole: "a damaged node becomes whole and leads again",
  served: "it then serves every record, log start, timestamp, committed offset and ACL",
  stored: "every replica has them on its disk",
  reported: "a node reports its damaged segment",
  silent: "an undamaged node reports no damage",
} as const;

export interface DamageOptions {
  readonly nodes: Nodes;
  readonly ledger: Ledger;
  readonly seed: number;
  /** The topics of the load. They keep all their records. */
  readonly topics: readonly string[];
  /** Reads those topics, and notes their faults in the ledger. */
  readonly auditLoad: () => Promise<void>;
}

/** Damages one node at a time. The first broken invariant ends the run, so that the directories still show its cause. */
export class DamageRounds {
  readonly #options: DamageOptions;
  readonly #nodes: Nodes;
  readonly #targets: readonly number[];
  readonly #data = new RoundData();
  /** Nodes that were damaged since they started. Some files are only read at the next start. */
  readonly #damagedWhileRunning = new Set<number>();

  constructor(options: DamageOptions) {
    this.#options = options;
    this.#nodes = options.nodes;
    this.#targets = this.#nodes.ids.filter((id) => this.#nodes.productOf(id) === "moldau");
  }

  async prepare(): Promise<void> {
    await using kafka = await connect(this.#nodes.bootstrap);
    await this.#data.create(kafka, this.#nodes.replicationFactor);
    await this.#data.add(kafka);
    await this.#checkSilence(this.#targets);
  }

  async round(round: number): Promise<void> {
    const startedMs = performance.now();
    const nodes = this.#nodes;
    const random = new SimRandom(this.#options.seed, `damage ${round}`);
    const [id, moment] = [random.pick(this.#targets), random.pick(MOMENTS)];
    await this.#withClient((kafka) => this.#data.add(kafka));
    if (round % GROW_EVERY === 0) await this.#withClient((kafka) => this.#growSegments(kafka));
    if (moment === "stopped") await nodes.stop(id);
    if (moment === "killed") await nodes.kill(id);
    const damage = damageAnyFile(nodes.dataDirOf(id), random);
    console.log(`round ${round}: node ${id}, ${moment}: ${damage.path} ${damage.description}`);
    if (moment === "running") this.#damagedWhileRunning.add(id);
    else await this.#start(id);
    await this.#examine(id);
    const reports = damageReports(nodes.newOutput(id));
    await this.#check("reported", () => {
      const isNamed = reports.some((line) => line.includes(dirname(damage.path)));
      assert.ok(isNamed || !this.#mustBeReported(damage), `no warning names ${damage.path}`);
    });
    await this.#checkSilence(
      this.#targets.filter((other) => other !== id),
      id,
    );
    const seconds = ((performance.now() - startedMs) / 1000).toFixed(1);
    console.log(`  whole and checked after ${seconds} s; reports of damage: ${reports.length}`);
  }

  /** Lets each node find what only a start shows. After that, a kill without damage must raise no alarm. */
  async finish(): Promise<void> {
    for (const id of this.#targets) {
      if (this.#damagedWhileRunning.has(id)) {
        await this.#nodes.stop(id);
        await this.#start(id);
        await this.#examine(id);
        this.#nodes.newOutput(id);
      }
      await this.#nodes.kill(id);
      await this.#start(id);
      await this.#examine(id);
      await this.#checkSilence(this.#targets);
    }
  }

  /** Each round reads and scrubs all segments, so their number must grow more slowly than the run. */
  async #growSegments({ admin }: Kafka): Promise<void> {
    const configs = { "segment.ms": Math.round(performance.now() * SEGMENT_SHARE) };
    for (const name of this.#options.topics)
      await admin.alterConfigs({ type: "topic", name }, configs);
  }

  /** The newest two segments may not be synced yet, and other topics may remove a segment before it is read. */
  #mustBeReported({ path, newerFiles }: Damage): boolean {
    const isKept = this.#options.topics.includes(dirname(path).replace(/-\d+$/, ""));
    return isKept && path.endsWith(SegmentSuffix.log) && newerFiles >= 2;
  }

  async #start(id: number): Promise<void> {
    this.#damagedWhileRunning.delete(id);
    await this.#check("whole", () => this.#nodes.start(id));
  }

  /** The node serves clients before it is scrubbed, because the scrub would remove the damage that they could meet. */
  async #examine(id: number): Promise<void> {
    await using kafka = await connect(this.#nodes.bootstrap);
    await this.#check("whole", () => makeLeader(kafka, id));
    await this.#check("served", () => this.#auditAnswers());
    await this.#check("whole", () => scrub(this.#nodes.bootstrap, id));
    await this.#check("whole", () => untilHealthy(kafka));
    if (await this.#check("whole", () => makeLeader(kafka, id))) {
      await this.#check("served", () => this.#auditAnswers());
    }
    const dataDirs = this.#nodes.ids.map((one) => this.#nodes.dataDirOf(one));
    const expected = { dataDirs, compacted: [TABLE], names: this.#data.principals };
    await this.#check("stored", () => assertWholeDisks(kafka, expected));
  }

  async #auditAnswers(): Promise<void> {
    const verifyData = (): Promise<void> =>
      this.#withClient((kafka) => this.#data.verify(kafka, this.#nodes.ids));
    await Promise.all([
      this.#untilAnswered(this.#options.auditLoad),
      this.#untilAnswered(verifyData),
    ]);
  }

  /** A client may get errors until the repair ends, but never a wrong answer. */
  async #untilAnswered(audit: () => Promise<void>): Promise<void> {
    const endMs = performance.now() + REPAIR_MS_MAX;
    const codes = new Set<string>();
    for (;;) {
      try {
        return await audit();
      } catch (thrown) {
        if (!(thrown instanceof KafkaError) || performance.now() > endMs) throw thrown;
        if (!codes.has(thrown.code)) console.log(`  a client got ${thrown.code}`);
        codes.add(thrown.code);
        await sleep(nodeClock, waiting.everyMs);
      }
    }
  }

  /** A controller or a follower may say which broker has the damage. */
  #checkSilence(ids: readonly number[], damagedId?: number): Promise<void> {
    return this.#check("silent", () => {
      for (const id of ids) {
        const reports = damageReports(this.#nodes.newOutput(id));
        const report = reports.find(
          (line) => damagedId === undefined || !line.includes(`broker ${damagedId}`),
        );
        assert.ok(report === undefined, `node ${id}: ${report}`);
      }
    });
  }

  async #check<T>(name: keyof typeof damageInvariants, step: () => T | Promise<T>): Promise<T> {
    const { promise: stalled, reject } = Promise.withResolvers<never>();
    const timer = setTimeout(() => reject(new Error(`stalled for ${STEP_MS_MAX} ms`)), STEP_MS_MAX);
    try {
      return await Promise.race([step(), stalled]);
    } catch (thrown) {
      this.#options.ledger.fail(damageInvariants[name], messageOf(thrown));
      throw thrown;
    } finally {
      clearTimeout(timer);
    }
  }

  async #withClient(use: (kafka: Kafka) => Promise<void>): Promise<void> {
    await using kafka = await connect(this.#nodes.bootstrap);
    await use(kafka);
  }
}

/** Waits as `moldau cluster health --wait` does. */
async function untilHealthy({ cluster }: Kafka): Promise<void> {
  const problems = async (): Promise<unknown[]> =>
    healthOf(await clusterFacts(cluster), { needsAllVoters: true }).filter(
      ({ status }) => status === "failed",
    );
  const holds = ({ length }: unknown[]): boolean => length === 0;
  await eventually(nodeClock, "the cluster is healthy", problems, { ...waiting, holds });
}
