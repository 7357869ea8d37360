import { OutboxError } from "../outbox-error.ts";
import type { ScheduleOptions } from "../outbox-options.ts";
import type { Database, Values } from "../tables/database.ts";
import type { EncodedEvent } from "./event-encoder.ts";
import { OpenTransaction, TRANSACTION_ID, type IdRows } from "./open-transaction.ts";
import type { SharedConnectionCheck } from "./shared-connection.ts";

const IS_SAME_TRANSACTION = "pg_current_xact_id()::text = $1::text";

/** The statement returns a row only within the transaction `$1`. Its `report` is null if nothing was changed. */
function reporting(change: string): string {
  return `WITH changed AS (${change} RETURNING ''::text AS report)
    SELECT (SELECT report FROM changed) AS report WHERE ${IS_SAME_TRANSACTION}`;
}

const EVENT_COLUMNS = "id, topic, partition, key, value, headers";
const EVENT_VALUES = `$2::text::uuid, $3::text, $4::text::integer,
  decode($5::text, 'hex'), decode($6::text, 'hex'), decode($7::text, 'hex')`;

const SEND = reporting(`
  INSERT INTO moldau_outbox.events (${EVENT_COLUMNS}, timestamp_ms)
  SELECT ${EVENT_VALUES}, $8::text::bigint WHERE ${IS_SAME_TRANSACTION}`);

const SCHEDULE = reporting(`
  INSERT INTO moldau_outbox.scheduled (${EVENT_COLUMNS}, name, due_at)
  SELECT ${EVENT_VALUES}, $8::text,
    coalesce(to_timestamp($9::text::float8 / 1000), clock_timestamp() + $10::text::float8 * interval '1 millisecond')
  WHERE ${IS_SAME_TRANSACTION}
  ON CONFLICT (name) DO UPDATE SET number = DEFAULT, (due_at, ${EVENT_COLUMNS}) =
    (excluded.due_at, excluded.id, excluded.topic, excluded.partition, excluded.key, excluded.value, excluded.headers)
  WHERE scheduled.topic = excluded.topic`);

const CANCEL = reporting(
  `DELETE FROM moldau_outbox.scheduled WHERE name = $2::text AND ${IS_SAME_TRANSACTION}`,
);

const ADD_ID = reporting(`
  INSERT INTO moldau_outbox.processed (group_name, id) SELECT $2::text, decode($3::text, 'hex')
  WHERE ${IS_SAME_TRANSACTION} ON CONFLICT DO NOTHING`);

/**
 * Writes in the application's transaction. Each call first asks for the transaction's id, and its change has an effect only under that
 * id. So no event outlives a rollback, whether the program passes a pool or ends the transaction while a call is still running.
 * Each method resolves with whether a row was changed.
 */
export class TransactionWriter {
  readonly #database: Database;
  readonly #sharedConnection: SharedConnectionCheck;
  /** Changes keep the order of their calls, even if the program does not await them and a codec is asynchronous. */
  readonly #lastCalls = new WeakMap<object, Promise<unknown>>();

  constructor(database: Database, sharedConnection: SharedConnectionCheck) {
    this.#database = database;
    this.#sharedConnection = sharedConnection;
  }

  send(transaction: object, encoding: Promise<EncodedEvent>): Promise<boolean> {
    const values = encoding.then((event) => [...eventValues(event), decimalOf(event.timestamp)]);
    return this.#change(transaction, SEND, values);
  }

  /** Changes nothing if an event of another topic has the name. */
  schedule(
    transaction: object,
    encoding: Promise<EncodedEvent>,
    { name, at, inMs }: ScheduleOptions,
  ): Promise<boolean> {
    const due = [decimalOf(at?.getTime()), decimalOf(inMs)];
    const values = encoding.then((event) => [...eventValues(event), name ?? event.id, ...due]);
    return this.#change(transaction, SCHEDULE, values);
  }

  cancel(transaction: object, name: string): Promise<boolean> {
    return this.#change(transaction, CANCEL, [name]);
  }

  addId(transaction: object, group: string, id: Uint8Array): Promise<boolean> {
    const hex = hexOf(id)!;
    const open = OpenTransaction.of(transaction);
    // Otherwise a function that has kept its `isNew` under `outbox.worker` would skip each record.
    if (open?.database === this.#database && open.claimed.get(group)?.delete(hex) === true)
      return Promise.resolve(true);
    return this.#change(transaction, ADD_ID, [group, hex]);
  }

  /** Throws `NO_TRANSACTION` for what cannot be a transaction. */
  check(transaction: object): void {
    // If the relay shared a connection with a transaction, it would read events that are not committed.
    if (transaction === this.#database.pool) {
      throw new OutboxError(
        "NO_TRANSACTION",
        "the first argument is the outbox's database, not a transaction",
        {
          remedy:
            "Pass the transaction that changes your rows. The option database must be a pool, not the connection of that transaction.",
        },
      );
    }
    if (
      Object(transaction) === transaction &&
      !("kind" in transaction && transaction.kind === "topic")
    )
      return;
    throw new OutboxError("NO_TRANSACTION", "the first argument is not a transaction", {
      remedy: "Pass the transaction that changes your rows before the other arguments.",
    });
  }

  #change(
    transaction: object,
    statement: string,
    values: Values | Promise<Values>,
  ): Promise<boolean> {
    const asking =
      OpenTransaction.of(transaction)?.id() ??
      this.#database.runIn<IdRows[number]>(transaction, TRANSACTION_ID);
    const change = async (): Promise<boolean> => {
      // Even a call that fails leaves no statement running.
      await Promise.allSettled([asking, values, this.#lastCalls.get(transaction)]);
      const [current] = await asking;
      await this.#sharedConnection.check(transaction, current?.id);
      const [result] = await this.#database.runIn<{ report: string | null }>(
        transaction,
        statement,
        [current?.id ?? null, ...(await values)],
      );
      if (result !== undefined) return result.report !== null;
      throw new OutboxError(
        "NO_TRANSACTION",
        "the outbox was called outside a transaction, and has stored nothing",
        {
          remedy:
            "Pass the transaction that changes your rows, not a pool. Begin it before this call, and await the call before it ends.",
        },
      );
    };
    const changing = change();
    this.#lastCalls.set(transaction, changing);
    return changing;
  }
}

function eventValues({ id, topic, partition, key, value, headers }: EncodedEvent): Values {
  return [id, topic, decimalOf(partition), hexOf(key), hexOf(value), hexOf(headers)];
}

function decimalOf(number: number | undefined): string | null {
  return number?.toString() ?? null;
}

function hexOf(bytes: Uint8Array | null): string | null {
  return bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("hex");
}
