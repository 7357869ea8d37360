import assert from "node:assert/strict";
import { chmodSync, globSync, mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { reservePort } from "../real-time/ports.fixture.ts";
import { untilStarted } from "./broker.ts";
import { Missing, which } from "./cache.ts";
import { run, start } from "./processes.ts";

/** A server of the suite's own, with logical replication. Its user `postgres` needs no password. */
export interface Postgres extends AsyncDisposable {
  readonly port: number;
  /** Returns the rows, with "|" between their columns. */
  query(sql: string): Promise<string[]>;
}

/** Debian keeps the programs of the server out of the PATH. */
function findProgram(name: string): string {
  const initdb = which("initdb") ?? globSync("/usr/lib/postgresql/*/bin/initdb").at(-1);
  if (initdb !== undefined) return join(dirname(realpathSync(initdb)), name);
  throw new Missing("PostgreSQL is missing; install it (on Debian: apt-get install postgresql)");
}

/** PostgreSQL refuses to run as root. */
function unprivileged(name: string, args: readonly string[]): [string, readonly string[]] {
  const program = findProgram(name);
  if (process.getuid?.() !== 0) return [program, args];
  return ["setpriv", ["--reuid=nobody", "--regid=nogroup", "--clear-groups", program, ...args]];
}

export async function startPostgres(logPath: string): Promise<Postgres> {
  await using cleanup = new AsyncDisposableStack();
  const cwd = mkdtempSync(join(tmpdir(), "moldau-postgres-"));
  cleanup.defer(() => rmSync(cwd, { recursive: true }));
  chmodSync(cwd, 0o1777);
  const [initdb, initArgs] = unprivileged("initdb", [
    "--pgdata=data",
    "--username=postgres",
    "--auth=trust",
    "--encoding=UTF8",
    "--locale=C",
    "--no-sync",
  ]);
  const created = await run(initdb, initArgs, { cwd });
  assert.equal(created.code, 0, created.stderr);

  const port = await reservePort();
  const [postgres, args] = unprivileged("postgres", [
    "-D",
    "data",
    `--port=${port}`,
    "--listen_addresses=127.0.0.1",
    "--unix_socket_directories=",
    "--wal_level=logical",
    "--fsync=off",
  ]);
  const server = start(postgres, args, logPath, { cwd });
  cleanup.defer(async () => void (await server.stop("SIGINT", 10_000)));
  const url = `postgresql://postgres@127.0.0.1:${port}/postgres`;
  const query = async (sql: string): Promise<string[]> => {
    const { code, stdout, stderr } = await run(findProgram("psql"), ["-XAtq", "-c", sql, url], {
      env: { PGCLIENTENCODING: "UTF8" },
    });
    assert.equal(code, 0, stderr);
    return stdout.split("\n").filter((row) => row !== "");
  };
  await untilStarted(server, () => server.output().includes("ready to accept connections"));
  const started = cleanup.move();
  return { port, query, [Symbol.asyncDispose]: () => started.disposeAsync() };
}
