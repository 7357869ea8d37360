import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { itemKindsOf } from "../../scripts/output-fields/command-output.ts";
import { allCommands } from "../../src/tools/cli/command-line/catalog.ts";
import { onKafka } from "../client/target.fixture.ts";
import { ON_ONE_BROKER, ON_THREE_NODES, WITH_A_BACKUP } from "../dry-run/commands.fixture.ts";
import { checkListing, commandOf } from "./output.fixture.ts";
import { Session } from "./session.fixture.ts";

let moldau: Session;
before(async () => {
  moldau = await Session.open();
});
after(() => moldau.close());

test("the output of commands matches --schema, and CSV has a column for each field", async () => {
  const topic = await moldau.topic(2, ["a", "b"]);
  const group = await moldau.group(topic);
  await moldau.ok(["produce", topic, "in one", "--transactional-id", "shapes"]);
  await moldau.ok(["user", "set", "ada", "--new-password-file", "-"], { input: "secret\n" });
  await moldau.ok(["quota", "set", "user=ada", "producer_byte_rate=1MiB"]);
  const commands: readonly (readonly [
    words: string,
    args: readonly string[],
    exitCode?: number,
  ])[] = [
    ["topic list", []],
    ["topic describe", [topic]],
    ["topic create", [`${topic}-x`, "--dry-run"]],
    ["topic alter", [topic, "-c", "retention.ms=5", "-y"]],
    ["topic alter", [topic, "-p", "1"], 1],
    ["topic delete", [topic, "--dry-run"]],
    ["group list", []],
    ["group describe", [group]],
    ["group reset", [group, "--to", "earliest", "--dry-run"]],
    ["lag", [group, "--by", "partition"]],
    ["lag", [group, "--by", "group"]],
    ["produce", [topic, "c", "d"]],
    ["consume", [topic, "-e"]],
    ["consume", [topic, "-e", "-d", "int64"]],
    ["config describe", ["topic", topic]],
    ["config describe", ["broker", "1"]],
    ["config set", ["topic", topic, "retention.ms=9", "--dry-run"]],
    ["cluster", []],
    ["cluster describe", []],
    ["cluster health", []],
    ["cluster scrub", [], onKafka ? 1 : 0],
    ["cluster features", []],
    ["cluster api-versions", []],
    ["broker list", []],
    ["broker describe", ["1"]],
    ["quorum describe", []],
    ["quorum replication", []],
    ["log-dirs", []],
    ["log-dirs", ["--by", "topic"]],
    ["log-dirs", ["--by", "replica"]],
    ["doctor", []],
    ["txn list", []],
    ["txn producers", [topic]],
    ["user list", []],
    ["quota list", []],
  ];
  for (const [words, args, exitCode = 0] of commands) {
    await checkListing([words, ...args].join(" "), async (line) => {
      const { code, stdout } = await moldau.run(line.split(" "));
      assert.equal(code, exitCode, line);
      return stdout;
    });
  }
});

test("every command that prints JSON has its fields pinned, and a line in which they are checked", async () => {
  const checked = new Set<string>();
  for (const step of [...ON_ONE_BROKER, ...ON_THREE_NODES, ...WITH_A_BACKUP])
    if (typeof step === "string") checked.add((await commandOf(step)).name);
  for (const command of await allCommands()) {
    const { name, options, shape } = command;
    if (shape === undefined && !options.some(({ flags }) => flags.startsWith("-o, --output")))
      continue;
    assert.notDeepEqual(itemKindsOf(command), [], `${name} must declare a shape`);
    assert.ok(checked.has(name), `${name} must have a line in test/dry-run/commands.fixture.ts`);
  }
});
