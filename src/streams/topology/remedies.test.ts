import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../client/topics/topic.ts";
import { streams } from "../app.ts";
import { testStreams } from "../testing/test-streams.ts";
import type { Sources, Stream } from "./api.ts";
import { tumbling } from "./windows.ts";

const text = { key: "string", value: "string" } as const;
const [left, right, out] = [topic("left", text), topic("right", text), topic("out", text)];
const near = { beforeMs: 9, afterMs: 9, graceMs: 0 };
const grace = { name: "held", graceMs: 5 };
const by = { by: () => "k" };
const leftAsBytes = topic("left", { ...text, key: "bytes" });

type Case = [
  remedy: RegExp,
  mistake: (app: Sources) => unknown,
  corrected: (app: Sources) => Stream<string | null, unknown>,
  results: string[],
];

const cases: Case[] = [
  [/Call stream/, () => undefined, (app) => app.stream(left), ["l"]],
  // @ts-expect-error A topic needs codecs.
  [/Use topic/, (app) => app.stream("left"), (app) => app.stream(left), ["l"]],
  [
    /name of letters/,
    (app) => app.stream(left).count("a b"),
    (app) => app.stream(left).count("a-b").updates(),
    ["1"],
  ],
  [
    /its own name/,
    (app) => app.stream(left).distinct("a").count("A"),
    (app) => app.stream(left).distinct("a").count("b").updates(),
    ["1"],
  ],
  [
    /same declaration/,
    (app) => [app.stream(left), app.stream(leftAsBytes)],
    (app) => app.stream(left).merge(app.stream(left)),
    ["l", "l"],
  ],
  [
    /keyBy/,
    // @ts-expect-error The keys differ.
    (app) => app.stream(leftAsBytes).lookup(app.table(right)),
    (app) =>
      app
        .stream(leftAsBytes)
        .keyBy("text", (_, { key }) => String(key))
        .lookup(app.table(right)),
    ["l,r"],
  ],
  [
    /historyMs above 5/,
    (app) => app.stream(left).lookup(app.table(right, { historyMs: 5 }), grace),
    (app) => app.stream(left).lookup(app.table(right, { historyMs: 6 }), grace),
    ["l,r"],
  ],
  [
    /use lookup/,
    // @ts-expect-error A table is no stream.
    (app) => app.stream(left).join("j", app.table(right), near),
    (app) => app.stream(left).lookup(app.table(right)),
    ["l,r"],
  ],
  [
    /Give app.table/,
    // @ts-expect-error A stream is no table.
    (app) => app.table(left).join("j", app.stream(right)),
    (app) => app.table(left).join("j", app.table(right)).updates(),
    ["l,r"],
  ],
  [
    /join or leftJoin/,
    // @ts-expect-error An outer join has no foreign key.
    (app) => app.table(left).outerJoin("j", app.table(right), by),
    (app) => app.table(left).leftJoin("j", app.table(right), by).updates(),
    ["l,r"],
  ],
  [
    /Give it tumbling/,
    // @ts-expect-error A size is no window.
    (app) => app.stream(left).window(10),
    (app) =>
      app
        .stream(left)
        .window(tumbling({ sizeMs: 10, graceMs: 0 }))
        .count("n")
        .final()
        .map(({ value }) => value),
    ["1"],
  ],
];

for (const [remedy, mistake, corrected, results] of cases) {
  test(`a declaration gives its result after the remedy "${remedy.source}"`, async () => {
    const wrong = streams("app");
    assert.throws(() => [mistake(wrong), wrong.describe()], { code: "INVALID_TOPOLOGY", remedy });
    const app = streams("app");
    app.stream(right);
    corrected(app)
      .map((value) => String(value))
      .to(out);
    const driver = testStreams(app);
    await driver.send(right, { key: "k", value: "r", timestamp: 1 });
    await driver.send(left, { key: "k", value: "l", timestamp: 2 });
    await driver.advanceStreamTime(100);
    assert.deepEqual(
      (await driver.read(out)).map(({ value }) => value),
      results,
    );
  });
}
