import { isObject } from "../../client/options/kinds.ts";
import { adapter, lateStatement, type OutboxAdapter } from "./adapter.ts";

/** The size of pg's pool, if TypeORM's options have none. */
const DEFAULT_POOL_SIZE = 10;

/** The part of TypeORM's `DataSource` that the outbox uses. */
export interface TypeOrmDataSource<Manager> {
  readonly manager: Manager;
  readonly options: { readonly extra?: unknown; readonly poolSize?: number | undefined };
  query(text: string, values: unknown[]): PromiseLike<readonly unknown[]>;
  transaction(work: (manager: NoInfer<Manager>) => Promise<unknown>): PromiseLike<unknown>;
}

/** Adapts a `DataSource` of TypeORM. A transaction is an `EntityManager`. */
export function fromTypeOrm<Manager>(source: TypeOrmDataSource<Manager>): OutboxAdapter<Manager> {
  const { extra, poolSize } = source.options;
  return adapter({
    database: source,
    query: (db, text, values) => db.query(text, values),
    poolSize: (isObject(extra) ? extra["max"] : undefined) ?? poolSize ?? DEFAULT_POOL_SIZE,
    begin: (work) => source.transaction((manager) => runGuarded(manager, work)),
  });
}

interface QueryRunner {
  query(text: string, ...rest: unknown[]): Promise<unknown>;
}

/**
 * TypeORM accepts statements until its `COMMIT` or `ROLLBACK` is answered, and they then commit by themselves. If a nested transaction
 * still runs, it ends only that one's savepoint, and gives the open transaction back to the pool.
 */
async function runGuarded<Manager>(
  manager: Manager,
  work: (manager: Manager) => Promise<unknown>,
): Promise<void> {
  const { queryRunner } = manager as { queryRunner: QueryRunner };
  const query = queryRunner.query.bind(queryRunner);
  let [hasReturned, hasEnded] = [false, false];
  queryRunner.query = (text, ...rest) => {
    const isRollback = text === "ROLLBACK" || (hasReturned && text.startsWith("ROLLBACK"));
    if (!isRollback && (hasEnded || (hasReturned && text.startsWith("RELEASE"))))
      return Promise.reject(lateStatement());
    hasEnded = isRollback || text === "COMMIT";
    return query(isRollback ? "ROLLBACK" : text, ...rest);
  };
  try {
    await work(manager);
  } catch (error) {
    hasEnded = true;
    throw error;
  } finally {
    hasReturned = true;
  }
}
