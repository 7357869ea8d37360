import { mock } from "node:test";
import { connect, type Kafka, type Worker, type WorkerOptions } from "../../../src/index.ts";
import { silentLogger } from "../../../src/logging/logger.ts";
import type { MachineLocks } from "../../../src/platform/machine-locks.ts";
import { SimNetwork, type SimProcessNetwork } from "../../../src/platform/simulated/network.ts";
import { sleep } from "../../../src/platform/waiting.ts";
import type { TestBrokerOptions } from "../../../src/testing/index.ts";
import { group, openShop, orders, untilAbort } from "./shop.fixture.ts";

export const SESSION_MS = 45_000;
const PRODUCTION = {
  "group.consumer.assignment.interval.ms": 1_000,
  "group.consumer.heartbeat.interval.ms": 5_000,
  "group.consumer.session.timeout.ms": SESSION_MS,
};

export interface ProcessOptions {
  /** Replaces the machine's locks. */
  readonly locks?: (own: MachineLocks) => MachineLocks | undefined;
  readonly username?: string;
}

export interface ClientProcess {
  readonly kafka: Kafka;
  readonly network: SimProcessNetwork;
}

/** A shop with production's timers, whose clients are processes on named machines. */
export async function openMachines(options: TestBrokerOptions = {}) {
  const shop = await openShop("", { ...options, settings: { ...PRODUCTION, ...options.settings } });
  const { scene, broker } = shop;
  const networks: SimProcessNetwork[] = [];
  const running = new Set<{ readonly partition: number; readonly process: ClientProcess }>();
  const counts = { removals: 0, overlaps: 0, aborts: 0 };
  const done: string[] = [];
  const info = (message: string): void => {
    if (/was removed from its group/.test(message)) counts.removals++;
  };

  async function spawn(machine: string, given: ProcessOptions = {}): Promise<ClientProcess> {
    const { locks = (own) => own, username = "root" } = given;
    // The kit cannot kill a client, but the client's network can.
    const spy = mock.method(SimNetwork.prototype, "processOn").mock;
    const platform = broker.platform(machine);
    const network = spy.calls[0]!.result!;
    spy.restore();
    networks.push(network);
    const kafka = await connect(broker.bootstrap, {
      platform: { ...platform, locks: locks(platform.locks!) },
      clientId: machine,
      logger: { ...silentLogger, info },
      ...(options.users && { sasl: { mechanism: "PLAIN", username, password: "secret" } }),
    });
    return { kafka, network };
  }

  /** Each call takes `callMs`, and honours its signal. */
  function work(process: ClientProcess, more: Partial<WorkerOptions> = {}, callMs = 0): Worker {
    const all = { group, ...more, batch: false, transactional: false } as const;
    return process.kafka.worker(orders, all, async ({ partition, offset }, { signal }) => {
      const call = { partition, process };
      for (const other of running)
        if (other.partition === partition && other.process.network.isAlive) counts.overlaps++;
      running.add(call);
      await Promise.race([sleep(scene.clock, callMs), untilAbort(signal)])
        .catch((thrown: unknown) => (counts.aborts++, Promise.reject(thrown)))
        .finally(() => running.delete(call));
      if (process.network.isAlive) done.push(`${partition}@${offset}`);
    });
  }

  return {
    ...shop,
    counts,
    done,
    spawn,
    work,
    /** Starts a process with a worker, and waits until the group has settled. */
    async settled(machine: string, more?: Partial<WorkerOptions>, given?: ProcessOptions) {
      const process = await spawn(machine, given);
      const worker = work(process, more);
      await shop.until(() => worker.status().ready);
      await scene.pause(4_000);
      return { ...process, worker };
    },
    /** Sends a record to each partition, and returns how long the workers take for them. */
    async pauseMs(): Promise<number> {
      const [beganMs, before] = [shop.nowMs(), new Set(done).size];
      await Promise.all([shop.fill("a", 0), shop.fill("b", 1)]);
      await shop.until(() => new Set(done).size === before + 2);
      return shop.nowMs() - beganMs;
    },
    members: async () => (await shop.kafka.admin.describeGroup(group)).members,
    async [Symbol.asyncDispose]() {
      for (const network of networks) network.kill();
      await shop[Symbol.asyncDispose]();
    },
  };
}
