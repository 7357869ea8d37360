/** Finds the process's pending calls to files and name servers, for which virtual time waits. */
import { createHook } from "node:async_hooks";
import process from "node:process";
import { nodeClock } from "../common/platform/node/clock.ts";
import { sleep } from "../common/platform/waiting.ts";

/** Node's names of such calls. */
const MACHINE_CALL = /Req|Connect/;
const WAIT_MS_MAX = 500;

export class MachineCalls {
  /** Node does not list `readFile` and `writeFile` among its active resources. */
  readonly #fileCalls = new Set<number>();
  readonly #hook =
    "bun" in process.versions
      ? undefined
      : createHook({
          trackPromises: false,
          init: (id, type) => type === "FSREQCALLBACK" && this.#fileCalls.add(id),
          before: (id) => this.#fileCalls.delete(id),
        }).enable();
  #isClosed = false;

  /** Resolves when none is pending, or after a limit. */
  async ended(): Promise<void> {
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX && !this.#isClosed; waitedMs++) {
      const isListed = process.getActiveResourcesInfo().some((name) => MACHINE_CALL.test(name));
      if (!isListed && this.#fileCalls.size === 0) return;
      await sleep(nodeClock, 1);
    }
    // A call whose arguments were refused never ends.
    this.#fileCalls.clear();
  }

  close(): void {
    this.#isClosed = true;
    this.#hook?.disable();
  }
}
