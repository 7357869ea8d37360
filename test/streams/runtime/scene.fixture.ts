import assert from "node:assert/strict";
import {
  json,
  topic,
  type ConnectOptions,
  type Kafka,
} from "../../../src/libraries/client/index.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { planOf } from "../../../src/libraries/streams/app.ts";
import { prepareProgram } from "../../../src/libraries/streams/manifest/prepare.ts";
import {
  streams,
  type App,
  type Running,
  type StartOptions,
} from "../../../src/libraries/streams/index.ts";
import type { TestBrokerOptions } from "../../../src/testing/index.ts";
import { KitScene, numbers } from "../../client/kit-scene.fixture.ts";

export const numbersIn = (name: string) => topic(name, { key: "string", value: json<number>() });
export const rowsIn = (name: string) =>
  topic(name, { key: "string", value: json<number>(), tombstones: true });
export const input = numbersIn("in");
export const output = numbersIn("out");
const KEYS = 6;

/** Settings of a broker that compacts soon after {@link Scene.compact}. */
export const CLEANING = { "log.initial.task.delay.ms": 0, "log.cleaner.backoff.ms": 1_000 };

/** Counts the records of each key, and writes every count. */
export function counting(): App {
  const app = streams("app");
  app
    .stream(input)
    .process("counts", {
      state: json<number>(),
      emits: json<number>(),
      onRecord(_value, cell) {
        const count = (cell.get() ?? 0) + 1;
        cell.set(count);
        cell.emit(count);
      },
    })
    .to(output);
  return app;
}

/** Records a program as a build did that read all sources directly. */
export async function deployWithoutMoves(kafka: Kafka, app: App): Promise<void> {
  await prepareProgram(kafka, { ...planOf(app), keyGroups: [] });
}

export function rolesOf(running: Running): string[] {
  return running
    .status()
    .tasks.map(({ role }) => role)
    .sort();
}

/** A test kit with the topics `in` and `out`, and instances that each have a client with their name. */
export class Scene implements AsyncDisposable {
  readonly kit: KitScene;
  readonly kafka: Kafka;
  readonly clients = new Map<string, Kafka>();
  readonly warnings: string[] = [];
  #rounds = 0;

  private constructor(kit: KitScene, kafka: Kafka) {
    this.kit = kit;
    this.kafka = kafka;
  }

  static async open(partitions: number, options: TestBrokerOptions = {}): Promise<Scene> {
    const settings = {
      "group.min.session.timeout.ms": 1_000,
      "log.initial.task.delay.ms": 2 ** 31,
      "log.retention.ms": -1,
      ...options.settings,
    };
    const kit = await KitScene.open({ ...options, settings });
    const kafka = await (options.users === undefined ? kit.connect() : kit.logIn("admin"));
    await kafka.admin.createTopic({ name: input.name, partitions });
    await kafka.admin.createTopic({ name: output.name, partitions: 1 });
    return new Scene(kit, kafka);
  }

  get faults() {
    return this.kit.broker.faults;
  }

  async start(
    name: string,
    app: App,
    options: StartOptions = {},
    client: ConnectOptions = {},
  ): Promise<Running> {
    const ignore = (): void => undefined;
    const logger = {
      error: ignore,
      warn: (message: string) => void this.warnings.push(message),
      info: ignore,
      debug: ignore,
    };
    const kafka = await this.kit.connect({
      clientId: name,
      logger,
      requestTimeoutMs: 5_000,
      ...client,
    });
    this.clients.set(name, kafka);
    return app.start(kafka, { sessionTimeoutMs: 4_000, transactionTimeoutMs: 4_000, ...options });
  }

  /** The instance sends nothing more, as after `kill -9`. */
  async kill(name: string): Promise<void> {
    this.clients.get(name)!.cluster.close();
    await this.clients.get(name)!.close();
  }

  /** Lets the cleaner remove replaced records at once. Running instances keep the retention that they know. */
  async compact(name: string, tombstoneMs = 0): Promise<void> {
    await this.kafka.admin.alterConfigs(
      { type: "topic", name },
      {
        "cleanup.policy": "compact",
        "segment.ms": 1,
        "max.compaction.lag.ms": 1,
        "min.cleanable.dirty.ratio": 0,
        "delete.retention.ms": tombstoneMs,
      },
    );
  }

  /** Writes one more record for each key. */
  async feed(): Promise<void> {
    this.#rounds++;
    await this.kafka.producer().sendAll(
      input,
      numbers(KEYS).map((key) => ({ key: `k${key}`, value: 1 })),
    );
  }

  until<T>(what: string, ask: () => T | Promise<T>): Promise<NonNullable<T>> {
    return eventually(this.kit.clock, what, ask, { everyMs: 500 });
  }

  async results(): Promise<{ key: string | null; value: number }[]> {
    const results = [];
    await using consumer = this.kafka.consume(output, { until: "end" });
    for await (const { key, value } of consumer) results.push({ key, value });
    return results;
  }

  async untilRead(): Promise<void> {
    await this.until("the group has no lag", async () => {
      const [outcome] = await this.kafka.admin.groupLagOf(["app"], { withMembers: false });
      const partitions = outcome?.value?.partitions ?? [];
      return partitions.length > 0 && partitions.every(({ lag }) => lag === 0);
    });
  }

  /** Waits until {@link counting} has written each count of each key once. */
  async untilCounted(): Promise<void> {
    await this.untilRead();
    await this.until("all records are counted once", async () => {
      const results = await this.results();
      for (const index of numbers(KEYS)) {
        const counts = results
          .filter(({ key }) => key === `k${index}`)
          .map(({ value }) => value - 1);
        assert.deepEqual(counts, numbers(this.#rounds));
      }
      return true;
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.kit[Symbol.asyncDispose]();
  }
}
