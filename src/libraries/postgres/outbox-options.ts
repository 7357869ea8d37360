import { typedTopic } from "../client/admin/arguments.ts";
import { kind, type Kind, type Named, type TypeOf } from "../client/options/kind.ts";
import {
  abortSignal,
  callback,
  count,
  date,
  duration,
  isObject,
  listOf,
  text,
  timeout,
  whole,
  wrongType,
} from "../client/options/kinds.ts";
import { declareOptions } from "../client/options/options.ts";
import { producerOptions } from "../client/producer/producer-options.ts";
import { invalidOption } from "../client/producer/records/producer-error.ts";
import { DEFAULT_SCHEMA } from "./tables/outbox-sql.ts";

const DAY_MS = 86_400_000;
/** PostgreSQL can add this to the present time, and subtract it. */
export const INTERVAL_MS_MAX = 365_000 * DAY_MS;
/** An entry of a PostgreSQL index has at most 2,704 bytes, and must hold a group and an id. */
export const NAME_BYTES_MAX = 1_000;

export function checkClient(kafka: unknown): void {
  if (!isObject(kafka) || !isObject(kafka["cluster"]))
    throw invalidOption(
      "the first argument is not a client",
      "Pass the result of `await connect(brokers, { lazy: true })`.",
    );
}

export function textThat(words: string, isValid: (value: string) => boolean): Kind<string> {
  return kind(words, (value, path) => {
    if (typeof value !== "string") return wrongType(path, value, words);
    return isValid(value)
      ? undefined
      : { message: `${path} is not ${words}`, remedy: `Choose another ${path}.` };
  });
}

/** PostgreSQL refuses NUL, and drivers turn different halves of surrogate pairs into the same character. */
export const storedName = textThat(
  `well-formed text of 1 to ${NAME_BYTES_MAX} bytes without NUL`,
  (value) =>
    value !== "" &&
    Buffer.byteLength(value) <= NAME_BYTES_MAX &&
    !value.includes("\0") &&
    value.isWellFormed(),
);

/** A schema cannot be a parameter of a statement, so its name must need no escaping. */
const schemaName = textThat(
  "a name of up to 63 lower-case letters, digits and underscores",
  (value) => /^[a-z_][a-z0-9_]{0,62}$/.test(value),
);

/** The handles of postgres.js are functions. */
export const driverHandle: Kind<object> = kind("an object of the database driver", (value, path) =>
  Object(value) === value ? undefined : wrongType(path, value, "an object of the database driver"),
);

export const outboxOptions = declareOptions({
  /** The relay's transactional id, group and empty topic, such as `shop.outbox`. Each database needs its own name. */
  name: text().required(),
  database: driverHandle.required(),
  query: callback<OutboxQuery<never>>().required(),
  transaction: callback<OutboxTransaction<unknown>>(),
  /** How many connections of the pool all workers of this outbox hold at most. Default 5. */
  connections: whole({ min: 1 }).or(5),
  /** The most connections that the pool opens. Workers warn if they would leave too few of them. An adapter sets it. */
  poolSize: count(),
  /** Topics that the relay creates if they are missing, so that the start of the service needs no broker. It holds the events of one that expires records against its declaration. */
  topics: listOf(typedTopic),
  /** The PostgreSQL schema of the tables. Services that share a database each choose one. Default `moldau_outbox`. */
  schema: schemaName.or(DEFAULT_SCHEMA),
  /** How long workers and `isNew` remember an id. The relay deletes older ones, by default after 30 days. Default 2,592,000,000. */
  keepIdsMs: timeout().or(30 * DAY_MS),
  /**
   * How long an idle relay pauses between two looks for events. After a batch, it collects events for twice as long. With 10, an event
   * arrives after about 20 ms, for more CPU time. At up to one event per pause, a commit of `outbox.transaction` or of a worker wakes the
   * relay of its own process at once. Default 100.
   */
  pollEveryMs: duration({ min: 1, max: 10_000 }).or(100),
  /** Compression of the relay's batches. Default `none`. */
  compression: producerOptions.fields.compression,
});

/** Runs one statement with the parameters `$1`, `$2` … on the pool or on a transaction, and resolves with its rows. */
export type OutboxQuery<Database> = (
  database: Database,
  text: string,
  values: (string | null)[],
) => PromiseLike<readonly unknown[]>;

/**
 * Runs `work` in a transaction. It commits if `work` resolves, and otherwise rolls back and rejects. The connection must not return
 * to the pool while `work` runs.
 */
export type OutboxTransaction<Tx> = <T>(work: (tx: Tx) => Promise<T>) => PromiseLike<T>;

/** Options of {@link postgresOutbox}. */
export interface OutboxOptions<Database extends object = object, Tx = unknown>
  extends TypeOf<typeof outboxOptions>, Named {
  /** The pool, on which the relay runs its statements. */
  readonly database: Database;
  /** The only contact with the driver. It gets `database`, or the transaction that a call was given. */
  readonly query: OutboxQuery<Database>;
  /** Opens the transactions of `outbox.worker` and `outbox.transaction`. An adapter such as `fromPg` sets it. */
  readonly transaction?: OutboxTransaction<Tx> | undefined;
}

export type OutboxSettings = ReturnType<typeof outboxOptions.read>;

export const relayOptions = declareOptions({
  /** A signal that stops the relay. Closing the client also stops it. */
  signal: abortSignal(),
});

/** Options of a relay. */
export interface RelayOptions extends TypeOf<typeof relayOptions>, Named {}

export const scheduleOptions = declareOptions({
  /** The name for `cancel`. The event replaces a waiting one with this name, and is refused if that has another topic. Default: the event's id. */
  name: storedName,
  /** The time at which the event is due, by the database's clock. */
  at: date(),
  /** The delay after which the event is due, in milliseconds. */
  inMs: duration({ min: -INTERVAL_MS_MAX, max: INTERVAL_MS_MAX }),
});

/** The name and the time of a scheduled event. Give either `at` or `inMs`. */
export interface ScheduleOptions extends TypeOf<typeof scheduleOptions>, Named {}
