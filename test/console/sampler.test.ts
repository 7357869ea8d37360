import assert from "node:assert/strict";
import { test } from "node:test";
import { RecordCounter } from "../../src/tools/admin/counting/record-counter.ts";
import { recentChanges } from "../../src/tools/console/sampling/recent-changes.ts";
import { Sampler } from "../../src/tools/console/sampling/sampler.ts";
import { silentLogger } from "../../src/common/logging/logger.ts";
import { KitScene } from "../client/kit-scene.fixture.ts";

for (const [tookMs, pauseMs] of [
  [2_000, 4_000],
  [60_000, 10_000],
] as const)
  test(`after a sample that took ${tookMs} ms, the next one begins in ${pauseMs} ms`, async () => {
    await using kit = await KitScene.open();
    const kafka = await kit.connect();
    const { clock } = kafka.cluster.platform;
    const begins: number[] = [];
    const sampler = new Sampler({
      kafka,
      clock,
      counter: new RecordCounter(kafka.cluster),
      logger: silentLogger,
      async recentChanges(sinceMs, periodMs) {
        if (begins.push(clock.monotonicMs()) === 1) await kit.pause(tookMs);
        return recentChanges(undefined, undefined, sinceMs, periodMs);
      },
      onSample() {},
      onRetention() {},
      onOwners() {},
      onTrouble: assert.fail,
    });
    sampler.watch();
    await kit.pause(tookMs + pauseMs + 1_000);
    sampler.close();
    assert.equal(Math.round((begins[1]! - begins[0]! - tookMs) / 1_000), pauseMs / 1_000);
  });

for (const [when, afterMs] of [
  ["during", 0],
  ["just after", 110],
] as const)
  test(`a page that opens ${when} a sample gets the next one so late that a busy topic has moved`, async () => {
    await using kit = await KitScene.open();
    const kafka = await kit.connect();
    const { clock } = kafka.cluster.platform;
    const begins: number[] = [];
    const ends: number[] = [];
    const sampler = new Sampler({
      kafka,
      clock,
      counter: new RecordCounter(kafka.cluster),
      logger: silentLogger,
      async recentChanges(sinceMs, periodMs) {
        if (begins.push(clock.monotonicMs()) === 1) clock.setTimer(afterMs, () => sampler.watch());
        await kit.pause(10);
        return recentChanges(undefined, undefined, sinceMs, periodMs);
      },
      onSample: () => ends.push(clock.monotonicMs()),
      onRetention() {},
      onOwners() {},
      onTrouble: assert.fail,
    });
    sampler.start();
    await kit.pause(1_000);
    sampler.close();
    assert.equal(Math.round(begins[1]! - ends[0]!), 250);
  });
