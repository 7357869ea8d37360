import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { objectStoreOf } from "../../src/testing/test-broker.ts";
import { assertNoAlarm } from "../streams/state/sample-files.fixture.ts";
import {
  logOf,
  openSample,
  orders,
  SAMPLES,
  tierActiveSegment,
  VALUES,
} from "./stored-sample.fixture.ts";

for (const name of readdirSync(SAMPLES)) {
  test(`the data directory and bucket of ${name} are read, continued and deleted`, async (t) => {
    const folder = mkdtempSync(join(tmpdir(), "moldau-tiered-"));
    t.after(() => rmSync(folder, { recursive: true }));
    await using broker = await openSample(name, folder);
    const { objects } = objectStoreOf(broker);
    const countObjects = (): number =>
      [...objects.keys()].filter((url) => !url.includes("/moldau/")).length;
    const { logStartOffset, localStartOffset } = logOf(broker);
    assert.deepEqual([logStartOffset, localStartOffset, countObjects()], [2, 9, 6]);
    await broker.topic(orders).produce({ key: "k", value: "new" });
    await tierActiveSegment(broker);
    const records = await broker.topic(orders).records();
    assert.deepEqual(
      records.map(({ value }) => value),
      [...VALUES, "new"],
    );
    assert.equal(countObjects(), 9);
    await assertNoAlarm(broker);
    await (await broker.connect()).admin.deleteTopics([orders.name]);
    await broker.clock.advance(3000);
    assert.equal(countObjects(), 0);
  });
}
