/** What happens to the tables and the servers. Each event names the exception of the rule that it needs, if any. */
import type pg from "pg";
import type { SimRandom } from "../../../../src/common/platform/simulated/random.ts";
import { connect } from "../../../../src/libraries/client/index.ts";
import {
  ACCOUNTS,
  auditSilently,
  DOCUMENTS,
  insertInto,
  LINES,
  TABLES,
  type Table,
} from "./schema.fixture.ts";
import { SLOT, type Site } from "./site.fixture.ts";

export type Event = (site: Site, random: SimRandom) => Promise<void>;

/** Runs before the round's outage, and keeps a state. The result returns to that state. */
export type Restore = (site: Site, random: SimRandom) => Promise<() => Promise<void>>;

const DEADLOCK = ["40P01"];
const SLOT_IN_USE_OR_GONE = ["55006", "42704"];
const LOOK_MS = 100;

/** Runs a transaction again while it fails with one of these codes. */
export async function insist(site: Site, sql: string, codes = DEADLOCK): Promise<void> {
  site.log(sql.replaceAll(/\s+/g, " "));
  await site.until(`the server has run ${sql}`, () =>
    site.database
      .rows(sql)
      .catch((error: pg.DatabaseError) =>
        codes.includes(error.code!) ? false : Promise.reject(error),
      ),
  );
}

/** Changes a table in a way after which the capture compares it. */
function migrate(site: Site, table: Table, ...statements: string[]): Promise<void> {
  site.ledger.excuse("comparison", [table]);
  return insist(site, [`LOCK TABLE ${table.name}`, ...statements].join("; "));
}

export const EVENTS = {
  "a huge transaction": (site, random) =>
    insist(
      site,
      `LOCK TABLE accounts, documents IN EXCLUSIVE MODE;
      UPDATE accounts SET amount = amount::integer + 1;
      UPDATE documents SET amount = amount::integer + 1;
      ${insertInto(DOCUMENTS, `generate_series(1, ${2 * DOCUMENTS.rows})`, random.below(1_000_000))} ON CONFLICT DO NOTHING;
      DELETE FROM documents WHERE amount::integer % 2 = 0`,
    ),
  TRUNCATE: (site, random) => {
    const [table, name] = random.pick([
      [ACCOUNTS, "accounts"],
      [DOCUMENTS, "documents"],
      [LINES, "lines"],
      [LINES, "lines_r2"],
    ] as const);
    const refill = `${insertInto(table, `generate_series(1, ${2 * table.rows}, 3)`, random.below(1_000_000))} ON CONFLICT DO NOTHING`;
    return migrate(site, table, auditSilently(table, "absent", name), `TRUNCATE ${name}`, refill);
  },
  "a dropped partition": (site, random) => {
    const region = random.pick(["r0", "r1"]);
    const name = `lines_${region}`;
    return migrate(
      site,
      LINES,
      auditSilently(LINES, "absent", name),
      `DROP TABLE ${name}`,
      `CREATE TABLE ${name} PARTITION OF lines FOR VALUES IN ('${region}')`,
    );
  },
  "a changed type": (site, random) => {
    const table = random.pick(TABLES);
    return migrate(
      site,
      table,
      `ALTER TABLE ${table.name} ALTER amount TYPE text`,
      auditSilently(table, "present"),
    );
  },
  "rewritten large values": (site, random) => {
    const table = random.pick([DOCUMENTS, LINES]);
    return migrate(
      site,
      table,
      `ALTER TABLE ${table.name} ALTER body TYPE text USING reverse(body)`,
      auditSilently(table, "present"),
    );
  },
  "a column that joins the list": async (site, random) => {
    const table = random.pick(TABLES);
    const lists = site.lists.get(table)!;
    const column = random.pick(["note", "added"]);
    site.ledger.excuse("comparison", [table]);
    if (column === "added")
      await migrate(
        site,
        table,
        `ALTER TABLE ${table.name} ADD added text DEFAULT 'default'`,
        auditSilently(table, "present"),
      );
    site.log(`${table.name}.${column} joins the list`);
    lists.push([...lists.at(-1)!, column]);
    await site.instances.end("SIGKILL");
    site.instances.start();
  },
  "unlisted columns that come and go": async (site, random) => {
    const table = random.pick(TABLES);
    const { name } = table;
    await insist(site, `ALTER TABLE ${name} ADD passing text DEFAULT NULL`);
    await site.afterCommits(30);
    const change = `ALTER TABLE ${name} DROP passing, DROP secret, ADD secret text`;
    await insist(site, `${change}; ${auditSilently(table, "present")}`);
  },
  "another replica identity": (site, random) =>
    insist(site, `ALTER TABLE ${random.pick(["documents", "lines_r1"])} REPLICA IDENTITY FULL`),
  "a crash of the database": async ({ database }) => {
    await database.server.crash();
    await database.server.restart();
  },
  "a crash of the broker": async ({ broker }) => {
    await broker.kill();
    await broker.start();
  },
  "a dropped slot": (site) => {
    site.ledger.excuse("gap");
    const slot = `FROM pg_replication_slots WHERE slot_name = '${SLOT}'`;
    return insist(
      site,
      `SELECT pg_terminate_backend(active_pid, 1000) ${slot}; SELECT pg_drop_replication_slot(slot_name) ${slot}`,
      SLOT_IN_USE_OR_GONE,
    );
  },
  "an invalidated slot": async (site) => {
    const { database, ledger } = site;
    ledger.excuse("gap");
    const before = await database.value<string>("pg_current_wal_lsn()");
    await database.limitLog("0");
    await site.until(
      "the slot has lost its log",
      async () => {
        await database.rows("INSERT INTO unlisted VALUES (1); SELECT pg_switch_wal(); CHECKPOINT");
        return await database.value(
          `NOT EXISTS (SELECT FROM pg_replication_slots WHERE wal_status <> 'lost' AND restart_lsn <= '${before}')`,
        );
      },
      LOOK_MS,
    );
    await database.limitLog("10GB");
  },
  "a dropped publication": (site) => {
    site.ledger.excuse("gap");
    return insist(site, `DROP PUBLICATION ${SLOT}`);
  },
  "a deleted topic": async (site, random) => {
    const table = random.pick(TABLES);
    await site.readBeforeLoss(table);
    site.ledger.excuses.push({ kind: "gap", table, from: 0, to: Infinity });
    site.log(`the topic ${table.name} is deleted`);
    await using kafka = await connect(site.broker.bootstrap);
    await kafka.admin.deleteTopic(table.name);
  },
} satisfies Record<string, Event>;

/** Usually the capture publishes changes that are about to be lost. */
async function moveOn(site: Site, random: SimRandom): Promise<void> {
  await site.afterCommits(random.between(20, 100));
  if (random.chance(0.8)) await site.untilPublished();
}

/** The database continues from an earlier state, to which `replace` leads. The old server first gives its last changes to the ledger. */
async function goBack(site: Site, random: SimRandom, replace: () => Promise<void>): Promise<void> {
  const { database, ledger, writers } = site;
  ledger.excuse("gap");
  await Promise.all([database.crashAndHide(), writers.stop()]);
  await ledger.collect();
  await replace();
  await ledger.adoptTables();
  writers.start();
  // The new log may be longer than the old one when the capture comes back.
  if (random.chance(0.6)) await site.afterCommits(250);
  site.databaseProxy.target = database.server.port;
}

export const RESTORES = {
  "a failover": async (site, random) => {
    const { database } = site;
    const standby = await database.startStandby(random.chance(0.7));
    await moveOn(site, random);
    return () =>
      goBack(site, random, async () => {
        await database.server.crash();
        database.server = standby;
        await database.rows("SELECT pg_promote()");
      });
  },
  "a restore of the database": async (site, random) => {
    const restore = await site.database.snapshot();
    await moveOn(site, random);
    return () => goBack(site, random, restore);
  },
  "a restore of the broker": async (site, random) => {
    site.ledger.excuse("gap");
    const restore = await site.broker.snapshot();
    await moveOn(site, random);
    return restore;
  },
} satisfies Record<string, Restore>;

/** The slot must follow the log while only other tables change, or it would keep that log. */
export async function checkIdleSlot(site: Site): Promise<void> {
  const { database } = site;
  await site.writers.stop();
  await site.catchUp();
  await database.rows("INSERT INTO unlisted SELECT generate_series(1, 1000)");
  const written = await database.value<string>("pg_current_wal_lsn()");
  await site.until(
    "the idle slot has moved on",
    async () => {
      await database.rows("INSERT INTO unlisted VALUES (1); CHECKPOINT");
      return await database.value(`SELECT restart_lsn >= '${written}' FROM pg_replication_slots`);
    },
    10 * LOOK_MS,
  );
}
