import { mock } from "node:test";
import { connect, type Kafka, type Worker, type WorkerOptions } from "../../../src/index.ts";
import { silentLogger } from "../../../src/common/logging/logger.ts";
import type { MachineLocks } from "../../../src/common/platform/machine-locks.ts";
import {
  SimNetwork,
  type SimProcessNetwork,
} from "../../../src/common/platform/simulated/network.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import type { TestBrokerOptions } from "../../../src/testing/index.ts";
import type { KitScene } from "../kit-scene.fixture.ts";
import { group, openShop, orders } from "./shop.fixture.ts";

type Work = (
  record: { readonly partition: number; readonly offset: number },
  call: { readonly signal: AbortSignal },
) => Promise<void>;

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

/** Client processes with workers, and what their calls have done. */
class Processes {
  readonly counts = { removals: 0, overlaps: 0, aborts: 0 };
  readonly done: string[] = [];
  readonly #scene: KitScene;
  readonly #hasUsers: boolean;
  readonly #networks: SimProcessNetwork[] = [];
  readonly #functions = new Map<ClientProcess["kafka"], Work>();
  readonly #running = new Set<{ readonly partition: number; readonly process: ClientProcess }>();

  constructor(scene: KitScene, hasUsers: boolean) {
    this.#scene = scene;
    this.#hasUsers = hasUsers;
  }

  async spawn(machine: string, given: ProcessOptions = {}): Promise<ClientProcess> {
    const { broker } = this.#scene;
    const { locks = (own) => own, username = "root" } = given;
    // The kit cannot kill a client, but the client's network can.
    const spy = mock.method(SimNetwork.prototype, "processOn").mock;
    const platform = broker.platform(machine);
    const network = spy.calls[0]!.result!;
    spy.restore();
    this.#networks.push(network);
    const info = (message: string): void => {
      if (message.includes("was removed from its group")) this.counts.removals++;
    };
    const kafka = await connect(broker.bootstrap, {
      platform: { ...platform, locks: locks(platform.locks!) },
      clientId: machine,
      logger: { ...silentLogger, info },
      ...(this.#hasUsers && { sasl: { mechanism: "PLAIN", username, password: "secret" } }),
    });
    return { kafka, network };
  }

  /** Each call takes `callMs`, and honours its signal. */
  work(process: ClientProcess, more: Partial<WorkerOptions> = {}, callMs = 0): Worker {
    const all = { group, ...more, batch: false, transactional: false } as const;
    // The workers of one client must have the same function.
    const work = this.#functions.get(process.kafka) ?? this.#functionOf(process, callMs);
    this.#functions.set(process.kafka, work);
    return process.kafka.worker(orders, all, work);
  }

  #functionOf(process: ClientProcess, callMs: number): Work {
    return async ({ partition, offset }, { signal }) => {
      const call = { partition, process };
      for (const other of this.#running)
        if (other.partition === partition && other.process.network.isAlive) this.counts.overlaps++;
      this.#running.add(call);
      await sleep(this.#scene.clock, callMs, signal);
      this.#running.delete(call);
      if (signal.aborted) this.counts.aborts++;
      signal.throwIfAborted();
      if (process.network.isAlive) this.done.push(`${partition}@${offset}`);
    };
  }

  killAll(): void {
    for (const network of this.#networks) network.kill();
  }
}

/** A shop with production's timers, whose clients are processes on named machines. */
export async function openMachines(options: TestBrokerOptions = {}) {
  const shop = await openShop("", { ...options, settings: { ...PRODUCTION, ...options.settings } });
  const { scene } = shop;
  const processes = new Processes(shop.scene, options.users !== undefined);
  const { counts, done } = processes;
  const [spawn, work] = [processes.spawn.bind(processes), processes.work.bind(processes)];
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
      processes.killAll();
      await shop[Symbol.asyncDispose]();
    },
  };
}
