/** Ranges that are too long, or logs that change too much, for the recording of `test/awkward-topics`. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { MessagePage } from "../../src/tools/console/shared/message-api.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { LATE_OFFSETS_MAX } from "../../src/tools/selection/partition-ranges.ts";
import { selectRecords } from "../../src/tools/selection/select-records.ts";
import { jsonLines } from "../cli/moldau.fixture.ts";
import { commandsOf } from "../cli/pairs/commands.fixture.ts";
import { numbers } from "../client/kit-scene.fixture.ts";
import type { ConsoleClient } from "../console/console-client.fixture.ts";
import { Features } from "../console/pairs/features.fixture.ts";

const MAY_LACK = /may lack records .* has not read orders-0 to the end/;

/** Writes one record for each age, in seconds. Returns the time of an age. */
async function writeAges(features: Features, ages: readonly number[]) {
  const nowMs = Math.floor(features.cluster.clock.nowMs());
  const timeOf = (age: number): number => nowMs - age * 1000;
  const records = ages.map((age) => ({ value: `${age}`, partition: 0, timestamp: timeOf(age) }));
  await features.kafka.producer().sendAll("orders", records);
  return timeOf;
}

/** The offsets and the notes of all pages of a list. */
async function listOf(client: ConsoleClient, query: string, direction: "older" | "newer") {
  const offsets: number[] = [];
  const notes: string[] = [];
  for (let cursor = ""; ;) {
    const page = await client.get<MessagePage>(`/api/topics/orders/messages?${query}${cursor}`);
    for (const { offset } of page.messages) offsets.push(offset);
    notes.push(page.notes?.join(" ") ?? "");
    if (page[direction] === undefined) return { offsets: offsets.sort((a, b) => a - b), notes };
    cursor = `&${direction === "older" ? "before" : "after"}=${page[direction]}`;
  }
}

test("each front end follows late records for as long as they come, and says where it has stopped", async () => {
  await using features = await Features.start();
  const run = (length: number): number[] => numbers(length).map(() => 1);
  const [near, far] = [run(LATE_OFFSETS_MAX - 10), run(LATE_OFFSETS_MAX + 10)];
  const ages = [90, 80, ...near, 70, 71, 72, ...near, 60, ...far, 61];
  const untilMs = (await writeAges(features, ages))(30);
  const expected = ages.flatMap((age, offset) => (age > 30 && age !== 61 ? offset : []));
  const client = await features.console();
  for (const [from, direction] of [
    ["oldest", "newer"],
    ["newest", "older"],
  ] as const) {
    const { offsets, notes } = await listOf(
      client,
      `from=${from}&to=time:${untilMs}&limit=2`,
      direction,
    );
    assert.deepEqual(offsets, expected, from);
    assert.match(notes.join(" "), MAY_LACK);
    const lines = jsonLines(
      await client.text(
        `/api/topics/orders/messages.ndjson?from=${from}&to=time:${untilMs}&notes=last`,
      ),
    );
    assert.match(String(lines.pop()?.["notes"]), MAY_LACK);
    assert.deepEqual(
      lines.map((line) => line["offset"]),
      expected,
      from,
    );
  }
  const { stdout, stderr } = await commandsOf(features).run(`consume orders --until s@${untilMs}`);
  assert.deepEqual(
    jsonLines(stdout).map((line) => line["offset"]),
    expected,
  );
  assert.match(stderr, MAY_LACK);
});

test("a copy from a time counts the late records that it leaves out", async () => {
  await using features = await Features.start();
  const timeOf = await writeAges(features, [90, 20, 80, 10]);
  const { stdout, stderr } = await commandsOf(features).run(
    `replay orders --to-file - --from s@${timeOf(30)}`,
  );
  assert.deepEqual(
    jsonLines(stdout).map((line) => line["value"]),
    ["20", "10"],
  );
  assert.match(stderr, /leaves out 1 record with a timestamp before the range/);
});

test("a member of a group stops at a time, and skips no record that it commits", async () => {
  await using features = await Features.start();
  const timeOf = await writeAges(features, [90, 20, 80, 10]);
  const { field } = commandsOf(features);
  assert.deepEqual(await field(`consume orders -g g --until s@${timeOf(30)} --dry-run`, "value"), [
    "90",
  ]);
  assert.deepEqual(await field(`consume orders -g g --until s@${timeOf(30)}`, "value"), ["90"]);
  assert.deepEqual(await field("consume orders -g g -e", "value"), ["20", "80", "10"]);
});

test("a reader that waits begins with the records of its position, and then takes each new record", async () => {
  await using features = await Features.start();
  const timeOf = await writeAges(features, [90, 20, 80]);
  await (await features.begin(["committed"])).commit();
  await (await features.begin(numbers(500).map(() => "aborted"))).abort();
  await features.write(["plain"]);
  const { field } = commandsOf(features);
  const printed = [`s@${timeOf(30)}`, "-2"].map((from) =>
    field(`consume orders --from ${from} --idle 5s`, "value"),
  );
  const selected = [{ time: timeOf(30) }, { last: 2 }].map(async (from) => {
    const values = [];
    for await (const { value } of selectRecords(features.kafka, "orders", {
      from,
      until: "never",
    })) {
      values.push(value);
      if (value === "70") break;
    }
    return values;
  });
  await sleep(features.cluster.clock, 2000);
  await writeAges(features, [70]);
  const expected = [
    ["20", "committed", "plain", "70"],
    ["committed", "plain", "70"],
  ];
  assert.deepEqual(await Promise.all(printed), expected);
  assert.deepEqual(await Promise.all(selected), expected);
});

test("a reader that waits for an offset beyond the end begins at that offset", async () => {
  await using features = await Features.start();
  await features.write(["0", "1"]);
  const records = selectRecords(features.kafka, "orders", { from: { offset: 3 }, until: "never" });
  const first = records.next();
  await sleep(features.cluster.clock, 2000);
  await features.write(["2", "3"]);
  assert.equal((await first).value?.value, "3");
  await records.return();
});

test("a time that is given as an offset is refused, and deletes nothing", async () => {
  await using features = await Features.start();
  const timeMs = (await writeAges(features, [90, 20]))(30);
  const { run, field } = commandsOf(features);
  for (const number of [timeMs, Math.floor(timeMs / 1000)]) {
    for (const line of [
      "record delete orders --yes --before",
      "count orders --until",
      "consume orders -e --from",
    ]) {
      const { code, stderr } = await run(`${line} ${number}`);
      assert.notEqual(code, 0, line);
      const [remedy = ""] = /s@\d+/.exec(stderr) ?? [];
      assert.deepEqual(await field(`consume orders -e --from ${remedy}`, "value"), ["20"]);
    }
  }
  assert.deepEqual(await field(`consume orders --until ${2 ** 31 - 1}`, "value"), ["90", "20"]);
});

test("an offset beyond the end of only some partitions selects from the others", async () => {
  await using features = await Features.start({ partitions: 2 });
  await features.write(["0", "1", "2"]);
  const { field } = commandsOf(features);
  assert.deepEqual(await field("consume orders --from 2 -e", "value"), ["2"]);
  const waiting = field("consume orders --from 2 --idle 5s", "value");
  await sleep(features.cluster.clock, 2000);
  await features.kafka.producer().sendAll(
    "orders",
    ["a", "b", "c"].map((value) => ({ value, partition: 1 })),
  );
  assert.deepEqual(await waiting, ["2", "c"]);
});

test("a command says if it searches only the newest records, or if a pattern matches no topic", async () => {
  await using features = await Features.start();
  await features.write(numbers(11).map(String));
  const { run } = commandsOf(features);
  const rows = [
    ["tail orders -e --text 0", /begins at the last ten records/],
    ["tail orders -n 5 --until 1", /begins at the last ten records/],
    ["tail orders -e --text 0 --from -10", /^$/],
    ["tail orders -e", /^$/],
    ["consume -r ord.* -e", /^$/],
    ["consume -r ord.* nope -e", /No topic matches nope/],
    ["consume -r ord* -e", /No topic matches ord\*; patterns are regular expressions/],
  ] as const;
  for (const [line, warning] of rows) {
    const { code, stderr } = await run(line);
    assert.equal(code, 0, line);
    assert.match(stderr, warning, line);
  }
});

test("tail names a partition without a leader, shows the others, and reads that partition from its position later", async () => {
  await using features = await Features.start({ brokers: 3 });
  const { kafka, cluster } = features;
  await kafka.admin.createTopic({ name: "single", partitions: 3, replicationFactor: 1 });
  const records = numbers(9).map((n) => ({ partition: n % 3, value: `${n}` }));
  await kafka.producer().sendAll("single", records);
  const { partitions } = await kafka.admin.describeTopic("single");
  const broker = partitions[2]?.leader ?? -1;
  await cluster.broker.faults.stop({ broker });
  const { run } = commandsOf(features);
  const early = await run("consume single --from -1 --idle 5s -o raw");
  assert.deepEqual(early.stdout.trim().split("\n").sort(), ["6", "7"]);
  assert.match(early.stderr, /unavailable: single-2/);
  const member = await run("consume single -g g --idle 20s -o raw");
  assert.deepEqual(member.stdout.trim().split("\n").sort(), ["0", "1", "3", "4", "6", "7"]);
  assert.match(member.stderr, /unavailable: single-2/);
  const counted = await run("count single");
  assert.deepEqual([counted.code > 0, counted.stdout], [true, ""]);
  await assert.rejects(selectRecords(kafka, "single").next(), /single.*2/);
  const late = run("consume single --from -1 -n 3 -o raw");
  await sleep(cluster.clock, 5000);
  await cluster.broker.faults.start({ broker });
  assert.deepEqual((await late).stdout.trim().split("\n").sort(), ["6", "7", "8"]);
});

test("a user who may not read cannot count records from the end", async () => {
  await using features = await Features.start({ logins: true });
  await features.kafka.admin.createTopic({ name: "secret" });
  await features.kafka.producer().sendAll(
    "secret",
    numbers(5).map(() => ({ value: "", partition: 0 })),
  );
  await commandsOf(features, { user: "ada" }).ok("acl create bob describe topic:secret");
  const bob = commandsOf(features, { user: "bob" });
  const { code, stderr } = await bob.run("topic offsets secret:0 --at -2 -o id");
  assert.equal(code, 4, stderr);
  await commandsOf(features, { user: "ada" }).ok("acl create bob read topic:secret");
  assert.equal(await bob.ok("topic offsets secret:0 --at -2 -o id"), "secret:0:3\n");
});
