import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { KafkaError, type Kafka } from "../../../src/libraries/client/index.ts";
import { ErrorCode } from "../../../src/common/protocol/error-code.ts";
import { streams, tumbling, type StartOptions } from "../../../src/libraries/streams/index.ts";
import { commandPlatform, moldauHere } from "../../cli/moldau.fixture.ts";
import { throughProxy, type Habit } from "../../client/habit-proxy.fixture.ts";
import { KitScene } from "../../client/kit-scene.fixture.ts";
import { enforcing, MESSAGE_BYTES_MAX, SERVICES } from "./managed-services.fixture.ts";
import { numbersIn } from "./scene.fixture.ts";

let kit: KitScene;
/** A client without a proxy. */
let direct: Kafka;

before(async () => {
  kit = await KitScene.open({
    settings: { "offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1 },
  });
  direct = await kit.connect();
});
after(() => kit[Symbol.asyncDispose]());

function platformWith(habits: readonly Habit[]): ReturnType<KitScene["broker"]["platform"]> {
  const platform = kit.broker.platform();
  return { ...platform, network: throughProxy(platform.network, habits) };
}

async function command(line: string, habits: readonly Habit[] = []): Promise<string> {
  const { code, stdout, stderr } = await moldauHere(line.split(" ").slice(1), {
    platform: commandPlatform(platformWith(habits)),
    env: { MOLDAU_BOOTSTRAP: kit.broker.bootstrap, XDG_CONFIG_HOME: "/nonexistent" },
  });
  assert.equal(code, 0, `${line}\n${stdout}${stderr}`);
  return stdout;
}

async function ownSettings(name: string): Promise<Record<string, string | null>> {
  const entries = await direct.admin.describeConfigs({ type: "topic", name });
  return Object.fromEntries(
    entries.filter(({ source }) => source === "topic").map((entry) => [entry.name, entry.value]),
  );
}

interface Program {
  readonly warnings: readonly string[];
  /** Runs the program until it has counted its input. */
  readonly run: (options?: StartOptions, extraMs?: number) => Promise<void>;
  readonly allowLargeInput: () => Promise<void>;
}

/** A program with each kind of topic. Its input has a record in time, a late one and an invalid one. */
async function declare(name: string, habits: readonly Habit[]): Promise<Program> {
  const [input, late] = [numbersIn(`${name}.in`), numbersIn(`${name}.late`)];
  await direct.admin.createTopics([input, late]);
  const nowMs = Math.floor(direct.cluster.platform.clock.nowMs());
  await direct.producer().sendAll(input.name, [
    { key: "a", value: "1", timestamp: nowMs },
    { key: "a", value: "not JSON", timestamp: nowMs },
    { key: "a", value: "2", timestamp: nowMs - 5_000 },
  ]);
  const app = streams(name, { onError: { deadLetter: `${name}.dead` } });
  const stream = app.stream(input);
  const counts = stream.keyBy("by", () => "all").count("n");
  stream.window(tumbling({ sizeMs: 1_000, graceMs: 0 }), { late }).count("w");
  const warnings: string[] = [];
  const warn = (message: string): void => {
    if (!message.startsWith("a record")) warnings.push(message);
  };
  const logger = { debug() {}, info() {}, warn, error: warn };
  return {
    warnings,
    async run(options, extraMs = 0) {
      await using kafka = await kit.connect({ platform: platformWith(habits), logger });
      await using running = await app.start(kafka, options);
      for await (const { value } of running.watch(counts)) if (value === 2) break;
      await Promise.race([kit.pause(extraMs), running.ended]);
    },
    allowLargeInput: () =>
      direct.admin.alterConfigs(
        { type: "topic", name: input.name },
        { "max.message.bytes": MESSAGE_BYTES_MAX },
      ),
  };
}

const NO_DELETION = "processed records cannot be deleted, so a repartition topic grows";

for (const [service, tuning, messageBytes, warned] of [
  ["Confluent Cloud", ["delete.retention.ms", "segment.bytes"], MESSAGE_BYTES_MAX, []],
  ["MSK Express", ["delete.retention.ms"], MESSAGE_BYTES_MAX + 1_024, []],
  ["MSK Serverless", [], MESSAGE_BYTES_MAX, [NO_DELETION]],
] as const) {
  test(`a program runs, and can be reset and deleted, under the policy of ${service}`, async () => {
    const [name, habits] = [service.replace(" ", ""), SERVICES[service]];
    const { run, allowLargeInput, warnings } = await declare(name, habits);
    // Processed records are first deleted after 30 seconds.
    await run({}, warned.length > 0 ? 31_000 : 0);
    for (const topic of [`${name}.late`, `${name}.dead`])
      assert.equal((await kit.broker.topic(topic).records()).length, 1, topic);
    assert.match(await command(`moldau streams describe ${name}`, habits), /stopped/);
    await allowLargeInput();
    for (const reset of [undefined, "--step n --to earliest", "--to earliest"]) {
      if (reset !== undefined) await command(`moldau streams reset ${name} ${reset} --yes`, habits);
      await run();
      const settings = await ownSettings(`${name}-n-changelog`);
      assert.equal(settings["max.message.bytes"], String(messageBytes));
      assert.deepEqual(
        ["delete.retention.ms", "segment.bytes"].filter((setting) => setting in settings),
        tuning,
      );
    }
    assert.deepEqual([...new Set(warnings)], warned);
    await command(`moldau streams delete ${name} --yes`, habits);
  });
}

for (const [code, allows] of [
  ["POLICY_VIOLATION", (setting: string) => !/^(?:retention|cleanup)/.test(setting)],
  ["TOPIC_AUTHORIZATION_FAILED", () => false],
] as const) {
  test(`after ${code} the error has the commands with which the program starts`, async () => {
    const { run } = await declare(code, enforcing(allows, ErrorCode[code]));
    await direct.admin.createPartitions(`${code}.in`, 2);
    for (const count of [2, 1, 3]) {
      const error: unknown = await run().catch((thrown: unknown) => thrown);
      assert.ok(error instanceof KafkaError && error.code === code, String(error));
      const lines = error.remedy!.match(/moldau topic create [^`\n]*/g)!;
      assert.equal(lines.length, count);
      assert.doesNotMatch(lines.join(), /segment|max\.ms/);
      for (const line of lines) await command(line);
    }
    await run();
  });
}

test("an option that the cluster refuses is named, and is never ignored", async () => {
  const { run } = await declare("options", SERVICES["Confluent Cloud"]);
  await assert.rejects(run({ replicationFactor: 1 }), { remedy: /option replicationFactor: 1/ });
  await assert.rejects(run({ maxMessageBytes: 9_000_000 }), { remedy: /option maxMessageBytes/ });
  await run();
});

test("a program warns if its topics cannot have the message size of its source", async () => {
  const habits = enforcing((name) => name !== "max.message.bytes", ErrorCode.POLICY_VIOLATION);
  const { run, allowLargeInput, warnings } = await declare("small", habits);
  await allowLargeInput();
  await run();
  assert.match(warnings.join(), /the cluster refuses settings/);
  assert.equal((await ownSettings("small-manifest"))["segment.bytes"], "1048576");
});
