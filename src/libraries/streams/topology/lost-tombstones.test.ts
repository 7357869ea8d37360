import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../client/topics/topic.ts";
import { streams, testStreams, type App, type Stream } from "../index.ts";

type Rows = Stream<string | null, string | null>;

const text = { key: "string", value: "string" } as const;
const config = { "cleanup.policy": "compact" } as const;
const [events, copies] = [topic("events", text), topic("copies", { ...text, config })];
const TABLE_TOPICS = [
  topic("users", { ...text, tombstones: true }),
  topic("users", { ...text, config }),
];

const steps: ((rows: Rows, app: App) => Rows)[] = [
  (rows) => rows.filter((user) => user !== "inactive"),
  (rows) => rows.map((user) => user),
  (rows) => rows.flatMap((user) => [user]),
  (rows) => rows.mapAsync((user) => Promise.resolve(user)),
  (rows) => rows.repartition("again"),
  (rows, app) => rows.merge(app.stream(events)),
];

test("a table or a compacted topic either follows the deletions of its source, or is refused", async () => {
  for (const users of TABLE_TOPICS) {
    for (const step of steps) {
      for (const end of [
        (rows: Rows) => rows.to(copies),
        (rows: Rows) => rows.toTable("rows").to(copies),
      ]) {
        const [skipping, passing] = [streams("app"), streams("app")];
        end(step(skipping.stream(users), skipping));
        assert.throws(() => skipping.describe(), /would keep the deleted rows of "users"/);
        end(step(passing.stream(users, { tombstones: true }), passing));
        const driver = testStreams(passing);
        await driver.send("users", { key: "ada", value: "active" }, { key: "ada", value: null });
        assert.deepEqual(
          (await driver.read("copies")).map(({ value }) => value && String(value)),
          ["active", null],
        );
      }
    }
  }
});

test("a lookup does not hide that the deletions are lost", () => {
  for (const options of [{ orFirstRow: true }, { by: (user: string) => user }]) {
    const app = streams("app");
    app
      .stream(TABLE_TOPICS[0]!)
      .lookup(app.table(events), options as { orFirstRow: true })
      .toTable("rows");
    assert.throws(() => app.describe(), /would keep the deleted rows/);
  }
});

test("a stream may skip tombstones if no copy of its rows would keep them", () => {
  const app = streams("app");
  const users = app.stream(TABLE_TOPICS[0]!);
  users.toTable("direct");
  users.to(events);
  users.to(copies, { key: (user) => user });
  users.count("changes").to(topic("counts", { key: "string", value: "json", config }));
  users.keyBy("by-value", (user) => user).toTable("last");
  app
    .stream(events)
    .map((event) => event)
    .toTable("newest");
  assert.doesNotThrow(() => app.describe());
});
