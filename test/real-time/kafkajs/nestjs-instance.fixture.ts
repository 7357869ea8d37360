import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { FROM_SOURCE, type Library } from "./project.fixture.ts";

type Report =
  | { kind: "join"; library: Library; groupId: string; isLeader: boolean }
  | { kind: "round"; ids: string[] };

/** NestJS has one group for the requests of a service, and one for the replies. */
export const GROUPS = ["echo-server", "echo-client"];

/** A process that runs dependents/nestjs-instance.mjs. */
export class NestInstance {
  /** The requests that got their reply. */
  readonly answered: string[] = [];
  readonly ledGroups = new Set<string>();
  library: Library | undefined;
  readonly #process: ChildProcess;
  readonly #exit: Promise<unknown[]>;
  readonly #joins = new Map<string, number>();
  #roundsSinceJoin = 0;
  #log = "";

  constructor(project: string, args: readonly [bootstrap: string, name: string]) {
    this.#process = fork("nestjs-instance.mjs", args, {
      cwd: project,
      execArgv: FROM_SOURCE,
      silent: true,
    });
    this.#exit = once(this.#process, "close");
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.on("data", (bytes: Buffer) => (this.#log += bytes.toString()));
    }
    this.#process.on("message", (report: Report) => this.#note(report));
  }

  /** Resolves when the instance has joined both groups again, and two rounds of requests were answered after that. */
  async nextJoins(): Promise<void> {
    const before = new Map(this.#joins);
    const hasJoined = (group: string): boolean => this.#joins.get(group) !== before.get(group);
    while (!GROUPS.every(hasJoined) || this.#roundsSinceJoin < 2) {
      const exit = this.#exit.then(() => assert.fail(`the instance must run:\n${this.#log}`));
      await Promise.race([once(this.#process, "message"), exit]);
    }
  }

  /** The instance waits for its last replies, disconnects, and then exits because nothing is left open. */
  async stop(): Promise<void> {
    this.#process.send("stop");
    const [code] = await this.#exit;
    assert.equal(code, 0, this.#log);
  }

  async kill(): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#exit;
  }

  #note(report: Report): void {
    if (report.kind === "round") {
      for (const id of report.ids) this.answered.push(id);
      this.#roundsSinceJoin++;
      return;
    }
    this.library = report.library;
    this.#roundsSinceJoin = 0;
    this.#joins.set(report.groupId, (this.#joins.get(report.groupId) ?? 0) + 1);
    if (report.isLeader) this.ledGroups.add(report.groupId);
    else this.ledGroups.delete(report.groupId);
  }
}
