/** Loads with large state for one key, or with large rows. Each checks its result. */
import assert from "node:assert/strict";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { json, topic, type Kafka } from "../../src/libraries/client/index.ts";
import {
  hopping,
  sliding,
  streams,
  tumbling,
  type Running,
  type Stream,
} from "../../src/libraries/streams/index.ts";

const POLL_MS = 50;
const QUERIES = 300;
const RECORDS_PER_KEY = 10;
const MINUTE_MS = 60_000;
/** The records have consecutive milliseconds as their times, from this one on. */
const FIRST_MS = Date.now() - 10 * MINUTE_MS;

interface Run {
  readonly kafka: Kafka;
  readonly folder: string;
  readonly name: string;
  readonly count: number;
}

interface Load {
  readonly title: string;
  /** The smaller number of records. */
  readonly size: number;
  readonly measure: (run: Run) => Promise<number>;
}

/** Declares steps, and returns a function that is called once all records are committed. */
type Program = (input: Stream<string | null, number>) => (running: Running) => Promise<void>;

export const GROWTH_LOADS: readonly Load[] = [
  { title: "N distinct visitors in a map, ms of CPU", size: 5_000, measure: distinctVisitors },
  { title: "sliding count of N records of one key, ms of CPU", size: 200, measure: slidingCount },
  { title: "sliding count of N records in a list, ms of CPU", size: 5_000, measure: listCount },
  { title: "N records in five hopping windows, ms of CPU", size: 30_000, measure: hoppingCount },
  { title: "N rows joined by a foreign key, ms of CPU", size: 10_000, measure: foreignKeyJoin },
  { title: "`windows()` of one key among N, µs of CPU", size: 5_000, measure: oneWindow },
  {
    title: "`windows({ from })` for N / 300 of N windows, µs of CPU",
    size: 3_000,
    measure: lastWindows,
  },
  { title: "folder with N rows of 900 B, MB", size: 1_000, measure: (run) => folderSize(run, 900) },
  {
    title: "folder with N rows of 1,100 B, MB",
    size: 1_000,
    measure: (run) => folderSize(run, 1_100),
  },
];

function distinctVisitors(run: Run): Promise<number> {
  return runProgram(run, 1, (input) => {
    const counts = input
      .process<never, number>("visitors", {
        onRecord(index, page) {
          const visitors = page.map("visitors");
          visitors.set(`visitor-${(index * 48_271) % run.count}`, true);
          page.emit(visitors.size);
        },
      })
      .toTable("counts");
    return async (running) => assert.equal(await running.get(counts, "0"), run.count);
  });
}

function slidingCount(run: Run): Promise<number> {
  return runProgram(run, 1, (input) => {
    const counts = input.window(sliding({ sizeMs: MINUTE_MS, graceMs: 0 })).count("counts");
    const end = FIRST_MS + run.count - 1;
    const window = { key: "0", start: end - MINUTE_MS, end };
    return async (running) => assert.equal(await running.get(counts, window), run.count);
  });
}

function listCount(run: Run): Promise<number> {
  const sizeMs = run.count / 2;
  return runProgram(run, 1, (input) => {
    const counts = input
      .process<never, number>("recent", {
        onRecord(_, page) {
          const times = page.list<number>("times");
          const now = Math.max(page.time, times.at(-1) ?? 0);
          times.push(now);
          while (times.at(0)! < now - sizeMs) times.shift();
          page.emit(times.length);
          page.wakeAt(now + sizeMs + 1);
        },
        onTimer: (page) => page.delete(),
      })
      .toTable("counts");
    return async (running) => assert.equal(await running.get(counts, "0"), sizeMs + 1);
  });
}

/** The keys and the windows grow with the input, so that most records open five windows. */
function hoppingCount(run: Run): Promise<number> {
  const keys = run.count / RECORDS_PER_KEY;
  const everyMs = run.count / 60;
  const sizeMs = 5 * everyMs;
  let expected = 0;
  for (let time = FIRST_MS; time < FIRST_MS + run.count; time += keys) {
    for (let end = time - (time % everyMs) + sizeMs; end > time; end -= everyMs)
      if (end < FIRST_MS + run.count) expected++;
  }
  return runProgram(run, keys, (input) => {
    const totals = input
      .window(hopping({ sizeMs, everyMs, graceMs: 0 }))
      .count("counts")
      .final()
      .aggregate("totals", { start: () => 0, add: (total, { value }) => total + value });
    return async (running) => assert.equal(await running.get(totals, "0"), expected);
  });
}

function foreignKeyJoin(run: Run): Promise<number> {
  const parents = run.count / RECORDS_PER_KEY;
  return runProgram(run, run.count, (input) => {
    const right = input.filter((index) => index < parents).toTable("parents");
    const pairs = input.toTable("rows").join("pairs", right, { by: (row) => `${row % parents}` });
    const last = run.count - 1;
    return async (running) => {
      while ((await running.get(pairs, `${last}`)) === undefined) await sleep(POLL_MS);
      assert.deepEqual(await running.get(pairs, `${last}`), [last, last % parents]);
    };
  });
}

function oneWindow(run: Run): Promise<number> {
  return queryWindows(run, run.count, { from: 0, expected: 1 });
}

function lastWindows(run: Run): Promise<number> {
  const expected = run.count / 300;
  return queryWindows(run, 1, { from: FIRST_MS + run.count - expected, expected });
}

/** Returns the microseconds of CPU time for one query. */
async function queryWindows(
  run: Run,
  keys: number,
  { from, expected }: Record<"from" | "expected", number>,
): Promise<number> {
  let queriesMs = 0;
  await runProgram(run, keys, (input) => {
    const counts = input.window(tumbling({ sizeMs: 1, graceMs: MINUTE_MS })).count("counts");
    return async (running) => {
      const startMs = cpuMs();
      for (let query = 0; query < QUERIES; query++)
        assert.equal((await running.windows(counts, "0", { from })).length, expected);
      queriesMs = cpuMs() - startMs;
    };
  });
  return (1000 * queriesMs) / QUERIES;
}

async function folderSize(run: Run, rowBytes: number): Promise<number> {
  const value = "x".repeat(rowBytes);
  await runProgram(run, run.count, (input) => {
    const rows = input.map(() => value).toTable("rows");
    return async (running) => assert.equal(await running.get(rows, "0"), value);
  });
  const path = join(run.folder, run.name);
  return readdirSync(path).reduce((sum, file) => sum + statSync(join(path, file)).size, 0) / 1e6;
}

/** Returns the milliseconds of CPU time from the start of the program to its close. */
async function runProgram(run: Run, keys: number, program: Program): Promise<number> {
  const { kafka, folder, name, count } = run;
  const input = topic(name, { key: "string", value: json<number>(), partitions: 1 });
  await kafka.admin.ensure(input);
  const producer = kafka.producer({});
  for (let value = 0; value < count; value++) {
    const record = {
      key: `${value % keys}`,
      value,
      timestamp: FIRST_MS + value,
    };
    if (!producer.post(input, record)) await producer.ready();
  }
  await producer.close();
  const app = streams(name);
  const records = app.stream(input);
  const finish = program(records);
  const last = records.filter((index) => index === count - 1).count("last");
  const startMs = cpuMs();
  const running = await app.start(kafka, { folder });
  while ((await running.all(last).next()).done === true) await sleep(POLL_MS);
  await finish(running);
  await running.close();
  return cpuMs() - startMs;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
