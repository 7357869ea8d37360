/**
 * A program with each kind of store, and the files that it left halfway through its input. To add a sample of a new
 * format, run `node test/streams/state/sample.fixture.ts NAME`. The samples of older formats stay as they are.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json, topic } from "../../../src/libraries/client/index.ts";
import {
  hopping,
  session,
  sliding,
  streams,
  type Stream,
} from "../../../src/libraries/streams/index.ts";
import type { TestBroker } from "../../../src/testing/index.ts";
import { assertNoAlarm, openBroker, pack, START_MS } from "./sample-files.fixture.ts";

export const SAMPLES = join(import.meta.dirname, "..", "..", "fixtures", "stream-state");
const HOUR_MS = 3_600_000;

const [orders, payments, prices, owners] = [
  source("orders"),
  source("payments"),
  source("prices"),
  source("owners"),
];
const results = topic("results", { key: "string", value: "string", partitions: 1 });

function source(name: string) {
  return topic(name, {
    key: "string",
    value: json<string>(),
    partitions: 1,
    config: { "retention.ms": -1 },
  });
}

type Event = readonly [topic: typeof orders, key: string, value: string | null, time: number];

const FIRST_HALF: readonly Event[] = [
  [prices, "tea", "3", 90],
  [prices, "tea", "4", 103],
  [owners, "Žofie", "tea", 91],
  [owners, "Karel", "tea", 92],
  [owners, "Gone", "tea", 93],
  [orders, "tea", "north", 100],
  [orders, "jam", "north", 104],
  [owners, "Gone", null, 94],
];

const SECOND_HALF: readonly Event[] = [
  [orders, "jam", "late", 10],
  [orders, "tea", "north", 102],
  [payments, "tea", "card", 105],
  [prices, "tea", "5", 106],
  [owners, "Karel", "jam", 107],
  [orders, "end", "south", 500],
];

function program() {
  const app = streams("sample");
  const report = (step: string, stream: Stream<string | null, unknown>): void =>
    stream
      .map((value, { key, time }) => `${step} ${key} @${time} ${JSON.stringify(value)}`)
      .to(results);
  const [ordered, priced, owned] = [
    app.stream(orders),
    app.table(prices, { historyMs: 1_000 }),
    app.table(owners),
  ];
  const graceMs = 5;
  report(
    "count",
    ordered.keyBy("by-region", String).count("count").updates({ name: "held", holdMs: 50 }),
  );
  report(
    "set",
    ordered
      .aggregate("set", { start: () => new Set<string>(), add: (all, region) => all.add(region) })
      .map((all) => [...all])
      .updates(),
  );
  report(
    "hopping",
    ordered
      .window(hopping({ sizeMs: 20, everyMs: 10, graceMs }))
      .count("hopping")
      .final(),
  );
  report(
    "sliding",
    ordered
      .window(sliding({ sizeMs: 10, graceMs }))
      .count("sliding")
      .final(),
  );
  report(
    "session",
    ordered
      .window(session({ gapMs: 10, graceMs }))
      .count("session")
      .final(),
  );
  report("distinct", ordered.distinct("distinct", { withinMs: 200 }));
  report(
    "paid",
    ordered.leftJoin("paid", app.stream(payments), { beforeMs: 0, afterMs: 10, graceMs }),
  );
  report("priced", ordered.lookup(priced, { name: "priced", graceMs }));
  report("foreign", owned.leftJoin("foreign", priced, { by: String }).updates());
  report(
    "regroup",
    owned
      .regroup("regroup", String, {
        start: () => 0,
        add: (sum) => sum + 1,
        remove: (sum) => sum - 1,
      })
      .updates(),
  );
  report("timer", timersOf(ordered));
  return app;
}

function timersOf(ordered: Stream<string | null, string>) {
  return ordered.process<string, unknown>("timer", {
    onRecord(region, cell) {
      if (cell.get() !== undefined) return;
      cell.set(region);
      if (cell.key === "jam") cell.wakeAt(START_MS + HOUR_MS / 2, "wall");
      else cell.wakeAt(cell.time + 50);
    },
    onTimer: (cell) => {
      cell.emit(cell.get());
    },
  });
}

/** Each event is processed before the next, so that the results do not depend on timing. */
async function send(broker: TestBroker, events: readonly Event[]): Promise<void> {
  const producer = (await broker.connect()).producer();
  for (const [{ name }, key, value, timestamp] of events) {
    await broker.clock.advance(1_000);
    await producer.send(name, { key, value: value && JSON.stringify(value), timestamp });
  }
  await broker.clock.advance(1_000);
}

/** Runs the second half on the files in a folder. */
export async function continueSample(folder: string): Promise<{
  results: unknown[];
  warnings: string[];
  firstRows: Record<"before" | "after", boolean>;
}> {
  await using broker = await openBroker(folder, START_MS + HOUR_MS);
  const warnings: string[] = [];
  const warn = (message: string): void => void warnings.push(message);
  const kafka = await broker.connect({ logger: { debug() {}, info() {}, warn, error: warn } });
  const hasFirstRows = async (): Promise<boolean> =>
    (await broker.topic("sample-manifest").records()).some(({ value }) =>
      String(value).includes("first-rows-"),
    );
  const before = await hasFirstRows();
  await using _running = await program().start(kafka, { folder: join(folder, "state") });
  await send(broker, SECOND_HALF);
  await assertNoAlarm(broker, { hasIndexes: false });
  return {
    results: (await broker.topic(results).records()).map(({ value }) => String(value)).sort(),
    warnings,
    firstRows: { before, after: await hasFirstRows() },
  };
}

/** Ends with a record in each repartition topic that has not been processed. */
async function runFirstHalf(folder: string): Promise<void> {
  await using broker = await openBroker(folder, START_MS);
  for (const one of [orders, payments, prices, owners, results]) await broker.topic(one).create();
  const kafka = await broker.connect();
  const options = { folder: join(folder, "state") };
  const first = await program().start(kafka, options);
  await send(broker, FIRST_HALF);
  await first.close();
  const second = await program().start(kafka, { ...options, commitMs: HOUR_MS });
  // The first record may be committed at once. The others are committed by closing.
  await send(broker, [
    [payments, "none", "cash", 104],
    [orders, "nut", "north", 104],
    [owners, "Eva", "tea", 104],
    [prices, "tea", "4.5", 104],
  ]);
  await second.close();
  const { partitions } = await kafka.admin.groupLag("sample");
  assert.ok(
    partitions.every(({ topic: name, lag }) => !name.endsWith("-repartition") || (lag ?? 0) > 1),
  );
}

async function record(sample: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "moldau-sample-"));
  await runFirstHalf(folder);
  pack(folder, join(SAMPLES, sample));
  const continued = await continueSample(folder);
  writeFileSync(join(SAMPLES, sample, "results.txt"), `${continued.results.join("\n")}\n`);
  rmSync(folder, { recursive: true });
}

if (import.meta.main) await record(process.argv[2]!);
