import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { startWithPipes } from "../../../interop/processes.ts";
import type { ServiceOptions } from "./service.fixture.ts";

const SERVICE = join(import.meta.dirname, "service.fixture.ts");

export interface Instance {
  readonly process: ChildProcess;
  /** The last state that it has printed. */
  state: string;
}

export interface InstancesOptions {
  readonly service: () => ServiceOptions;
  readonly log: (line: string) => void;
  readonly onState: () => void;
  readonly fail: (error: Error) => void;
}

/** The processes of the capture. One that exits by itself fails the history. */
export class Instances implements AsyncDisposable {
  readonly running = new Set<Instance>();
  readonly #options: InstancesOptions;
  #starts = 0;
  #question = 0;
  #answered = 0;

  constructor(options: InstancesOptions) {
    this.#options = options;
  }

  start(): Instance {
    const { service, log, onState, fail } = this.#options;
    const name = `instance ${++this.#starts}`;
    const child = startWithPipes(process.execPath, [SERVICE, JSON.stringify(service())]);
    const instance = { process: child, state: "starting" };
    this.running.add(instance);
    createInterface({ input: child.stderr }).on("line", (line) => log(`${name}: ${line}`));
    createInterface({ input: child.stdout }).on("line", (line) => {
      if (/^\d+$/.test(line)) this.#answered = Math.max(this.#answered, Number(line));
      else {
        instance.state = line;
        log(`${name} is ${line}`);
        onState();
      }
    });
    child.on("close", (code) => {
      if (this.running.delete(instance))
        fail(new Error(`${name} has exited by itself with ${code}`));
    });
    return instance;
  }

  /** Returns a function that tells whether an instance has caught up since this call. */
  askToCatchUp(): () => boolean {
    const question = ++this.#question;
    for (const { process } of this.running) process.stdin?.write(`${question}\n`);
    return () => this.#answered >= question;
  }

  signal(signal: "SIGSTOP" | "SIGCONT"): void {
    for (const { process } of this.running) process.kill(signal);
  }

  async end(signal: "SIGKILL" | "SIGTERM", instances = [...this.running]): Promise<void> {
    const ending = instances.filter((instance) => this.running.delete(instance));
    for (const { process } of ending) process.kill(signal);
    await Promise.all(ending.map(({ process }) => once(process, "close")));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.end("SIGKILL");
  }
}
