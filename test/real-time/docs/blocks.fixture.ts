import { spawn } from "node:child_process";
import * as fs from "node:fs";
import { delimiter, join } from "node:path";
import { after, before } from "node:test";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { bin, root, startBroker, type BrokerProcess } from "../cli/process.fixture.ts";

const BLOCK_TIMEOUT_MS = 120_000;
const NO_JOIN_DELAY = "group.initial.rebalance.delay.ms=0";

export interface RunOptions {
  /** One more folder of the PATH. */
  readonly path?: string;
  /** The program gets SIGTERM once it has printed this. */
  readonly until?: RegExp;
}

/** Runs programs of the documents at a broker that lives as long as the tests of the file that creates this. */
export class Blocks {
  readonly #scratch = scratchFolder();
  #broker: BrokerProcess | undefined;

  /** `settings` are those of the broker, each `name=value`. */
  constructor(settings: readonly string[] = []) {
    before(async () => {
      const set = [NO_JOIN_DELAY, ...settings].flatMap((setting) => ["--set", setting]);
      const args = ["dev", "--port", "0", "--console", "off", "--schema-registry", "0", ...set];
      this.#broker = await startBroker(args, { folder: this.#scratch.path });
      const shim = `#!/bin/sh\nexec "${process.execPath}" "${bin}" "$@"\n`;
      fs.writeFileSync(join(this.#scratch.path, "moldau"), shim, { mode: 0o755 });
    });
    after(async () => {
      await this.#broker?.stop();
      this.#scratch.remove();
    });
  }

  get bootstrap(): string {
    return this.#broker?.ready.bootstrap ?? "";
  }

  get registry(): string {
    return this.#broker?.ready.schemaRegistry ?? "";
  }

  /** A block of the documents, aimed at this broker. */
  text(name: string): string {
    return markedBlock(name).replaceAll("localhost:9092", this.bootstrap);
  }

  /** Writes a file that is removed after the tests, and returns its path. */
  write(name: string, content: string): string {
    const file = join(this.#scratch.path, name);
    fs.writeFileSync(file, content);
    return file;
  }

  /** Runs a program until it ends, and returns what it printed. */
  run(file: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
    const path = [this.#scratch.path, ...(options.path === undefined ? [] : [options.path])];
    const child = spawn(file, args, {
      cwd: root,
      timeout: BLOCK_TIMEOUT_MS,
      env: {
        ...process.env,
        // The block about tests is a test of its own, and no part of this one.
        NODE_TEST_CONTEXT: undefined,
        PATH: [...path, process.env["PATH"] ?? ""].join(delimiter),
        MOLDAU_BOOTSTRAP: this.bootstrap,
        BOOTSTRAP: this.bootstrap,
      },
    });
    let output = "";
    const take = (bytes: Buffer): void => {
      output += bytes.toString();
      if (options.until?.test(output) === true) child.kill("SIGTERM");
    };
    child.stdout.on("data", take);
    child.stderr.on("data", take);
    return new Promise((resolve, reject) => {
      child.on("error", reject);
      child.on("close", (code) => {
        if (code === 0 || options.until !== undefined) resolve(output);
        else reject(new Error(`${file} ended with ${code}:\n${output}`));
      });
    });
  }
}
