import assert from "node:assert/strict";
import { test } from "node:test";
import { topic } from "../../client/index.ts";
import { streams, testStreams } from "../index.ts";
import { a, text } from "../task/task.fixture.ts";

test("a result without a key for a compacted topic fails its record, and not each commit", async () => {
  for (const policy of ["compact", "compact,delete"] as const) {
    const compacted = topic("compacted", { ...text, config: { "cleanup.policy": policy } });
    const app = streams("app", { onError: "skip" });
    app.stream(a).to(compacted);
    const run = testStreams(app);
    await run.send(a, { value: "without" }, { key: "k", value: "with" });
    const values = (await run.read(compacted)).map(({ value }) => value);
    assert.deepEqual([values, run.dropped.map(({ kind }) => kind)], [["with"], ["failed"]]);
  }
});
