import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../../src/libraries/client/index.ts";
import { hopping, streams, type App } from "../../../src/libraries/streams/index.ts";
import { MemoryFolder } from "../../../src/libraries/streams/state/memory-folder.ts";
import { numbers } from "../../client/kit-scene.fixture.ts";
import { CLEANING, input, rowsIn, Scene } from "./scene.fixture.ts";

const ROUNDS = 6;
const KEYS = numbers(4);
const WINDOWS = { sizeMs: 3_000, everyMs: 1_000, graceMs: 2_000 };
const [prices, versions] = [rowsIn("prices"), rowsIn("versions")];
const lines = topic("lines", { key: "string", value: "string" });

/** In each round some keys get a price, some a tombstone, and some nothing. */
const changes = numbers(ROUNDS).flatMap((round) =>
  KEYS.filter((key) => (key + round) % 3 !== 0).map((key) => ({
    round,
    key: `k${key}`,
    value: (key + round) % 4 === 3 ? null : 10 * round + key,
    timestamp: 10_000 + round * 1_000,
  })),
);
/** The second event of each key is as old as the round before, so it needs a former version. */
const events = numbers(ROUNDS).flatMap((round) =>
  [10_500, 9_600].flatMap((time) =>
    KEYS.map((key) => ({ round, key: `k${key}`, value: 1, timestamp: time + round * 1_000 })),
  ),
);

function program(idleMs?: number): App {
  const app = streams("app", { idleMs });
  const source = app.stream(input);
  source
    .lookup(app.table(prices), { orFirstRow: false })
    .map(([, price], { time }) => `current ${time} ${price ?? null}`)
    .to(lines);
  source
    .lookup(app.table(versions, { historyMs: 3_000 }), { orFirstRow: false })
    .map(([, price], { time }) => `version ${time} ${price ?? null}`)
    .to(lines);
  source
    .keyBy("all", () => "all")
    .window(hopping(WINDOWS))
    .count("counts")
    .final()
    .map(({ start, value }) => `window ${start} ${value}`)
    .to(lines);
  return app;
}

function expectedLines(): string[] {
  const joined = events.flatMap(({ key, round, timestamp }) => {
    const known = changes.filter((one) => one.key === key && one.round <= round);
    const version = known.findLast((one) => one.timestamp <= timestamp);
    return [
      `${key} current ${timestamp} ${known.at(-1)?.value ?? null}`,
      `${key} version ${timestamp} ${version?.value ?? null}`,
    ];
  });
  const starts = events.flatMap(({ timestamp }) =>
    numbers(3).map((back) => (Math.floor(timestamp / 1_000) - back) * 1_000),
  );
  const windows = [...new Set(starts)].map(
    (start) => `all window ${start} ${starts.filter((one) => one === start).length}`,
  );
  return [...joined, ...windows].sort();
}

for (const disk of ["kept", "wiped"]) {
  test(`lookups, hopping windows and idleMs give each result once after kills, with compacted changelogs and a ${disk} disk`, async () => {
    await using scene = await Scene.open(2, { settings: CLEANING });
    const { kafka, faults, kit } = scene;
    for (const { name } of [prices, versions, lines])
      await kafka.admin.createTopic({ name, partitions: 2 });
    const folder = new MemoryFolder("one");
    const start = (idleMs?: number) =>
      scene.start("a", program(idleMs), { folder: folder.open(), cacheBytes: 2_000 });
    /** The instance never learns the outcome of its next commit. */
    async function killInCommit(
      fault: "answer" | "answerAfter",
      cause?: () => Promise<unknown>,
    ): Promise<void> {
      faults[fault]("EndTxn", "COORDINATOR_LOAD_IN_PROGRESS", { client: "a", times: Infinity });
      await cause?.();
      await kit.pause(3_000);
      if (disk === "wiped") folder.wipe();
      else folder.crash(kafka.cluster.platform.random);
      await scene.kill("a");
      faults.heal();
    }

    await start();
    const changelogs = (await kafka.admin.listTopics())
      .map(({ name }) => name)
      .filter((name) => name.endsWith("-changelog"));
    for (const name of changelogs) await scene.compact(name, disk === "kept" ? 86_400_000 : 0);
    for (const round of numbers(ROUNDS)) {
      const ofRound = <V>(all: { round: number; key: string; value: V; timestamp: number }[]) =>
        all
          .filter((one) => one.round === round)
          .map(({ key, value, timestamp }) => ({ key, value, timestamp }));
      await killInCommit(round % 2 === 0 ? "answer" : "answerAfter", () =>
        kafka.transaction("writer", async (transaction) => {
          for (const table of [prices, versions])
            await transaction.sendAll(table, ofRound(changes));
          await transaction.sendAll(input, ofRound(events));
        }),
      );
      await start(round === ROUNDS - 1 ? 2_000 : undefined);
      await scene.untilRead();
    }
    for (const fault of ["answer", "answerAfter"] as const) {
      await killInCommit(fault);
      await start(2_000);
      await kit.pause(500);
    }
    await kit.pause(5_000);

    const written = [];
    await using consumer = kafka.consume(lines, { until: "end" });
    for await (const { key, value } of consumer) written.push(`${key} ${value}`);
    assert.deepEqual(written.sort(), expectedLines());
    const kept = await kit.broker.topic("app-prices-changelog").records();
    assert.ok(kept.length <= 2 * KEYS.length, "the cleaner has removed records");
  });
}
