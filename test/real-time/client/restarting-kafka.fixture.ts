import { join } from "node:path";
import { realTarget, uniqueName, type Target } from "../../client/target.fixture.ts";
import type { Broker } from "../../interop/broker.ts";
import { SMALL_HEAP, startKafkaForTest } from "../../interop/kafka.ts";
import { reservePort } from "../ports.fixture.ts";

const SETTINGS = {
  "group.initial.rebalance.delay.ms": "0",
  // After a kill, Apache Kafka waits until the session of its last process has expired.
  "broker.session.timeout.ms": "3000",
  "broker.heartbeat.interval.ms": "500",
};

/** A process of Apache Kafka. Its ports are chosen beforehand, because it has to come back at the same address. */
export class RestartingKafka implements AsyncDisposable {
  readonly target: Target;
  readonly #dataDir: string;
  readonly #port: number;
  readonly #controllerPort: number;
  #broker: Broker | undefined;

  private constructor(dataDir: string, port: number, controllerPort: number) {
    this.#dataDir = dataDir;
    this.#port = port;
    this.target = realTarget(`127.0.0.1:${port}`);
    this.#controllerPort = controllerPort;
  }

  static async at(folder: string): Promise<RestartingKafka> {
    const dataDir = join(folder, uniqueName("restarting"));
    return new RestartingKafka(dataDir, await reservePort(), await reservePort());
  }

  async start(): Promise<void> {
    this.#broker = await startKafkaForTest({
      dataDir: this.#dataDir,
      logPath: `${this.#dataDir}.log`,
      port: this.#port,
      controllerPort: this.#controllerPort,
      settings: SETTINGS,
      runtimeArgs: SMALL_HEAP,
    });
  }

  async stop(): Promise<void> {
    await this.#broker?.stop();
  }

  async kill(): Promise<void> {
    await this.#broker?.kill();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.target.close();
    if (this.#broker?.process.alive === true) await this.kill();
  }
}
