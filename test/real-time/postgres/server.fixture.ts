import { join } from "node:path";
import { after } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { startPostgres, type Postgres, type PostgresOptions } from "../../interop/postgres.ts";

/** Starts a PostgreSQL server that stops after the tests of the file, or of the suite that calls this. */
export async function postgresForFile(options?: PostgresOptions): Promise<Postgres> {
  const scratch = scratchFolder();
  const postgres = await startPostgres(join(scratch.path, "postgres.log"), options);
  after(async () => {
    await postgres[Symbol.asyncDispose]();
    scratch.remove();
  });
  return postgres;
}

/** Resolves with the URL of a new database. */
export async function createDatabase(postgres: Postgres, name: string): Promise<string> {
  await postgres.query(`CREATE DATABASE ${name}`);
  return `postgresql://postgres@127.0.0.1:${postgres.port}/${name}`;
}
