/** The brokers of the shop, each a process, which `moldau start --brokers` starts. */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { pause } from "./service.ts";

const cli =
  process.env["MOLDAU_BIN"] ??
  fileURLToPath(new URL("../../src/tools/cli/bin.ts", import.meta.url));
/** Delay before the cluster is restarted. */
const RESTART_MS = 3000;
const LOOK_EVERY_MS = 100;
/**
 * With shorter times than usual, others take over from a killed broker or service within seconds, and a broker that is back
 * soon leads its partitions again.
 */
const SETTINGS = [
  "broker.heartbeat.interval.ms=500",
  "broker.session.timeout.ms=3000",
  "leader.imbalance.check.interval.seconds=10",
  "group.consumer.min.heartbeat.interval.ms=500",
  "group.consumer.heartbeat.interval.ms=500",
  "group.consumer.min.session.timeout.ms=6000",
  "group.consumer.session.timeout.ms=6000",
];

/** What the command writes when all brokers are ready, and again when one is back. */
interface ReadyFile {
  readonly bootstrap: string;
  readonly console?: string;
  readonly pid: number;
  readonly nodes?: readonly { readonly id: number; readonly pid: number }[];
}

export interface OwnClusterOptions {
  readonly brokers: number;
  readonly folder: string;
  /** A bucket or a folder for older records and the backup. */
  readonly tier: string | undefined;
  /** Port of the first broker. The others have the next ones. */
  readonly port: number;
  /** Without it, the console takes its usual port or a free one. */
  readonly consolePort: number | undefined;
  /** Called when the cluster or one of its brokers is up or down. */
  readonly onChange: () => void;
}

export class OwnCluster {
  /** The ids of the brokers whose process has ended and is not ready again. */
  brokersDown: readonly number[] = [];
  readonly #options: OwnClusterOptions;
  readonly #readyFile: string;
  #process: ChildProcess | undefined;
  #ready: ReadyFile | undefined;
  /** The start in progress: two clusters must not use the same data folder. */
  #starting: Promise<void> | undefined;
  #isStopping = false;

  constructor(options: OwnClusterOptions) {
    this.#options = options;
    this.#readyFile = join(options.folder, "broker.json");
    setInterval(() => this.#lookAtBrokers(), LOOK_EVERY_MS).unref();
  }

  get isUp(): boolean {
    return this.#process !== undefined;
  }

  get bootstrap(): string {
    return this.#ready?.bootstrap ?? "";
  }

  /** Address of the console. */
  get console(): string | undefined {
    return this.#ready?.console;
  }

  /** Starts the brokers with the same data and ports as before. */
  start(): Promise<void> {
    this.#starting ??= this.#launch().finally(() => {
      this.#starting = undefined;
    });
    return this.#starting;
  }

  /** `kill -9` for one broker. It starts again at once. */
  killBroker(id: number): void {
    const { nodes = [] } = this.#readReadyFile();
    kill(nodes.find((node) => node.id === id)?.pid);
  }

  /** `kill -9` for all brokers. They start again after three seconds. */
  killAll(): void {
    if (!this.isUp) return;
    const { pid, nodes = [] } = this.#readReadyFile();
    for (const one of [pid, ...nodes.map((node) => node.pid)]) kill(one);
  }

  async stop(): Promise<void> {
    this.#isStopping = true;
    const running = this.#process;
    if (running === undefined) return;
    const ended = new Promise((resolve) => running.once("exit", resolve));
    running.kill("SIGTERM");
    await ended;
  }

  async #launch(): Promise<void> {
    const { brokers, folder, tier, consolePort, onChange } = this.#options;
    rmSync(this.#readyFile, { force: true });
    const port = this.#ready === undefined ? await this.#freePort() : firstPort(this.#ready);
    const args = ["start", "--brokers", String(brokers), "--port", port];
    args.push("--data", join(folder, "broker"), "--ready-file", this.#readyFile);
    args.push(...SETTINGS.flatMap((setting) => ["--set", setting]), "--log-level", "warn");
    if (consolePort !== undefined) args.push("--console", String(consolePort));
    if (tier !== undefined)
      args.push("--tier", tier, "--set", "rsm.config.backup.interval.ms=10000");
    // Outside a clone of the repository, the package provides the command.
    const [file, before] = existsSync(cli) ? [process.execPath, [cli]] : ["moldau", []];
    const child = spawn(file, [...before, ...args], {
      stdio: ["ignore", "ignore", "inherit"],
      // Ctrl-C in a terminal must not reach the brokers, because the services still write while they stop.
      detached: true,
    });
    this.#process = child;
    let isReady = false;
    child.on("exit", () => {
      if (this.#process === child) this.#process = undefined;
      onChange();
      if (isReady) setTimeout(() => this.#restart(), RESTART_MS);
    });
    while (!existsSync(this.#readyFile)) {
      if (child.exitCode !== null || child.signalCode !== null) {
        throw new Error("The brokers could not be started. Their output is above.");
      }
      await pause(20);
    }
    isReady = true;
    this.#ready = this.#readReadyFile();
    onChange();
  }

  #lookAtBrokers(): void {
    // While the cluster starts again, there is no file, and the old processes count.
    const ready = existsSync(this.#readyFile) ? this.#readReadyFile() : this.#ready;
    const down = (ready?.nodes ?? []).filter(({ pid }) => !signal(pid, 0)).map(({ id }) => id);
    if (down.join() === this.brokersDown.join()) return;
    this.brokersDown = down;
    this.#options.onChange();
  }

  #restart(): void {
    if (this.#isStopping) return;
    this.start().catch((thrown: unknown) => {
      console.error(String(thrown));
      setTimeout(() => this.#restart(), RESTART_MS);
    });
  }

  #readReadyFile(): ReadyFile {
    return JSON.parse(readFileSync(this.#readyFile, "utf8")) as ReadyFile;
  }

  /** The wanted port, or "0" for any port if another process uses it. */
  async #freePort(): Promise<string> {
    const { port } = this.#options;
    const isFree = await new Promise<boolean>((resolve) => {
      const probe = createServer();
      probe.once("error", () => resolve(false));
      probe.listen(port, "127.0.0.1", () => probe.close(() => resolve(true)));
    });
    if (isFree) return String(port);
    console.log(`Port ${port} is in use, so the brokers of the shop use other ones.`);
    return "0";
  }
}

function firstPort({ bootstrap }: ReadyFile): string {
  return bootstrap.split(",")[0]?.split(":").at(-1) ?? "9092";
}

function kill(pid: number | undefined): void {
  if (pid !== undefined) signal(pid, "SIGKILL");
}

/** Returns false if the process has ended. The signal 0 only asks for that. */
function signal(pid: number, name: "SIGKILL" | 0): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
}
