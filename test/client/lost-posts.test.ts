import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually } from "../../src/platform/simulated/eventually.fixture.ts";
import { testBroker } from "../../src/testing/test-broker.ts";

test("a posted record that fails is logged, unless the program hears of it in another way", async () => {
  await using broker = await testBroker({ clock: "virtual" });
  const warnings: string[] = [];
  const ignore = (): void => {};
  const warn = (message: string): void => void warnings.push(message);
  const kafka = await broker.connect({
    logger: { warn, error: ignore, info: ignore, debug: ignore },
  });
  await kafka.admin.createTopic({
    name: "rows",
    partitions: 1,
    config: { "cleanup.policy": "compact" },
  });
  const withoutKey = { value: "a" };
  const logged = (): number =>
    warnings.splice(0).filter((line) => /^posted .*rows/.test(line)).length;

  for (const producer of [kafka.producer(), kafka.producer({})]) {
    for (const round of ["before a flush", "after a flush"]) {
      for (const expected of [1, 0]) {
        producer.post("rows", withoutKey);
        await eventually(
          kafka.cluster.platform.clock,
          "it has failed",
          () => producer.bufferedBytes === 0,
        );
        assert.equal(logged(), expected, round);
      }
      await assert.rejects(producer.flush(), /2 posted records were not delivered/);
    }
    await assert.rejects(producer.send("rows", withoutKey));
    producer.post("rows", withoutKey);
    await assert.rejects(producer.close());
  }
  const listening = kafka.producer({ onError: ignore });
  listening.post("rows", withoutKey);
  await listening.flush();
  await assert.rejects(
    kafka.transaction("writer", (transaction) => transaction.post("rows", withoutKey)),
  );
  assert.equal(logged(), 0);
});
