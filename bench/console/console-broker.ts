import { spawn, type ChildProcessByStdio } from "node:child_process";
import { on } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createInterface } from "node:readline";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { fileURLToPath, pathToFileURL } from "node:url";
import { rolldown } from "rolldown";
import { bundleCommandLine } from "../../scripts/build/bundle.ts";
import { root } from "../../scripts/lib.ts";

const source = fileURLToPath(new URL("broker.ts", import.meta.url));
/** Beside `dist`, where the bundle looks for the page. */
export const bundle = join(root, ".cache", "console-broker");

/** The longest time in which an event loop did not turn. */
export interface Pause {
  readonly wallMs: number;
  /** CPU time in the pause; on a busy machine the rest is waiting for a processor. */
  readonly cpuMs: number;
}

/** Bundles the command line as `npm run build` does, so that users' code is measured. */
export async function bundleBroker(): Promise<void> {
  rmSync(bundle, { recursive: true, force: true });
  await bundleCommandLine({ folder: bundle, isMinified: true });
  // Stripping types at the start would cost the broker time and memory.
  await using built = await rolldown({ input: source, platform: "node" });
  await built.write({ file: join(bundle, "pauses.js"), format: "esm" });
}

interface Ready {
  readonly bootstrap: string;
  readonly console?: string;
}

/** The next line of JSON that contains a text. Errors in the log before it are printed. */
async function lineWith<T>(lines: AsyncIterator<string[]>, text: string): Promise<T> {
  for (let next = await lines.next(); next.done !== true; next = await lines.next()) {
    const [line = ""] = next.value;
    if (line.includes(text)) return JSON.parse(line) as T;
    if (line.startsWith('{"level":50')) console.error(line);
  }
  throw new Error("the broker has ended");
}

/** Starts and controls `moldau start` with `broker.ts` in it. */
export class ConsoleBroker {
  readonly pid: number;
  readonly port: number;
  readonly address: string;
  /** Time from the start of the process until it was ready. */
  readonly startedInMs: number;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #lines: AsyncIterator<string[]>;
  readonly #folder: string;

  private constructor(
    child: ChildProcessByStdio<Writable, Readable, null>,
    lines: AsyncIterator<string[]>,
    folder: string,
    ready: Ready,
    startedInMs: number,
  ) {
    this.pid = child.pid ?? 0;
    this.port = Number(ready.bootstrap.split(":").at(-1));
    this.address = ready.console ?? "";
    this.startedInMs = startedInMs;
    this.#child = child;
    this.#lines = lines;
    this.#folder = folder;
  }

  static async start(hasConsole: boolean): Promise<ConsoleBroker> {
    const folder = mkdtempSync(join(root, ".cache", "bench", "console-"));
    const beganMs = performance.now();
    const args = [
      ...(process.env["BROKER_ARGS"]?.split(" ") ?? []),
      `--import=${pathToFileURL(join(bundle, "pauses.js")).href}`,
      join(bundle, "bin.js"),
      "start",
      "--port=0",
      "--set=group.initial.rebalance.delay.ms=0",
      "--set=offsets.topic.num.partitions=3",
      "--data",
      folder,
      "--console",
      hasConsole ? "on" : "off",
    ];
    const child = spawn(process.execPath, args, { stdio: ["pipe", "pipe", "inherit"] });
    // Unlike the iterator of readline, this one never holds back the broker's log.
    const lines = on(createInterface({ input: child.stdout }), "line", { close: ["close"] });
    const ready = await lineWith<Ready>(lines, '"msg":"ready"');
    const tookMs = performance.now() - beganMs;
    return new ConsoleBroker(child, lines, folder, ready, tookMs);
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.port}`;
  }

  /** The longest pause of the event loop since the last call. */
  longestPause(): Promise<Pause> {
    this.#child.stdin.write("\n");
    return lineWith<Pause>(this.#lines, '{"wallMs"');
  }

  async stop(): Promise<void> {
    const ended = new Promise<void>((resolve) => this.#child.once("exit", () => resolve()));
    this.#child.stdin.end();
    await ended;
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
