import { isObject } from "../../client/options/kinds.ts";
import { adapter, type OutboxAdapter } from "./adapter.ts";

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
    begin: (work) => source.transaction(work),
  });
}
