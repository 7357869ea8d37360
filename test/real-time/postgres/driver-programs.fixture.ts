/** Turns each section of docs/develop/outbox-drivers.md into a module, beside the installed drivers. */
import assert from "node:assert/strict";
import { copyFileSync, realpathSync, writeFileSync } from "node:fs";
import type { Socket } from "node:net";
import { join, relative } from "node:path";
import { markedBlock } from "../../../scripts/docs/marked-blocks.ts";
import type { ConnectOptions, Kafka } from "../../../src/index.ts";
import type { Outbox } from "../../../src/libraries/postgres/index.ts";
import { here, installedCopy, root } from "../../interop/cache.ts";
import { run } from "../../interop/processes.ts";

/** The call that closes each driver's `database`. */
export const DRIVERS: Readonly<Record<string, string>> = {
  pg: "end()",
  postgres: "end()",
  prisma: "$disconnect()",
  drizzle: "$client.end()",
  kysely: "destroy()",
  typeorm: "destroy()",
  knex: "destroy()",
  sequelize: "close()",
  pglite: "close()",
};

/** Other set-ups of the page's section on Drizzle, as changes of its code. */
export const DRIZZLE_VARIANTS: Readonly<Record<string, (code: string) => string>> = {
  drizzle_postgres: (code) =>
    code
      .replace("/node-postgres", "/postgres-js")
      .replace('import { Pool } from "pg";', '$&\nimport postgres from "postgres";')
      .replace(
        "{ client: pool }",
        `{ client: ${/postgres\(url[^;]*\)/.exec(markedBlock("outbox-with-postgres"))?.[0]} }`,
      ),
  drizzle_pglite: (code) =>
    code
      .replace("/node-postgres", "/pglite")
      .replace("{ client: pool }", "")
      .replace("$client.end", "$client.close"),
  // The program's own option, as for another isolation level.
  drizzle_own: (code) =>
    code.replaceAll(
      "...fromDrizzle(database, sql)",
      "$&, transaction: <T>(work: (tx: Parameters<Parameters<typeof database.transaction>[0]>[0]) => Promise<T>) => database.transaction(work)",
    ),
  // Only the public calls, as with a version of Drizzle whose internals have changed.
  drizzle_public: (code) =>
    code.replaceAll(
      "fromDrizzle(database,",
      `fromDrizzle({ $client: pool, execute: database.execute.bind(database), transaction: database.transaction.bind(database) } as typeof database,`,
    ),
};

export interface DriverProgram extends AsyncDisposable {
  readonly kafka: Kafka;
  readonly outbox: Outbox<object>;
  readonly database: object;
  readonly poolSize: number | undefined;
  /** Runs a statement with the page's `query`, by default on the pool. */
  readonly rows: (text: string, tx?: object, values?: string[]) => Promise<unknown[]>;
  /** Runs the page's transaction, with `more` after its `send`. */
  readonly placeOrder: (
    order: { id: string; total: number },
    more?: (tx: object) => Promise<unknown>,
  ) => Promise<void>;
}

export interface Places {
  readonly url: string;
  readonly bootstrap: string;
  readonly logger?: ConnectOptions["logger"];
  /** Gets the client, which stays open if the adapter refuses the driver. */
  readonly onClient?: (kafka: Kafka) => void;
  /** Replaces the page's `closeWhenSilent`. */
  readonly limit?: (socket: Socket) => Socket;
}

export interface DriverModule {
  readonly open: (places: Places) => Promise<DriverProgram>;
}

const HAS_TYPE = "// @ts-expect-error The type of tx must not be any.\nvoid tx.noSuchMember;";
const IMPORT = /^import .*\n/gm;

function moduleOf(driver: string, sources: string): string {
  const section = markedBlock(`outbox-with-${driver}`);
  const socket = /\blimits\b/.test(section) ? markedBlock("outbox-socket") : "";
  const code = [markedBlock("outbox-drivers"), socket, section]
    .join("\n")
    .replace('"moldau"', `"${sources}/index.ts"`)
    .replaceAll('"moldau/postgres"', `"${sources}/libraries/postgres/index.ts"`)
    .replace('"localhost:9092", {', "bootstrap, { logger: places.logger,")
    .replace(/^const kafka = .*/m, "$&\nplaces.onClient?.(kafka);")
    .replace("closeWhenSilent(new", "(places.limit ?? closeWhenSilent<Socket>)(new")
    .replace("(order: Order)", "(order: Order, more?: (tx: object) => Promise<unknown>)")
    .replace(/await send\(.*/, `$& await more?.(tx);\n${HAS_TYPE}`);
  const options = /postgresOutbox\(kafka, (\{[^]*?\})\);\n\n/.exec(code)?.[1];
  return `${code.match(IMPORT)?.join("")}
import type { OutboxOptions } from "${sources}/libraries/postgres/index.ts";
import type { Places } from "${sources}/../test/real-time/postgres/driver-programs.fixture.ts";

export async function open(places: Places) {
const { url, bootstrap } = places;
void url;
${code.replaceAll(IMPORT, "")}
const typed = <Database extends object, Tx>(options: OutboxOptions<Database, Tx>) => options;
const { query, poolSize } = typed(${options});
const rows = async (statement: string, tx: object = database, values: string[] = []) => [...(await query(tx as never, statement, values))];
const close = () => kafka.close().finally(() => database.${DRIVERS[driver]});
return { kafka, outbox, database, rows, poolSize, placeOrder, [Symbol.asyncDispose]: close };
}
`;
}

/** Resolves with the folder, which has `DRIVER.ts` for each driver and a `tsconfig.json`. `previous` has the major version before the newest. */
export async function writeDriverPrograms(
  versions: "newest" | "previous" = "newest",
): Promise<string> {
  const source = join(here, "outbox-drivers");
  const packages = versions === "newest" ? source : join(source, versions);
  const cwd = await installedCopy(
    `outbox-drivers${versions === "newest" ? "" : "-previous"}`,
    packages,
  );
  const clone = relative(realpathSync(cwd), root);
  for (const driver of Object.keys(DRIVERS)) {
    const code = moduleOf(driver, `${clone}/src`);
    // Sequelize 5 has no named exports.
    const older = code.replace(
      /import (\{.*\}) from "sequelize";/,
      'import all from "sequelize";\nconst $1 = all;',
    );
    writeFileSync(join(cwd, `${driver}.ts`), versions === "newest" ? code : older);
  }
  for (const [name, change] of Object.entries(DRIZZLE_VARIANTS)) {
    const code = change(moduleOf("drizzle", `${clone}/src`));
    writeFileSync(join(cwd, `${name}.ts`), code.replace("const database", "void pool;\n$&"));
  }
  const config = {
    extends: `${clone}/tsconfig.json`,
    compilerOptions: {
      strict: true,
      noUnusedParameters: false,
      tsBuildInfoFile: "types.tsbuildinfo",
    },
    include: ["*.ts", `${clone}/src/**/*.d.ts`],
  };
  writeFileSync(join(cwd, "tsconfig.json"), JSON.stringify(config));
  copyFileSync(join(packages, "schema.prisma"), join(cwd, "schema.prisma"));
  // Otherwise Prisma looks for updates, and downloads the engine that only its migrations need.
  const env = { CHECKPOINT_DISABLE: "1", PRISMA_SCHEMA_ENGINE_BINARY: "/usr/bin/true" };
  const generated = await run(
    process.execPath,
    ["node_modules/.bin/prisma", "generate", "--no-hints"],
    { cwd, env },
  );
  assert.equal(generated.code, 0, generated.stdout + generated.stderr);
  return realpathSync(cwd);
}
