import { AsyncLocalStorage } from "node:async_hooks";
import { OutboxError } from "../outbox-error.ts";
import type { Database } from "../tables/database.ts";

const ASSIGNED_ID = "SELECT pg_current_xact_id_if_assigned()::text AS id";

type Answer = readonly { readonly id: string | null }[];

/**
 * Refuses a transaction that is open on the relay's own connection, as with an ORM that was given a client in place of a pool. The
 * relay would see the transaction's events before its commit, and send them although it rolls back.
 */
export class SharedConnectionCheck {
  readonly #database: Database;
  /** Some libraries find the transaction in the asynchronous context, so the check must run in that of the relay. */
  #inRelayContext: ReturnType<typeof AsyncLocalStorage.snapshot> | undefined;
  #isAsking = false;
  #isSeparate = false;

  constructor(database: Database) {
    this.#database = database;
  }

  relayStarts(): void {
    this.#inRelayContext ??= AsyncLocalStorage.snapshot();
  }

  /** Runs until one transaction has passed. It never waits for the pool, which may have no other connection. */
  async check(transaction: object, id: string | undefined): Promise<void> {
    if (this.#inRelayContext === undefined || this.#isAsking || this.#isSeparate) return;
    this.#isAsking = true;
    let ofPool: Answer | undefined;
    const askingPool = this.#inRelayContext(() =>
      this.#database.runIn<Answer[number]>(this.#database.pool, ASSIGNED_ID),
    ).then((answer) => (ofPool = answer));
    // One connection answers in order, so a shared one has answered the pool's statement before this one.
    const asking = this.#database.runIn<Answer[number]>(transaction, ASSIGNED_ID);
    void Promise.all([askingPool, asking])
      .then(([[other], [own]]) => (this.#isSeparate = own?.id === id && other?.id !== id))
      .catch(() => undefined)
      .finally(() => (this.#isAsking = false));
    await asking;
    if (ofPool === undefined || ofPool[0]?.id !== id) return;
    this.#isAsking = false;
    throw new OutboxError(
      "NO_TRANSACTION",
      "the transaction shares its connection with the outbox's relay, which would send events that are not committed",
      { remedy: "Give your driver or ORM a pool of connections, such as pg.Pool." },
    );
  }
}
