import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { root } from "../lib.ts";
import { failedFile, type FileOrder, type FileResult } from "./file-result.ts";

/** The seed of property tests, unless a command names another. */
export const FIXED_SEED = 1;

/** Fewer garbage collections, on one thread, and less optimization of code that runs only briefly. */
const NODE_OPTIONS = [
  "--min-semi-space-size=32",
  "--initial-old-space-size=256",
  "--single-threaded-gc",
  "--invocation-count-for-turbofan=20000",
  // Otherwise each 64 MB of new buffers causes a full collection.
  "--external-memory-accounted-in-global-limit",
];
/** With these settings glibc uses huge pages and keeps freed memory, which avoids many page faults. */
const GLIBC_TUNABLES = [
  "glibc.malloc.hugetlb=1",
  `glibc.malloc.top_pad=${16 * 2 ** 20}`,
  `glibc.malloc.mmap_threshold=${32 * 2 ** 20}`,
  `glibc.malloc.trim_threshold=${256 * 2 ** 20}`,
].join(":");
const WORKER = fileURLToPath(new URL("worker.ts", import.meta.url));

export interface TestProcessOptions {
  readonly nodeOptions?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** Whether what the tests print is dropped. */
  readonly isSilent?: boolean;
}

/** A process that many test files share. After a failure a new one takes over, so that the failure harms no other file. */
export class TestProcess implements Disposable {
  readonly #options: TestProcessOptions;
  #child: ChildProcess | undefined;

  constructor(options: TestProcessOptions = {}) {
    this.#options = options;
  }

  async run(order: FileOrder, timeoutMs: number): Promise<FileResult> {
    const child = (this.#child ??= this.#start());
    const beganMs = performance.now();
    const { promise, resolve } = Promise.withResolvers<FileResult>();
    const fail = (reason: string): void =>
      resolve(failedFile("the file", reason, performance.now() - beganMs));
    const onExit = (code: number | null, signal: string | null): void =>
      fail(`its process ended with ${signal ?? `exit code ${code}`}`);
    const timer = setTimeout(() => fail(`it has not ended after ${timeoutMs / 1000} s`), timeoutMs);
    child.once("message", resolve).once("exit", onExit);
    child.send(order, (error) => error !== null && fail(error.message));
    const result = await promise;
    clearTimeout(timer);
    child.off("message", resolve).off("exit", onExit);
    // Most mutants fail a test, and a new process takes much longer than that test.
    const isKept = order.mutant !== undefined && result.cpuMs > 0;
    if (result.failures.length > 0 && !isKept) {
      child.kill("SIGKILL");
      this.#child = undefined;
    }
    return result;
  }

  /** Ends the process, and waits until it has written its coverage. */
  async end(): Promise<void> {
    const child = this.#child;
    const exited = child?.connected === true ? once(child, "exit") : undefined;
    this[Symbol.dispose]();
    await exited;
  }

  [Symbol.dispose](): void {
    if (this.#child?.connected === true) this.#child.disconnect();
    this.#child = undefined;
  }

  #start(): ChildProcess {
    const { nodeOptions = [], env = {}, isSilent = false } = this.#options;
    const output = isSilent ? "ignore" : "inherit";
    return fork(WORKER, {
      cwd: root,
      env: { ...process.env, GLIBC_TUNABLES, ...env },
      execArgv: [...NODE_OPTIONS, ...nodeOptions],
      stdio: ["ignore", output, output, "ipc"],
    });
  }
}

/** Works through the items in their order, with `count` workers that each take the next one when they are free. */
export async function inParallel<T>(
  count: number,
  items: readonly T[],
  worker: (mine: Iterable<T>) => Promise<void>,
): Promise<void> {
  const waiting = items.values();
  await Promise.all(Array.from({ length: count }, () => worker(waiting)));
}
