import assert from "node:assert/strict";
import { test } from "node:test";
import { allCommands, entryOf } from "./catalog.ts";
import { parseFlags, type CommandSpec } from "./command.ts";
import { findPlainCommand, parseCommandLine, type Parsed } from "./parse.ts";

/** The command, arguments and options of a command line. */
async function read(line: string | readonly string[]) {
  const parsed: Parsed = await parseCommandLine(typeof line === "string" ? line.split(" ") : line);
  assert.equal(parsed.kind, "run");
  if (parsed.kind !== "run") throw new Error("unreachable");
  return parsed;
}

test("verbs, options and arguments can have any order", async () => {
  for (const line of [
    "topic create orders -p 3 -b here:1 --dry-run",
    "-b here:1 topic create --dry-run -p3 orders",
    "topic -b here:1 create -p=3 orders --dry-run",
    "topic --bootstrap=here:1 --dry-run create orders --partitions 3",
    "topics create orders --partitions=3 --bootstrap here:1 --dry-run",
  ]) {
    const { spec, args, given } = await read(line);
    assert.equal(spec.name, "topic create", line);
    assert.deepEqual(args, ["orders"], line);
    assert.equal(given.get("partitions"), "3", line);
    assert.equal(given.get("bootstrap"), "here:1", line);
    assert.ok(given.has("dry-run"), line);
  }
});

test("negative numbers are values, and short flags can be combined", async () => {
  const { given } = await read("consume orders --from -10 -en5 -p 0,1");
  assert.equal(given.get("from"), "-10");
  assert.ok(given.has("until-end"));
  assert.equal(given.get("count"), "5");
  const reset = await read("group reset billing --shift -100 -t orders:0,1 -t users");
  assert.equal(reset.given.get("shift"), "-100");
  assert.deepEqual(reset.given.get("topic"), ["orders:0,1", "users"]);
  const rest = await read("produce orders -- -5 --not-an-option");
  assert.deepEqual(rest.args, ["orders", "-5", "--not-an-option"]);
});

test("Kafka's tools accept their flags in any order", async () => {
  const features = await read("kafka-features --bootstrap-server here:1 describe");
  assert.equal(features.spec.name, "kafka-features describe");
  assert.equal(features.given.get("bootstrap-server"), "here:1");
  const script = await read("kafka-topics.sh --bootstrap-server here:1 --list");
  assert.equal(script.spec.name, "kafka-topics");
  const codec = await read("kafka-console-producer --topic t --compression-codec --sync");
  assert.equal(codec.given.get("compression-codec"), true);
  const states = await read("kafka-consumer-groups --list --state");
  assert.ok(states.given.has("state"));
  const some = await read("kafka-consumer-groups --list --state Stable,Empty");
  assert.equal(some.given.get("state"), "Stable,Empty");
});

test("verbs of other tools are accepted", async () => {
  assert.equal((await read("topic ls")).spec.name, "topic list");
  assert.equal((await read("groups rm g")).spec.name, "group delete");
  assert.equal((await read("transaction list")).spec.name, "txn list");
});

test("there are several ways to ask for help and version", async () => {
  const kinds = async (...lines: string[]): Promise<string[]> => {
    const parsed = await Promise.all(
      lines.map((line) => parseCommandLine(line === "" ? [] : line.split(" "))),
    );
    return parsed.map((one) => (one.kind === "help" ? one.topic.kind : one.kind));
  };
  assert.deepEqual(await kinds("", "help", "--help", "-h"), ["root", "root", "root", "root"]);
  assert.deepEqual(await kinds("topic", "topic --help", "help topic"), ["noun", "noun", "noun"]);
  assert.deepEqual(await kinds("topic list -h", "help topic list", "consume --help"), [
    "command",
    "command",
    "command",
  ]);
  assert.deepEqual(await kinds("help connection", "help output", "help template"), [
    "page",
    "page",
    "page",
  ]);
  assert.deepEqual(await kinds("-V", "--version", "topic list --version"), [
    "version",
    "version",
    "version",
  ]);
});

test("a wrong word is refused with the most similar one", async () => {
  const wrong: readonly (readonly [line: string, message: RegExp, remedy: RegExp])[] = [
    ["topc list", /no "moldau topc"/, /topic/],
    ["topic lits", /no "moldau topic lits"/, /moldau topic list/],
    ["topic list --internl", /no --internl/, /--internal/],
    ["start --console-port 9000", /no --console-port/, /: --console$/],
    ["dev --console-address=here:1", /no --console-address/, /: --console$/],
    ["start --monitor-port 9000", /no --monitor-port/, /: --monitor$/],
    ["start --schema-registry-host here", /no --schema-registry-host/, /: --schema-registry$/],
    ["topic create", /<topic\.\.\.> is missing/, /usage: moldau topic create/],
    ["group reset a b", /unexpected argument "b"/, /usage/],
    ["topic create x -p", /-p takes a <count>/, /--help/],
    ["topic create x --dry-run=yes", /--dry-run takes no value/, /--help/],
    ["topic list -q", /no -q/, /--help/],
    ["topic -x", /needs a verb/, /./],
    ["--nothing", /needs a command/, /--help/],
    ["help topc", /no "moldau topc"/, /topic/],
  ];
  for (const [line, message, remedy] of wrong) {
    await assert.rejects(
      parseCommandLine(line.split(" ")),
      (thrown: Error & { code?: string; remedy?: string }) => {
        assert.equal(thrown.code, "MLD2001", line);
        assert.match(thrown.message, message, line);
        assert.match(thrown.remedy ?? thrown.message, remedy, line);
        return true;
      },
    );
  }
});

test("every command is well-formed: unique flags, --dry-run for changes, valid examples", async () => {
  for (const spec of await allCommands()) {
    const names = spec.options.map(({ flags }) => parseFlags(flags).name);
    assert.equal(new Set(names).size, names.length, `${spec.name}: ${names.join(" ")}`);
    const letters = spec.options.flatMap(({ flags }) => parseFlags(flags).letter ?? []);
    assert.equal(new Set(letters).size, letters.length, `${spec.name}: ${letters.join(" ")}`);
    assert.match(spec.about, /^[A-Z].*[^.]$/, spec.name);
    for (const { flags, about } of spec.options)
      assert.notEqual(about, "", `${spec.name} ${flags}`);
    if (spec.changes === true) {
      assert.ok(names.includes("dry-run") && names.includes("yes"), spec.name);
      assert.notEqual(spec.shape, undefined, spec.name);
    }
    if (spec.name.startsWith("kafka-")) continue;
    assert.ok((spec.examples ?? []).length > 0, `${spec.name} has an example`);
    if (names.includes("schema")) assert.notEqual(spec.shape, undefined, spec.name);
    for (const [example] of spec.examples ?? []) await parseExample(spec.name, example);
  }
});

/** The moldau commands in a line of an example. */
async function parseExample(name: string, example: string): Promise<void> {
  for (const part of example.split(/\||\$\(|;/)) {
    const words =
      part.match(/'[^']*'|"[^"]*"|\S+/g)?.map((word) => word.replace(/^['"]|['"]$/g, "")) ?? [];
    const at = words.indexOf("moldau");
    if (at < 0) continue;
    const end = words.findIndex((word) => /^[<>]/.test(word));
    const line = words
      .slice(at + 1, end < 0 ? undefined : end)
      .filter((word) => word !== ")" && word !== ')"');
    await assert.doesNotReject(
      parseCommandLine(line.map((word) => word.replace(/\)"?$/, ""))),
      `${name}: ${example}`,
    );
  }
}

test("flags of Kafka's scripts, kcat and rpk set the corresponding options", async () => {
  for (const line of [
    "consume orders --bootstrap-server here:1 --from-beginning --max-messages 5",
    "consume --topic orders --brokers here:1 --offset earliest --num 5",
    "consume -b here:1 --from-beginning -c 5 -C -q orders",
  ]) {
    const { args, given } = await read(line);
    assert.deepEqual(args, ["orders"], line);
    assert.equal(given.get("bootstrap"), "here:1", line);
    assert.equal(given.get("from"), "earliest", line);
    assert.equal(given.get("count"), "5", line);
  }
  assert.equal((await read("consume orders -J")).given.get("output"), "ndjson");
  assert.deepEqual((await read("produce -P -t orders hello")).args, ["orders", "hello"]);
  const create = await read(
    "topic --bootstrap-server here:1 create --topic a --replication-factor 3",
  );
  assert.deepEqual([create.args, create.given.get("replicas")], [["a"], "3"]);
  const reset = await read("group reset --group billing --to-earliest --execute");
  assert.deepEqual([reset.args, reset.given.get("to")], [["billing"], "earliest"]);
  assert.ok(reset.given.has("yes"));
});

test("a value for another tool's flag is refused with the right flag", async () => {
  for (const [line, remedy] of [
    ["consume orders -o beginning", /--from beginning/],
    ["consume orders -o -5", /--from -5/],
    ["consume -t orders", /moldau consume orders/],
    ["produce orders -f orders.txt", /-l orders.txt/],
    ["produce orders -f orders.json", /-l orders.json/],
    ["produce orders -f json --file a", /-f ndjson.*-f lines/],
    ["produce orders -f jsonl", /-f ndjson/],
    ["consume orders --from-begining", /--from-beginning/],
  ] as const) {
    await assert.rejects(read(line), (error: { remedy?: string }) =>
      remedy.test(error.remedy ?? ""),
    );
  }
  assert.equal((await read("consume orders -t %k")).given.get("template"), "%k");
});

test("-r is the number of replicas in topic create, and refuses a number where it is --regex", async () => {
  assert.equal((await read("topic create orders -r 1")).given.get("replicas"), "1");
  for (const line of ["topic alter orders -r 1 -p 2", "topic alter orders -yr 1"]) {
    await assert.rejects(read(line), {
      code: "MLD2001",
      message: 'in "moldau topic alter" -r is --regex, so 1 would be a pattern for names',
      remedy: "for the number of replicas: --replicas 1; for a pattern: --regex 1",
    });
  }
  await assert.rejects(read("topic move orders -r 3"), {
    remedy: /: moldau topic alter <topic> --replicas 3;/,
  });
  for (const [line, pattern] of [
    ["topic alter -r tmp-.* -p 2", "tmp-.*"],
    ["topic alter -r 1.* -p 2", "1.*"],
    ["topic alter -p 2 1 -r", "1"],
    ["topic alter --regex 1 -p 2", "1"],
    ["group delete -r 1", "1"],
  ] as const) {
    const { args, given } = await read(line);
    assert.deepEqual([args, given.get("regex")], [[pattern], true], line);
  }
});

test("a letter that takes a value in one verb of a noun never passes it on as an argument in another", async () => {
  const commands = await allCommands();
  const lettersOf = ({ options }: CommandSpec, hasValue: boolean): string[] =>
    options
      .map(({ flags }) => parseFlags(flags))
      .flatMap(({ letter, value }) => ((value !== undefined) === hasValue ? (letter ?? []) : []));
  const checked: string[] = [];
  for (const spec of commands) {
    const [noun] = spec.name.split(" ");
    const withValue = commands
      .filter(({ name }) => name.startsWith(`${noun} `))
      .flatMap((other) => lettersOf(other, true));
    for (const letter of lettersOf(spec, false).filter((one) => withValue.includes(one))) {
      const line = `${spec.name} orders -${letter} 3`;
      await assert.rejects(read(line), { code: "MLD2001" }, line);
      checked.push(line);
    }
  }
  assert.ok(checked.includes("topic delete orders -r 3"));
});

test("a command is found without the files of the other verbs", async () => {
  for (const { name } of await allCommands()) {
    const [noun = "", ...verb] = name.split(" ");
    const entry = entryOf(noun)!;
    const verbs = new Map(entry.verbs);
    for (const other of verbs.keys())
      if (other !== verb.join("")) verbs.set(other, () => assert.fail(`${name} loads ${other}`));
    const found = await findPlainCommand({ ...entry, verbs }, ["-b", "list", ...verb]);
    assert.deepEqual([found?.spec.name, found?.rest], [name, ["-b", "list"]]);
  }
});
