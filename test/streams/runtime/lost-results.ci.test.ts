/** A program refuses to write where results or dead letters would be lost, and its remedy works. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { topic, Unprocessable } from "../../../src/libraries/client/index.ts";
import { MoldauError } from "../../../src/common/core/errors.ts";
import {
  streams,
  tumbling,
  type App,
  type StreamsOptions,
} from "../../../src/libraries/streams/index.ts";
import { runCommand } from "../../client/worker/command.fixture.ts";
import { counting, input, numbersIn, output, Scene } from "./scene.fixture.ts";

const HOUR_MS = 3_600_000;
const WEEK = { settings: { "log.retention.ms": 168 * HOUR_MS } };

function copying(options: StreamsOptions = {}, sink = {}): App {
  const app = streams("app", options);
  app.stream(input).to(output, sink);
  return app;
}

async function sendAged(scene: Scene, ...hours: number[]): Promise<void> {
  const nowMs = Math.floor(scene.kit.broker.clock.nowMs() / HOUR_MS) * HOUR_MS;
  const records = hours.map((value) => ({ key: "k", value, timestamp: nowMs - value * HOUR_MS }));
  await scene.kafka.producer({ checkRetention: false }).sendAll(input, records);
}

async function failureOf(starting: Promise<{ ended: Promise<void> }>): Promise<MoldauError> {
  const error: unknown = await starting
    .then(({ ended }) => ended)
    .catch((thrown: unknown) => thrown);
  assert.ok(error instanceof MoldauError);
  return error;
}

async function follow(scene: Scene, { remedy = "" }: MoldauError, hasUsers = false): Promise<void> {
  for (const [, line] of remedy.matchAll(/(moldau [^`]*)/g))
    await runCommand(
      { broker: scene.kit.broker, hasUsers },
      line!.replace("USER", "ada").replace(/topic alter .*/, "$& --yes"),
    );
}

async function valuesOf(scene: Scene): Promise<number[]> {
  await scene.untilRead();
  return (await scene.results()).map(({ value }) => value);
}

async function setRetention({ kafka }: Scene, name: string, ms: number): Promise<void> {
  await kafka.admin.alterConfigs({ type: "topic", name }, { "retention.ms": ms });
}

for (const [source, sourceHours, hours, isRefused] of [
  ["the same retention", 168, [230, 200, 1], false],
  ["a shorter retention", 160, [230, 1], false],
  ["a longer retention", 500, [230, 1], true],
  ["a longer retention", 500, [1, 230, 2], false],
  ["a longer retention", 500, [160], false],
] as const) {
  const title = `records of ${hours.join(", ")} hours from a source with ${source} are not lost`;
  for (const writer of ["a stream program", "a producer", "a transaction"]) {
    test(`${title} by ${writer}`, async () => {
      await using scene = await Scene.open(1, WEEK);
      const { kafka } = scene;
      await setRetention(scene, input.name, sourceHours * HOUR_MS);
      await sendAged(scene, ...hours);
      const producer = kafka.producer();
      const write = async (changes = {}): Promise<void> => {
        for await (const record of kafka.consume(input, { from: "earliest", until: "end" })) {
          const copy = Object.assign({}, record, changes);
          if (writer === "a producer") await producer.send(output, copy);
          else await kafka.transaction("copy", (open) => open.send(output, copy));
        }
      };
      const isProgram = writer === "a stream program";
      if (isRefused && !isProgram) {
        const error = await failureOf(Promise.resolve({ ended: write() }));
        assert.equal(error.code, "RETENTION_TOO_SHORT");
        assert.deepEqual(await scene.results(), []);
        if (writer === "a transaction") await write({ timestamp: undefined });
        else await follow(scene, error);
      }
      if (isProgram) await scene.start("a", copying()).then(() => scene.untilRead());
      else if (!isRefused || writer === "a producer") await write();
      await scene.kit.broker.clock.advance(600_000);
      assert.deepEqual(
        (await scene.results()).map(({ value }) => value),
        hours,
      );
    });
  }
}

for (const transactional of [false, true]) {
  test(`a ${transactional ? "transactional " : ""}worker with the roles of acl create holds an old copy until the retention is raised`, async () => {
    const users = { admin: "secret", root: "secret", ada: "secret" };
    await using scene = await Scene.open(1, {
      ...WEEK,
      users: { ...users, ada: { password: "secret", acls: [] } },
    });
    const { broker } = scene.kit;
    for (const grant of [
      "consumer topic:in",
      "consumer group:g",
      "producer topic:out",
      "producer txn:*",
      "all topic:g-dead",
    ])
      await runCommand({ broker, hasUsers: true }, `moldau acl create ada ${grant}`);
    await setRetention(scene, input.name, -1);
    await sendAged(scene, 230, 1);
    const ada = await scene.kit.logIn("ada");
    const options = { group: "g", retry: { attempts: 1, delayMaxMs: 1_000 } };
    await using worker = transactional
      ? ada.worker(input, { ...options, transactional }, (record, { send }) => send(output, record))
      : ada.worker(input, options, (record) => ada.producer().send(output, record));
    await broker.clock.advance(20_000);
    assert.deepEqual([await scene.results(), worker.status().deadLetters], [[], 0]);
    await setRetention(scene, output.name, -1);
    await scene.until("both are copied", async () => (await scene.results()).length === 2);
  });
}

for (const keepsKey of [true, false]) {
  test(`old results ${keepsKey ? "with" : "without"} keys keep their times, and stay for the retention of each partition`, async () => {
    await using scene = await Scene.open(3, WEEK);
    const { clock } = scene.kit.broker;
    const nowMs = Math.floor(clock.nowMs());
    const time = (hours: number) => nowMs - hours * HOUR_MS;
    const records = [900, 700, 500, 400, 300, 200].map((value) => ({
      key: keepsKey ? `k${value}` : null,
      value,
    }));
    await scene.kafka.producer().sendAll(input, records);
    const app = streams("app");
    app.stream(input).to(output, { time });
    await scene.start("a", app);
    await scene.untilRead();
    await clock.advance(600_000);
    const results = await scene.kit.broker.topic(output).records();
    assert.deepEqual(
      new Map(results.map(({ value, timestamp }) => [value, timestamp])),
      new Map(records.map(({ value }) => [value, time(value)])),
    );
  });
}

test("the old copy of a dead letter that runs again is refused, although its source keeps records no longer", async () => {
  await using scene = await Scene.open(1, WEEK);
  const { kafka } = scene;
  await sendAged(scene, 200, 1);
  const errors: unknown[] = [];
  await using worker = kafka.worker(input, { group: "g" }, async (record) => {
    if (!record.isRerun) throw new Unprocessable("a bug");
    const copy = Object.assign({}, record);
    if (record.value === 200)
      await kafka
        .producer()
        .send(output, copy)
        .catch((error) => errors.push(error.code));
  });
  await scene.until("both are letters", () => worker.status().deadLetters === 2);
  await kafka.admin.rerunDeadLetters("g", { all: true });
  await scene.until("the rerun has failed", () => errors.length > 0);
  assert.deepEqual(errors, ["RETENTION_TOO_SHORT"]);
  assert.deepEqual(await scene.results(), []);
});

test("a transactional worker notices a loss in a partition from which it has had no record", async () => {
  await using scene = await Scene.open(1);
  const options = { group: "g", transactional: true } as const;
  const first = scene.kafka.worker(input, options, () => undefined);
  await scene.kit.broker.clock.advance(20_000);
  await first.stop();
  await sendAged(scene, 2, 1);
  await scene.kafka.admin.deleteRecords([{ topic: input.name, partition: 0, before: 1 }]);
  const second = scene.kafka.worker(input, { ...options, until: "end" }, () => undefined);
  await assert.rejects(second.done, { code: "OFFSET_OUT_OF_RANGE" });
});

for (const config of [
  { "cleanup.policy": "compact" },
  { "message.timestamp.type": "LogAppendTime" },
]) {
  test(`a sink with ${JSON.stringify(config)} gets old results`, async () => {
    await using scene = await Scene.open(1, WEEK);
    await scene.kafka.admin.alterConfigs({ type: "topic", name: output.name }, config);
    await sendAged(scene, 170);
    await scene.start("a", copying());
    assert.deepEqual(await valuesOf(scene), [170]);
  });
}

test("a first start after retention withholds the incomplete window, and keeps an old late record", async () => {
  await using scene = await Scene.open(1, WEEK);
  await sendAged(scene, 4, 4, 3, 3, 2);
  await scene.kafka.admin.deleteRecords([{ topic: input.name, partition: 0, before: 1 }]);
  const app = streams("app", { startFrom: { n: "history" } });
  app
    .stream(input)
    .repartition("again")
    .window(tumbling({ sizeMs: HOUR_MS, graceMs: 0 }))
    .count("n")
    .final()
    .map(({ value }) => value)
    .to(output);
  await scene.start("a", app);
  await scene.until("the window has closed", async () => (await scene.results()).length > 0);
  await sendAged(scene, 400);
  const letters = scene.kit.broker.topic("app-dead");
  await scene.until("the letter is written", async () => (await letters.records()).length > 0);
  assert.deepEqual(await valuesOf(scene), [2]);
  const settings = await scene.kafka.admin.describeConfigs({ type: "topic", name: "app-dead" });
  assert.equal(settings.find(({ name }) => name === "retention.ms")?.value, "-1");
});

function hourly(options: StreamsOptions = {}): App {
  const app = streams("app", options);
  app
    .stream(input)
    .window(tumbling({ sizeMs: HOUR_MS, graceMs: 0 }))
    .count("n")
    .final()
    .map(({ start }) => start)
    .to(output);
  return app;
}

const BUSY = Array.from({ length: 256 }, () => 3);
for (const [kind, others, config, expected] of [
  ["empty", [], {}, [6, 5, 4, 3, 2]],
  ["emptied by hand", [], { "retention.ms": 500 * HOUR_MS }, "doubtful"],
  ["quiet", [3], {}, "doubtful"],
  ["busy", BUSY, {}, "doubtful"],
  ["quiet beside one that retention has cut", [3], { "retention.ms": 6 * HOUR_MS }, [5, 4, 3, 2]],
  ["empty, with retention.bytes", [], { "retention.bytes": 1e6 }, [6, 5, 4, 3, 2]],
  ["far from its retention.bytes", BUSY, { "retention.bytes": 1e9 }, "doubtful"],
  ["possibly at its retention.bytes", BUSY, { "retention.bytes": 1e6 }, [2]],
  ["quiet, without retention", [3], { "retention.ms": -1 }, [2]],
  ["empty, with a short retention", [], { "retention.ms": 5 * HOUR_MS }, [4, 3, 2]],
] as const) {
  test(`a first start withholds only doubtful windows if a partition that has lost records is ${kind}`, async () => {
    await using scene = await Scene.open(2, WEEK);
    const { admin } = scene.kafka;
    await admin.alterConfigs({ type: "topic", name: input.name }, config);
    const nowMs = Math.floor(scene.kit.broker.clock.nowMs() / HOUR_MS) * HOUR_MS;
    const send = (partition: number, hours: readonly number[]) =>
      scene.kafka.producer({ checkRetention: false }).sendAll(
        input,
        hours.map((value) => {
          const key = partition === 0 ? "a" : "d";
          return { key, partition, value, timestamp: nowMs - value * HOUR_MS };
        }),
      );
    const isCut = kind.includes("beside");
    await send(0, [...(isCut ? [200] : []), 6, 5, 4, 3, 2, 1]);
    if (isCut) await admin.deleteRecords([{ topic: input.name, partition: 0, before: 1 }]);
    await send(1, [200, ...others]);
    await admin.deleteRecords([{ topic: input.name, partition: 1, before: 1 }]);
    const ages = async () => (await valuesOf(scene)).map((start) => (nowMs - start) / HOUR_MS);
    const lines: unknown[] = [];
    const warn = (...line: unknown[]): void => void lines.push(line);
    const logger = { error: warn, warn, info() {}, debug() {} };
    const published = expected === "doubtful" ? others.slice(0, 1).map(() => 2) : expected;
    if (expected === "doubtful")
      await assert.rejects(hourly().start(scene.kafka), /later than its retention.ms explains/);
    const options = expected === "doubtful" ? ({ startFrom: { n: "history" } } as const) : {};
    const running = await hourly(options).start(await scene.kit.broker.connect({ logger }));
    assert.deepEqual(await ages(), published);
    await running.close();

    const [, reset] = /`(moldau streams reset .*?)`.* acceptOffsets/.exec(JSON.stringify(lines))!;
    await runCommand({ broker: scene.kit.broker, hasUsers: false }, `${reset} --yes`);
    await using _ = await hourly().start(scene.kafka, { acceptOffsets: true });
    assert.deepEqual(await ages(), [...published, 6, 5, 4, 3, 2]);
  });
}

for (const [choice, published] of [
  ["acceptOffsets", [5, 4, 3, 2]],
  ["startFrom", [2]],
] as const) {
  test(`a first start that merges an archive with a topic that has lost records needs ${choice}`, async () => {
    await using scene = await Scene.open(1, WEEK);
    const archive = numbersIn("archive");
    const nowMs = Math.floor(scene.kit.broker.clock.nowMs() / HOUR_MS) * HOUR_MS;
    await scene.kafka.admin.ensure(archive);
    await scene.kafka.producer().sendAll(
      archive,
      [5, 4, 1].map((value) => ({ key: "k", value, timestamp: nowMs - value * HOUR_MS })),
    );
    await sendAged(scene, 4, 3, 2, 1);
    await scene.kafka.admin.deleteRecords([{ topic: input.name, partition: 0, before: 1 }]);
    const merging = (options: StreamsOptions = {}): App => {
      const app = streams("app", options);
      app
        .stream(archive)
        .merge(app.stream(input))
        .window(tumbling({ sizeMs: HOUR_MS, graceMs: 0 }))
        .count("n")
        .final()
        .map(({ start }) => (nowMs - start) / HOUR_MS)
        .to(output);
      return app;
    };
    const { remedy } = await failureOf(merging().start(scene.kafka));
    assert.match(remedy!, /acceptOffsets: true.*`startFrom: { "n": "history" }`/);
    await using _ = await (choice === "startFrom"
      ? merging({ startFrom: { n: "history" } }).start(scene.kafka)
      : merging().start(scene.kafka, { acceptOffsets: true }));
    await scene.until("the last window has closed", async () =>
      (await scene.results()).some(({ value }) => value === 2),
    );
    assert.deepEqual(await valuesOf(scene), published);
  });
}

test("a new table of a topic that has lost rows is refused until that is accepted", async () => {
  await using scene = await Scene.open(1, WEEK);
  await sendAged(scene, 2, 1);
  await scene.kafka.admin.deleteRecords([{ topic: input.name, partition: 0, before: 1 }]);
  const app = streams("app");
  app.table(input).updates().map(Number).to(output);
  await assert.rejects(app.start(scene.kafka), /in is not compacted, and has lost records/);
  await using _ = await app.start(scene.kafka, { acceptOffsets: true });
  assert.deepEqual(await valuesOf(scene), [1]);
});

for (const kind of ["table", "globalTable"] as const)
  test(`a ${kind} that is added to a running program is refused if its topic has lost rows, and the program continues`, async () => {
    await using scene = await Scene.open(1, WEEK);
    const rows = numbersIn("rows");
    await scene.kafka.admin.ensure(rows);
    await scene.kafka.producer().sendAll(
      rows,
      [1, 2].map((value) => ({ key: `k${value}`, value })),
    );
    await scene.kafka.admin.deleteRecords([{ topic: rows.name, partition: 0, before: 1 }]);
    await scene.start("a", copying());
    const app = copying();
    app[kind](rows);
    await assert.rejects(scene.start("b", app), /rows is not compacted, and has lost records/);
    await sendAged(scene, 1);
    assert.deepEqual(await valuesOf(scene), [1]);
    await (await app.start(scene.kafka, { acceptOffsets: true })).close();
    await (await app.start(scene.kafka)).close();
  });

test("a new table is refused if its stream skips the tombstones of a topic that is compacted in the cluster", async () => {
  await using scene = await Scene.open(1);
  await scene.compact(input.name);
  await scene.feed();
  const app = streams("app");
  app.stream(input).map(Number).toTable("rows");
  await assert.rejects(scene.start("a", app), /would keep the deleted rows of "in"/);
});

test("every kind of reader refuses a dead letter topic that would lose letters", async () => {
  await using scene = await Scene.open(1, WEEK);
  const { kafka } = scene;
  await kafka.producer().send(input.name, { key: "k", value: "no JSON" });
  const until = "end";
  const ignore = (): void => undefined;
  const readers: ((deadLetter: string) => Promise<unknown>)[] = [
    (deadLetter) => kafka.consume(input, { until, onDecodeError: { deadLetter } }).forEach(ignore),
    (deadLetter) => kafka.worker(output, { until, group: deadLetter, deadLetter }, ignore).done,
    async (deadLetter) => {
      await using share = kafka.share(output, { group: deadLetter, deadLetter });
      await share.ready();
    },
    async (deadLetter) => {
      const app = streams(deadLetter, { onError: { deadLetter } });
      app.stream(output);
      await (await app.start(kafka)).close();
    },
  ];
  let count = 0;
  for (const read of readers) {
    for (const config of [
      {},
      { "cleanup.policy": "compact" },
      { "retention.ms": -1, "retention.bytes": 9 },
    ]) {
      const name = `dead${count++}`;
      await kafka.admin.createTopic({ name, config });
      const error = await failureOf(read(name).then(() => ({ ended: Promise.resolve() })));
      assert.match(error.message, /so letters would be lost/);
      await follow(scene, error);
      await read(name);
    }
  }
  const declared = topic("declared", { config: { "retention.ms": HOUR_MS } });
  await kafka.worker(output, { until, group: "chosen", deadLetter: declared }, ignore).done;
});

for (const exists of [false, true]) {
  test(`a program that may not write ${exists ? "its" : "or create its"} dead letter topic is told how to allow it`, async () => {
    const topics = ["in", "out", "app-manifest", "app-status", "app-counts"];
    const acls = [
      ...topics.map(
        (resourceName) =>
          ({
            resourceType: "topic",
            resourceName,
            patternType: "prefixed",
            operation: "all",
          }) as const,
      ),
      ...(exists
        ? [{ resourceType: "topic", resourceName: "app-dead", operation: "describe" } as const]
        : []),
      { resourceType: "group", resourceName: "app", operation: "read" },
      { resourceType: "transactionalId", resourceName: "*", operation: "write" },
    ] as const;
    const users = { admin: "secret", root: "secret", ada: { password: "secret", acls } };
    await using scene = await Scene.open(1, { users });
    if (exists) await scene.kafka.admin.createTopic({ name: "app-dead" });
    const ada = await scene.kit.logIn("ada");
    await follow(scene, await failureOf(counting().start(ada)), true);
    await counting().start(ada);
    await scene.feed();
    await scene.untilCounted();
  });
}
