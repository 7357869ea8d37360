/** Faults at moments that are too short to be hit by chance. They need a capture that has caught up, so they precede their round's outage. */
import { insist, type Event } from "./events.fixture.ts";
import { DOCUMENTS, insertInto, LINES } from "./schema.fixture.ts";

const READ_BYTES = 50_000;
/** The writers do not use these numbers. As documents, they have about 10 MB. */
const [OWN_FIRST, OWN_COUNT] = [100_000, 2_400];
const OWN_ROWS = `generate_series(${OWN_FIRST}, ${OWN_FIRST + OWN_COUNT})`;

export const AIMED = {
  "a kill in the middle of a huge transaction": async (site, random) => {
    const { broker, databaseProxy, instances } = site;
    const before = await broker.stableOffsets(DOCUMENTS.name);
    const bytesMax = random.between(6_000_000, 8_000_000);
    const passed = new Map<object, number>();
    // Only the stream stalls, because the capture may need the catalog before it can publish.
    databaseProxy.onData = (_from, size, source) => {
      passed.set(source, (passed.get(source) ?? 0) + size);
      if (passed.get(source)! >= bytesMax) source.pause();
    };
    await insist(site, insertInto(DOCUMENTS, OWN_ROWS, random.below(1_000_000)));
    await site.until(
      "the first part of the transaction is published",
      async () =>
        passed.values().some((bytes) => bytes >= bytesMax) &&
        (await broker.stableOffsets(DOCUMENTS.name)) > before + OWN_COUNT / 4,
    );
    await instances.end("SIGKILL");
    databaseProxy.onData = undefined;
    databaseProxy.heal();
    instances.start();
    await insist(
      site,
      `DELETE FROM documents WHERE id IN (SELECT ${DOCUMENTS.keyOf("n")} FROM ${OWN_ROWS} n)`,
    );
  },
  "a comparison while a published commit is invisible": async (site) => {
    const { database, instances, writers } = site;
    const session =
      "FROM pg_stat_activity WHERE application_name = 'invisible' AND wait_event = 'SyncRep'";
    const client = await database.connect("invisible");
    const committing = client
      .query(
        `SET synchronous_commit = on; ${insertInto(LINES, `generate_series(${OWN_FIRST}, ${OWN_FIRST})`, 0)}`,
      )
      .finally(() => client.end());
    committing.catch(() => undefined);
    await site.until("the commit waits for a standby", () =>
      database.value(`SELECT pid ${session}`),
    );
    await site.untilPublished();
    site.ledger.excuse("comparison", [LINES]);
    // Other migrations would wait for that commit.
    await insist(
      site,
      "CREATE TABLE lines_r3 (LIKE lines); ALTER TABLE lines ATTACH PARTITION lines_r3 FOR VALUES IN ('r3')",
    );
    const [isOver, hasWaited] = [instances.askToCatchUp(), writers.order(500)];
    await site.until("the writers commit", () => isOver() || hasWaited());
    await database.rows(`SELECT pg_cancel_backend(pid) ${session}`);
    await committing;
  },
  "a restore of the broker while the capture reads a topic": async (site) => {
    const { broker, ledger, instances } = site;
    ledger.excuse("gap");
    const restore = await broker.snapshot();
    await insist(site, "UPDATE accounts SET amount = amount::integer + 1 WHERE id < 4000");
    await site.untilPublished();
    let bytes = 0;
    broker.proxy.onData = (from, size) => {
      const isCopying = [...instances.running].some(({ state }) => state.startsWith("copying"));
      if (isCopying && from === "server" && (bytes += size) > READ_BYTES) broker.proxy.stall();
    };
    await insist(site, "VACUUM FULL accounts");
    const isOver = instances.askToCatchUp();
    await site.until("the capture reads a topic", () => broker.proxy.isStalled || isOver());
    broker.proxy.onData = undefined;
    await restore();
    broker.proxy.heal();
  },
} satisfies Record<string, Event>;
