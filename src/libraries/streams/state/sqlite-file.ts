import type { DatabaseSync, SQLOutputValue, StatementSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import { byteString, bytesOf, int64, type ByteString } from "./byte-string.ts";
import { isLargeRow, LargeValues } from "./large-values.ts";
import { NO_BYTES } from "./load/entries.ts";
import { SqliteLoader } from "./load/sqlite-loader.ts";
import { damaged, toStateError } from "./sqlite-errors.ts";
import { isDamage, stateClosed } from "./state-error.ts";
import type {
  Checkpoint,
  DueEntry,
  LoadedSlice,
  Slice,
  StoredRows,
  TaskFile,
} from "./state-folder.ts";
import { NEVER, type Row, type RowAddress, type RowRange, type SlotRange } from "./state.ts";

const FORMAT_VERSION = 1;
/**
 * A file gets this version with its first large value, so that older programs do not misread it.
 */
const LARGE_VALUES_VERSION = 2;
const PAGE_CACHE_KIB = 1024;

type Columns = Record<string, SQLOutputValue>;

/** The SQLite file of one task. */
export class SqliteFile implements TaskFile {
  readonly path: string;
  readonly #database: DatabaseSync;
  readonly #remove: () => void;
  #isDamaged = false;
  #isClosed = false;

  constructor(database: DatabaseSync, path: string, remove: () => void) {
    this.path = path;
    this.#database = database;
    this.#remove = remove;
    try {
      this.guarded(() => this.#setUp());
    } catch (error) {
      this.close();
      throw error;
    }
  }

  #setUp(): void {
    // A power failure cannot damage the file. It may lose the last writes, which the changelog has.
    // On macOS that needs `fullfsync`, because a plain sync does not flush the cache of the drive.
    this.#database.exec(`
      PRAGMA locking_mode = EXCLUSIVE;
      PRAGMA fullfsync = ON;
      PRAGMA journal_mode = WAL;
      PRAGMA synchronous = NORMAL;
      PRAGMA cache_size = -${PAGE_CACHE_KIB}`);
    const version = Number(this.#database.prepare("PRAGMA user_version").get()?.["user_version"]);
    if (version === FORMAT_VERSION || version === LARGE_VALUES_VERSION) return;
    if (version !== 0) throw damaged(this.path, `its format ${version} is unknown`);
    this.transaction(() =>
      this.#database.exec(`
        CREATE TABLE stores (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, checkpoint TEXT, crc INTEGER);
        PRAGMA user_version = ${FORMAT_VERSION}`),
    );
  }

  store(name: string): StoredRows {
    const database = this.#database;
    return this.transaction(() => {
      const known = database.prepare("SELECT id FROM stores WHERE name = ?").get(name);
      if (known !== undefined) return new SqliteRows(this, database, Number(known["id"]));
      const id = Number(
        database.prepare("INSERT INTO stores (name) VALUES (?)").run(name).lastInsertRowid,
      );
      database.exec(`
        CREATE TABLE rows_${id} (
          key BLOB, slot BLOB, time INTEGER, due INTEGER, crc INTEGER, value BLOB, PRIMARY KEY (key, slot)
        ) WITHOUT ROWID;
        CREATE INDEX due_${id} ON rows_${id} (due, key, slot) WHERE due IS NOT NULL`);
      return new SqliteRows(this, database, id);
    });
  }

  keepOnly(names: readonly string[]): void {
    this.transaction(() => {
      for (const { id, name } of this.#database.prepare("SELECT id, name FROM stores").all()) {
        if (names.includes(String(name))) continue;
        this.#database.exec(`
          DROP TABLE rows_${Number(id)};
          DROP TABLE IF EXISTS values_${Number(id)};
          DELETE FROM stores WHERE id = ${Number(id)}`);
      }
    });
  }

  markLargeValues(): void {
    this.#database.exec(`PRAGMA user_version = ${LARGE_VALUES_VERSION}`);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#database.close();
    if (this.#isDamaged) this.#remove();
  }

  guarded<T>(work: () => T): T {
    if (this.#isClosed) throw stateClosed(this.path);
    try {
      return work();
    } catch (cause) {
      const error = toStateError(cause, this.path);
      this.#isDamaged ||= isDamage(error);
      throw error;
    }
  }

  transaction<T>(work: () => T): T {
    return this.guarded(() => {
      this.#database.exec("BEGIN");
      try {
        const result = work();
        this.#database.exec("COMMIT");
        return result;
      } catch (error) {
        try {
          this.#database.exec("ROLLBACK");
        } catch {
          // After some errors, such as a full disk, SQLite has rolled back already.
        }
        throw error;
      }
    });
  }
}

function buildStatements(id: number) {
  const columns = "slot, time, due, crc, value";
  const ofKey = `SELECT ${columns} FROM rows_${id} WHERE key = ? AND slot >= ?`;
  // With a bare parameter as its limit, SQLite compiles a statement again for each call.
  const limit = "LIMIT ? + 0";
  return {
    up: `${ofKey} ORDER BY slot ${limit}`,
    down: `${ofKey} ORDER BY slot DESC ${limit}`,
    upTo: `${ofKey} AND slot <= ? ORDER BY slot ${limit}`,
    downFrom: `${ofKey} AND slot <= ? ORDER BY slot DESC ${limit}`,
    range: `SELECT ${columns}, key FROM rows_${id} WHERE (key, slot) >= (?, ?) ORDER BY key, slot ${limit}`,
    rangeBefore: `SELECT ${columns}, key FROM rows_${id} WHERE (key, slot) >= (?, ?) AND (key, slot) < (?, ?) ORDER BY key, slot ${limit}`,
    due: `SELECT due, key, slot FROM rows_${id} WHERE due IS NOT NULL AND (due, key, slot) > (?, ?, ?) ORDER BY due, key, slot ${limit}`,
    put: `INSERT OR REPLACE INTO rows_${id} VALUES (?, ?, ?, ?, ?, ?)`,
    delete: `DELETE FROM rows_${id} WHERE key = ? AND slot = ?`,
    clear: `DELETE FROM rows_${id}`,
    checkpoint: `SELECT checkpoint, crc FROM stores WHERE id = ${id}`,
    setCheckpoint: `UPDATE stores SET checkpoint = ?, crc = ? WHERE id = ${id}`,
  };
}

type Statements = Record<keyof ReturnType<typeof buildStatements>, StatementSync>;

class SqliteRows implements StoredRows {
  readonly #file: SqliteFile;
  readonly #sql: Statements;
  readonly #largeValues: LargeValues;
  readonly #createLoader: () => SqliteLoader;
  #loader: SqliteLoader | undefined;

  constructor(file: SqliteFile, database: DatabaseSync, id: number) {
    this.#file = file;
    this.#largeValues = new LargeValues(database, id);
    this.#createLoader = () => new SqliteLoader(database, id, this.#largeValues);
    const prepared = Object.entries(buildStatements(id)).map(([name, text]) => [
      name,
      database.prepare(text),
    ]);
    this.#sql = Object.fromEntries(prepared);
    // Arrays make a read a fifth cheaper than objects.
    for (const name of ["up", "down", "upTo", "downFrom"] as const)
      this.#sql[name].setReturnArrays(true);
  }

  checkpoint(): Checkpoint | undefined {
    return this.#file.guarded(() => {
      const { checkpoint, crc } = this.#sql.checkpoint.get() ?? {};
      if (checkpoint === null && crc === null) return undefined;
      if (crc32(String(checkpoint)) !== crc)
        throw damaged(this.#file.path, "a checkpoint has a wrong checksum");
      return JSON.parse(String(checkpoint));
    });
  }

  scan(key: ByteString, { from = "", to, reverse = false, limit = Infinity }: SlotRange): Row[] {
    const sql = this.#sql;
    return this.#file.guarded(() => {
      const found =
        to === undefined
          ? (reverse ? sql.down : sql.up).all(blob(key), blob(from), count(limit))
          : (reverse ? sql.downFrom : sql.upTo).all(blob(key), blob(from), blob(to), count(limit));
      return found.map((columns) => this.#decodeRow(key, columns));
    });
  }

  range({ from = { key: "", slot: "" }, before, limit }: RowRange): Row[] {
    const bounds = (before === undefined ? [from] : [from, before]).flatMap(({ key, slot }) => [
      blob(key),
      blob(slot),
    ]);
    const statement = before === undefined ? this.#sql.range : this.#sql.rangeBefore;
    return this.#file.guarded(() =>
      statement
        .all(...bounds, count(limit))
        .map((columns) => this.#decodeRow(this.#bytes(columns["key"]), columns)),
    );
  }

  dueAfter(after: DueEntry = { due: -Infinity, key: "", slot: "" }, limit: number): DueEntry[] {
    return this.#file.guarded(() =>
      this.#sql.due
        .all(after.due, blob(after.key), blob(after.slot), limit)
        .map(({ key, slot, due }) => ({
          key: this.#bytes(key),
          slot: this.#bytes(slot),
          due: Number(due),
        })),
    );
  }

  write({ puts, deletes, checkpoint }: Slice): void {
    this.#file.transaction(() => {
      if (puts.some(isLargeRow)) this.#file.markLargeValues();
      for (const address of deletes) this.#delete(address);
      for (const row of puts) this.#put(row);
      this.#setCheckpoint(checkpoint);
    });
  }

  load(slice: LoadedSlice): Checkpoint {
    return this.#file.transaction(() => {
      this.#loader ??= this.#createLoader();
      const { rows, bytes, hasLarge } = this.#loader.write(slice);
      if (hasLarge) this.#file.markLargeValues();
      const checkpoint = { ...slice.checkpoint, rows, bytes };
      this.#setCheckpoint(checkpoint);
      return checkpoint;
    });
  }

  clear(): void {
    this.#file.transaction(() => {
      this.#sql.clear.run();
      this.#largeValues.clear();
      this.#sql.setCheckpoint.run(null, null);
    });
  }

  #setCheckpoint(checkpoint: Checkpoint): void {
    const text = JSON.stringify(checkpoint);
    this.#sql.setCheckpoint.run(text, crc32(text));
  }

  #put(row: Row): void {
    const [key, slot, bytes] = [blob(row.key), blob(row.slot), blob(row.value)];
    this.#largeValues.release(key, slot);
    const value = isLargeRow(row) ? this.#largeValues.add(bytes) : bytes;
    const due = row.due === NEVER ? null : row.due;
    this.#sql.put.run(key, slot, row.time, due, rowChecksum(row), value);
  }

  #delete(address: RowAddress): void {
    const [key, slot] = [blob(address.key), blob(address.slot)];
    this.#largeValues.release(key, slot);
    this.#sql.delete.run(key, slot);
  }

  #decodeRow(key: ByteString, columns: Columns | SQLOutputValue[]): Row {
    const [slot, time, due, crc, value] = Array.isArray(columns) ? columns : Object.values(columns);
    const row = {
      key,
      slot: this.#bytes(slot),
      value: this.#bytes(typeof value === "number" ? this.#largeValues.get(value) : value),
      time: Number(time),
      due: Number(due ?? NEVER),
    };
    // SQLite has no checksums, and a wrong value would spread to the changelog with the next
    // update.
    if (rowChecksum(row) !== crc) throw damaged(this.#file.path, "a row has a wrong checksum");
    return row;
  }

  #bytes(column: SQLOutputValue | undefined): ByteString {
    if (!(column instanceof Uint8Array))
      throw damaged(this.#file.path, "a column has a wrong type");
    return byteString(column);
  }
}

function blob(text: ByteString): Buffer {
  return text === "" ? NO_BYTES : bytesOf(text);
}

function count(limit: number): number {
  return limit === Infinity ? -1 : limit;
}

function rowChecksum({ key, slot, value, time, due }: Row): number {
  return crc32(bytesOf(key + slot + value + int64(time) + (due === NEVER ? "" : int64(due))));
}
