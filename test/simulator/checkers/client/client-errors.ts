import { KafkaError } from "../../../../src/libraries/client/errors/errors.ts";
import type { Excuses } from "../../history/excuses.ts";
import type { Checker, Fail } from "../../history/history.ts";

/** A call may surface an error so long after the fault. */
const CALL_MS_MAX = 90_000;

/** Clients fail only with documented errors that the call or a fault explains. */
export class ClientErrors implements Checker {
  readonly name = "client-errors";
  readonly #fail: Fail;
  readonly #excuses: Excuses;

  constructor(fail: Fail, excuses: Excuses) {
    this.#fail = fail;
    this.#excuses = excuses;
  }

  thrown(what: string, thrown: unknown, expected: readonly string[]): void {
    if (thrown instanceof KafkaError) {
      if (expected.includes(thrown.code)) return;
      if (this.#excuses.find(thrown.code, { lateMs: CALL_MS_MAX }) !== undefined) return;
    }
    const text = thrown instanceof Error ? describe(thrown) : String(thrown);
    this.#fail(`${what} fails, ${this.#excuses.describe()}: ${text}`);
  }
}

function describe(error: Error): string {
  const code = "code" in error ? ` ${String(error.code)}` : "";
  const cause = error.cause instanceof Error ? `\ncaused by ${describe(error.cause)}` : "";
  return `${error.name}${code}: ${error.stack ?? error.message}${cause}`;
}
