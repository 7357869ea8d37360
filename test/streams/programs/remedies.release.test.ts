/** Each test causes an error, follows its remedy, and checks the final result. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { json, topic } from "../../../src/libraries/client/index.ts";
import type { Cell } from "../../../src/libraries/streams/index.ts";
import {
  accepting,
  clicks,
  counting,
  Deployment,
  rekeyed,
  USERS,
  views,
  type Version,
} from "./deployment.fixture.ts";

const sizes = { start: () => 0, add: (n: number) => n + 1 };
const recoded = (step = "counts"): Version => ({
  build: (app) => app.stream(clicks).aggregate(step, { ...sizes, value: json<number>() }),
});
const table: Version = { build: (app) => app.table(clicks) };
const dropping = (version: Version, step = "counts"): Version => ({
  ...version,
  options: { dropped: [step] },
});
const joined = (isFiltered: boolean): Version => ({
  build(app) {
    const left = app.table(clicks);
    return (isFiltered ? left.filter((value) => value > 1) : left).join("joined", app.table(views));
  },
});

interface Accident {
  readonly code: string;
  /** The version that has counted the first click. */
  readonly before?: Version;
  readonly commands?: readonly string[];
  /** The version that is refused after the second click. */
  readonly after?: Version;
  /** The value of each row after the reset that the remedy names. */
  readonly afterReset?: number;
  /** The other ways that the remedy names, with the value of each row. */
  readonly ways?: readonly (readonly [RegExp, Version, number])[];
}

const accidents: Record<string, Accident> = {
  "a step with a new name": {
    code: "TOPOLOGY_CHANGED",
    after: counting("sums"),
    ways: [
      [/renamed: \{ "counts": "sums"/, counting("sums", { renamed: { counts: "sums" } }), 2],
      [/dropped: \["counts"/, dropping(counting("sums")), 1],
    ],
  },
  "another codec": {
    code: "TOPOLOGY_CHANGED",
    after: recoded(),
    afterReset: 2,
    ways: [
      [/Undo/, counting(), 2],
      [/new name/, dropping(recoded("sums")), 1],
    ],
  },
  "a new table of a topic that was read": {
    code: "TOPOLOGY_CHANGED",
    after: dropping(table),
    afterReset: 1,
  },
  "a new regroup": {
    code: "TOPOLOGY_CHANGED",
    after: {
      build: (app) =>
        counting()
          .build(app)
          .regroup("sizes", (_, { key }) => key, { ...sizes, remove: (n) => n - 1 }),
    },
    afterReset: 1,
  },
  "a removed keyBy": {
    code: "TOPOLOGY_CHANGED",
    before: rekeyed(),
    after: dropping(counting(), "by-user"),
    afterReset: 2,
    ways: [[/new name/, counting("sums", { dropped: ["by-user", "counts"] }), 1]],
  },
  "another partition count of a keyBy": {
    code: "PARTITIONS_CHANGED",
    before: rekeyed(),
    after: rekeyed({ partitions: 3 }),
    afterReset: 2,
  },
  "a repartition topic with more partitions": {
    code: "PARTITIONS_CHANGED",
    before: rekeyed(),
    commands: ["topic alter app-by-user-repartition -p 3"],
    afterReset: 2,
  },
  "a deleted changelog": {
    code: "STATE_LOST",
    commands: ["topic delete app-counts-changelog"],
    afterReset: 2,
    ways: [[/new name/, dropping(counting("sums")), 1]],
  },
  "a deleted repartition topic": {
    code: "STATE_LOST",
    before: rekeyed(),
    commands: ["topic delete app-by-user-repartition"],
    afterReset: 2,
    ways: [
      [
        /new name/,
        dropping(
          {
            build: (app) =>
              app
                .stream(clicks)
                .keyBy("new", (_, { key }) => key!)
                .count("counts"),
          },
          "by-user",
        ),
        2,
      ],
    ],
  },
  "a source that was created again": {
    code: "SOURCE_REPLACED",
    commands: ["topic delete clicks", "topic create clicks -p 2"],
    afterReset: 1,
  },
  "offsets that were changed": {
    code: "OFFSETS_CHANGED",
    commands: ["group reset app --to earliest"],
    afterReset: 2,
    ways: [[/acceptOffsets/, accepting(counting()), 3]],
  },
};

for (const [what, accident] of Object.entries(accidents)) {
  const {
    code,
    before = counting(),
    commands = [],
    after = before,
    afterReset,
    ways = [],
  } = accident;
  const arrange = async (site: Deployment): Promise<void> => {
    await site.expect(before, 1);
    for (const command of commands) await site.moldau(command);
    await site.send();
  };
  if (afterReset !== undefined) {
    test(`a reset remedies ${what}`, async () => {
      await using site = await Deployment.open();
      await arrange(site);
      await site.resetAfter(after, code);
      await site.expect(after, afterReset);
    });
  }
  for (const [remedy, version, value] of ways) {
    test(`${remedy.source} remedies ${what}`, async () => {
      await using site = await Deployment.open();
      await arrange(site);
      await site.refused(after, code, remedy);
      await site.expect(version, value);
    });
  }
}

test("a grown source keeps its state", async () => {
  await using site = await Deployment.open();
  await site.expect(counting(), 1);
  await site.moldau("topic alter clicks -p 3");
  await site.send();
  await site.expect(counting(), 2);
});

test("a reset fills a new join of tables, and applies a new filter before it", async () => {
  await using site = await Deployment.open();
  await site.send(views);
  await site.run({ build: (app) => [app.table(clicks), app.table(views)][0]! });
  await site.resetAfter(joined(false), "TOPOLOGY_CHANGED");
  await site.expect(joined(false), [1, 1]);
  await site.kafka.producer().send(clicks, { key: "a", value: 2 });
  await site.resetAfter(joined(true), "TOPOLOGY_CHANGED");
  await site.expect(joined(true), [2, 1], ["a"]);
  const swapped: Version = {
    build: (app) =>
      app.table(views).join(
        "joined",
        app.table(clicks).filter((value) => value > 1),
      ),
  };
  await site.resetAfter(swapped, "TOPOLOGY_CHANGED");
  await site.expect(swapped, [1, 2], ["a"]);
});

test("a superseded version runs once all instances are stopped, and the newer one after a new name or a reset", async () => {
  await using site = await Deployment.open();
  const adding = (step: string): Version => ({
    build: (app) => [counting(step).build(app), counting().build(app)][0]!,
  });
  await site.expect(counting(), 1);
  const [newer] = await site.start(adding("added"));
  await site.refused(counting(), "TOPOLOGY_SUPERSEDED", /stop all instances/);
  await newer.close();
  await site.send();
  await site.expect(counting(), 2);
  await site.refused(adding("added"), "TOPOLOGY_CHANGED", /new name and pass `dropped: \["added"/);
  await site.send();
  await site.expect(dropping(adding("again"), "added"), 1);
  await site.send();
  await site.expect(counting(), 4);
  await site.resetAfter(adding("again"), "TOPOLOGY_CHANGED");
  await site.expect(adding("again"), 4);
});

test("a keyBy can be rolled back once its version has no lag", async () => {
  await using site = await Deployment.open();
  await site.expect(counting(), 1);
  await site.expect(rekeyed(), 1);
  const repartition = topic("app-by-user-repartition", { key: "string", value: json<number>() });
  await site.kafka.producer().sendAll(
    repartition,
    USERS.map((key) => ({ key, value: 1 })),
  );
  await site.refused(counting(), "TOPOLOGY_CHANGED", /until it has no lag/);
  await site.run(rekeyed());
  await site.send();
  await site.expect(counting(), 3);
});

test("steps that swap their names keep their state under unused names", async () => {
  await using site = await Deployment.open();
  const both = (names: string[], renamed = {}): Version => ({
    build: (app) => names.map((name) => counting(name).build(app))[0]!,
    options: { renamed },
  });
  await site.run(both(["a", "b"]));
  await site.refused(both(["a", "b"], { a: "b", b: "a" }), "TOPOLOGY_CHANGED", /no step has had/);
  await site.expect(both(["c", "d"], { a: "c", b: "d" }), 1);
});

test("a global table has the rows of a topic that was read before", async () => {
  await using site = await Deployment.open();
  await site.run(counting());
  await site.refused(dropping(table), "TOPOLOGY_CHANGED", /globalTable/);
  await site.send(views);
  await site.expect(
    dropping({
      build: (app) =>
        app
          .stream(views)
          .lookup(app.globalTable(clicks), { by: () => "a" })
          .toTable("found"),
    }),
    [1, 1],
  );
});

test("a table gets all rows under another name, or after a reset of the consumers' offsets", async () => {
  await using site = await Deployment.open();
  await site.kafka.admin.alterGroupOffsets("app", [{ topic: "clicks", partition: 0, offset: 1 }]);
  await site.refused(table, "TOPOLOGY_CHANGED", /another name/);
  await site.expect({ ...table, name: "other" }, 1);
  await site.resetAfter(table, "TOPOLOGY_CHANGED");
  await site.expect(table, 1);
});

test("a reset counts the input that remains after records were deleted", async () => {
  await using site = await Deployment.open();
  await site.run(counting());
  await site.send();
  await site.moldau("topic empty clicks");
  await site.send();
  await site.resetAfter(counting(), "INPUT_LOST");
  await site.expect(counting(), 1);
});

test("a missing topic is created, and a keyBy joins it although it has more partitions", async () => {
  await using site = await Deployment.open();
  const lookup = (isRekeyed: boolean): Version => ({
    build(app) {
      const stream = app.stream(views);
      return stream
        .keyBy("by-user", (_, { key }) => key!, isRekeyed ? {} : { partitions: 3 })
        .lookup(app.stream(clicks).repartition("two", { partitions: 2 }).toTable("clicked"))
        .toTable("found");
    },
  });
  await site.moldau("topic delete views");
  await site.refused(lookup(false), "TOPIC_MISSING", /Create each topic/);
  await site.moldau("topic create views -p 3");
  await site.send(views);
  await site.refused(lookup(false), "NOT_COPARTITIONED", /keyBy/);
  await site.expect(lookup(true), [1, 1]);
});

for (const [name, code] of [
  ["app-status", "INTERNAL_TOPIC_UNUSABLE"],
  ["app-counts-changelog", "INTERNAL_TOPIC_UNUSABLE"],
  ["app-manifest", "MANIFEST_UNREADABLE"],
] as const) {
  test(`a program runs under another name, or once the foreign topic ${name} is deleted`, async () => {
    await using site = await Deployment.open();
    await site.kafka.admin.createTopic({ name, partitions: 1 });
    await site.kafka.producer().send(name, { key: "order", value: "shipped" });
    await site.refused(counting(), code, /another name, or delete the topic/);
    await site.expect({ ...counting(), name: "other" }, 1);
    await site.moldau(`topic delete ${name}`);
    await site.expect(counting(), 1);
  });
}

test("a program continues once the setting of its changelog is restored", async () => {
  await using site = await Deployment.open();
  await site.run(counting());
  await site.moldau("topic alter app-counts-changelog -c cleanup.policy=delete --yes");
  await site.refused(counting(), "INTERNAL_TOPIC_UNUSABLE", /Set cleanup.policy=compact /);
  await site.moldau("topic alter app-counts-changelog -c cleanup.policy=compact --yes");
  await site.expect(counting(), 1);
});

test("an instance runs with a usable folder of its own, and with a complete endpoint", async () => {
  await using site = await Deployment.open();
  const inFolder = (name: string): Version => ({
    ...counting(),
    start: { folder: name && join(site.cluster.folder, name) },
  });
  writeFileSync(join(site.cluster.folder, "file"), "");
  await site.refused(inFolder(""), "INVALID_ARGUMENT", /as a string/);
  await assert.rejects(site.start(inFolder("file")), { remedy: /folder on a local disk/ });
  const [first] = await site.start(inFolder("one"));
  await assert.rejects(site.start(inFolder("one")), { remedy: /folder of its own/ });
  const [second] = await site.start(inFolder("two"));
  await Promise.all([first.close(), second.close()]);
  await site.expect(inFolder("two"), 1);
  const secret = "0f".repeat(32);
  await assert.rejects(
    site.start({ ...counting(), start: { endpoint: { host: "shop", secret: "x" } } }),
    { remedy: /openssl/ },
  );
  await site.expect({ ...counting(), start: { endpoint: { host: "shop", secret } } }, 1);
});

test("a large row is stored once its changelog allows it, and a large source needs no option", async () => {
  await using site = await Deployment.open();
  const large: Version = {
    build: (app) =>
      app
        .stream(clicks)
        .map(() => "x".repeat(1_100_000))
        .toTable("large")
        .map((text) => text.length),
  };
  await site.refused(large, "STEP_FAILED", /maxMessageBytes/);
  await site.expect({ ...large, start: { maxMessageBytes: 2_000_000 } }, 1_100_000);
  const files = topic("files", {
    key: "string",
    value: "string",
    config: { "max.message.bytes": 5_000_000 },
  });
  await site.kafka.admin.ensure(files);
  await site.kafka
    .producer({ requestBytesMax: 5_000_000 })
    .send(files, { key: "a", value: "x".repeat(2_000_000) });
  await site.expect(
    { name: "files", build: (app) => app.table(files).map((text) => text.length) },
    2_000_000,
    ["a"],
  );
});

test("a large result is written once its topic allows it", async () => {
  await using site = await Deployment.open();
  const texts = topic("texts", {
    key: "string",
    value: "string",
    config: { "max.message.bytes": 2_000 },
  });
  await site.kafka.admin.ensure(texts);
  const writing: Version = {
    build(app) {
      app
        .stream(clicks)
        .map(() => "x".repeat(3_000))
        .to(texts);
      return app.stream(texts).count("counts");
    },
  };
  await site.refused(writing, "STEP_FAILED", /raise max.message.bytes/);
  await site.moldau("topic alter texts -c max.message.bytes=100000");
  await site.expect(writing, 1);
});

test("a policy lets a program pass a record that cannot be decoded", async () => {
  await using site = await Deployment.open();
  await site.kafka.producer().send("clicks", { key: "a", value: "no JSON" });
  await site.send();
  await site.refused(counting(), "DECODE_FAILED", /onDecodeError/);
  await site.expect(counting("counts", { onDecodeError: { deadLetter: "dead" } }), 2);
});

test("stored values are read again with a codec that knows them", async () => {
  await using site = await Deployment.open();
  const storing = (decode: (bytes: Uint8Array) => number): Version => ({
    build: (app) =>
      app.stream(clicks).aggregate("counts", {
        ...sizes,
        value: { name: "byte", encode: (n: number) => Buffer.of(n), decode },
      }),
  });
  const reading = storing((bytes) => bytes[0]!);
  await site.expect(reading, 1);
  await site.send();
  await assert.rejects(site.run(storing(() => assert.fail("unknown format"))), {
    remedy: /codec that also reads/,
  });
  await site.expect(reading, 2);
});

const mapping = (change: () => unknown): Version => ({
  build: (app) => app.stream(clicks).map(change).toTable("last"),
});
const calling = (change: () => Promise<number>): Version => ({
  build: (app) => app.stream(clicks).mapAsync(change, { timeoutMs: 100 }).toTable("last"),
});
const processing = (
  use: (cell: Cell<string, number, number>) => void,
  timer: { onTimer?: () => void } = {},
): Version => ({
  build: (app) =>
    app
      .stream(clicks)
      .process<number, number>("step", {
        ...timer,
        onRecord(value, cell) {
          use(cell);
          cell.emit(value);
        },
      })
      .toTable("last"),
});
const answer = (): Promise<number> => Promise.resolve(1);

const mistakes: [remedy: RegExp, wrong: Version, corrected: Version][] = [
  [/Correct the program/, mapping(() => assert.fail("a bug")), mapping(() => 1)],
  [/move asynchronous work to mapAsync/, mapping(answer), calling(answer)],
  [/Use plain objects/, mapping(() => new WeakMap()), mapping(() => 1)],
  [/Check the service/, calling(() => new Promise(() => {})), calling(answer)],
  [
    /Add onTimer/,
    processing((cell) => cell.wakeAt(1)),
    processing((cell) => cell.wakeAt(1), { onTimer() {} }),
  ],
];

for (const [remedy, wrong, corrected] of mistakes) {
  test(`no record is lost after the remedy "${remedy.source}"`, async () => {
    await using site = await Deployment.open();
    await site.refused(wrong, "STEP_FAILED", remedy);
    await site.expect(corrected, 1);
  });
}

test("a repartition before a fold can be rolled back and deployed again without a loss", async () => {
  await using site = await Deployment.open();
  const folding = (isMoved: boolean): Version => ({
    build: (app) =>
      (isMoved ? app.stream(clicks).repartition("moved") : app.stream(clicks)).aggregate(
        "sums",
        sizes,
      ),
  });
  for (const round of [1, 2, 3, 4]) {
    await site.expect(folding(round % 2 === 0), round);
    await site.send();
  }
});
