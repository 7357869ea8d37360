import type { ClientPlatform } from "../../src/libraries/client/cluster/cluster.ts";
import { connect, type ConnectOptions } from "../../src/libraries/client/connect.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import type { Clock } from "../../src/common/platform/clock.ts";
import { testBroker, type TestBroker } from "../../src/testing/test-broker.ts";
import { machinePlatform } from "../real-time/client/machine.fixture.ts";

/** How a {@link Target} is reached and ended. */
export interface TargetParts {
  readonly bootstrap: string;
  readonly broker?: TestBroker;
  readonly newPlatform: () => ClientPlatform;
  readonly close?: () => Promise<void>;
}

/** The cluster under test: the test kit on virtual time, or a real broker with the machine's clock and network. */
export class Target implements AsyncDisposable {
  /** `host:port` of its PLAINTEXT listener. Only a client with a {@link platform} of this target can reach it. */
  readonly bootstrap: string;
  /** The clock of the broker and its clients, for timestamps and for `eventually`. */
  readonly clock: Clock;
  /** The broker of the test kit; `undefined` if the target is a real broker. */
  readonly broker: TestBroker | undefined;
  readonly #parts: TargetParts;
  readonly #clients: Kafka[] = [];

  constructor(parts: TargetParts) {
    this.#parts = parts;
    this.bootstrap = parts.bootstrap;
    this.broker = parts.broker;
    this.clock = parts.newPlatform().clock;
  }

  /** Clock, network and random numbers for one more client. */
  platform(): ClientPlatform {
    return this.#parts.newPlatform();
  }

  /** Connects a client, which is closed with the target at the latest. */
  async connect(options: ConnectOptions = {}): Promise<Kafka> {
    const kafka = await connect(this.bootstrap, { platform: this.platform(), ...options });
    this.#clients.push(kafka);
    return kafka;
  }

  async close(): Promise<void> {
    // A failed test may have left records or a loop behind: without connections, its client does not wait for them.
    for (const { cluster } of this.#clients) cluster.close();
    await Promise.allSettled(this.#clients.splice(0).map((kafka) => kafka.close()));
    await this.#parts.close?.();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Address of an Apache Kafka broker that replaces Moldau (`npm run task -- interop client` sets it). */
export const kafkaBootstrap = process.env["MOLDAU_TEST_KAFKA"] ?? "";

/** Whether the tests run against Apache Kafka. */
export const onKafka = kafkaBootstrap !== "";

/** Delays the first retention check by a year: tests write old records and read them afterwards. */
export const keepsOldRecords = "log.initial.task.delay.ms=31536000000";

/** Settings of every Moldau under test: groups start without a delay and may have short timeouts. */
export const targetSettings: readonly string[] = [
  "group.initial.rebalance.delay.ms=0",
  "group.min.session.timeout.ms=1000",
  "group.consumer.min.session.timeout.ms=1000",
  "group.consumer.min.heartbeat.interval.ms=100",
  "group.consumer.assignment.interval.ms=0",
  "group.share.assignment.interval.ms=0",
  "group.share.min.record.lock.duration.ms=1000",
  keepsOldRecords,
];

/** Uses the Apache Kafka broker if one is configured, and the test kit otherwise. Settings are `name=value`. */
export async function startTarget(settings: readonly string[] = []): Promise<Target> {
  return onKafka ? realTarget(kafkaBootstrap) : await startVirtualTarget(settings);
}

/** A real broker that runs already, and outlives the target. */
export function realTarget(bootstrap: string): Target {
  return new Target({ bootstrap, newPlatform: () => machinePlatform });
}

/** Starts the broker of the test kit, on virtual time and with a fixed seed. */
export async function startVirtualTarget(settings: readonly string[] = []): Promise<Target> {
  const pairs = [...targetSettings, ...settings].map((one) => {
    const at = one.indexOf("=");
    return [one.slice(0, at), one.slice(at + 1)] as const;
  });
  const broker = await testBroker({
    clock: "virtual",
    seed: 1,
    logLevel: "warn",
    settings: Object.fromEntries(pairs),
  });
  return new Target({
    bootstrap: broker.bootstrap,
    broker,
    newPlatform: () => broker.platform(),
    close: () => broker.close(),
  });
}

let names = 0;
/** A unique name, since the broker may outlive the process of the tests. */
export function uniqueName(about: string): string {
  names++;
  return `${about}-${process.pid}-${names}`;
}
