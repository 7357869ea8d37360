import assert from "node:assert/strict";
import { test } from "node:test";
import type { ConsumerRecord } from "../../src/libraries/client/index.ts";
import { Features } from "../console/pairs/features.fixture.ts";

test("a transaction that omits a skipped record is refused, and succeeds with the remedy", async () => {
  await using features = await Features.start();
  const { kafka } = features;
  await kafka.producer().sendAll("orders", [{ value: "skip" }, { value: "keep" }]);
  await using consumer = kafka.consume("orders", { group: "g", commit: "manual", until: "end" });
  const commit = (records: ConsumerRecord[]): Promise<void> =>
    kafka.transaction("t", (transaction) => transaction.commitOffsets(consumer, { records }));
  const skipped: ConsumerRecord[] = [];
  for await (const record of consumer) {
    if (String(record.value) === "skip") {
      skipped.push(record);
      continue;
    }
    await assert.rejects(commit([record]), { remedy: /^[^.]* skipped: .*\[\.\.\.skipped, / });
    await commit([...skipped, record]);
  }
  assert.partialDeepStrictEqual(await kafka.admin.groupOffsets("g"), [{ offset: 2 }]);
});
