/** Commands refuse or ask where they would lose records. Each test follows the remedy. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { after, test } from "node:test";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { sleep } from "../../src/common/platform/waiting.ts";
import { main } from "../../src/tools/cli/main.ts";
import { scratchFolder } from "./moldau.fixture.ts";
import { Session } from "./session.fixture.ts";

const DAY_MS = 86_400_000;
const WEEK = "log.retention.hours=168";
const scratch = scratchFolder();
after(() => scratch.remove());

const words = (line: string): string[] => line.split(" ");

test("a change of settings needs --yes exactly if it can delete records", async () => {
  await using moldau = await Session.open();
  const topic = await moldau.topic(1, ["a"]);
  await moldau.ok(words("topic create empty -p 1 -c cleanup.policy=compact"));
  for (const [line, asks] of [
    ["topic alter empty -p 2", false],
    ["topic alter empty -c cleanup.policy=delete -c retention.ms=1000", false],
    [`topic alter ${topic} -c retention.ms=-1`, false],
    [`topic alter ${topic} --unset retention.ms`, true],
    [`topic alter ${topic} -c retention.ms=${DAY_MS} -p 2`, true],
    [`config set topic ${topic} retention.bytes=100000`, true],
    [`config unset topic ${topic} retention.bytes`, false],
    [`config set topic ${topic} cleanup.policy+=compact`, true],
    [`topic alter ${topic} -p 3`, true],
    [`config set topic ${topic} delete.retention.ms=1000`, true],
    [`config set topic ${topic} max.message.bytes=1000`, false],
    ["config set broker 1 log.retention.bytes=900000000", true],
    [`kafka-configs --alter --topic ${topic} --add-config retention.ms=3600000`, false],
  ] as const) {
    if (asks) assert.match(await moldau.fails(words(line), 2), /pass --yes/, line);
    assert.match(await moldau.ok(words(asks ? `${line} --yes` : line)), /"done"|Completed/, line);
  }
});

test("a group commits only the records that consume has printed", async () => {
  await using moldau = await Session.open();
  const topic = await moldau.topic(1, ["1", "2", "3"]);
  const line = `consume ${topic} -e -g ${topic} -o raw`;
  for (const condition of ["--key-is k", "--text 2", "--grep 2", "--where value=2"])
    assert.match(await moldau.fails(words(`${line} ${condition}`), 2), /add --dry-run/);
  assert.equal(await moldau.ok(words(`${line} --text 2 --dry-run`)), "2\n");
  assert.equal(await moldau.ok(words(`${line} -n 1`)), "1\n");
  assert.equal(await moldau.ok(words(line)), "2\n3\n");
  await moldau.ok(words("produce _schemas internal --create"));
  const all = `-e -g ${topic}-all -o raw`;
  assert.equal(await moldau.ok(words(`consume -r ${topic}|.schemas ${all}`)), "1\n2\n3\n");
  assert.equal(await moldau.ok(words(`consume _schemas ${all}`)), "internal\n");
});

test("--tombstone refuses input, and waits neither for a terminal nor for an open pipe", async () => {
  await using moldau = await Session.open();
  const topic = await moldau.topic();
  const line = words(`produce ${topic} -k a --tombstone -b ${moldau.target.bootstrap}`);
  assert.match(await moldau.fails(line, 2, { input: "b\nc\n" }), /stdin has input/);
  for (const options of [{}, { input: "\n" }, { input: "b", isInteractive: true }])
    await moldau.ok(line, options);
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const streams = { stdin, stdout, stderr: stdout, env: {} };
  assert.equal(await main(streams, line, moldau.platform()), 0);
  assert.ok(stdin.destroyed);
  assert.equal(await moldau.ok(words(`consume ${topic} -e -t %k`)), "a\n".repeat(4));
});

test("produce does not guess the format of a CSV file, or send JSON in place of a message", async () => {
  await using moldau = await Session.open();
  const topic = await moldau.topic();
  const file = join(scratch.path, "users.csv");
  writeFileSync(file, "id,name\n1,Ada\n");
  assert.match(await moldau.fails(["produce", topic, "-l", file], 2), /give -f csv/);
  assert.match(await moldau.fails(words(`produce ${topic} {} --message B`), 2), /needs a schema/);
  await moldau.ok(["produce", topic, "-l", file, "-f", "csv"]);
  assert.equal(await moldau.ok(words(`consume ${topic} -e -o raw`)), '{"id":"1","name":"Ada"}\n');
});

test("a copy or an import either writes nothing, or retention keeps all its records", async () => {
  await using moldau = await Session.open([WEEK, "log.retention.check.interval.ms=1000"]);
  const { clock } = moldau.target;
  const random = new SimRandom(7);
  const file = join(scratch.path, "records.ndjson");
  const countOf = async (topic: string): Promise<number> =>
    (await moldau.lines(["consume", topic, "-e"])).length;
  const expected = new Map<string, number>();
  const outcomes = new Set<string>();
  for (let round = 0; round < 16; round++) {
    const lines = Array.from({ length: 1 + random.below(4) }, () => {
      const timestamp = clock.nowMs() - random.pick([0, 10 * DAY_MS]);
      return `${JSON.stringify({ key: `k${random.below(9)}`, value: "v", timestamp })}\n`;
    });
    writeFileSync(file, lines.join(""));
    const [source, target] = [await moldau.topic(2), await moldau.topic(1 + random.below(2))];
    await moldau.ok(words(`topic alter ${source} -c retention.ms=-1`));
    await moldau.ok(words(`produce ${source} -f ndjson -l ${file}`));
    const line = [
      `replay ${source} ${target}`,
      `replay --from-file ${file} ${target}`,
      `produce ${target} -f ndjson -l ${file}`,
    ][round % 3]!;
    const { code, stderr } = await moldau.run(words(line));
    outcomes.add(`${round % 3} ${code}`);
    expected.set(target, lines.length);
    if (code === 0) continue;
    assert.match(stderr, /keeps records for 7 days/);
    assert.equal(await countOf(target), 0, line);
    const isRenewed = round % 2 === 0 && stderr.includes("--new-timestamps");
    if (!isRenewed) await moldau.ok(words(/: moldau (.*)\n$/.exec(stderr)![1]!));
    await moldau.ok(words(isRenewed ? `${line} --new-timestamps` : line));
  }
  assert.equal(outcomes.size, 6);
  if (moldau.target.broker !== undefined) await sleep(clock, 60_000);
  for (const [topic, count] of expected) assert.equal(await countOf(topic), count);
});

test("old records are copied behind recent ones, and to a topic like their source", async () => {
  await using moldau = await Session.open([WEEK]);
  const kafka = await moldau.target.connect();
  const [source, live] = [await moldau.topic(), await moldau.topic(1, ["recent"])];
  const timestamp = moldau.target.clock.nowMs() - 8 * DAY_MS;
  await kafka
    .producer({ checkRetention: false })
    .sendAll(source, [{ value: "old", timestamp }, { value: "recent" }]);
  await moldau.ok(words(`replay ${source} ${live} -n 1`));
  await moldau.ok(words(`replay ${source} ${source}-all --create`));
  await moldau.fails(words(`replay ${source} ${source}-old --create -n 1`), 1);
  await moldau.ok(words(`topic create ${source}-small -c retention.bytes=8`));
  const line = words(`replay ${source} ${source}-small`);
  const [, remedy = ""] = /: moldau (.*bytes=-1)/.exec(await moldau.fails(line, 1)) ?? [];
  await moldau.ok(words(remedy));
  await moldau.ok(line);
});

test("setting a longer retention asks first if that deletes an import", async () => {
  await using moldau = await Session.open();
  const kafka = await moldau.target.connect();
  const [imported, ordinary] = [await moldau.topic(), await moldau.topic(1, ["recent"])];
  const timestamp = moldau.target.clock.nowMs() - 90 * DAY_MS;
  await kafka.producer().sendAll(imported, [{ value: "old", timestamp }, { value: "recent" }]);
  const file = join(scratch.path, "longer.yaml");
  writeFileSync(file, `topics:\n  ${imported}:\n    config: { retention.ms: ${30 * DAY_MS} }\n`);
  for (const line of [
    `topic alter ${imported} -c retention.ms=${30 * DAY_MS}`,
    `config set broker default log.retention.ms=${30 * DAY_MS}`,
    `apply ${file}`,
  ]) {
    const { code, stderr } = await moldau.run(words(line));
    assert.notEqual(code, 0, line);
    assert.match(stderr, new RegExp(`can delete the older records of ${imported} at once`), line);
  }
  await moldau.ok(words(`topic alter ${ordinary} -c retention.ms=${30 * DAY_MS}`));
  await moldau.ok(words(`topic alter ${imported} -c retention.ms=${100 * DAY_MS}`));
});

for (const flag of ["-b", "-X", "--command-config"])
  test(`a suggested command reaches the cluster that ${flag} has chosen`, async () => {
    await using moldau = await Session.open([WEEK]);
    const env = { MOLDAU_BOOTSTRAP: flag === "--command-config" ? "" : "127.0.0.1:1" };
    const [topic, file] = [await moldau.topic(), join(scratch.path, "old.ndjson")];
    writeFileSync(file, '{"value":"v","timestamp":1}\n');
    const { bootstrap } = moldau.target;
    const [setting, config] = [`bootstrap.servers=${bootstrap}`, join(scratch.path, "client")];
    writeFileSync(config, setting);
    const chosen = `${flag} ${{ "-b": bootstrap, "-X": setting }[flag] ?? config}`;
    const line = words(`produce ${topic} -f ndjson -l ${file} ${chosen}`);
    const { stderr } = await moldau.run(line, { env });
    const remedy = words(/: moldau (.*)\n$/.exec(stderr)![1]!);
    assert.equal((await moldau.run(remedy, { env })).code, 0);
    assert.equal((await moldau.run(line, { env })).code, 0);
  });

test("advice outside of errors and warnings names the chosen cluster too", async () => {
  await using moldau = await Session.open();
  const { bootstrap } = moldau.target;
  const { stderr } = await moldau.run(words(`topic list -o table -b ${bootstrap}`));
  assert.ok(stderr.includes(`moldau -b ${bootstrap} topic create`), stderr);
});
