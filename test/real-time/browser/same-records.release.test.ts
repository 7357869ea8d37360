/** For generated selections, the page, its download, its command and its program find what SQLite finds in kcat's output. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { test } from "node:test";
import * as fc from "fast-check";
import { kcat } from "../../interop/cache.ts";
import { cluster, console_, load, useConsole } from "./cluster.fixture.ts";
import { runIn } from "./programs.fixture.ts";
import { runCommands, runProgram, scratch, shown, useShownCode } from "./shown-code.fixture.ts";
import { menuItem, searched } from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

const SEED = 93;
const SELECTIONS = 40;
const RECORDS = 240;
/** A lookup by time also finds the markers of transactions, which kcat does not print. So all records are later than those. */
const BEGAN_MS = Date.now() + 1_800_000;
/** `payments` has committed and aborted transactions. The first records of `orders-0` are deleted. */
const TOPICS = ["orders", "payments"] as const;
const KEYS = ["ada", "it's $HOME", "-7"];
const REGIONS = ["north", "North East", "south", "Zürich"];

useBrowser();
useShownCode();
useConsole({ network: "tcp", prepare });

const record = fc.record({
  // The partitions differ in length.
  partition: fc.constantFrom(0, 0, 0, 1, 1, 2),
  key: fc.constantFrom(null, ...KEYS),
  value: fc.record({
    region: fc.constantFrom(...REGIONS),
    total: fc.option(fc.nat(200), { nil: undefined }),
  }),
  source: fc.constantFrom("shop", "phone"),
  indent: fc.constantFrom(0, 1),
  lateMs: fc.constantFrom(0, 0, 0, 9000),
});

async function prepare(): Promise<void> {
  const { kafka } = cluster;
  await kafka.admin.createTopics(TOPICS.map((name) => ({ name, partitions: 3 })));
  const records = (await fc.sample(fc.noBias(record), { seed: SEED, numRuns: RECORDS })).map(
    ({ partition, key, value, source, indent, lateMs }, index) => ({
      partition,
      key,
      value: JSON.stringify(value, null, indent).replace("ü", String.raw`\u00fc`),
      headers: { source },
      timestamp: BEGAN_MS + index * 1000 - lateMs,
    }),
  );
  await kafka.producer().sendAll("orders", records);
  await kafka.admin.deleteRecords([{ topic: "orders", partition: 0, before: 12 }]);
  const producer = kafka.transactionalProducer("pay");
  for (let first = 0; first < RECORDS; first += 10) {
    const transaction = await producer.begin();
    await transaction.sendAll("payments", records.slice(first, first + 10));
    await transaction[first % 30 === 10 ? "abort" : "commit"]();
  }
}

/** A parameter of the page, and the condition of SQL that means the same. */
type Part = readonly [parameter: string, sql: string];

const NO_PART: Part = ["", "1"];
const quoted = (text: string): string => `'${text.replaceAll("'", "''")}'`;
const sometimes = (part: fc.Arbitrary<Part>) =>
  fc.oneof({ arbitrary: fc.constant(NO_PART), weight: 2 }, part);

/** A time is compared with the timestamp of each record. */
function position(operator: string, seconds: fc.Arbitrary<number>, offsets: fc.Arbitrary<number>) {
  return fc.oneof(
    offsets.map((offset): Part => [`offset:${offset}`, `offset ${operator} ${offset}`]),
    seconds.map((second): Part => {
      const ms = BEGAN_MS + second * 1000;
      return [`time:${ms}`, `ts ${operator} ${ms}`];
    }),
  );
}

const comparison = fc.oneof(
  fc
    .tuple(fc.constantFrom("<", "<=", ">", ">="), fc.nat(200))
    .map(([operator, total]): Part => [
      `value.total ${operator} ${total}`,
      `payload ->> 'total' ${operator} ${total}`,
    ]),
  fc.constantFrom<Part>(
    ['value.region = "North East"', "payload ->> 'region' = 'North East'"],
    ["value.region != 'north'", "payload ->> 'region' != 'north'"],
    ["value.total = null", "payload ->> 'total' IS NULL"],
    ["headers.source = shop", "headers ->> 1 = 'shop'"],
  ),
);

const selection = fc.record({
  topic: fc.constantFrom(...TOPICS),
  parts: fc.record({
    uncommitted: sometimes(fc.constant<Part>(["1", "1"])),
    from: fc.oneof(
      fc.constantFrom<Part>(["newest", "1"], ["oldest", "1"]),
      position(">=", fc.nat(120), fc.nat(70)),
    ),
    to: sometimes(
      position("<", fc.integer({ min: 100, max: 260 }), fc.integer({ min: 30, max: 130 })),
    ),
    partition: sometimes(fc.nat(2).map((number): Part => [`${number}`, `partition = ${number}`])),
    key: sometimes(fc.constantFrom(...KEYS).map((key): Part => [key, `key = ${quoted(key)}`])),
    search: sometimes(
      fc
        .constantFrom("NORTH", '"region":"south"', "phone", "$home", "-7", "zürich")
        .map((text): Part => [
          text,
          `instr(lower(concat_ws(' ', key, json(payload), payload ->> 'region', headers)), lower(${quoted(text)}))`,
        ]),
    ),
    where: fc
      .array(comparison, { maxLength: 2 })
      .map((all): Part => [
        all.map(([text]) => text).join(" and "),
        [NO_PART, ...all].map(([, sql]) => sql).join(" AND "),
      ]),
  }),
});

/** The tables `committed` and `written`. */
async function loadWithKcat(database: DatabaseSync): Promise<void> {
  const columns = ["topic", "partition", "offset", "ts", "key", "payload", "headers"];
  for (const [table, isolation] of [
    ["committed", "read_committed"],
    ["written", "read_uncommitted"],
  ]) {
    const lines = [];
    for (const topic of TOPICS) {
      const flags = ["-CJeq", "-t", topic, "-X", `isolation.level=${isolation}`];
      lines.push((await runIn(scratch.path, [kcat(), "-b", cluster.bootstrap, ...flags])).trim());
    }
    const fields = columns.map((name) => `value ->> '${name}' AS ${name}`).join();
    database
      .prepare(`CREATE TABLE ${table} AS SELECT ${fields} FROM json_each(?)`)
      .run(`[${lines.join("\n").replaceAll("\n", ",")}]`);
  }
}

function placesIn(text: string, pattern: RegExp): string[] {
  return Array.from(
    text.matchAll(pattern),
    ({ groups }) => `${groups?.["partition"]}/${groups?.["offset"]}`,
  );
}

/** Pages through the list. A search keeps its earlier rows, and a plain list replaces them. */
async function placesOnPage(direction: "Older" | "Newer"): Promise<string[]> {
  const found = new Set<string>();
  const more = page.getByRole("button", { name: direction, disabled: false });
  for (;;) {
    await searched();
    const rows = await page.locator("main").innerHTML();
    for (const place of placesIn(
      rows,
      /Open record (?<offset>\d+) of partition (?<partition>\d+)/g,
    ))
      found.add(place);
    if ((await more.count()) === 0) return [...found];
    await Promise.all([page.waitForResponse(/\/messages\?/), more.click()]);
  }
}

test("the page, its download, its command and its program find the records that SQLite finds", async () => {
  using database = new DatabaseSync(":memory:");
  await loadWithKcat(database);
  const inLines = /"partition":(?<partition>\d+),"offset":(?<offset>\d+)/g;
  let filled = 0;
  for (const { topic, parts } of await fc.sample(fc.noBias(selection), {
    seed: SEED,
    numRuns: SELECTIONS,
  })) {
    const query = new URLSearchParams(
      Object.entries(parts).map(([name, [text]]): [string, string] => [name, text]),
    );
    const isNewest = parts.from[0] === "newest";
    // Without a condition or an end, the code prints only the newest records.
    if (isNewest && [parts.to, parts.key, parts.search, parts.where].every(([text]) => text === ""))
      continue;
    const conditions = Object.values(parts)
      .map(([, sql]) => sql)
      .join(" AND ");
    const expected = database
      .prepare(
        `SELECT partition || '/' || offset AS place FROM ${parts.uncommitted[0] === "" ? "committed" : "written"} c WHERE topic = ? AND ${conditions}`,
      )
      .all(topic)
      .map(({ place }) => String(place))
      .sort();
    const answer = page.waitForResponse(/\/messages\?/);
    await Promise.all([answer, load(`#/topics/${topic}?${query.toString()}`)]);
    const listed = await placesOnPage(isNewest ? "Older" : "Newer");
    const download = await menuItem("Download or replay", /^Download/);
    const link = await download.first().getAttribute("href");
    await page.keyboard.press("Escape");
    const { cli, typescript } = await shown();
    const found = {
      page: listed,
      download: placesIn(await console_.text(`/${link}`), inLines),
      command: placesIn(await runCommands(cli), inLines),
      program: placesIn(await runProgram(typescript), /^(?<partition>\d+) (?<offset>\d+) /gm),
    };
    for (const [way, places] of Object.entries(found))
      assert.deepEqual(places.sort(), expected, `The ${way} differs for: ${cli}\n${typescript}`);
    if (expected.length > 0) filled++;
  }
  assert.ok(filled > SELECTIONS / 2, `only ${filled} selections have records`);
});
