import assert from "node:assert/strict";
import {
  chmodSync,
  existsSync,
  globSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { reservePort } from "../real-time/ports.fixture.ts";
import { untilStarted } from "./broker.ts";
import { cached, Missing, must, which } from "./cache.ts";
import { run, start, type Running } from "./processes.ts";

const STOP_MS = 10_000;
const DEBIAN_PGBOUNCER = "/usr/sbin/pgbouncer";

export interface PostgresOptions {
  /** Settings of the server. They replace the defaults `wal_level=logical` and `fsync=off`, and `undefined` removes one. */
  readonly settings?: Readonly<Record<string, string | undefined>>;
  /** The server begins as a copy of this one, and follows it. */
  readonly standbyOf?: Postgres;
  /** A major version, which is installed from conda-forge. Default: the server of this machine. */
  readonly version?: number | undefined;
}

/** A server of the suite's own, with logical replication. Its user `postgres` needs no password. */
export interface Postgres extends AsyncDisposable {
  readonly port: number;
  readonly url: string;
  /** The main process, whose children do the work. */
  readonly pid: number;
  /** Returns the rows, with "|" between their columns. */
  query(sql: string): Promise<string[]>;
  /** All processes exit at once, and the server loses what it has only in memory. */
  crash(): Promise<void>;
  /** Stops the server if it runs, and starts it. With `port`, it takes the place of another one. */
  restart(port?: number): Promise<void>;
}

/** Debian keeps the programs of the server out of the PATH. */
export function postgresProgram(name: string): string {
  const initdb = which("initdb") ?? globSync("/usr/lib/postgresql/*/bin/initdb").at(-1);
  if (initdb !== undefined) return join(dirname(realpathSync(initdb)), name);
  throw new Missing("PostgreSQL is missing; install it (on Debian: apt-get install postgresql)");
}

async function programOf(version: number | undefined, name: string): Promise<string> {
  if (version === undefined) return postgresProgram(name);
  const folder = await cached(`postgresql-${version}`, [], async (into) => {
    if (which("micromamba") === undefined)
      throw new Missing(`micromamba is missing, which would install PostgreSQL ${version}`);
    const source = ["--override-channels", "-c", "conda-forge", `postgresql=${version}`];
    await must("micromamba", ["create", "-y", "-q", "-p", join(into, "prefix"), ...source], {});
  });
  return join(folder, "prefix", "bin", name);
}

/** PostgreSQL and PgBouncer refuse to run as root. */
function unprivileged(program: string, args: readonly string[]): [string, readonly string[]] {
  if (process.getuid?.() !== 0) return [program, args];
  return ["setpriv", ["--reuid=nobody", "--regid=nogroup", "--clear-groups", program, ...args]];
}

function unprivilegedFolder(cleanup: AsyncDisposableStack): string {
  const folder = mkdtempSync(join(tmpdir(), "moldau-postgres-"));
  cleanup.defer(() => rmSync(folder, { recursive: true }));
  chmodSync(folder, 0o1777);
  return folder;
}

function urlOf(port: number): string {
  return `postgresql://postgres@127.0.0.1:${port}/postgres`;
}

async function createData(
  cwd: string,
  { standbyOf: primary, version }: PostgresOptions,
): Promise<void> {
  const [name, ...args] =
    primary === undefined
      ? ["initdb", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C"]
      : ["pg_basebackup", `--dbname=${primary.url}`, "--write-recovery-conf", "--checkpoint=fast"];
  const created = await run(
    ...unprivileged(await programOf(version, name), ["--pgdata=data", "--no-sync", ...args]),
    { cwd },
  );
  assert.equal(created.code, 0, created.stderr);
}

export async function startPostgres(
  logPath: string,
  options: PostgresOptions = {},
): Promise<Postgres> {
  await using cleanup = new AsyncDisposableStack();
  const cwd = unprivilegedFolder(cleanup);
  await createData(cwd, options);
  const program = await programOf(options.version, "postgres");

  let port = await reservePort();
  let server: Running | undefined;
  const stop = async (signal: NodeJS.Signals): Promise<void> => {
    await server?.stop(signal, STOP_MS);
  };
  const restart = async (newPort = port): Promise<void> => {
    await stop("SIGINT");
    port = newPort;
    const all = {
      port,
      listen_addresses: "127.0.0.1",
      unix_socket_directories: "",
      wal_level: "logical",
      fsync: "off",
      ...options.settings,
    };
    const args = [
      "-D",
      "data",
      ...Object.entries(all).flatMap(([name, value]) =>
        value === undefined ? [] : `--${name}=${value}`,
      ),
    ];
    const seen = server?.output().length;
    const running = start(...unprivileged(program, args), logPath, { cwd });
    server = running;
    await untilStarted(running, () => running.output().includes("ready to accept", seen));
  };
  cleanup.defer(() => stop("SIGINT"));
  await restart();
  const started = cleanup.move();
  return {
    get port() {
      return port;
    },
    get url() {
      return urlOf(port);
    },
    get pid() {
      return server!.pid;
    },
    async query(sql) {
      const { code, stdout, stderr } = await run(
        postgresProgram("psql"),
        ["-XAtq", "-c", sql, urlOf(port)],
        { env: { PGCLIENTENCODING: "UTF8" } },
      );
      assert.equal(code, 0, stderr);
      return stdout.split("\n").filter((row) => row !== "");
    },
    crash: () => stop("SIGQUIT"),
    restart,
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

/** Starts PgBouncer in transaction mode. It resets each session after each transaction, so that no client can rely on one by luck. */
export async function startPgBouncer(
  logPath: string,
  postgres: Postgres,
): Promise<AsyncDisposable & { readonly url: string }> {
  const program = which("pgbouncer") ?? DEBIAN_PGBOUNCER;
  if (!existsSync(program))
    throw new Missing("PgBouncer is missing; install it (on Debian: apt-get install pgbouncer)");
  await using cleanup = new AsyncDisposableStack();
  const cwd = unprivilegedFolder(cleanup);
  const port = await reservePort();
  const lines = [
    "[databases]",
    `postgres = host=127.0.0.1 port=${postgres.port} user=postgres`,
    "[pgbouncer]",
    "listen_addr = 127.0.0.1",
    `listen_port = ${port}`,
    "unix_socket_dir =",
    "auth_type = any",
    "pool_mode = transaction",
    "server_round_robin = 1",
    "server_reset_query_always = 1",
    "server_login_retry = 1",
  ];
  writeFileSync(join(cwd, "pgbouncer.ini"), lines.join("\n"));
  const running = start(...unprivileged(program, ["pgbouncer.ini"]), logPath, { cwd });
  cleanup.defer(async () => {
    await running.stop("SIGKILL");
  });
  await untilStarted(running, () => running.output().includes("process up"));
  const started = cleanup.move();
  return { url: urlOf(port), [Symbol.asyncDispose]: () => started.disposeAsync() };
}
