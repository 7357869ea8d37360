import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable, Writable } from "node:stream";
import { main } from "../../src/tools/cli/main.ts";
import { offlinePlatform } from "../../src/tools/cli/terminal/terminal.fixture.ts";
import type { HostPlatform } from "../../src/common/platform/host-platform.ts";
import type { ClientPlatform } from "../../src/libraries/client/cluster/cluster.ts";
import {
  simHostPlatform,
  type SimHostPlatform,
} from "../../src/common/platform/simulated/host-platform.ts";
import type { SimHttp } from "../../src/common/platform/simulated/http.ts";

export interface CommandOutcome {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface CommandOptions {
  readonly input?: string | Buffer;
  readonly env?: Readonly<Record<string, string>>;
  /** Default: one with the machine's files and without a network. */
  readonly platform?: HostPlatform;
  /** Whether stderr is a terminal, in commands that run in this process. */
  readonly showsProgress?: boolean;
  /** Whether stdout is a terminal. */
  readonly printsToTerminal?: boolean;
  /** Whether stdin is a terminal too, so that `input` answers a question. */
  readonly isInteractive?: boolean;
  /** Makes the command interactive, and runs between its question and the answer. */
  readonly beforeAnswer?: (() => Promise<unknown>) | undefined;
}

/** The environment of this process without the variables that change what a command does, and with some others. */
export function environment(extra: Readonly<Record<string, string>> = {}): NodeJS.ProcessEnv {
  // The release check sets MOLDAU_NETWORK_THREADS for all nodes.
  const kept = Object.entries(process.env).filter(
    ([name]) =>
      !/^(KAFKA_|MOLDAU_(?!NETWORK_THREADS$)|CLUSTER_ID$|NO_COLOR$|FORCE_COLOR$|NODE_TEST)/.test(
        name,
      ),
  );
  return { ...Object.fromEntries(kept), ...extra };
}

/** Runs the command line within this process. */
export async function moldauHere(
  args: readonly string[],
  options: CommandOptions = {},
): Promise<CommandOutcome> {
  const stdout = Object.assign(new Collector(), { isTTY: options.printsToTerminal === true });
  const stderr = Object.assign(new Collector(), { isTTY: options.showsProgress === true });
  const { input, beforeAnswer } = options;
  const chunks = input === undefined ? [] : [Buffer.from(input)];
  const stdin = Readable.from(beforeAnswer === undefined ? chunks : after(beforeAnswer, chunks));
  if (options.isInteractive === true || beforeAnswer !== undefined)
    for (const stream of [stdin, stderr]) Object.assign(stream, { isTTY: true });
  const env = environment(options.env);
  const code = await main(
    { stdin, stdout, stderr, env },
    args,
    options.platform ?? offlinePlatform,
  );
  return { code, stdout: stdout.text, stderr: stderr.text };
}

async function* after(
  step: () => Promise<unknown>,
  chunks: readonly Buffer[],
): AsyncGenerator<Buffer> {
  await step();
  yield* chunks;
}

/** A stream that collects its output. */
class Collector extends Writable {
  readonly #chunks: Buffer[] = [];

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#chunks.push(Buffer.from(chunk));
    done();
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString("utf8");
  }
}

/** A temporary folder. */
export function scratchFolder(): { readonly path: string; remove(): void } {
  const path = fs.mkdtempSync(join(tmpdir(), "moldau-test-"));
  return { path, remove: () => fs.rmSync(path, { recursive: true, force: true }) };
}

/** Parses ndjson. */
export function jsonLines(text: string): Record<string, unknown>[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
}

/** The platform of a command: a client's clock, network and random numbers, the machine's files, and HTTP in memory. */
export function commandPlatform(client: ClientPlatform, http?: SimHttp): SimHostPlatform {
  return simHostPlatform({ ...client, disk: offlinePlatform.disk }, http);
}
