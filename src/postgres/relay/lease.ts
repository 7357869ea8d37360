import type { Cluster } from "../../client/cluster/cluster.ts";
import { newUuid } from "../../platform/uuid-v4.ts";
import { INTERVAL_MS_MAX } from "../outbox-options.ts";
import { claimTables } from "../tables/claim-tables.ts";
import type { Database, Values } from "../tables/database.ts";
import {
  BATCH_BYTES,
  BATCH_EVENTS_MAX,
  type Batch,
  type BatchChoice,
  type EventRow,
} from "./batch.ts";

const LEASE = "interval '10 seconds'";
/** Drivers wait for ever if the server has vanished. A statement that arrives later finds another token. */
const STATEMENT_TIMEOUT_MS = 30_000;
const EXPIRED_IDS_MAX = 5_000;

/** A lease that ends too far ahead was taken before the database's clock was set back. */
const TAKE = `
  WITH taken AS (
    UPDATE moldau_outbox.relay SET lease_token = $1::text, lease_until = now() + ${LEASE}
    WHERE name = $3::text AND (lease_token = $2::text OR lease_until NOT BETWEEN now() AND clock_timestamp() + ${LEASE})
    RETURNING *
  )
  SELECT database_id::text AS id, current_database()::text AS name, batch_id AS stored, sent_batch_id AS sent, last_error AS error
  FROM taken`;

const RENEW = `
  WITH renewed AS (
    UPDATE moldau_outbox.relay SET lease_until = now() + ${LEASE}, last_error = $2::text WHERE lease_token = $1::text RETURNING 1
  )
  SELECT ((SELECT min(due_at) FROM moldau_outbox.scheduled) <= now())::text AS due FROM renewed`;

const RELEASE = `
  WITH released AS (
    UPDATE moldau_outbox.relay SET lease_token = NULL, lease_until = '-infinity', last_error = $2::text WHERE lease_token = $1::text
  )
  SELECT '' AS nothing`;

const NEXT_BATCH = `
  SELECT id::text, topic, partition::text, encode(key, 'hex') AS key, encode(value, 'hex') AS value, encode(headers, 'hex') AS headers,
    coalesce(timestamp_ms, floor(1000 * date_part('epoch', created_at))::bigint)::text AS timestamp
  FROM moldau_outbox.next_batch($1::text, $2::text, $3::text, $4::text, $5::text::text[], $6::text::integer, ${BATCH_BYTES})`;

/** A locked row is being cancelled or replaced, and waiting for that transaction would hold all other events. */
const MOVE_DUE = `
  WITH due AS (
    DELETE FROM moldau_outbox.scheduled WHERE name = ANY (ARRAY(
      SELECT name FROM moldau_outbox.scheduled WHERE due_at <= now()
      ORDER BY due_at, number LIMIT ${BATCH_EVENTS_MAX} FOR UPDATE SKIP LOCKED
    )) RETURNING *
  ), moved AS (
    INSERT INTO moldau_outbox.events (id, topic, partition, key, value, headers)
    SELECT id, topic, partition, key, value, headers FROM due ORDER BY due_at, number
  )
  SELECT count(*)::text AS count FROM due`;

const DELETE_IDS = `
  WITH deleted AS (
    DELETE FROM moldau_outbox.processed WHERE ctid = ANY (ARRAY(
      SELECT ctid FROM moldau_outbox.processed WHERE processed_at < now() - $1::text::float8 * interval '1 millisecond'
      ORDER BY processed_at LIMIT ${EXPIRED_IDS_MAX}
    )) RETURNING 1
  )
  SELECT count(*)::text AS count FROM deleted`;

/** What the database knows at the moment when the lease is taken. */
export interface TakenLease {
  /** The random id of these tables, and the name of their database. */
  readonly id: string;
  readonly name: string;
  /** The id of the batch whose outcome is unknown, and of the last one that was sent. */
  readonly stored: string | null;
  readonly sent: string | null;
  readonly error: string | null;
}

/**
 * The statements of a relay. They run one at a time, so they need one connection and cannot conflict with each other. The token decides
 * who may store a batch; the lease's time decides only when another relay tries.
 */
export class Lease {
  readonly #cluster: Cluster;
  readonly #database: Database;
  readonly #abandoned: AbortSignal;
  #token: string | null = null;
  #lastStatement: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster, database: Database, abandoned: AbortSignal) {
    this.#cluster = cluster;
    this.#database = database;
    this.#abandoned = abandoned;
  }

  /** Takes a free lease, or this relay's own, under a new token. */
  async take(name: string): Promise<TakenLease | undefined> {
    await claimTables(
      {
        schema: this.#database.schema,
        run: this.#run.bind(this),
      },
      name,
    );
    const token = newUuid(this.#cluster.platform.random);
    const [taken] = await this.#run<TakenLease>(TAKE, [token, this.#token, name]);
    this.#token = taken === undefined ? null : token;
    return taken;
  }

  /** Resolves with `undefined` if another relay has taken the lease. */
  async renew(lastError: string | null): Promise<{ readonly hasDueEvents: boolean } | undefined> {
    const [renewed] = await this.#run<{ due: string | null }>(RENEW, [this.#token, lastError]);
    return renewed && { hasDueEvents: renewed.due === "true" };
  }

  /** Never rejects, because the lease also ends by itself. */
  async release(lastError: string | null): Promise<void> {
    if (this.#token !== null)
      await this.#run(RELEASE, [this.#token, lastError]).catch(() => undefined);
  }

  /** Deletes the stored batch if it has the id `sentId`, and stores the next one. Without the lease, that one is empty. */
  async nextBatch(
    sentId: string,
    { eventsMax, onlyTopic, heldTopics = [] }: BatchChoice,
  ): Promise<Batch> {
    const id = newUuid(this.#cluster.platform.random);
    const held = `{${heldTopics.map((topic) => `"${topic.replaceAll(/["\\]/g, "\\$&")}"`).join(",")}}`;
    const values = [this.#token, sentId, id, onlyTopic ?? null, held, `${eventsMax}`];
    return { id, events: await this.#run<EventRow>(NEXT_BATCH, values) };
  }

  /** Moves some scheduled events into the outbox. Resolves with whether more may be due. */
  async moveDueEvents(): Promise<boolean> {
    const [moved] = await this.#run<{ count: string }>(MOVE_DUE);
    return Number(moved?.count) === BATCH_EVENTS_MAX;
  }

  /** Deletes some old ids of `isNew`. Resolves with whether more may have expired. */
  async deleteIds(keepIdsMs: number): Promise<boolean> {
    const [deleted] = await this.#run<{ count: string }>(DELETE_IDS, [
      `${Math.min(keepIdsMs, INTERVAL_MS_MAX)}`,
    ]);
    return Number(deleted?.count) === EXPIRED_IDS_MAX;
  }

  #run<Row>(statement: string, values: Values = []): Promise<readonly Row[]> {
    const running = this.#lastStatement.then(async () => {
      this.#abandoned.throwIfAborted();
      const deadline = this.#cluster.deadline({
        timeoutMs: STATEMENT_TIMEOUT_MS,
        signal: this.#abandoned,
      });
      try {
        return await deadline.within(this.#database.run<Row>(statement, values));
      } catch (cause) {
        if (deadline.remainingMs() > 0) throw cause;
        // oxlint-disable-next-line preserve-caught-error -- the client's error would blame the brokers
        throw new Error(
          `the database or its pool did not answer within ${STATEMENT_TIMEOUT_MS / 1_000} s`,
        );
      }
    });
    this.#lastStatement = running.catch(() => undefined);
    return running;
  }
}
