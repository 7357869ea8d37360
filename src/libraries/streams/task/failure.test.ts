import assert from "node:assert/strict";
import { test } from "node:test";
import { streams } from "../app.ts";
import { Item } from "../operators/item.ts";
import { StateError } from "../state/state-error.ts";
import { testStreams } from "../testing/test-streams.ts";
import { json } from "../../client/topics/codec.ts";
import { topic } from "../../client/topics/topic.ts";
import type { Output } from "./contract.ts";
import { createDeadLetter, withoutContent } from "./failure.ts";
import { a, records } from "./task.fixture.ts";

const facts = (headers: Iterable<Output["headers"][number]>) =>
  Object.fromEntries(
    Array.from(headers, ({ key, value }) => [String(key).split(/[.-]/).at(-1), String(value)]),
  );

test("the dead letter of a stored result has a readable value and a bounded error", () => {
  for (const [value, expected] of [
    [{ n: 1 }, '{"n":1}'],
    [[[[[/x/]]]], "[[[[/x/]]]]"],
    [undefined, "null"],
  ] as const) {
    const item = Object.assign(new Item(null, null, value, 7, undefined), { path: "id" });
    const letter = createDeadLetter("dead", { step: "s", item, cause: "e".repeat(3_000) }, 9);
    const known = { timestamp: "7", step: "s", stored: "true", error: "e".repeat(2_000) };
    assert.deepEqual(
      [letter.key, String(letter.value).replaceAll(/\s/g, ""), facts(letter.headers)],
      [null, expected, known],
    );
    const small = withoutContent({
      ...letter,
      headers: [...letter.headers, { key: "own", value: null }],
    });
    assert.deepEqual(
      [small.key, small.value, facts(small.headers)],
      [null, null, { ...known, truncated: "true" }],
    );
  }
});

test("an undecodable record stops the program, or gets one dead letter that names its bad part", async () => {
  const send = async (options: object) => {
    const app = streams("app", options);
    const source = topic("a", { key: "string", value: json() });
    app.stream(source);
    app.globalTable(source);
    const driver = testStreams(app);
    await driver.send("a", ...records("{@5"));
    return driver.read("dead");
  };
  await assert.rejects(send({}), {
    code: "DECODE_FAILED",
    recordId: "a-0@0",
    remedy: /set onDecodeError/,
  });
  const [letter, ...others] = await send({ onError: { deadLetter: "dead" } });
  const { error, ...place } = facts(letter!.headers);
  assert.match(error, /JSON/);
  assert.deepEqual(
    [place, others],
    [
      { topic: "a", partition: "0", offset: "0", timestamp: "5", step: "source:0", part: "value" },
      [],
    ],
  );
});

test("no policy skips a record because the state has failed", async () => {
  const error = new StateError("the disk is full", { code: "STATE_DISK_FULL" });
  const app = streams("app", { onError: "skip" });
  app.stream(a).filter(() => assert.fail(error));
  await assert.rejects(testStreams(app).send(a, ...records("x@1")), error);
});
