import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import { LETTER_HEADERS } from "../../failures/letter-headers.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { foreignLetterTest } from "./foreign-letters.ts";

/** For a worker whose pattern matches all topics that begin with `shop`, or which names its topics. */
function open(names?: string[]) {
  const warnings: unknown[] = [];
  const isForeign = foreignLetterTest({
    cluster: { logger: { warn: (message: string) => void warnings.push(message) } },
    options: { group: "shop-own" },
    selection: { names, includes: (topic: string) => topic.startsWith("shop") },
    deadLetter: "shop-own-dead",
  } as unknown as ConsumerCore);
  const skips = (topic: string, source?: string): boolean => {
    const headers = source ? [{ key: LETTER_HEADERS.topic, value: Buffer.from(source) }] : [];
    return isForeign({ topic, headers } as unknown as ConsumerRecord);
  };
  return { skips, warnings };
}

test("a pattern skips another group's letters of a topic that it reads, and warns once", () => {
  const { skips, warnings } = open();
  assert.deepEqual(
    [skips("shop-mail-dead", "shop"), skips("shop-mail-dead", "shop"), warnings.length],
    [true, true, 1],
  );
});

for (const [what, topic, source] of [
  ["a rerun in its own dead letter topic", "shop-own-dead", "shop"],
  ["a former letter in an ordinary topic", "shop-retries", "shop"],
  ["a record that is no letter", "shop-mail-dead", undefined],
  ["a letter whose source is its own topic", "shop-mail-dead", "shop-mail-dead"],
  ["a letter of a topic that it does not match", "shop-mail-dead", "carts"],
] as const) {
  test(`a pattern reads ${what}`, () => {
    assert.equal(open().skips(topic, source), false);
  });
}

test("a worker that names a topic of letters reads them", () => {
  assert.equal(open(["shop", "shop-mail-dead"]).skips("shop-mail-dead", "shop"), false);
});
