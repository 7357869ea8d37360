/**
 * **A handle must not outlive its transaction.** A statement that the program has not awaited would otherwise commit by itself, or join the
 * next transaction on the connection. Each handle passes here, whether an adapter or the program's own option has opened it.
 * Prisma, Kysely, Knex, PGlite and postgres.js 4 refuse such statements themselves.
 */
import { isObject } from "../../client/options/kinds.ts";
import { invalidOption } from "../../client/producer/records/producer-error.ts";
import { OutboxError } from "../outbox-error.ts";

export interface GuardedHandle {
  readonly tx: object;
  /** Call this after the function, and before the library commits or rolls back. */
  readonly end: (hasFailed: boolean) => void;
}

/** A client of pg, or a query runner of TypeORM. */
interface Connection {
  query(statement: string | { readonly text?: string }, ...rest: unknown[]): Promise<unknown>;
}

interface StatementGuard extends Pick<GuardedHandle, "end"> {
  readonly query: Connection["query"];
  /** Lets no statement through from now on. */
  readonly close: () => void;
}

interface SequelizeTransaction {
  finished?: string;
  readonly savepoints: SequelizeTransaction[];
}

/** Throws for a version whose transactions cannot be made safe. */
export function refuseUnsafeDriver(database: object): void {
  const driver: unknown = "$client" in database ? database.$client : database;
  // Only version 3 of postgres.js has this. Its statements are lazy and its savepoints have handles of their own, so no wrapper helps.
  if ("typeArrayMap" in Object(memberOf(driver, "options", "shared")))
    throw invalidOption(
      "version 3 of postgres.js can run a statement outside its transaction, so a record could take effect twice",
      "Upgrade it with `npm install postgres@4`.",
    );
  const prismaVersion = Number.parseInt(String(memberOf(driver, "_clientVersion")));
  if (prismaVersion < 7 && isObject(memberOf(driver, "_engineConfig", "adapter")))
    throw invalidOption(
      `version ${prismaVersion} of Prisma never releases a connection that breaks during a transaction, so outages would use up its pool`,
      "Upgrade it with `npm install prisma@7 @prisma/client@7 @prisma/adapter-pg@7`.",
    );
}

export function guardHandle(tx: object, database: object): GuardedHandle {
  if (isPgClient(tx)) {
    // The program's own COMMIT or ROLLBACK uses the client itself, so the copy needs neither.
    const { query, close } = guardStatements(tx);
    return { tx: Object.assign(Object.create(tx) as object, { query }), end: close };
  }
  const session = memberOf(tx, "session");
  const ofDrizzle = memberOf(session, "client");
  if (isObject(session) && session !== memberOf(database, "session") && isPgClient(ofDrizzle)) {
    const { query, end } = guardStatements(ofDrizzle);
    Object.assign(session, { client: Object.assign(Object.create(ofDrizzle), { query }) });
    return { tx, end };
  }
  const ofTypeOrm = memberOf(tx, "queryRunner");
  if (isConnection(ofTypeOrm)) {
    const { query, end } = guardStatements(ofTypeOrm);
    ofTypeOrm.query = query;
    return { tx, end };
  }
  return { tx, end: () => isOfSequelize(tx) && finishSavepoints(tx) };
}

/**
 * Lets nothing but one rollback follow the end of the transaction. If a nested transaction outlasts the function, TypeORM ends only that
 * one's savepoint, and gives the open transaction back to the pool. So after the function, each rollback is a whole one.
 */
function guardStatements(connection: Connection): StatementGuard {
  const send = connection.query.bind(connection);
  let [hasReturned, hasEnded] = [false, false];
  let rollback: Promise<unknown> | undefined;
  const close = (): void => {
    hasReturned = hasEnded = true;
    rollback ??= Promise.resolve({ rows: [] });
  };
  const query: Connection["query"] = (statement, ...rest) => {
    const text = typeof statement === "string" ? statement : (statement.text ?? "");
    if ((hasReturned ? /^rollback/i : /^rollback$/i).test(text)) {
      hasEnded = true;
      return (rollback ??= send("ROLLBACK"));
    }
    if (hasEnded || (hasReturned && /^release/i.test(text))) return Promise.reject(lateStatement());
    hasEnded = /^commit$/i.test(text);
    const result = send(statement, ...rest);
    if (hasEnded) result.then(close, () => undefined);
    return result;
  };
  const end = (hasFailed: boolean): void => {
    hasReturned = true;
    hasEnded ||= hasFailed;
  };
  return { query, end, close };
}

/** Sequelize refuses the statements of a finished transaction, but not those of its nested ones, which may also begin later. */
function finishSavepoints({ savepoints }: SequelizeTransaction): void {
  savepoints.push = (nested: SequelizeTransaction) => {
    nested.finished ??= "rollback";
    finishSavepoints(nested);
    return savepoints.length;
  };
  for (const nested of savepoints) savepoints.push(nested);
}

function lateStatement(): OutboxError {
  return new OutboxError("NO_TRANSACTION", "a statement came after its transaction had ended", {
    remedy:
      "Await each statement before the function returns, and run no COMMIT or ROLLBACK in it.",
  });
}

function memberOf(value: unknown, ...path: string[]): unknown {
  return path.reduce((outer, name): unknown => Reflect.get(Object(outer), name), value);
}

function isConnection(value: unknown): value is Connection {
  return typeof memberOf(value, "query") === "function";
}

function isPgClient(value: unknown): value is Connection {
  return isConnection(value) && "escapeLiteral" in value;
}

function isOfSequelize(tx: object): tx is SequelizeTransaction {
  return "sequelize" in tx && Array.isArray(memberOf(tx, "savepoints"));
}
