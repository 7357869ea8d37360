import { connect, type ConnectOptions } from "../../src/libraries/client/connect.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { testBroker, type TestBroker, type TestBrokerOptions } from "../../src/testing/index.ts";
import {
  eventually,
  type WaitClock,
} from "../../src/common/platform/simulated/eventually.fixture.ts";
import { configureShareGroup } from "./share-group.fixture.ts";

/** The numbers from 0 up to `count`, without it. */
export function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, index) => index);
}

/** Sorts numbers. */
export function sorted(values: readonly number[]): number[] {
  return values.toSorted((a, b) => a - b);
}

/** A test kit on virtual time. The kit does not know its clients, so their jobs take no real time. */
export class KitScene implements AsyncDisposable {
  readonly broker: TestBroker;
  readonly clock: WaitClock;
  readonly #clients: Kafka[] = [];

  private constructor(broker: TestBroker) {
    this.broker = broker;
    this.clock = broker.platform().clock;
  }

  static async open(options: TestBrokerOptions = {}): Promise<KitScene> {
    const settings = {
      "group.initial.rebalance.delay.ms": 0,
      "group.consumer.assignment.interval.ms": 0,
      "group.share.assignment.interval.ms": 0,
      "group.share.min.record.lock.duration.ms": 1_000,
      ...options.settings,
    };
    const fixed = { clock: "virtual", seed: 1, logLevel: "warn" } as const;
    return new KitScene(await testBroker({ ...fixed, ...options, settings }));
  }

  async connect(options: ConnectOptions = {}): Promise<Kafka> {
    const platform = this.broker.platform(options.clientId);
    const kafka = await connect(this.broker.bootstrap, { platform, ...options });
    this.#clients.push(kafka);
    return kafka;
  }

  /** Connects as a user whose password is `secret`. */
  logIn(username: string): Promise<Kafka> {
    const sasl = { mechanism: "SCRAM-SHA-256", username, password: "secret" } as const;
    return this.connect({ sasl, clientId: username });
  }

  /** Creates a topic with the jobs `0`, `1` …, and a share group of the same name that begins with the first. */
  async queue(
    kafka: Kafka,
    name: string,
    { jobs = 0, partitions = 1, configs = {} }: QueueOptions = {},
  ): Promise<void> {
    await kafka.admin.createTopic({ name, partitions });
    await configureShareGroup(kafka, name, configs);
    const records = numbers(jobs).map((job) => ({ value: `${job}`, partition: job % partitions }));
    await kafka.producer().sendAll(name, records);
  }

  pause(durationMs: number): Promise<void> {
    return sleep(this.clock, durationMs);
  }

  until<T>(what: string, ask: () => T | Promise<T>): Promise<NonNullable<T>> {
    return eventually(this.clock, what, ask, { withinMs: 3_600_000, everyMs: 250 });
  }

  /** The records that a share group has not acknowledged; `undefined` while that is unknown. */
  async lagOf(kafka: Kafka, group: string): Promise<number | undefined> {
    const [outcome] = await kafka.admin.groupLagOf([{ group, type: "Share" }]);
    const { lag, partitions = [] } = outcome?.value ?? {};
    return partitions.length > 0 ? (lag ?? undefined) : undefined;
  }

  /** Waits until a share group has acknowledged all records. */
  async untilDone(kafka: Kafka, group: string): Promise<void> {
    const isDone = async (): Promise<boolean> => (await this.lagOf(kafka, group)) === 0;
    await eventually(this.clock, `${group} is done`, isDone, { everyMs: 1_000 });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { cluster } of this.#clients) cluster.close();
    await Promise.allSettled(this.#clients.map((kafka) => kafka.close({ drainMs: 0 })));
    await this.broker.close();
  }
}

interface QueueOptions {
  readonly jobs?: number;
  readonly partitions?: number;
  readonly configs?: Readonly<Record<string, string | number>>;
}
