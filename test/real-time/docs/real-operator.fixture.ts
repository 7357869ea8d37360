import assert from "node:assert/strict";
import * as fs from "node:fs";
import { join } from "node:path";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import {
  CLUSTER_ID,
  DATA,
  documentedSettings,
  followRecipe,
  HOSTS,
} from "../../docs/recipes.fixture.ts";
import { waitUntilReady } from "../../interop/broker.ts";
import { run, start, type Running } from "../../interop/processes.ts";
import { bin, moldauOnMachine } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";

export const IDS = [1, 2, 3];

/** Follows the recipes of the manual in a shell. Each of the machines `one` to `three` is a folder and two ports. */
export class RealOperator implements AsyncDisposable {
  readonly #scratch = scratchFolder();
  readonly #firstPort: number;
  readonly #nodes = new Map<number, Running>();

  private constructor(firstPort: number) {
    this.#firstPort = firstPort;
    for (const id of [0, ...IDS]) fs.mkdirSync(this.#folderOf(id));
    this.install("moldau", [process.execPath, bin]);
  }

  static async create(): Promise<RealOperator> {
    return new RealOperator(await reservePort(2 * IDS.length));
  }

  get bootstrap(): string {
    return IDS.map((id) => `127.0.0.1:${this.portOf(id)}`).join();
  }

  /** The port for clients. That of the controller is the next one. */
  portOf(id: number): number {
    return this.#firstPort + 2 * (id - 1);
  }

  /** Puts a program on the PATH of all machines. */
  install(name: string, command: readonly string[]): void {
    const script = `#!/bin/sh\nexec '${command.join("' '")}' "$@"\n`;
    fs.writeFileSync(join(this.#scratch.path, name), script, { mode: 0o755 });
  }

  /** Writes the documented `server.properties` on all machines. */
  configure(quorum: "static" | "dynamic", more: readonly string[] = []): void {
    for (const id of IDS) {
      const text = [...documentedSettings(id, quorum), ...more].join("\n");
      fs.writeFileSync(join(this.#folderOf(id), "server.properties"), this.#local(text, id));
    }
  }

  follow(recipe: string, here = 0): Promise<string> {
    return followRecipe(recipe, here, (command, machine) => this.type(command, machine));
  }

  /** Runs a line that must succeed. A line that starts a node returns when the node answers. */
  async type(command: string, machine: number): Promise<string> {
    const cwd = this.#folderOf(machine);
    const env = {
      PATH: `${this.#scratch.path}:${process.env["PATH"]}`,
      CLUSTER_ID,
      MOLDAU_BOOTSTRAP: this.bootstrap,
    };
    const line = this.#local(command, machine).replace(/^moldau start/, "$& --console off");
    if (/^(moldau |kafka-server-)start/.test(line)) {
      const node = start("sh", ["-c", `exec ${line}`], join(cwd, "node.log"), { cwd, env });
      this.#nodes.set(machine, node);
      await waitUntilReady(node, this.portOf(machine));
      return "";
    }
    const { code, stdout, stderr } = await run("sh", ["-c", line], { cwd, env });
    assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
    return stdout;
  }

  /** Runs `moldau …` in this process, for the steps of a test that are not in the manual. */
  async moldau(line: string): Promise<string> {
    const env = { MOLDAU_BOOTSTRAP: this.bootstrap };
    const { code, stdout, stderr } = await moldauOnMachine(line.split(" "), { env });
    assert.equal(code, 0, `moldau ${line}\n${stdout}${stderr}`);
    return stdout;
  }

  async lines(line: string): Promise<Record<string, unknown>[]> {
    return jsonLines(await this.moldau(line));
  }

  signal(id: number, signal: NodeJS.Signals): void {
    process.kill(this.#nodes.get(id)!.pid, signal);
  }

  async stop(ids: readonly number[], signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    await Promise.all(ids.map((id) => this.#nodes.get(id)!.stop(signal)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop([...this.#nodes.keys()], "SIGKILL");
    this.#scratch.remove();
  }

  #folderOf(machine: number): string {
    return join(this.#scratch.path, HOSTS[machine]!);
  }

  /** Replaces the addresses and the data directory of the manual. */
  #local(text: string, machine: number): string {
    return text
      .replaceAll(DATA, join(this.#folderOf(machine), "moldau-data"))
      .replaceAll(/\b(one|two|three):(909[23])/g, (_all, host: string, port: string) => {
        return `127.0.0.1:${this.portOf(HOSTS.indexOf(host)) + Number(port) - 9092}`;
      });
  }
}
