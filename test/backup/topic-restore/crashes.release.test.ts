import assert from "node:assert/strict";
import { test } from "node:test";
import { planRestore, startRestore } from "../../../src/tools/admin/topic-restore.ts";
import { SimRandom } from "../../../src/common/platform/simulated/random.ts";
import { UNTIERED } from "../points/backed-up-cluster.fixture.ts";
import { withOperator } from "./operator.fixture.ts";

const ROUNDS = 8;
const KINDS = {
  tiered: {},
  local: UNTIERED,
  compacted: { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0 },
};
const set = [
  "log.cleaner.backoff.ms=500",
  "min.insync.replicas=2",
  "rsm.config.backup.interval.ms=20000",
];

for (const [seed, [kind, configs]] of Object.entries(KINDS).entries()) {
  test(`a ${kind} topic returns exactly although brokers lose power and disks meanwhile`, () =>
    withOperator({ brokers: 3, configs, set }, async (operator, tiered, backup) => {
      const { cluster, bucket } = tiered;
      const random = new SimRandom(seed);
      await operator.ok("topic alter orders -p 3 --yes");
      {
        await using kafka = await operator.connect();
        for (let index = 0; index < 20; index++) {
          const writing = kafka.transaction("shop", async (transaction) => {
            for (const partition of [0, 1, 2])
              await transaction.send("orders", {
                key: `${index % 7}`,
                value: `${index}`,
                partition,
              });
            tiered.roll();
            if (index % 3 === 0) throw new Error("given up");
          });
          await (index % 3 === 0 ? assert.rejects(writing, /given up/) : writing);
        }
      }
      await backup.next(2);
      const records = await operator.records();
      await tiered.deleteTopic();
      bucket.conditions.delayMsMax = 40;
      const disks = new Map<number, string[]>();
      for (let round = 0; round < ROUNDS; round++) {
        const target = `copy-${round}`;
        {
          await using kafka = await operator.connect();
          const choice = { topic: "orders", target, point: "", timeMs: -1, withGroups: false };
          await startRestore(kafka.cluster, choice, await planRestore(kafka.cluster, choice));
        }
        await cluster.pause(random.below(1200));
        const victims = round % 4 === 3 ? tiered.brokerIds : [1 + random.below(3)];
        if (round % 4 === 1) disks.set(victims[0]!, [`log.dirs=/disk-${round}`]);
        for (const id of victims) cluster.losePower(tiered.node(id));
        await Promise.all(victims.map((id) => tiered.start(id, disks.get(id))));
        await tiered.until("the restore has finished", () => !operator.isRestoring(target));
        await operator.ok("cluster health --wait 2m");
        assert.deepEqual(await operator.records(target), records, `round ${round} must be exact`);
        await tiered.deleteTopic(target);
      }
    }));
}
