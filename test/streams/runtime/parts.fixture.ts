import { after } from "node:test";
import { topic, type Kafka } from "../../../src/libraries/client/index.ts";
import type { Clock } from "../../../src/common/platform/clock.ts";
import { planOf, streams } from "../../../src/libraries/streams/app.ts";
import type {
  Sources,
  StartOptions,
  StreamsOptions,
} from "../../../src/libraries/streams/index.ts";
import type { RuntimeContext } from "../../../src/libraries/streams/runtime/context.ts";
import { startOptions } from "../../../src/libraries/streams/runtime/options.ts";
import { Pace } from "../../../src/libraries/streams/runtime/pace/pace.ts";
import { StuckTasks } from "../../../src/libraries/streams/runtime/pace/stuck-tasks.ts";
import { prepareProgram } from "../../../src/libraries/streams/manifest/prepare.ts";
import { Layout } from "../../../src/libraries/streams/runtime/layout.ts";
import { NewLookups } from "../../../src/libraries/streams/runtime/offsets/new-lookups.ts";
import { OffsetCopies } from "../../../src/libraries/streams/runtime/offsets/offset-copies.ts";
import { startOffsets } from "../../../src/libraries/streams/runtime/offsets/start-offsets.ts";
import { Reader } from "../../../src/libraries/streams/runtime/reading/reader.ts";
import type { Plan } from "../../../src/libraries/streams/topology/plan.ts";
import type { TestBrokerOptions } from "../../../src/testing/index.ts";
import { KitScene } from "../../client/kit-scene.fixture.ts";

export const textTopic = (name: string) =>
  topic(name, { key: "string", value: "string", tombstones: true });
export type Build = (app: Sources, source: ReturnType<typeof textTopic>) => unknown;
export const counts: Build = (app, source) => app.stream(source).count("n");

/** One broker for all tests of a file. */
export async function sharedKit(options: TestBrokerOptions = {}): Promise<KitScene> {
  const kit = await KitScene.open({
    ...options,
    settings: { "log.initial.task.delay.ms": 2 ** 31, "log.retention.ms": -1 },
  });
  after(() => kit[Symbol.asyncDispose]());
  return kit;
}

/** A program's name, its source `NAME.in`, and a client whose warnings and clock the test has. */
export class Parts implements AsyncDisposable {
  readonly name: string;
  readonly source: ReturnType<typeof textTopic>;
  kafka!: Kafka;
  /** How far the wall clock of the client is ahead. */
  aheadMs = 0;
  readonly #warnings: string[] = [];
  readonly #stop = new AbortController();

  private constructor(name: string) {
    this.name = name;
    this.source = textTopic(`${name}.in`);
  }

  static async open(kit: KitScene, name: string, partitions = 1): Promise<Parts> {
    const parts = new Parts(name);
    const platform = kit.broker.platform(name);
    const clock: Clock = {
      nowMs: () => platform.clock.nowMs() + parts.aheadMs,
      monotonicMs: () => platform.clock.monotonicMs(),
      setTimer: platform.clock.setTimer.bind(platform.clock),
      defer: platform.clock.defer.bind(platform.clock),
    };
    const warn = (message: string, fields?: object): void =>
      void parts.#warnings.push(`${message} ${JSON.stringify(fields ?? {})}`);
    const logger = { error: warn, warn, info() {}, debug() {} };
    parts.kafka = await kit.connect({ clientId: name, logger, platform: { ...platform, clock } });
    await parts.kafka.admin.createTopic({ name: parts.source.name, partitions });
    return parts;
  }

  plan(build: Build = counts, options: StreamsOptions = {}): Plan {
    const app = streams(this.name, options);
    build(app, this.source);
    return planOf(app);
  }

  context(plan = this.plan(), options: StartOptions = {}): RuntimeContext {
    const { cluster } = this.kafka;
    const settings = startOptions.read(options);
    return {
      cluster,
      plan,
      settings,
      pace: new Pace(cluster.platform.clock, settings.transactionTimeoutMs),
      stuckTasks: new StuckTasks(settings),
      newLookups: new NewLookups({ cluster, plan, stopped: this.#stop.signal }),
      stopped: this.#stop.signal,
      wake() {},
      fail(thrown) {
        throw thrown;
      },
    };
  }

  /** Writes a record for each key. Its value is the key. */
  async write(keys: readonly string[], name = this.source.name, partition = 0): Promise<void> {
    const records = keys.map((key) => ({ key, value: key, partition }));
    await this.kafka.producer().sendAll(name, records);
  }

  /** Sets an offset of partition 0, as an operator would. */
  async setOffset(offset: number, name = this.source.name): Promise<void> {
    await this.kafka.admin.alterGroupOffsets(this.name, [{ topic: name, partition: 0, offset }]);
  }

  async deleteBefore(before: number, name = this.source.name): Promise<void> {
    await this.kafka.admin.deleteRecords([{ topic: name, partition: 0, before }]);
  }

  /** The warnings and errors since the last call, one in each line. */
  takeWarnings(): string {
    return this.#warnings.splice(0).join("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.kafka.close();
  }
}

/** The parts of an instance that counts its source, without the processing loop. */
export async function prepareInstance(kit: KitScene, name: string, partitions = 1) {
  const parts = await Parts.open(kit, name, partitions);
  const context = parts.context();
  const program = await prepareProgram(parts.kafka, context.plan);
  const layout = new Layout(context.plan, program);
  const copies = new OffsetCopies(context);
  const reader = new Reader(context, layout.partitions);
  return {
    parts,
    context,
    program,
    copies,
    reader,
    spec: layout.tasks[0]!,
    starts: (acceptOffsets = false) =>
      startOffsets(
        parts.context(context.plan, { acceptOffsets }),
        copies,
        { ...layout.tasks[0]!, inputs: layout.partitions },
        context.stopped,
      ),
    async [Symbol.asyncDispose](): Promise<void> {
      await Promise.all([copies.close(), reader.close()]);
      await parts[Symbol.asyncDispose]();
    },
  };
}
