import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { scratchFolder } from "./moldau.fixture.ts";
import { Session } from "./session.fixture.ts";

const scratch = scratchFolder();
let moldau: Session;
let topic: string;
let group: string;
before(async () => {
  moldau = await Session.open();
  topic = await moldau.topic(2, ["a"]);
  group = await moldau.group(topic);
});
after(async () => {
  await moldau.close();
  scratch.remove();
});

/** The completions for the last word. */
async function offered(...words: string[]): Promise<string[]> {
  const lines = await moldau.ok(["__complete", "--", ...words]);
  return lines
    .split("\n")
    .slice(0, -1)
    .map((line) => line.split("\t")[0] ?? "");
}

test("first words, verbs and flags", async () => {
  assert.deepEqual(await offered("top"), ["topic"]);
  assert.ok((await offered("")).includes("doctor"));
  assert.ok(!(await offered("")).includes("kafka-topics"));
  assert.deepEqual(await offered("kafka-t"), ["kafka-topics", "kafka-transactions"]);
  assert.deepEqual(await offered("topic", "de"), ["describe", "delete"]);
  assert.deepEqual(await offered("group", "delete"), ["delete", "delete-offsets"]);
  assert.deepEqual(await offered("topic", "create", "x", "--par"), ["--partitions"]);
  assert.deepEqual(await offered("topic", "list", "--tl"), ["--tls"]);
  assert.deepEqual(await offered("topic", "nothing", ""), []);
  assert.deepEqual(await offered("kafka-topics", "--topic"), [
    "--topic",
    "--topic-id",
    "--topics-with-overrides",
  ]);
  assert.deepEqual(await offered("kafka-transactions", "describe"), [
    "describe",
    "describe-producers",
  ]);
});

test("topics, groups, brokers and values of options", async () => {
  assert.deepEqual(await offered("topic", "describe", topic.slice(0, -1)), [topic]);
  assert.deepEqual(await offered("-b", moldau.target.bootstrap, "topic", "describe", topic), [
    topic,
  ]);
  assert.deepEqual(await offered("group", "reset", group), [group]);
  assert.deepEqual(await offered("consume", topic, "-g", group), [group]);
  assert.deepEqual(await offered("kafka-consumer-groups", "--describe", "--group", group), [group]);
  const server = ["--bootstrap-server", moldau.target.bootstrap];
  assert.deepEqual(await offered("kafka-topics", ...server, "--topic", topic), [topic]);
  assert.deepEqual(await offered("topic", "offsets", topic), [topic]);
  assert.deepEqual(await offered("broker", "describe", ""), ["1"]);
  assert.deepEqual(await offered("topic", "list", "-o", "j"), ["json"]);
  assert.deepEqual(await offered("topic", "list", "--output=y"), ["--output=yaml"]);
  assert.deepEqual(await offered("config", "set", "topic", topic, "retention."), [
    "retention.bytes",
    "retention.ms",
  ]);
  assert.deepEqual(await offered("topic", "alter", topic, "--unset", "cleanup"), [
    "cleanup.policy",
  ]);
  assert.deepEqual(await offered("config", "describe", "to"), ["topic"]);
});

test("the shell completes files, and a missing cluster causes no output", async () => {
  assert.deepEqual(await offered("start", ""), [":files"]);
  assert.deepEqual(await offered("topic", "list", "--ca", ""), [":files"]);
  const none = await moldau.run(["__complete", "--", "topic", "describe", "-b", "127.0.0.1:1", ""]);
  assert.deepEqual([none.code, none.stdout, none.stderr], [0, "", ""]);
});

test("profiles are completed by name", async () => {
  const env = { XDG_CONFIG_HOME: scratch.path };
  await moldau.ok(["profile", "create", "production", "-b", "x:1"], { env });
  const lines = await moldau.ok(["__complete", "--", "topic", "list", "--profile", "pr"], { env });
  assert.equal(lines, "production\t\n");
});

test("there are scripts for three shells only", async () => {
  for (const shell of ["bash", "zsh", "fish"]) {
    assert.match(await moldau.ok(["completion", shell]), /__complete --/);
  }
  assert.match(await moldau.fails(["completion", "tcsh"], 2), /bash, zsh, fish/);
});
