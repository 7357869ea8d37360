/** `group failures`, `group rerun`, `group discard`, and what dead letters change in other commands. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { RetryLater, Unprocessable } from "../../src/libraries/client/failures/handler-errors.ts";
import type { Kafka } from "../../src/libraries/client/kafka.ts";
import { OUTPUT_FORMATS } from "../../src/tools/cli/parsing/choices.ts";
import {
  actionsIn,
  letter,
  markTopic,
  noteFailure,
  type LetterFacts,
} from "../client/dead-letters.fixture.ts";
import { uniqueName } from "../client/target.fixture.ts";
import { scratchFolder } from "./moldau.fixture.ts";
import { checkListing } from "./output.fixture.ts";
import { differencesIn, Session } from "./session.fixture.ts";

const ON_TERMINAL = { printsToTerminal: true, showsProgress: true, env: { NO_COLOR: "1" } };
let moldau: Session;
let kafka: Kafka;

before(async () => {
  moldau = await Session.open();
  kafka = await moldau.target.connect();
});
after(() => moldau.close());

/** A stopped group that has read the first of two orders, and has these dead letters. */
async function failedGroup(
  letters: readonly LetterFacts[],
): Promise<{ group: string; topic: string; dead: string }> {
  const [topic, dead, group] = [
    await moldau.topic(1, ["a", "b"]),
    await moldau.topic(),
    uniqueName("billing"),
  ];
  await kafka.admin.alterGroupOffsets(group, [{ topic, partition: 0, offset: 1 }]);
  await markTopic(kafka, { group, topic: dead });
  await kafka.producer().sendAll(
    dead,
    letters.map((facts) => letter({ group, topic, ...facts })),
  );
  return { group, topic, dead };
}

async function valuesIn(topic: string): Promise<unknown[]> {
  return (await moldau.lines(["consume", topic, "-e"])).map(({ value }) => value);
}

test("describe and failures say which record fails, and the dead letter topic adds no lag", async () => {
  const { group, topic, dead } = await failedGroup([{ offset: 0 }]);
  const sinceMs = moldau.target.clock.nowMs() - 300_000;
  const failure = {
    offset: 1,
    attempts: 12,
    name: "GatewayError",
    message: "timeout",
    cause: "3f2a91c0",
    heldBy: "giveUpMax",
  } as const;
  await noteFailure(kafka, { group, topic, sinceMs, ...failure });
  const sentence = new RegExp(
    `${topic}-0@1 has failed 12 times since .*5 minutes ago.: GatewayError: timeout .cause 3f2a91c0.*retry.giveUpMax`,
  );
  for (const verb of ["describe", "failures"]) {
    assert.match(await moldau.ok(["group", verb, group], ON_TERMINAL), sentence);
    assert.match(await moldau.ok(["group", verb, group, "-o", "csv"]), /GatewayError,timeout/);
    await checkListing(`group ${verb} ${group}`, (line) => moldau.ok(line.split(" ")));
  }
  for (const command of [
    ["group", "describe", group],
    ["group", "list", group],
    ["lag", group],
  ])
    assert.deepEqual(
      (await moldau.lines(command)).map(({ lag }) => lag),
      [1],
      command.join(" "),
    );
  const reset = async (...flags: string[]): Promise<unknown[]> =>
    (await moldau.lines(["group", "reset", group, "--to", "latest", "-y", ...flags])).map(
      ({ name }) => name,
    );
  assert.deepEqual(await reset("-t", dead), [`${group} ${dead}-0`]);
  assert.deepEqual(await reset(), [`${group} ${topic}-0`]);
  assert.doesNotMatch(await moldau.ok(["group", "describe", group], ON_TERMINAL), /has failed/);
});

test("letters are run again by cause and by record, and a repetition changes nothing", async () => {
  const { group, topic, dead } = await failedGroup([
    { offset: 1 },
    { offset: 2 },
    { offset: 3, error: "other" },
  ]);
  const [cause = ""] = (await moldau.ok(["group", "failures", group, "-o", "id"])).split("\n");
  assert.match(
    await moldau.ok(["group", "failures", group], ON_TERMINAL),
    new RegExp(`${cause} +2 +0 .* ${topic}-0@2 +Declined: card`),
  );
  const rerun = ["group", "rerun", group, "--cause", cause];
  assert.deepEqual(differencesIn((await moldau.lines([...rerun, "--dry-run"]))[0]), [
    "letters null>2",
  ]);
  const { stdout, stderr } = await moldau.run(rerun, ON_TERMINAL);
  assert.match(stdout, /queued +letters 2/);
  assert.match(stderr, /100 % +2 letters queued[^]*has no members/);
  assert.equal((await moldau.lines(rerun))[0]?.["result"], "unchanged");
  await moldau.ok(["group", "rerun", group, "--record", `${topic}-0@3`]);
  assert.deepEqual(
    await actionsIn(kafka, dead),
    [1, 2, 3].map((offset) => `rerun ${group} ${offset}`),
  );
  assert.deepEqual(await valuesIn(topic), ["a", "b"]);
});

for (const action of ["rerun", "discard"]) {
  test(`${action} --topic changes only that dead letter topic, and refuses any other topic`, async () => {
    const { group, topic, dead } = await failedGroup([{ offset: 1 }]);
    const chosen = await moldau.topic();
    await markTopic(kafka, { group, topic: chosen });
    await kafka.producer().send(chosen, letter({ group, topic, offset: 2 }));
    const command = ["group", action, group, "--all", "-y", "--topic"];
    await moldau.ok([...command, chosen]);
    assert.match((await moldau.run([...command, topic])).stderr, /does not run letters again from/);
    assert.deepEqual(
      [await actionsIn(kafka, dead), await actionsIn(kafka, chosen)],
      [[], [`${action} ${group} 2`]],
    );
  });
}

test("a discard needs confirmation, and a letter that cannot run again gives exit code 5", async () => {
  const { group, dead } = await failedGroup([{ offset: 1, truncated: true }]);
  assert.match(
    await moldau.fails(["group", "rerun", group, "--all"], 5),
    /1 letter cannot run again/,
  );
  assert.match(
    await moldau.fails(["group", "discard", group, "--all"], 2),
    /Discard 1 dead letter of/,
  );
  assert.deepEqual(await actionsIn(kafka, dead), []);
  await moldau.ok(["group", "discard", group, "--all", "-y"]);
  assert.deepEqual(await moldau.lines(["group", "failures", group]), []);
});

test("unclear choices, unknown names and groups without a dead letter topic are refused", async () => {
  const topic = await moldau.topic(1, ["a"]);
  const group = await moldau.group(topic);
  for (const flags of [
    [],
    ["--all", "--cause", "12345678"],
    ["--cause", "12"],
    ["--record", "orders"],
  ])
    await moldau.fails(["group", "rerun", group, ...flags], 2);
  await moldau.fails(["group", "failures"], 2);
  await moldau.fails(["replay", topic, topic, "--cause", "12"], 2);
  await moldau.fails(["group", "failures", `${group}x`], 3);
  await moldau.fails(["group", "failures", "--topic", `${topic}x`], 3);
  await moldau.fails(["group", "discard", `${group}x`, "--all", "-y"], 3);
  const { code, stderr } = await moldau.run(["group", "rerun", group, "--all"]);
  assert.notEqual(code, 0);
  assert.match(stderr, /has no dead letter topic[^]*replay --cause/);
});

test("the letters of other software are listed, and replay returns one cause and names the readers", async (t) => {
  const [topic, dead] = [await moldau.topic(1, ["a"]), await moldau.topic()];
  const readers = [await moldau.group(topic), await moldau.group(topic)].sort();
  const connect = (value: string, message: string) => ({
    value,
    headers: { "__connect.errors.topic": topic, "__connect.errors.exception.message": message },
  });
  await kafka
    .producer()
    .sendAll(dead, [
      connect("b", "row 1"),
      connect("c", "other"),
      connect("d", "row 2"),
      { value: "e" },
    ]);
  const listed = await moldau.run(["group", "failures", "--topic", dead, "-o", "id"]);
  assert.match(listed.stderr, /leaves out 1 record without the headers/);
  const [cause = ""] = listed.stdout.split("\n");
  const { stderr } = await moldau.run(["replay", dead, topic, "--cause", cause]);
  assert.match(stderr, new RegExp(`gets the copies: ${readers.join(", ")}\\.`));
  const folder = scratchFolder();
  t.after(() => folder.remove());
  const file = join(folder.path, "letters.ndjson");
  await moldau.ok(["replay", dead, "--to-file", file]);
  const fromFile = await moldau.run([
    "replay",
    "--from-file",
    file,
    topic,
    "--cause",
    cause,
    "-n",
    "1",
  ]);
  assert.equal(fromFile.stderr, stderr);
  assert.deepEqual(await valuesIn(topic), ["a", "b", "d", "b"]);
});

test("a replay returns no request and no marker to the source topic, but a copy keeps them", async () => {
  const { group, topic, dead } = await failedGroup([
    { offset: 1 },
    { offset: 1, action: "rerun" },
    { offset: 1, action: "discard" },
  ]);
  assert.match(
    (await moldau.run(["replay", dead, topic])).stderr,
    new RegExp(`moldau group rerun ${group}`),
  );
  assert.deepEqual(await valuesIn(topic), ["a", "b", "order 1"]);
  await moldau.ok(["replay", dead, `${dead}-copy`, "--create"]);
  assert.equal((await valuesIn(`${dead}-copy`)).length, 3);
});

test("the text of an error neither controls a terminal nor becomes a formula", async () => {
  const text = "=marker\u001b[31m\u009b8m\u0007\rend\nline";
  const { group, topic } = await failedGroup([{ offset: 1, name: text, error: text, topic: text }]);
  await noteFailure(kafka, {
    group,
    topic,
    offset: 1,
    attempts: 1,
    sinceMs: 1,
    name: text,
    message: text,
  });
  for (const verb of ["describe", "failures"]) {
    for (const format of OUTPUT_FORMATS) {
      const printed = await moldau.ok(["group", verb, group, "-o", format], ON_TERMINAL);
      assert.doesNotMatch(printed.replaceAll(/\r?\n/g, ""), /\p{Cc}/u, `${verb} ${format}`);
    }
    const sheet = await moldau.ok(["group", verb, group, "-o", "spreadsheet"]);
    assert.match(sheet, /'=marker/);
    assert.doesNotMatch(sheet, /[^']=marker/);
  }
});

test("a discard and the wide list count the different messages of one cause, up to a limit", async () => {
  const codes = [400, 503, 503, ...Array.from({ length: 10 }, (_, index) => index)];
  const { group } = await failedGroup(
    codes.map((code, offset) => ({ offset, error: `account ${code}\u001B` })),
  );
  const lines =
    /2 letters: account 503\n {2}1 letter: account 400\n[^]* 2 letters with other messages/;
  assert.match(await moldau.ok(["group", "failures", group, "-o", "wide"]), lines);
  for (const flags of [["--dry-run"], []])
    assert.match((await moldau.run(["group", "discard", group, "--all", ...flags])).stderr, lines);
});

for (const groupProtocol of ["classic", "consumer"] as const) {
  test(`rerun and failures say if no member reads the dead letter topic (${groupProtocol})`, async () => {
    for (const isRead of [false, true]) {
      const { group, topic, dead } = await failedGroup([{ offset: 0 }]);
      await using member = kafka.consume(isRead ? [topic, dead] : [topic], {
        group,
        groupProtocol,
        commit: "manual",
      });
      await member.ready();
      for (const command of [["rerun", "--all"], ["failures"]]) {
        const { stderr } = await moldau.run(["group", ...command, group]);
        assert.equal(stderr.includes(`No member of the group reads ${dead}`), !isRead, stderr);
      }
    }
  });
}

test("a discard says why a queued job stays, and its remedy works", async () => {
  const [topic, group] = [await moldau.topic(1, ["a"]), uniqueName("mail")];
  let error: Error = new RetryLater("down");
  const start = () => kafka.worker(topic, { group, order: "none" }, () => Promise.reject(error));
  const until = (what: string, isTrue: () => boolean) =>
    eventually(moldau.target.clock, what, isTrue, { everyMs: 500 });
  await using first = start();
  await until("the job fails", () => first.status().oldestFailure !== undefined);
  await first.stop();
  for (const choice of [["--all"], ["--record", `${topic}-0@0`]]) {
    const { code, stderr } = await moldau.run(["group", "discard", group, ...choice, "--yes"]);
    assert.match(stderr, /1 queued record cannot be discarded.*throw Unprocessable/s);
    assert.deepEqual([code, /No dead letter matches/.test(stderr)], [5, false]);
  }
  error = new Unprocessable("cancelled");
  await using second = start();
  await until("the job is a letter", () => second.status().deadLetters === 1);
  await moldau.ok(["group", "discard", group, "--all", "--yes"]);
  assert.deepEqual((await kafka.admin.deadLetters({ group })).causes, []);
});

test("for a job queue, the list says which jobs it lacks, and how to end them", async () => {
  const [topic, group] = [await moldau.topic(1, ["a"]), uniqueName("mail")];
  const failed = Promise.withResolvers<void>();
  let isHopeless = false;
  await using _ = kafka.worker(topic, { group, order: "none" }, () => {
    failed.resolve();
    throw isHopeless ? new Unprocessable("no such user") : new RetryLater("down", { afterMs: 100 });
  });
  await failed.promise;
  const { stderr } = await moldau.run(["group", "failures", group], ON_TERMINAL);
  assert.match(stderr, /may be missing here\.[^]*throw Unprocessable/);
  isHopeless = true;
  const isDead = async () => (await kafka.admin.deadLetters({ group })).causes[0]?.dead === 1;
  await eventually(kafka.cluster.platform.clock, "the job is a letter", isDead);
});
