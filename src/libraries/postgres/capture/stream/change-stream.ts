import { readRetentions } from "../../../client/calls/topic-retention.ts";
import { newUuid } from "../../../../common/platform/uuid-v4.ts";
import { untilAborted } from "../../../../common/platform/waiting.ts";
import { TableChanged, type Attempt } from "../attempt.ts";
import type { CaptureNote, LastTransaction } from "../capture-note.ts";
import type { ValueForms } from "../database/value-forms.ts";
import { checkFingerprints } from "../fingerprints.ts";
import type { Recovered } from "../recovery.ts";
import { LogReader, POSTGRES_EPOCH_MS } from "./log-reader.ts";
import { layoutOf, LogMessage, type Field, type Layout } from "./pgoutput.ts";
import { Publisher, type Op } from "./publisher.ts";
import { TableWriter } from "./table-writer.ts";

const OPS: Readonly<Record<string, Op>> = { I: "insert", U: "update", D: "delete" };

/** The transaction whose messages are arriving. */
interface OpenTransaction {
  readonly last: LastTransaction;
  /** The changes that an earlier attempt has published. */
  readonly published: number;
  seen: number;
}

/** Publishes the log. It alone adds records and changes the note, so the two always agree. */
export class ChangeStream {
  readonly writers: readonly TableWriter[];
  readonly #attempt: Attempt;
  readonly #recovered: Recovered;
  readonly #forms: ValueForms;
  readonly #log: LogReader;
  readonly #publisher: Publisher;
  readonly #relations = new Map<number, Layout & { readonly writer: TableWriter }>();
  readonly #marks = new Map<string, () => Promise<void>>();
  #lsn: bigint;
  #last: LastTransaction | undefined;
  /** The last published transaction, while the slot must still repeat it. If it does not, the database has another history. */
  #awaited: LastTransaction | undefined;
  #hasDiverged = false;
  #open: OpenTransaction | undefined;

  constructor(attempt: Attempt, recovered: Recovered, forms: ValueForms) {
    const { producer, replication, note, tables } = recovered;
    this.#attempt = attempt;
    this.#recovered = recovered;
    this.#forms = forms;
    this.#log = new LogReader(attempt, replication);
    this.#publisher = new Publisher(attempt, { producer, log: this.#log }, () => this.#note());
    this.writers = tables.map(
      (table) => new TableWriter(attempt, this.#publisher, table, note.tables[table.fingerprint]!),
    );
    this.#lsn = note.lsn;
    this.#last = note.last;
    if (note.last !== undefined && note.last.lsn >= note.lsn) this.#awaited = note.last;
  }

  /** Rejects when the attempt ends. */
  async run(): Promise<never> {
    const publisher = this.#publisher;
    try {
      await publisher.commit();
      this.#log.start();
      for (;;) {
        const isWithin = this.#open !== undefined;
        const isEager = isWithin || !publisher.isWanted || this.#marks.size > 0;
        for (const bytes of await this.#log.take(publisher.dueInMs(isWithin), isEager)) {
          const waiting = this.#handle(new LogMessage(bytes));
          if (waiting !== undefined) await waiting;
          if (publisher.isFull(this.#open !== undefined)) await publisher.commit();
        }
        if (publisher.dueInMs(this.#open !== undefined) <= 0) await publisher.commit();
      }
    } catch (error) {
      this.#attempt.end(error);
      throw error;
    } finally {
      for (const writer of this.writers) writer.close();
      await publisher.close();
    }
  }

  /** Writes a mark into the log, and runs `work` when the stream arrives there. Marks keep the order of the calls. */
  async atMark<T>(work: () => Promise<T>): Promise<T> {
    const { kafka, settings, signal } = this.#attempt;
    const id = newUuid(kafka.cluster.platform.random);
    const reached = Promise.withResolvers<T>();
    this.#marks.set(id, async () => reached.resolve(await work()));
    this.#log.hurry();
    const emit = "SELECT pg_logical_emit_message(true, $1, $2::text)";
    await this.#recovered.database.run(emit, [settings.slot, id]);
    return await untilAborted(reached.promise, signal);
  }

  /** Resolves when all that the database has committed so far is published. */
  flush(): Promise<void> {
    return this.atMark(() => this.#publisher.commit());
  }

  /** Ends the attempt if a table or its topic has changed in a way that the log does not show. */
  async checkTables(): Promise<void> {
    const { database, tables } = this.#recovered;
    const present = await checkFingerprints(this.#attempt, database, tables);
    const { kafka, settings, signal } = this.#attempt;
    const names = settings.tables.map(({ name }) => name);
    for (const [name, { ms, bytes }] of await readRetentions(kafka.cluster, names, { signal }))
      if (Math.min(ms, bytes) < Infinity) throw new TableChanged(name);
    const changed = this.writers.filter((writer, at) => writer.hasForeignRecords(present[at]!));
    if (changed.length === 0) return;
    await this.atMark(() => {
      for (const writer of changed) writer.needRepair();
      return this.#publisher.commit();
    });
    const topics = changed.map(({ table }) => table.declared.name).join(", ");
    throw new Error(`another producer seems to have written to ${topics}, so a repair follows`);
  }

  #note(): CaptureNote {
    const { database, publication } = this.#recovered.note;
    if (this.#hasDiverged) return { database, tables: {} };
    const states = this.writers.map(({ table, state }) => [table.fingerprint, state] as const);
    const tables = Object.fromEntries(states);
    return { database, publication, lsn: this.#lsn, last: this.#last, tables };
  }

  #handle(message: LogMessage): Promise<void> | undefined {
    const { tag } = message;
    if (tag === "B") return this.#begin(message.begin());
    if (tag === "R") return this.#describe(message);
    if (tag === "C") this.#open = undefined;
    const open = this.#open;
    if (open === undefined)
      return tag === "C" || tag === "k" ? this.#reach(message.reachedLsn()) : undefined;
    if (!"IUDM".includes(tag) || ++open.seen <= open.published) return undefined;
    if (tag === "M") return this.#mark(open, message.emitted());
    const relation = this.#relations.get(message.tableId());
    const waiting = relation?.writer.change(
      OPS[tag]!,
      message.oldRow(relation),
      message.newRow(relation),
    );
    // A change may commit before it has its record, so it counts only afterwards.
    if (waiting !== undefined) return waiting.then(() => this.#count(open));
    this.#count(open);
    return undefined;
  }

  #count(open: OpenTransaction): void {
    open.last.changes = open.seen;
    this.#last = open.last;
  }

  /** A mark counts as a change, so that a restore of the database cannot silently undo the rows of a chunk. */
  #mark(
    open: OpenTransaction,
    { prefix, content }: ReturnType<LogMessage["emitted"]>,
  ): Promise<void> | undefined {
    this.#count(open);
    const work = prefix === this.#attempt.settings.slot ? this.#marks.get(content) : undefined;
    this.#marks.delete(content);
    return work?.();
  }

  #begin({ lsn, time }: ReturnType<LogMessage["begin"]>): Promise<void> | undefined {
    const awaited = this.#awaited;
    let published = 0;
    if (awaited !== undefined && lsn < awaited.lsn) published = Infinity;
    else if (awaited !== undefined) {
      if (lsn !== awaited.lsn || time !== awaited.time) return this.#diverge();
      published = awaited.changes;
      this.#awaited = undefined;
    }
    this.#open = { last: { lsn, time, changes: 0 }, published, seen: 0 };
    this.#publisher.timestamp = Math.floor(time / 1_000) + POSTGRES_EPOCH_MS;
    return undefined;
  }

  #reach(lsn: bigint): Promise<void> | undefined {
    if (this.#awaited !== undefined) return lsn > this.#awaited.lsn ? this.#diverge() : undefined;
    if (lsn > this.#lsn) this.#lsn = lsn;
    return undefined;
  }

  /** The next recovery finds a gap. */
  async #diverge(): Promise<never> {
    this.#hasDiverged = true;
    await this.#publisher.commit();
    throw new Error("the log of the database differs from the published one, as after a restore");
  }

  /** The server describes a table before its first change, and after it was altered or truncated. */
  async #describe(message: LogMessage): Promise<void> {
    const id = message.tableId();
    const relation = message.relation();
    const writer = this.writers.find(({ table }) =>
      table.facts.parts.some((part) => part.id === String(id)),
    );
    if (writer === undefined) return;
    // With another replica identity, the changes that follow do not tell which keys have vanished.
    if (!relation.logsKey) writer.needRepair();
    if (writer.table.facts.id !== String(id)) return;
    await checkFingerprints(this.#attempt, this.#recovered.database, [writer.table]);
    const { columns } = writer.table.facts;
    const fields: Field[] = [];
    for (const { name, typeId } of relation.columns) {
      const place = columns.findIndex((column) => column.name === name);
      fields.push(place < 0 ? undefined : { place, form: await this.#forms.of(typeId) });
    }
    this.#relations.set(id, { ...layoutOf(fields, columns.length), writer });
  }
}
