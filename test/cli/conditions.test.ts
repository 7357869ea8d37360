/** The flags that choose records in `consume`, `tail` and `replay`, and the warnings about what an answer lacks. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { sleep } from "../../src/common/platform/waiting.ts";
import { Features, ORDER, ORDER_2 } from "../console/pairs/features.fixture.ts";
import { commandsOf } from "./pairs/commands.fixture.ts";

const NOT_JSON =
  /^warning: The answer leaves out 1 record in which value\.id cannot be read\.[^\n]*\n$/;

test("consume, tail, replay and replay --from-file choose the same records, with and without schemas", async () => {
  await using features = await Features.start({ schemas: true });
  const first = await features.register("orders-value", ORDER);
  const second = await features.register("orders-value", ORDER_2);
  const values = [
    Buffer.from('{"id":1,"note":"Urgent"}'),
    first.encode({ id: 2 }),
    Buffer.from("no JSON"),
    first.encode({ id: 300 }),
    second.encode({ id: 400, note: "URGENT" }),
    Buffer.from('{"id":500}'),
  ];
  await features.write(values);
  const { run, ok } = commandsOf(features, { schemas: true });
  const file = join(features.cluster.folder, "orders.ndjson");
  await ok(`replay orders --to-file ${file}`);
  const cases = [
    ["--where value.id>100", [3, 4, 5], NOT_JSON],
    ["--where value.id>1 --where value.id<=400", [1, 3, 4], NOT_JSON],
    ["--text urgent", [0, 4], /^$/],
    ["--text urgent --where value.id!=1", [4], /^$/],
    ["--grep URGENT --where value.id>1", [4], /^$/],
    ["--text o --where value.di=1 --where timestamp>0", [], /has the field value\.di\./],
  ] as const;
  for (const [index, [flags, offsets, warning]] of cases.entries()) {
    for (const command of ["consume orders -e", "tail orders -e -n 5"]) {
      const { code, stdout, stderr } = await run(`${command} -t %o ${flags}`);
      assert.deepEqual([code, stdout], [0, offsets.map((offset) => `${offset}\n`).join("")], flags);
      assert.match(stderr, warning, flags);
    }
    for (const [kind, source] of ["orders", `--from-file ${file}`].entries()) {
      const copy = `copy-${index}-${kind}`;
      await ok(`topic create ${copy} -p 1`);
      for (const dry of [" --dry-run", ""])
        assert.match((await run(`replay ${source} ${copy} ${flags}${dry}`)).stderr, warning, flags);
      assert.deepEqual(
        (await features.records(copy)).map(({ value }) => value),
        offsets.map((offset) => values[offset]),
        `${source} ${flags}`,
      );
    }
  }
  await features.stopRegistry();
  for (const command of ["consume orders -e", `replay --from-file ${file} orders`]) {
    const { code, stderr } = await run(`${command} --where value.id=2`);
    assert.equal(code, 1);
    assert.match(stderr, /a record cannot be decoded, because/);
  }
});

test("binary keys that look like many unknown schema ids do not hide the schemas of values", async () => {
  await using features = await Features.start({ schemas: true });
  const { encode } = await features.register("orders-value", ORDER);
  const records = Array.from({ length: 30 }, (_, index) => ({
    key: Buffer.of(0, 0, 0, 1, index, 0, 0, 0),
    value: index < 29 ? "plain" : encode({ id: 7_654_321 }),
  }));
  await features.kafka.producer().sendAll("orders", records);
  const { ok } = commandsOf(features, { schemas: true });
  assert.equal(await ok("consume orders -e --grep 7654321 -t %o"), "29\n");
});

test("a condition that cannot be answered is refused", async () => {
  await using features = await Features.start();
  const { run } = commandsOf(features);
  const file = join(features.cluster.folder, "orders.ndjson");
  writeFileSync(file, '{"value":"a","offset":7}\n');
  for (const [line, message] of [
    ["consume orders -e --where total>1", /"total" is not a field/],
    ["tail orders -e --where value.total", /is not a comparison/],
    ["replay orders orders --where=", /--where is empty/],
    [`replay --from-file ${file} orders --where offset>5`, /cannot compare offset/],
  ] as const) {
    const { code, stderr } = await run(line);
    assert.equal(code, 2, line);
    assert.match(stderr, message);
  }
});

test("--where and --text see what --decode prints", async () => {
  await using features = await Features.start();
  const { run, ok } = commandsOf(features);
  await ok("produce orders -K : --encode int64", "1:99\n2:9007199254740993\n3:255\n");
  const keys = (flags: string) => ok(`consume orders -e -t %k -d key=int64 ${flags}`);
  assert.equal(await keys("-d value=int64 --where value>100"), "2\n3\n");
  assert.equal(await keys("-d value=int64 --where value=9007199254740993"), "2\n");
  assert.equal(await keys("-d value=hex --text 00FF"), "3\n");
  assert.equal(await keys("--where key=1"), "1\n");
  assert.equal(
    await ok("consume orders -e -t %o -d key=int64le --key-is 144115188075855872"),
    "1\n",
  );
  assert.equal(await ok("consume orders -e -t %o -d key=int64le --key-is 2"), "");
  const wrongType = await run("consume orders -e -d value=int32 --where value>0");
  assert.equal(wrongType.stdout, "");
  assert.match(wrongType.stderr, /leaves out 3 records in which value cannot be read/);
});

test("a reader that waits for more records is told at once of a field that no record has", async () => {
  await using features = await Features.start();
  await features.write(['{"total":1}']);
  const { run } = commandsOf(features);
  const waiting = run("tail orders -n 1 -t %v --where value.totl=2");
  await sleep(features.cluster.clock, 5000);
  await features.write(['{"totl":2}']);
  assert.deepEqual(await waiting, {
    code: 0,
    stdout: '{"totl":2}\n',
    stderr: "warning: None of the records that were checked has the field value.totl.\n",
  });
});

test("a read to the end waits for an open transaction, or fails with a command that ends it", async () => {
  await using features = await Features.start({ partitions: 2 });
  const { kafka } = features;
  await features.write(["before"]);
  const producer = kafka.transactionalProducer("import", { transactionTimeoutMs: 900_000 });
  await (await producer.begin()).send("orders", { value: "open", partition: 0 });
  await features.write(["after"]);
  const { run, ok } = commandsOf(features);
  for (const flags of ["-e --uncommitted", "-e -p 1", "--until 1", "-e -n 1"]) {
    const { code, stderr } = await run(`consume orders ${flags}`);
    assert.deepEqual([code, stderr], [0, ""], flags);
  }
  const toEnd = [
    "consume orders -e",
    "consume orders -e --idle 2s",
    "consume orders -e -g mail",
    "consume orders --until 3",
    "tail orders -n 5",
    "replay orders --to-file -",
  ];
  const failed = await Promise.all(toEnd.map((line) => run(line)));
  for (const [index, { code, stderr }] of failed.entries()) {
    assert.notEqual(code, 0, toEnd[index]);
    assert.match(
      stderr,
      /^TRANSACTION_OPEN .* the transaction import is open from offset 1 on/m,
      toEnd[index],
    );
  }
  assert.equal(failed.at(-1)!.stdout, "", "a copy fails before its first record");
  const waiting = toEnd.map((line) => run(line));
  await sleep(kafka.cluster.platform.clock, 20_000);
  await ok(`${/moldau (txn abort .*)\n$/.exec(failed[0]!.stderr)?.[1]} --yes`);
  for (const [index, { code, stdout, stderr }] of (await Promise.all(waiting)).entries()) {
    assert.deepEqual([code, stdout.includes("after")], [0, true], toEnd[index]);
    assert.match(stderr, /waits for an open transaction/, toEnd[index]);
  }
});
