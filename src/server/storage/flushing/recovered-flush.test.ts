import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { SimWorld } from "../../../common/platform/simulated/platform.ts";
import type { LogManager } from "../log-manager.ts";
import { batchOf, logConfig, openManager, TOPIC_ID } from "../storage.fixture.ts";

const client = { origin: "client", nowMs: 1_700_000_000_000 } as const;
const place = { topic: "orders", partition: 0 };
const config = logConfig({ flushMessages: 1 });

for (const [when, promising] of [
  ["with flush.messages=1", config],
  ["by default", logConfig({ flushesOnlyReplica: true })],
] as const)
  test(`${when}, records of a killed process are synced before they are served`, async (t) => {
    const world = new SimWorld({ seed: 1 });
    const host = world.host("broker");
    const start = async (context: TestContext): Promise<LogManager> => {
      const manager = openManager(context, "/data", { platform: host.start().platform });
      await world.clock.wait(manager.loadLogs(() => promising));
      return manager;
    };
    const log = (await start(t)).createLog(place, { topicId: TOPIC_ID, config: promising });
    for (let i = 0; i < 100; i++) log.appendAsLeader(batchOf(1, { valueBytes: 1000 }), 0, client);
    host.kill();
    assert.equal((await start(t)).logOf(place)?.logEndOffset, 100);
    host.losePower();
    assert.equal((await start(t)).logOf(place)?.logEndOffset, 100);
  });

test("the first flush after a clean restart of an empty log syncs its metadata file too", async (t) => {
  const world = new SimWorld({ seed: 1 });
  const host = world.host("broker");
  const start = async (): Promise<LogManager> => {
    const manager = openManager(t, "/data", { platform: host.start().platform });
    await world.clock.wait(manager.loadLogs(() => config));
    return manager;
  };
  const manager = await start();
  manager.createLog(place, { topicId: TOPIC_ID, config });
  await world.clock.wait(manager.close());
  const log = (await start()).logOf(place)!;
  log.appendAsLeader(batchOf(1), 0, client);
  await world.clock.wait(log.flush());
  assert.equal(host.disk.isSynced(`${log.folder}/partition.metadata`), true);
  host.losePower();
  assert.equal((await start()).logOf(place)?.logEndOffset, 1);
});
