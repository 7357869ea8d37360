/** Every start and every error runs this recovery. The order of its steps is essential. */
import { topic } from "../../client/topics/topic.ts";
import type { NotedProducer } from "../notes/noted-producer.ts";
import { hasSqlState, LOCK_NOT_AVAILABLE } from "../tables/database.ts";
import { TableChanged, TICK_MS, type Attempt } from "./attempt.ts";
import { refuse } from "./capture-error.ts";
import { noteText, parseLsn, type CaptureNote, type TableState } from "./capture-note.ts";
import { describePublication, describeTables, publishingSql } from "./database/catalog.ts";
import { Connection } from "./database/connection.ts";
import { oldestTransaction, serverObstacles } from "./database/server-checks.ts";
import { tableObstacles } from "./database/table-checks.ts";
import { withFingerprints, type DescribedTable } from "./fingerprints.ts";
import { hasForeignRecordsSince, isEmpty } from "./own-topics.ts";

const STANDBY_POLL_MS = 1_000;

export interface Recovered {
  readonly database: Connection;
  readonly replication: Connection;
  readonly producer: NotedProducer<CaptureNote>;
  readonly tables: readonly DescribedTable[];
  /** Its position is that of the slot, and it has a state for each table. */
  readonly note: CaptureNote & { readonly lsn: bigint };
}

interface Slot {
  readonly lsn: string | null;
  readonly isLost: boolean;
  readonly isOfDatabase: boolean;
  readonly holder: number | null;
  readonly retainedBytes: number | null;
  /** The end of the server's log. */
  readonly endLsn: string;
}

const SLOT = `
  SELECT confirmed_flush_lsn AS lsn, wal_status = 'lost' AS "isLost", database = current_database() AND plugin = 'pgoutput' AS "isOfDatabase",
    active_pid AS holder, pg_current_wal_lsn() - restart_lsn AS "retainedBytes", pg_current_wal_lsn() AS "endLsn"
  FROM pg_replication_slots WHERE slot_name = $1`;

export async function identifyDatabase(database: Connection): Promise<string> {
  const query =
    "SELECT system_identifier || '/' || current_database() AS id FROM pg_control_system()";
  return (await database.one<{ id: string }>(query)).id;
}

export class Recovery {
  readonly #attempt: Attempt;
  readonly #database: Connection;
  readonly #databaseId: string;
  readonly #producer: NotedProducer<CaptureNote>;

  constructor(
    attempt: Attempt,
    database: Connection,
    databaseId: string,
    producer: NotedProducer<CaptureNote>,
  ) {
    this.#attempt = attempt;
    this.#database = database;
    this.#databaseId = databaseId;
    this.#producer = producer;
  }

  async run(): Promise<Recovered> {
    const attempt = this.#attempt;
    const { kafka, settings, signal } = attempt;
    await this.#check();
    if (await this.#takeLock()) await this.#check();
    // This also keeps the lock, which the server takes from an idle session.
    attempt.repeat(TICK_MS, () => this.#readSlot());
    const topics = [topic(settings.group, { partitions: 1 }), ...settings.tables];
    await kafka.admin.ensure(topics, { signal });
    const stored = await this.#producer.recover(signal);
    if (attempt.progress.hasFailed) await this.#storeReport(stored);
    const { empty, disturbed } = await this.#inspectTopics(stored);
    const publication = await this.#publish();
    const slot = await this.#awaitFreeSlot();
    this.#checkOwner(slot, stored);
    const replication = await Connection.open(attempt, "replication");
    const hasBacklog = isContinuous(stored, slot, publication);
    const note = hasBacklog
      ? { ...stored!, lsn: parseLsn(slot!.lsn!) }
      : { ...(await this.#replaceSlot(replication, slot, stored)), publication };
    const tables = await withFingerprints(attempt, this.#database, settings.tables);
    const stateOf = ({
      declared,
      facts,
      fingerprint,
      shape,
    }: DescribedTable): [string, TableState] => {
      if (facts.membership === null) throw new TableChanged(declared.name);
      if (disturbed.has(declared.name)) return [fingerprint, {}];
      // A change from before the fingerprint could publish a row that TRUNCATE has removed since.
      const before = empty.get(declared.name);
      const isFirst = before?.shape === shape && (!hasBacklog || before.facts.membership === null);
      return [fingerprint, note.tables[fingerprint] ?? (isFirst ? { first: true } : {})];
    };
    await this.#readSlot();
    return {
      database: this.#database,
      replication,
      producer: this.#producer,
      tables,
      note: { ...note, tables: Object.fromEntries(tables.map(stateOf)) },
    };
  }

  /** Leaves the reason of a refusal for the console, unless another instance is active. */
  async reportRefusal(): Promise<void> {
    const { settings, signal } = this.#attempt;
    if ((await this.#producer.read({ signal, requireStable: false })) === undefined) return;
    // The server may not yet have noticed the end of this instance's last connection.
    await this.#database.run("SET lock_timeout = '500ms'");
    await this.#database.run("SELECT pg_advisory_lock(hashtextextended($1, 0))", [settings.slot]);
    await this.#storeReport(await this.#producer.recover(signal));
  }

  async #storeReport(stored: CaptureNote | undefined): Promise<void> {
    if (stored === undefined) return;
    const { progress, signal } = this.#attempt;
    const report = { ...progress.report(), progressMs: stored.report?.progressMs ?? 0 };
    await this.#producer.commit(noteText(stored, report), signal);
  }

  /** A standby checks too, so that a mistake shows at the deployment and not at the takeover. Nothing is created before this. */
  async #check(): Promise<void> {
    const { settings, signal } = this.#attempt;
    const tables = await describeTables(this.#database, settings, settings.tables);
    const publication = await describePublication(this.#database, settings);
    refuse([
      ...(await serverObstacles(this.#attempt, this.#database)),
      ...tableObstacles(settings, tables, publication),
    ]);
    // The active instance stores a note before it creates the slot, but that commit may still be pending.
    const slot = await this.#readSlot();
    const note = await this.#producer.read({ signal, requireStable: false });
    this.#checkOwner(slot, note ?? (await this.#producer.read({ signal, requireStable: true })));
  }

  #checkOwner(slot: Slot | undefined, note: CaptureNote | undefined): void {
    const { slot: name, group } = this.#attempt.settings;
    if (slot === undefined || (slot.isOfDatabase && note !== undefined)) return;
    refuse([
      {
        message: slot.isOfDatabase
          ? `the slot ${name} exists, but this cluster has no group ${group} for it`
          : `the slot ${name} belongs to another database or program`,
        advice:
          "If another program uses the slot, give this capture another name. Otherwise drop the slot, and the capture compares all tables.",
        sql: `SELECT pg_drop_replication_slot('${name}')`,
      },
    ]);
  }

  /** Resolves with whether it had to wait. A standby has no replication connection, because servers allow only ten by default. */
  async #takeLock(): Promise<boolean> {
    const { settings, progress } = this.#attempt;
    const query = "SELECT WHERE pg_try_advisory_lock(hashtextextended($1, 0))";
    let hasWaited = false;
    while ((await this.#database.run(query, [settings.slot])).rowCount === 0) {
      hasWaited = true;
      await this.#readSlot();
      progress.enter("standby");
      progress.advanced();
      await this.#attempt.pause(STANDBY_POLL_MS);
    }
    progress.enter("waiting");
    return hasWaited;
  }

  /** Finds the empty topics, and those that another producer has disturbed. It refuses a foreign topic before the stream can write to it. */
  async #inspectTopics(stored: CaptureNote | undefined): Promise<{
    empty: ReadonlyMap<string, DescribedTable>;
    disturbed: ReadonlySet<string>;
  }> {
    const attempt = this.#attempt;
    const [empty, disturbed] = [new Map<string, DescribedTable>(), new Set<string>()];
    // The last attempt has counted the records up to its last check.
    const checkedMs = Math.max(0, (stored?.report?.progressMs ?? 0) - 2 * TICK_MS);
    for (const table of await withFingerprints(attempt, this.#database, attempt.settings.tables)) {
      const { name } = table.declared;
      if (stored?.tables[table.fingerprint] === undefined) {
        if (await isEmpty(attempt, table)) empty.set(name, table);
      } else if (await hasForeignRecordsSince(attempt, table, checkedMs)) disturbed.add(name);
    }
    return { empty, disturbed };
  }

  /** Adds the missing tables to the publication, and resolves with its id. */
  async #publish(): Promise<string | undefined> {
    const { settings } = this.#attempt;
    const tables = await describeTables(this.#database, settings, settings.tables);
    const publication = await describePublication(this.#database, settings);
    refuse(tableObstacles(settings, tables, publication));
    const missing = [...tables.values()].filter(({ membership }) => membership === null);
    try {
      if (missing.length > 0)
        await this.#database.run(publishingSql(settings, missing, publication.id === null));
    } catch (cause) {
      if (!hasSqlState(cause, LOCK_NOT_AVAILABLE)) throw cause;
      const names = missing.map(({ sqlName }) => sqlName).join(" or ");
      throw new Error(`another session locks ${names}, which must join the publication`, { cause });
    }
    return publication.id ?? (await describePublication(this.#database, settings)).id ?? undefined;
  }

  async #readSlot(): Promise<Slot | undefined> {
    const [slot] = await this.#database.select<Slot>(SLOT, [this.#attempt.settings.slot]);
    this.#attempt.progress.retainedBytes = slot?.retainedBytes ?? undefined;
    return slot;
  }

  /** The server needs up to 30 seconds to notice that the previous instance has vanished. */
  async #awaitFreeSlot(): Promise<Slot | undefined> {
    const attempt = this.#attempt;
    let slot: Slot | undefined;
    await attempt.waitFor(
      attempt.pollUntil(async () => ((slot = await this.#readSlot())?.holder ?? null) === null),
      async () => `the process ${slot?.holder} of the server still has the capture's slot`,
    );
    return slot;
  }

  /** The empty note comes first. Otherwise a crash could leave a new slot that seems to continue the old note. */
  async #replaceSlot(
    replication: Connection,
    slot: Slot | undefined,
    stored: CaptureNote | undefined,
  ): Promise<Recovered["note"]> {
    const { kafka, settings, progress, signal } = this.#attempt;
    if (stored?.lsn !== undefined)
      kafka.cluster.logger.warn("the capture has a gap in its log, and compares all tables", {
        capture: settings.name,
        remedy: slot?.isLost ? "If this repeats, raise max_slot_wal_keep_size." : undefined,
      });
    const empty = { database: this.#databaseId, tables: {} };
    await this.#producer.commit(noteText(empty, progress.report()), signal);
    if (slot !== undefined) await replication.run(`DROP_REPLICATION_SLOT ${settings.slot}`);
    const { rows } = await this.#attempt.waitFor(
      replication.client.query<{ consistent_point: string }>(
        `CREATE_REPLICATION_SLOT ${settings.slot} LOGICAL pgoutput NOEXPORT_SNAPSHOT`,
      ),
      () => oldestTransaction(this.#database),
    );
    return { ...empty, lsn: parseLsn(rows[0]!.consistent_point) };
  }
}

/** Whether the slot has every change that the note lacks. @internal */
export function isContinuous(
  note: CaptureNote | undefined,
  slot: Pick<Slot, "lsn" | "isLost" | "endLsn"> | undefined,
  publication: string | undefined,
): boolean {
  if (note?.lsn === undefined || note.publication !== publication) return false;
  if (slot === undefined || slot.lsn === null || slot.isLost) return false;
  return parseLsn(slot.lsn) <= note.lsn && (note.last?.lsn ?? 0n) < parseLsn(slot.endLsn);
}
