import assert from "node:assert/strict";
import { join } from "node:path";
import { nodeClock } from "../../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../../src/common/platform/simulated/eventually.fixture.ts";
import type { Broker, Product } from "../../../interop/broker.ts";
import { kcat, must } from "../../../interop/cache.ts";
import { SMALL_HEAP, startKafkaForTest } from "../../../interop/kafka.ts";
import { startMoldau } from "../../../interop/moldau.ts";
import { run } from "../../../interop/processes.ts";
import { reservePorts } from "../../ports.fixture.ts";
import { StallingProxy } from "../../postgres/stalling-proxy.fixture.ts";

export const PARTITIONS = 2;

/** A line of `kcat -J`. */
export interface TopicRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly payload: string | null;
  /** Names and values in turn. */
  readonly headers?: readonly string[];
}

const SETTINGS = {
  "offsets.topic.num.partitions": "1",
  "transaction.state.log.num.partitions": "1",
  // After a kill, Apache Kafka waits until the session of its last process has expired.
  "broker.session.timeout.ms": "3000",
  "broker.heartbeat.interval.ms": "500",
};

type Ports = Readonly<Record<"direct" | "proxied" | "controller", number>>;

/** One node. The capture reaches it through a proxy, and kcat directly. */
export class RestartingBroker implements AsyncDisposable {
  readonly #product: Product;
  readonly #dataDir: string;
  #ports!: Ports;
  #broker: Broker | undefined;
  proxy!: StallingProxy;

  constructor(folder: string, product: Product) {
    this.#product = product;
    this.#dataDir = join(folder, "broker");
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.#ports.direct}`;
  }

  async open(): Promise<void> {
    this.#ports = await reservePorts(["direct", "proxied", "controller"]);
    this.proxy = await StallingProxy.open(this.#ports.proxied);
    await this.start();
  }

  async start(): Promise<void> {
    const { direct, proxied, controller } = this.#ports;
    const listeners = (port: number): string =>
      `PLAINTEXT://127.0.0.1:${direct},PROXIED://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controller}`;
    const options = {
      dataDir: this.#dataDir,
      logPath: `${this.#dataDir}.log`,
      port: direct,
      controllerPort: controller,
      settings: {
        ...SETTINGS,
        listeners: listeners(proxied),
        "advertised.listeners": listeners(this.proxy.port),
        "listener.security.protocol.map":
          "PLAINTEXT:PLAINTEXT,PROXIED:PLAINTEXT,CONTROLLER:PLAINTEXT",
      },
    };
    this.#broker = await (this.#product === "moldau"
      ? startMoldau(options)
      : startKafkaForTest({ ...options, runtimeArgs: SMALL_HEAP }));
  }

  async kill(): Promise<void> {
    await this.#broker?.kill();
  }

  /** Copies the files during a crash, as a snapshot of the disk does. The result puts them back. */
  async snapshot(): Promise<() => Promise<void>> {
    const whileDown = async (script: string): Promise<void> => {
      await this.kill();
      await must("sh", ["-c", script, this.#dataDir], {});
      await this.start();
    };
    await whileDown('cp -a "$0" "$0.snapshot"');
    return () => whileDown('rm -r "$0" && mv "$0.snapshot" "$0"');
  }

  /** A commit returns before its markers are written. This waits until a reader sees all that has been committed by now. */
  async untilStable(topics: readonly string[]): Promise<void> {
    const ask = (isolation: string): Promise<number[]> => this.#ends(topics, isolation);
    const written = await eventually(nodeClock, "the topics have ends", () =>
      ask("read_uncommitted"),
    );
    await eventually(nodeClock, "the open transactions have ended", () => ask("read_committed"), {
      holds: (stable) => stable.every((end, at) => end >= written[at]!),
    });
  }

  /** The sum of a topic's last stable offsets. */
  async stableOffsets(topic: string): Promise<number> {
    return (await this.#ends([topic], "read_committed")).reduce((sum, end) => sum + end);
  }

  async read(topic: string): Promise<TopicRecord[]> {
    const lines = await this.#kcat("read_committed", [
      "-CJeq",
      "-X",
      "fetch.wait.max.ms=10",
      "-t",
      topic,
    ]);
    return lines.map((line) => JSON.parse(line) as TopicRecord);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.proxy?.[Symbol.asyncDispose]();
  }

  async #ends(topics: readonly string[], isolation: string): Promise<number[]> {
    const partitions = topics.flatMap((topic) =>
      Array.from({ length: PARTITIONS }, (_, partition) => `-t${topic}:${partition}:-1`),
    );
    const lines = await this.#kcat(isolation, ["-Q", ...partitions]);
    const ends = lines.sort().map((line) => Number(/ offset (\d+)$/.exec(line)?.[1]));
    assert.equal(ends.filter(Number.isInteger).length, partitions.length, lines.join("\n"));
    return ends;
  }

  async #kcat(isolation: string, args: readonly string[]): Promise<string[]> {
    const all = ["-b", this.bootstrap, "-X", `isolation.level=${isolation}`, ...args];
    const { code, stdout, stderr } = await run(kcat(), all);
    assert.equal(code, 0, stderr);
    return stdout.split("\n").filter((line) => line !== "");
  }
}
