import { spawn, type ChildProcess } from "node:child_process";
import * as fs from "node:fs";
import { join } from "node:path";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { nodeHostPlatform } from "../../../src/common/platform/node/host-platform.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import {
  environment,
  moldauHere,
  type CommandOptions,
  type CommandOutcome,
} from "../../cli/moldau.fixture.ts";

export const root = join(import.meta.dirname, "..", "..", "..");
/** The command line: `npm test` names its bundle, which starts in a third of the time. */
export const bin = process.env["MOLDAU_BIN"] ?? join(root, "src", "tools", "cli", "bin.ts");
/** A command that runs longer hangs, and fails the test. */
const COMMAND_TIMEOUT_MS = 120_000;
const LOOK_MS = 20;

export interface ProcessOptions extends Pick<CommandOptions, "input" | "env"> {
  readonly cwd?: string;
  /** How long {@link moldau} lets the command run. */
  readonly timeoutMs?: number;
}

/** Runs the command line as a process, to its end. Use it only to test signals, pipes or the start of the process. */
export function moldau(
  args: readonly string[],
  options: ProcessOptions = {},
): Promise<CommandOutcome> {
  const child = spawn(process.execPath, [bin, ...args], {
    env: environment(options.env),
    cwd: options.cwd ?? root,
    timeout: options.timeoutMs ?? COMMAND_TIMEOUT_MS,
  });
  child.stdin.on("error", () => undefined);
  child.stdin.end(options.input ?? "");
  return outcomeOf(child);
}

/** Runs the command line within this process, with the machine's clock and network. */
export function moldauOnMachine(
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandOutcome> {
  return moldauHere(args, { platform: nodeHostPlatform, ...options });
}

/** What a process prints, and its exit code: -1 after a signal. */
export function outcomeOf(child: ChildProcess): Promise<CommandOutcome> {
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  child.stdout?.on("data", (bytes: Buffer) => out.push(bytes));
  child.stderr?.on("data", (bytes: Buffer) => err.push(bytes));
  return new Promise((resolve) => {
    child.on("close", (code) => {
      const text = (chunks: Buffer[]): string => Buffer.concat(chunks).toString("utf8");
      resolve({ code: code ?? -1, stdout: text(out), stderr: text(err) });
    });
  });
}

/** The contents of `--ready-file`. */
export interface Ready {
  readonly bootstrap: string;
  readonly host: string;
  readonly port: number;
  readonly pid: number;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly dataDirectories: readonly string[];
  /** Address of the console. */
  readonly console?: string;
  readonly schemaRegistry?: string;
  readonly monitor?: string;
  /** With `--brokers`. */
  readonly nodes?: readonly { readonly id: number; readonly pid: number }[];
}

/** A broker in its own process. `await using` stops it. */
export interface BrokerProcess extends AsyncDisposable {
  readonly ready: Ready;
  readonly readyFile: string;
  kill(signal: NodeJS.Signals): void;
  /** Resolves when the process has ended. */
  readonly ended: Promise<CommandOutcome>;
  /** Sends SIGTERM and waits for the end. */
  stop(): Promise<CommandOutcome>;
}

/** Waits for the ready file of a process. Rejects with its output if the process ends before. */
export function readyIn(file: string, ended: Promise<CommandOutcome>): Promise<Ready> {
  let outcome: CommandOutcome | undefined;
  void ended.then((known) => (outcome = known));
  const read = (): Ready | undefined => {
    if (fs.existsSync(file)) return JSON.parse(fs.readFileSync(file, "utf8")) as Ready;
    if (outcome === undefined) return undefined;
    throw new Error(`moldau ended with ${outcome.code}:\n${outcome.stdout}${outcome.stderr}`);
  };
  return eventually(nodeClock, "the broker is ready", read, { everyMs: LOOK_MS });
}

let starts = 0;

/** Runs `moldau start` (or `dev`) and resolves once it is ready. */
export async function startBroker(
  args: readonly string[],
  options: ProcessOptions & { readonly folder: string; readonly bin?: string },
): Promise<BrokerProcess> {
  const readyFile = join(options.folder, `ready-${process.pid}-${starts++}.json`);
  const child = spawn(process.execPath, [options.bin ?? bin, ...args, "--ready-file", readyFile], {
    env: environment(options.env),
    cwd: options.folder,
    stdio: ["ignore", "pipe", "pipe"],
  });
  const ended = outcomeOf(child);
  const stop = (): Promise<CommandOutcome> => {
    child.kill("SIGTERM");
    return ended;
  };
  const ready = await readyIn(readyFile, ended).catch(async (thrown: unknown) => {
    await stop();
    throw thrown;
  });
  return {
    ready,
    readyFile,
    ended,
    kill: (signal) => child.kill(signal),
    stop,
    [Symbol.asyncDispose]: async () => {
      await stop();
    },
  };
}
