import type { Attempt } from "./attempt.ts";
import type { Connection } from "./database/connection.ts";
import { oldestTransaction } from "./database/server-checks.ts";
import type { Form, ValueForms } from "./database/value-forms.ts";
import { checkFingerprints } from "./fingerprints.ts";
import type { ChangeStream } from "./stream/change-stream.ts";
import type { Chunk, Pass, TableWriter } from "./stream/table-writer.ts";

const FIRST_CHUNK_ROWS = 16;
const CHUNK_ROWS_MAX = 2_000;
const CHUNK_BYTES = 2 << 20;

/** Makes topics equal to their tables, beside the stream. It serves the first copy and every repair, and holds no snapshot between chunks. */
export class Comparison {
  readonly #attempt: Attempt;
  readonly #database: Connection;
  readonly #forms: ValueForms;
  readonly #stream: ChangeStream;

  constructor(attempt: Attempt, database: Connection, forms: ValueForms, stream: ChangeStream) {
    this.#attempt = attempt;
    this.#database = database;
    this.#forms = forms;
    this.#stream = stream;
  }

  get #left(): readonly TableWriter[] {
    return this.#stream.writers.filter(({ isDone }) => !isDone);
  }

  get isDone(): boolean {
    return this.#left.length === 0;
  }

  /** Resolves when all tables are done. */
  async run(): Promise<void> {
    const { kafka, settings, progress } = this.#attempt;
    for (let [writer] = this.#left; writer !== undefined; [writer] = this.#left) {
      const fields = { capture: settings.name, topic: writer.table.declared.name };
      kafka.cluster.logger.info("the capture compares a table with its topic", fields);
      this.#show(writer, 0);
      await this.#walk(writer);
    }
    progress.enter("streaming");
  }

  async #walk(writer: TableWriter): Promise<void> {
    const pass = await this.#stream.atMark(() => writer.beginPass());
    await this.#awaitOlderTransactions();
    let { after } = pass;
    let previous: Promise<void> | undefined;
    for (let rows = FIRST_CHUNK_ROWS, isLast = false; !isLast && writer.isRunning(pass);) {
      const { chunk, nextRows } = await this.#select(writer, after, rows);
      // The tombstones of the last chunk are right only if all chunks came from the same table.
      if (chunk.isLast) await checkFingerprints(this.#attempt, this.#database, [writer.table]);
      const compared = this.#compare(writer, pass, chunk);
      compared.catch(this.#attempt.end);
      // The server selects the next chunk while this one is published.
      await previous;
      [previous, after, rows, isLast] = [compared, chunk.lastKey, nextRows, chunk.isLast];
    }
    await previous;
  }

  async #compare(writer: TableWriter, pass: Pass, chunk: Chunk): Promise<void> {
    await this.#stream.atMark(() => writer.compare(pass, chunk));
    this.#show(writer, pass.rows);
  }

  #show({ table }: TableWriter, rows: number): void {
    const estimate = table.facts.parts.reduce((sum, part) => sum + part.estimatedRows, 0);
    this.#attempt.progress.enter("copying", {
      topic: table.declared.name,
      rows,
      estimatedRows: Math.max(estimate, rows),
      tablesLeft: Math.max(this.#left.length, 1),
    });
  }

  /** A commit can be in the log before it is visible, and an open transaction can be older than the publication. */
  async #awaitOlderTransactions(): Promise<void> {
    const database = this.#database;
    const { id } = await database.one<{ id: string }>("SELECT pg_current_xact_id() AS id");
    const query = "SELECT WHERE pg_snapshot_xmin(pg_current_snapshot()) > $1::xid8";
    const ended = this.#attempt.pollUntil(
      async () => (await database.run(query, [id])).rowCount === 1,
    );
    await this.#attempt.waitFor(ended, () => oldestTransaction(database));
  }

  async #select(
    { table: { facts }, format: { keyPlaces } }: TableWriter,
    after: readonly string[] | undefined,
    rowsMax: number,
  ): Promise<{ chunk: Chunk; nextRows: number }> {
    const columns = facts.columns.map(({ sqlName }) => sqlName);
    const key = keyPlaces.map((place) => columns[place]);
    const where = after
      ? `WHERE (${key.join()}) > (${key.map((_, at) => `$${at + 1}`).join()})`
      : "";
    // With a type of an extension, the search path decides what > means. USING makes the order follow it.
    const order = key.map((column) => `${column} USING <`).join();
    const { rows, fields, rowCount, bytes } = await this.#database.run(
      `SELECT ${columns.join()} FROM ${facts.sqlName} ${where} ORDER BY ${order} LIMIT ${rowsMax}`,
      after,
      CHUNK_BYTES,
    );
    const forms: Form[] = [];
    for (const { dataTypeID } of fields) forms.push(await this.#forms.of(dataTypeID));
    const last = rows.at(-1);
    const lastKey = last && keyPlaces.map((place) => last[place]!);
    const fitting = Math.ceil((0.8 * CHUNK_BYTES * rows.length) / (bytes + 1));
    return {
      chunk: { rows, forms, lastKey, isLast: rows.length === rowCount && rowCount < rowsMax },
      nextRows: Math.min(fitting, 4 * rowsMax, CHUNK_ROWS_MAX),
    };
  }
}
