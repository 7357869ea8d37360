import assert from "node:assert/strict";
import { test } from "node:test";
import { temporaryFolder } from "../../../src/libraries/streams/state/state.fixture.ts";
import { testBroker } from "../../../src/testing/index.ts";

const START_MS = 1_800_000_000_000;
const DAY_MS = 86_400_000;

for (const groupProtocol of ["classic", "consumer"] as const) {
  for (const [retention, expected] of [
    [{}, ["day 0", "day 8"]],
    [{ "offsets.retention.minutes": 7 * 24 * 60 }, ["day 0", "day 0", "day 8"]],
  ] as const) {
    test(`a ${groupProtocol} group that pauses for eight days reads ${expected.join()} with ${JSON.stringify(retention)}`, async (t) => {
      const path = temporaryFolder(t);
      const settings = {
        ...retention,
        "offsets.retention.check.interval.ms": 1000,
        "log.retention.ms": -1,
        "log.index.size.max.bytes": 4096,
      };
      const values: string[] = [];
      for (const day of [0, 8]) {
        const startMs = START_MS + day * DAY_MS;
        await using broker = await testBroker({
          clock: "virtual",
          seed: 1,
          startMs,
          disk: "directory",
          path,
          settings,
        });
        const kafka = await broker.connect();
        if (day === 0) await broker.topic("orders").create({ partitions: 1 });
        await kafka.producer().send("orders", { value: `day ${day}` });
        await broker.clock.advance(5000);
        const options = { group: "billing", groupProtocol, until: "end" } as const;
        for await (const record of kafka.consume("orders", options))
          values.push(String(record.value));
      }
      assert.deepEqual(values, expected);
    });
  }
}
