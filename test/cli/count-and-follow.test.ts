import assert from "node:assert/strict";
import { test } from "node:test";
import { letter } from "../client/dead-letters.fixture.ts";
import { startVirtualTarget } from "../client/target.fixture.ts";
import { Features, ORDER } from "../console/pairs/features.fixture.ts";
import { jsonLines } from "./moldau.fixture.ts";
import { checkListing } from "./output.fixture.ts";
import { commandsOf } from "./pairs/commands.fixture.ts";
import { Session } from "./session.fixture.ts";

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
const TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";
const TRACED = { traceparent: `00-${TRACE}-00f067aa0ba902b7-01` };

test("count gives exact sums, the series over time, and says what it leaves out", async () => {
  await using features = await Features.start({ partitions: 2 });
  const fromMs = Math.floor(features.cluster.clock.nowMs() / MINUTE_MS - 100) * MINUTE_MS;
  const orders = [
    [-1, '{"region":"north","total":1000}'],
    [0, '{"region":"north","total":0.1}'],
    [0, '{"region":"north","total":0.2}'],
    [89, '{"region":"south","total":9007199254740993}'],
    [-2, '{"region":"late","total":1}'],
    [45, '{"total":-5.5}'],
    [3, "no JSON"],
  ] as const;
  await features.kafka.producer().sendAll(
    "orders",
    orders.map(([minute, value], n) => ({
      value,
      partition: n % 2,
      timestamp: fromMs + minute * MINUTE_MS,
    })),
  );
  const { run, ok } = commandsOf(features);
  const range = `orders --from s@${fromMs} --until s@${fromMs + 90 * MINUTE_MS}`;
  const sums = `count ${range} --by value.region --sum value.total`;
  const { code, stdout, stderr } = await run(sums);
  const row = (value: string | null, count: number, sum: string, minute: number) => {
    const series = Array.from({ length: 90 }, (_, at) => (at === minute ? Number(sum) : 0));
    return { value, count, sum, series, seriesFromMs: fromMs, seriesStepMs: MINUTE_MS };
  };
  assert.equal(code, 0);
  assert.deepEqual(jsonLines(stdout), [
    row("south", 1, "9007199254740993", 89),
    row("north", 2, "0.3", 0),
    row(null, 1, "-5.5", 45),
  ]);
  assert.match(stderr, /^warning: The answer leaves out 1 record in which value\.region cannot/);
  assert.match(await ok(`${sums} -o spreadsheet`), /\nsouth,1,9007199254740993,[^]*\n,1,-5\.5,/);
  const table = (await ok(`count ${range} --by value.region -o table`)).split("\n");
  assert.deepEqual(table.slice(0, -2), [
    "VALUE.REGION  COUNT  OVER TIME",
    "north             2  █·····························",
    "(none)            1  ···············▄··············",
    "south             1  ·····························▄",
    "",
    "In all 4 records.",
  ]);
  assert.match(table.at(-2)!, /^The chart begins at .*, and each bar is 3 minutes\.$/);
  for (const [flags, answer] of [
    ["", "7"],
    [" -p 1", "3"],
    [" --text NORTH --where value.total<1", "2"],
    [" --text absent", "0"],
    [" --text absent --sum value.total", "0"],
  ])
    assert.equal(await ok(`count orders -o id${flags}`), `${answer}\n`, flags);
  await checkListing(sums, ok);
  assert.equal((await run("count ordrs")).code, 3);
  assert.equal((await run("count orders --by region")).code, 2);
});

test("follow shows the records of a key or a trace in time order, with dead letters and waiting groups", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  const { run, ok, field } = commandsOf(features, { schemas: true });
  await ok("topic create payments dead -p 1");
  const producer = features.kafka.producer();
  const [key, atMs] = ["key 1", features.cluster.clock.nowMs() - MINUTE_MS];
  await producer.sendAll("orders", [
    { key, value: "old", timestamp: atMs - 3 * DAY_MS },
    { key, value: encode({ id: 1 }), timestamp: atMs, headers: TRACED },
    { key: "other", value: "other", timestamp: atMs },
  ]);
  await producer.send("payments", {
    key: "p",
    value: "paid",
    timestamp: atMs + 12,
    headers: TRACED,
  });
  await producer.send("dead", { ...letter({ offset: 1 }), timestamp: atMs + 30_012 });
  await ok("consume orders -g shipping -n 1");
  await ok("consume orders -g billing -e");
  const line = "follow --record orders-0@1";
  const { stdout, stderr } = await run(line);
  const failure = "dead letter of billing: Declined: card 1 declined";
  assert.deepEqual(
    jsonLines(stdout).map((step) =>
      ["topic", "value", "foundBy", "afterMs", "deadLetter", "waitingGroups"].map(
        (name) => step[name],
      ),
    ),
    [
      ["orders", { id: 1 }, "key", null, null, ["shipping"]],
      ["payments", "paid", "trace", 12, null, []],
      ["dead", "order 1", "key", 30_000, failure, []],
    ],
  );
  assert.match(
    stderr,
    /^Searched 3 topics from \d.* until latest\. For older records, add --from\.\n.*only in the header traceparent.*\n$/,
  );
  assert.match(
    await ok(`${line} -o table`),
    /orders-0@1 +waits for shipping \(no members\) +key 1 +\{"id":1\}\n.*\+12 ms +payments-0@0 .*\n.*\+30 seconds +dead-0@0 +dead letter of billing/,
  );
  await checkListing(line, ok);
  assert.deepEqual(await field(`follow --trace ${TRACED.traceparent}`, "topic"), [
    "orders",
    "payments",
  ]);
  assert.deepEqual(await field(`follow payments dead --key-is p`, "topic"), ["payments"]);
  assert.deepEqual(await field(`${line} orders --from earliest`, "offset"), [0, 1]);
  assert.deepEqual(await field(`${line} --until 2d`, "offset"), []);
  assert.deepEqual(await field("follow --record orders-0@0", "value"), ["old"]);
  for (const [flags, code] of [
    ["", 2],
    [" --trace 12", 2],
    [" --key-is a --record orders-0@1", 2],
    [" --record orders-0@3", 3],
  ] as const)
    assert.equal((await run(`follow${flags}`)).code, code, flags);
  await features.stopRegistry();
  assert.match(
    (await run("count orders --by value.id")).stderr,
    /a record cannot be decoded, because/,
  );
});

test("follow takes a key or a trace id without a flag, and says which waiting groups have no members", async () => {
  await using features = await Features.start();
  const { run, ok, field } = commandsOf(features);
  await ok("topic create payments -p 1");
  const producer = features.kafka.producer();
  const long = Buffer.from("0000000000000011", "hex");
  await producer.sendAll("orders", [
    { key: "order-7", value: "old", timestamp: features.cluster.clock.nowMs() - 2 * DAY_MS },
    { key: "order-7", value: "placed", headers: TRACED },
    { key: TRACE, value: "hashed" },
    { key: "payments", value: "named" },
    { key: long, value: "binary" },
  ]);
  await producer.send("payments", { key: "order-7", value: "paid" });
  for (const [line, values] of [
    ["order-7", ["placed", "paid"]],
    ["order-7 --from 3d", ["old", "placed", "paid"]],
    [TRACE, ["hashed", "placed"]],
    [TRACED.traceparent, ["placed"]],
    ["17", ["binary"]],
    ["payments", ["named"]],
    ["payments --key-is order-7", ["paid"]],
  ] as const)
    assert.deepEqual((await field(`follow ${line}`, "value")).sort(), values.toSorted(), line);
  assert.match((await run("follow payments")).stderr, /as a key\..* moldau tail payments\n/);
  const { code, stderr } = await run("follow payments order-7");
  assert.equal(code, 2);
  assert.match(stderr, /moldau follow payments --key-is order-7/);
  const start = [{ topic: "payments", partition: 0, offset: 0 }];
  await features.kafka.admin.alterGroupOffsets("finished", start);
  const member = features.kafka.consume("payments", {
    group: "slow",
    from: "earliest",
    commit: "manual",
  });
  await member.poll(30_000);
  const [, paid] = jsonLines(await ok("follow order-7"));
  assert.deepEqual(
    [paid?.["waitingGroups"], paid?.["emptyGroups"]],
    [["finished", "slow"], ["finished"]],
  );
});

test("count and follow read only what the user may read", async () => {
  await using features = await Features.start({ logins: true });
  const ada = commandsOf(features, { user: "ada" });
  await ada.ok("topic create secret listed -p 1");
  for (const topic of ["orders", "secret", "listed"]) await ada.ok(`produce ${topic} -k a card`);
  await ada.ok("acl create bob describe topic:listed");
  await features.kafka.admin.alterGroupOffsets("audit", [
    { topic: "orders", partition: 0, offset: 0 },
  ]);
  assert.deepEqual(await ada.field("follow orders --key-is a", "waitingGroups"), [["audit"]]);
  const bob = commandsOf(features, { user: "bob" });
  assert.equal(await bob.ok("count orders -o id"), "1\n");
  for (const topic of ["secret", "listed"]) {
    for (const line of [
      `count orders ${topic}`,
      `follow ${topic} --key-is a`,
      `follow --record ${topic}-0@0`,
    ]) {
      const { code, stdout } = await bob.run(line);
      assert.deepEqual([code, stdout], [4, ""], line);
    }
  }
  const { stdout, stderr } = await bob.run("follow --key-is a");
  assert.deepEqual(
    jsonLines(stdout).map(({ topic }) => topic),
    ["orders"],
  );
  assert.match(stderr, /warning: The answer leaves out the topics that you may not read: listed\./);
  assert.doesNotMatch(stdout + stderr, /secret|audit/);
});

test("the text of records stays text on a terminal and in a spreadsheet", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const topic = await moldau.topic();
  const hostile = "=1+1\u001b[31m\u009b2J\u0007";
  await moldau.ok(["produce", topic, "-k", hostile, hostile]);
  for (const args of [
    ["count", topic, "--by", "value"],
    ["follow", "--key-is", hostile],
  ]) {
    for (const format of ["table", "wide", "json", "csv", "id"]) {
      const options = { printsToTerminal: true, env: { NO_COLOR: "1" } };
      assert.doesNotMatch(await moldau.ok([...args, "-o", format], options), /(?![\r\n])\p{Cc}/u);
    }
    const sheet = await moldau.ok([...args, "-o", "spreadsheet"]);
    assert.match(sheet, /'=1\+1/);
    assert.doesNotMatch(sheet, /[^']=1\+1/);
  }
});

test("count and follow show their progress on a terminal, and fail with a note after Ctrl-C", async () => {
  await using moldau = new Session(await startVirtualTarget());
  const topic = await moldau.topic(1, ["a"]);
  moldau.target.broker!.faults.delay({ ms: 500 });
  for (const args of [
    ["count", topic],
    ["follow", "--key-is", "a"],
  ]) {
    const shown = await moldau.run(args, { showsProgress: true, env: { NO_COLOR: "1" } });
    assert.match(shown.stderr, /[█░]{24} \d+ %/);
    assert.doesNotMatch((await moldau.run(args)).stderr, /%/);
    const before = process.listenerCount("SIGINT");
    const running = moldau.run(args);
    await moldau.eventually("the search has begun", () => process.listenerCount("SIGINT") > before);
    process.emit("SIGINT");
    const { code, stderr } = await running;
    assert.equal(code, 130, stderr);
    assert.match(stderr, /warning: The search was stopped before its end\./);
  }
});

test("count finds the largest groups among many values, and says how many it leaves out", async () => {
  await using features = await Features.start();
  const keys = Array.from({ length: 1503 }, (_, n) => (n < 1500 ? `user-${n}` : "hot"));
  await features.kafka.producer().sendAll(
    "orders",
    keys.map((key) => ({ key, value: "0.5" })),
  );
  const { stdout, stderr } = await commandsOf(features).run(
    "count orders --by key --sum value -o csv",
  );
  const lines = stdout.trimEnd().split("\n");
  assert.equal(lines.length, 1001);
  assert.match(lines[1] ?? "", /^hot,3,1\.5,/);
  assert.match(stderr, /key has 1501 different values.* leave out 501 records\.\n$/);
});

test("a binary key is found, counted and followed, and only tables show it as a number", async () => {
  await using features = await Features.start({ schemas: true });
  const { ok } = commandsOf(features, { schemas: true });
  await ok("produce orders -K : --encode key=int64", "17:a\n1769860800000:b\n");
  await ok("produce orders -K :", "17:c\n");
  assert.equal(await ok("count orders --by key -o id"), "17\n1769860800000\n");
  assert.equal(await ok("consume orders -e --key-is 1769860800000 -t %v"), "b\n");
  assert.match(
    await ok("consume orders -e -o table"),
    / 17 \(int64\) → a\n.* 1769860800000 \(int64\) → b/,
  );
  assert.match(await ok("consume orders -e -o ndjson"), /"keyBase64":"AAAAAAAAABE="/);
  for (const start of ["--key-is 17", "--record orders-0@0"])
    assert.match(await ok(`follow ${start} -o table`), / 17 \(int64\) +a\n.* 17 +c\n$/);
});

test("one timeline has a captured row and the events with its id", async () => {
  await using features = await Features.start();
  await features.kafka.admin.createTopic({ name: "payments" });
  const key = JSON.stringify({ schema: { type: "struct", optional: false }, payload: { id: 17 } });
  const timestamp = features.cluster.clock.nowMs();
  const producer = features.kafka.producer();
  await producer.send("orders", { key, value: "row", timestamp });
  await producer.send("orders", { key: key.replace("17", "18"), value: "other", timestamp });
  await producer.send("payments", { key: "17", value: "paid", timestamp: timestamp + 1 });
  const { field } = commandsOf(features);
  for (const start of ["17", "--record orders-0@0", "--record payments-0@0"])
    assert.deepEqual(await field(`follow ${start}`, "value"), ["row", "paid"], start);
});

test("a sum over a compacted topic has its current rows, unless a flag asks for records", async () => {
  await using features = await Features.start({ logins: true });
  await features.kafka.admin.alterConfigs(
    { type: "topic", name: "orders" },
    { "cleanup.policy": "compact" },
  );
  await features.kafka.admin.createTopic({ name: "events" });
  const writes = [
    ["a", 10],
    ["b", 5],
    ["c", 1],
    ["a", 20],
    ["a", 30],
    ["b", null],
  ] as const;
  const records = writes.map(([key, n]) => ({ key, value: n && JSON.stringify({ n }) }));
  for (const topic of ["orders", "events"]) await features.kafka.producer().sendAll(topic, records);
  const { run, ok } = commandsOf(features, { user: "ada" });
  for (const [line, answer, warning] of [
    ["orders --sum value.n", 31, /current rows of orders, because/],
    ["orders events --sum value.n", 97, /current rows of orders, because/],
    ["orders --sum value.n --current", 31, /^$/],
    ["orders --sum value.n --all-records", 66, /^warning: The sum leaves out 1 record[^\n]*\n$/],
    ["orders --sum value.n --from -3 --until 5", 50, /^$/],
    ["orders", 6, /^$/],
    ["events --current", 2, /^$/],
  ] as const) {
    const { stdout, stderr } = await run(`count ${line} -o id`);
    assert.equal(stdout, `${answer}\n`, line);
    assert.match(stderr, warning, line);
  }
  const bob = commandsOf(features, { user: "bob" });
  const refused = await bob.run("count orders --sum value.n");
  assert.deepEqual([refused.code, refused.stdout], [4, ""]);
  assert.match(refused.stderr, /compacted.*--current or --all-records/s);
  assert.equal(await bob.ok("count orders --sum value.n --current -o id"), "31\n");
  assert.equal(await bob.ok("count orders --sum value.n --all-records -o id"), "66\n");
  const api = await features.console("bob");
  const path = "/api/topics/orders/count?sum=value.n";
  const { status, value } = await api.ask<{ remedy: string }>("GET", path);
  assert.equal(status, 403);
  assert.match(value.remedy, /"current rows".*acl create bob describe-configs topic:orders$/);
  await ok(/moldau (acl create .*)/.exec(refused.stderr)![1]!);
  assert.equal(await bob.ok("count orders --sum value.n -o id"), "31\n");

  const consume = "consume orders --current -t %k@%o";
  assert.equal(await ok(consume), "c@2\na@4\n");
  assert.equal(await ok(`${consume} -n 1`), "c@2\n");
  assert.equal(await ok(`${consume} --where value.n<25`), "c@2\n");
  for (const flag of ["-g mail", "--uncommitted", "--from -2"])
    assert.equal((await run(`${consume} ${flag}`)).code, 2, flag);
});
