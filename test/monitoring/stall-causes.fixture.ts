/** Every cause of stalled work, provoked in a cluster. `blocked-clients.ci.test.ts` has the same for the rules that refuse clients. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { acceptLoss } from "../../src/tools/admin/damage.ts";
import { Nodes } from "../../src/tools/console/nodes/nodes.ts";
import type { HoldCause } from "../../src/common/logging/background-work.ts";
import { stampChecksum } from "../../src/common/records/record-batch.ts";
import { BOTH } from "./monitored-cluster.fixture.ts";
import { StallScene, WITH_BUCKET, type SceneOptions, type Step } from "./stall-scene.fixture.ts";

interface Row extends SceneOptions {
  readonly name: string;
  readonly isLong?: true;
  readonly work: string;
  readonly provoke: Step;
  /** The time until the report; default 6. */
  readonly minutes?: number;
  /** All warnings of health, also those of other work that has to wait. */
  readonly warnings: readonly RegExp[];
  readonly remove: Step;
  /** The time until the work has succeeded again; default 1. */
  readonly resumeMinutes?: number;
}

const ORDERS = { topic: "orders", partition: 0 };
const FIRST_SEGMENT = "/data/orders-0/00000000000000000000.log";
const COMPACT = "log.cleanup.policy=compact";
const TWO_DIRECTORIES = ["log.dirs=/data/a,/data/b"];
const TWO_BROKERS = { roles: ["broker", BOTH], isLong: true } as const;
const TIERED = { set: [...WITH_BUCKET, "rsm.config.backup.enable=false"], isLong: true } as const;
const HOUR_MS = 3_600_000;
/** The last byte of the number of records in the header of a batch. */
const RECORD_COUNT_AT = 60;

const repairDisk: Step = ({ disk }) => disk.faults.clear();
const repairBucket: Step = ({ cluster }) => cluster.world.objectStore.heal();

function denyInBucket({ cluster }: StallScene, operation: "put" | "delete"): void {
  cluster.world.objectStore.plan({ kind: "denied", operation, times: Infinity });
}

async function moveToOtherDirectory({ disk, kafka }: StallScene): Promise<void> {
  const path = disk.status("/data/a/orders-0") === undefined ? "/data/a" : "/data/b";
  await kafka.admin.alterReplicaLogDirs([{ ...ORDERS, brokerId: 1, path }]);
}

async function moveToBroker1({ kafka }: StallScene): Promise<void> {
  await kafka.admin.alterPartitionReassignments([{ ...ORDERS, replicas: [1] }]);
}

async function throttleDirectories({ kafka }: StallScene, rate: number | null): Promise<void> {
  await kafka.admin.alterConfigs(
    { type: "broker", name: "1" },
    { "replica.alter.log.dirs.io.max.bytes.per.second": rate },
  );
}

/** Changes a flushed segment while the node is down, and then turns compaction on. */
async function compactAfter(scene: StallScene, change: () => void): Promise<void> {
  await scene.writeSegments(4);
  await scene.passMinutes(2);
  scene.cluster.kill(1);
  change();
  await scene.cluster.start(1);
  await scene.alter({ "cleanup.policy": "compact" });
  await scene.passMinutes(0.5);
  assert.equal(await scene.metric("kafka_log_logcleanermanager_uncleanable_partitions_count"), 1);
  assert.equal(await scene.metric("kafka_log_logcleanermanager_uncleanable_bytes"), 3 * 600_073);
}

export const ROWS: Readonly<Record<HoldCause, readonly [Row, ...Row[]]>> = {
  backlog: [
    {
      name: "a slow cleaner",
      work: "compaction",
      isLong: true,
      set: [COMPACT, "log.cleaner.io.max.bytes.per.second=200"],
      provoke: (scene) => scene.writeSegments(3),
      minutes: 62,
      warnings: [/orders-0, because the cleaner does not keep up/],
      remove: (scene) => scene.alterBrokers({ "log.cleaner.io.max.bytes.per.second": 1e9 }),
      resumeMinutes: 45,
    },
  ],
  backup: [
    {
      name: "a failing backup",
      work: "compaction",
      isLong: true,
      set: [...WITH_BUCKET, COMPACT, "rsm.config.backup.interval.ms=120000"],
      async provoke(scene) {
        await scene.writeSegments(2);
        await scene.assertResumes("compaction", 7.5);
        denyInBucket(scene, "put");
        await scene.writeSegments(4);
      },
      minutes: 7.5,
      warnings: [/orders-0, because the backup may still lack/],
      remove: repairBucket,
      resumeMinutes: 7.5,
    },
  ],
  "broker-down": [
    {
      name: "a broker that is down",
      work: "moves",
      ...TWO_BROKERS,
      async provoke(scene) {
        await scene.writeSegments(1);
        scene.cluster.kill(1);
        await moveToBroker1(scene);
      },
      warnings: [/orders-0 to broker 1, because broker 1 is down/],
      remove: ({ cluster }) => cluster.start(1),
    },
  ],
  bucket: [
    {
      name: "a bucket that refuses objects",
      work: "uploads",
      ...TIERED,
      async provoke(scene) {
        await scene.alter({ "local.retention.bytes": 0 });
        await scene.writeSegments(2);
        await scene.assertResumes("uploads", 7);
        denyInBucket(scene, "put");
        await scene.writeSegments(2);
      },
      minutes: 7,
      warnings: [/^Retention.*\(bucket\).*orders-0/, /^Uploads.*orders-0/],
      remove: repairBucket,
      resumeMinutes: 3,
    },
    {
      name: "a bucket that refuses deletions",
      work: "retention",
      ...TIERED,
      async provoke(scene) {
        await scene.writeSegments(3);
        await scene.passMinutes(2);
        denyInBucket(scene, "delete");
        await scene.alter({ "retention.bytes": 1 });
      },
      minutes: 8,
      warnings: [/the bucket, because deletions fail/],
      remove: repairBucket,
      resumeMinutes: 6,
    },
  ],
  damage: [
    {
      name: "a flipped bit",
      work: "compaction",
      provoke: (scene) => compactAfter(scene, () => scene.disk.flipBits(FIRST_SEGMENT, 500, 1)),
      minutes: 0.5,
      warnings: [/^Compaction is stalled on node 1 \(damage\).*orders-0.*accept-loss/],
      remove: ({ kafka }) =>
        acceptLoss(kafka.cluster, 1, {
          ...ORDERS,
          isDryRun: false,
          withoutBucket: false,
          confirmed: [{ fromOffset: 0, toOffset: 1 }],
        }),
    },
  ],
  disabled: [
    {
      name: "a disabled cleaner",
      work: "compaction",
      set: [COMPACT, "log.cleaner.enable=false"],
      provoke: (scene) => scene.writeSegments(3),
      warnings: [/the cleaner is turned off/],
      remove: (scene) => scene.restart("log.cleaner.enable=true"),
    },
  ],
  error: [
    {
      name: "a file that cannot be created",
      work: "snapshots",
      set: ["metadata.log.max.snapshot.interval.ms=1000"],
      async provoke(scene) {
        await scene.passMinutes(1);
        scene.disk.faults.plan({ operation: "open", path: ".checkpoint.part", times: Infinity });
        await scene.alter({ "retention.ms": 1 });
      },
      warnings: [/^Metadata snapshots are stalled.*checkpoint/],
      async remove(scene) {
        repairDisk(scene);
        await scene.alter({ "retention.ms": 2 });
      },
    },
    {
      name: "a lack of space",
      work: "compaction",
      isLong: true,
      set: [COMPACT],
      async provoke(scene) {
        scene.disk.faults.plan({
          operation: "write",
          path: ".log.cleaned",
          kind: "full",
          times: Infinity,
        });
        await scene.writeSegments(3);
      },
      minutes: 7,
      warnings: [/orders-0.*\.cleaned/],
      remove: repairDisk,
    },
    {
      name: "a lack of file descriptors",
      work: "coordinators",
      async provoke(scene) {
        await scene.kafka.admin.alterGroupOffsets("billing", [{ ...ORDERS, offset: 0 }]);
        await scene.restart();
        scene.disk.faults.plan({
          operation: "read",
          path: "__consumer_offsets",
          kind: "open-files",
          times: Infinity,
        });
      },
      minutes: 2,
      warnings: [/^Coordinators.*__consumer_offsets-0/],
      remove: repairDisk,
    },
  ],
  "failed-move": [
    {
      name: "a full target directory",
      work: "moves",
      set: TWO_DIRECTORIES,
      async provoke(scene) {
        await scene.writeSegments(1);
        scene.disk.faults.plan({ operation: "write", path: "-future/0", kind: "full" });
        await moveToOtherDirectory(scene);
      },
      minutes: 1,
      warnings: [/^Moves.*orders-0/],
      remove: moveToOtherDirectory,
    },
  ],
  "future-timestamp": [
    {
      name: "a timestamp in the future",
      work: "retention",
      isLong: true,
      async provoke(scene) {
        await scene.alter({
          "cleanup.policy": "compact,delete",
          "retention.ms": 120_000,
          "min.compaction.lag.ms": 1000,
          "message.timestamp.after.max.ms": 100 * HOUR_MS,
        });
        await scene.writeSegments(2, scene.cluster.world.clock.nowMs() + 99 * HOUR_MS);
      },
      minutes: 64,
      warnings: [/^Compaction.*\(future-timestamp\)/, /^Retention.*orders-0/],
      remove: (scene) => scene.alter({ "retention.bytes": 1 }),
      resumeMinutes: 6,
    },
  ],
  replication: [
    {
      name: "a broker that keeps restarting and cannot write",
      work: "moves",
      ...TWO_BROKERS,
      async provoke(scene) {
        await scene.writeSegments(1);
        scene.disk.faults.plan({
          operation: "write",
          path: FIRST_SEGMENT,
          kind: "full",
          times: Infinity,
        });
        await moveToBroker1(scene);
        for (let round = 0; round < 2; round++) {
          await scene.passMinutes(2);
          scene.cluster.kill(1);
          await scene.passMinutes(1);
          await scene.cluster.start(1);
        }
      },
      minutes: 1,
      warnings: [/orders-0 to broker 1/],
      remove: repairDisk,
    },
    {
      name: "a missing replica",
      work: "compaction",
      ...TWO_BROKERS,
      set: [COMPACT, "min.insync.replicas=2"],
      async provoke(scene) {
        await scene.kafka.admin.createTopic({ name: "both", assignments: [[2, 1]] });
        scene.cluster.kill(1);
        await scene.passMinutes(0.3);
        await using producer = scene.kafka.producer({
          acks: 1,
          idempotent: false,
          compression: "none",
        });
        for (const key of ["a", "a"])
          await producer.send("both", { key, value: Buffer.alloc(600_000) });
      },
      warnings: [/^Compaction.*both-0, because too few replicas/, /^Clients.*consumers of both-0/],
      remove: ({ cluster }) => cluster.start(1),
    },
  ],
  "slow-disk": [
    {
      name: "a sync that does not end",
      work: "compaction",
      isLong: true,
      roles: ["controller", "broker"],
      // By default, the producer would wait for the sync of the only replica.
      set: [COMPACT, "log.flush.interval.ms=1000"],
      async provoke(scene) {
        const { disk } = scene.cluster.host(2);
        await scene.writeSegments(1);
        disk.delays = { ...disk.delays, syncMs: [400_000, 400_000] };
        await scene.writeSegments(1);
      },
      warnings: [/orders-0, because the records from offset \d on are not flushed/],
      remove({ cluster }) {
        cluster.host(2).disk.delays = cluster.host(1).disk.delays;
      },
      resumeMinutes: 8,
    },
  ],
  throttle: [
    {
      name: "a throttle between directories",
      work: "moves",
      set: TWO_DIRECTORIES,
      async provoke(scene) {
        await scene.writeSegments(5);
        await throttleDirectories(scene, 4000);
        await moveToOtherDirectory(scene);
        await scene.passMinutes(6);
        await scene.assertWarnings();
        await throttleDirectories(scene, 1);
      },
      warnings: [/^Moves.*orders-0 to \/data/],
      remove: (scene) => throttleDirectories(scene, null),
    },
    {
      name: "a throttle below the rate of a producer that pauses",
      work: "moves",
      ...TWO_BROKERS,
      async provoke(scene) {
        await scene.writeSegments(3);
        await scene.kafka.admin.alterConfigs(
          { type: "broker", name: "2" },
          { "leader.replication.throttled.rate": 1000 },
        );
        await scene.alter({ "leader.replication.throttled.replicas": "*" });
        await moveToBroker1(scene);
        for (let round = 0; round < 6; round++) {
          await scene.writeSegments(8);
          await scene.passMinutes(1);
        }
      },
      minutes: 0,
      warnings: [/broker 1 lacks \d+ records and does not catch up/],
      remove: (scene) => scene.alter({ "leader.replication.throttled.replicas": "" }),
    },
  ],
  transaction: [
    {
      name: "an open transaction",
      work: "uploads",
      ...TIERED,
      async provoke(scene) {
        const producer = scene.kafka.transactionalProducer("slow", {
          transactionTimeoutMs: 900_000,
        });
        await (await producer.begin()).send("orders", { value: "1" });
        await scene.writeSegments(3);
      },
      minutes: 7,
      warnings: [/^Uploads.*a transaction is open from offset 0/, /^Clients.*read_committed/],
      remove: ({ kafka }) => kafka.admin.fenceProducers(["slow"]),
      resumeMinutes: 2,
    },
  ],
  unreadable: [
    {
      name: "a malformed batch with a valid checksum",
      work: "compaction",
      provoke: (scene) =>
        compactAfter(scene, () => {
          const batch = Buffer.from(scene.disk.readWritten(FIRST_SEGMENT));
          const header = Buffer.from(batch.subarray(0, RECORD_COUNT_AT + 1));
          batch[RECORD_COUNT_AT] = 2;
          stampChecksum(batch, 0);
          for (const [at, byte] of header.entries())
            scene.disk.flipBits(FIRST_SEGMENT, at, byte ^ batch[at]!);
        }),
      minutes: 0.5,
      warnings: [/orders-0.*to a new topic/],
      async remove(scene) {
        await scene.kafka.admin.deleteTopic("orders");
        await scene.assertWarnings();
        await scene.kafka.admin.createTopic({
          name: "orders",
          configs: { "cleanup.policy": "compact" },
        });
        await scene.writeSegments(3);
      },
    },
  ],
};

/** Checks for each row that health, metrics and console report the cause, and that the work resumes without it. */
export function testRows({ areLong }: { readonly areLong: boolean }): void {
  for (const [cause, rows] of Object.entries(ROWS)) {
    for (const row of rows.filter(({ isLong }) => (isLong === true) === areLong)) {
      test(`${row.name} stalls ${row.work}, and is reported until the cause is removed`, () =>
        StallScene.run(row, async (scene) => {
          await row.provoke(scene);
          await scene.passMinutes(row.minutes ?? 6);
          await scene.assertWarnings(...row.warnings);
          assert.equal(
            await scene.metric("moldau_work_stalled", `work="${row.work}",cause="${cause}"`),
            1,
          );
          const { nodes } = await new Nodes(scene.kafka).info();
          const shown = nodes.flatMap(({ work = [] }) =>
            work.filter(({ name }) => name === row.work),
          );
          assert.deepEqual(
            shown.flatMap(({ causes }) => causes),
            [cause],
          );
          await row.remove(scene);
          await scene.assertResumes(row.work, row.resumeMinutes);
        }));
    }
  }
}
