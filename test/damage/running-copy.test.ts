import assert from "node:assert/strict";
import { test } from "node:test";
import { batchesIn } from "../../src/common/records/record-batch.ts";
import { checkCopy, planOf, RunningCopy } from "./running-copy.fixture.ts";

const METADATA_LOG = "/data/__cluster_metadata-0/00000000000000000000.log";

function withNode(work: (copy: RunningCopy) => Promise<void>): Promise<void> {
  const copy = new RunningCopy({ seed: 1, order: "by name", splitsFolders: false });
  return copy.cluster.world.clock.wait(copy.cluster.start(1).then(() => work(copy)));
}

test("a file copy of a running node serves its records, in each order of the files", async () => {
  for (const seed of [0, 7, 13, 16, 19, 58]) await checkCopy(planOf(seed));
});

test("a copy that lacks only empty metadata records starts, whatever the times of its files", () =>
  withNode(async (copy) => {
    const { cluster, disk, files } = copy;
    await copy.create("orders");
    await cluster.pause(2000);
    for (const path of disk.files()) copy.copyFile(path);
    await cluster.pause(3000);
    copy.copyFile("/data/moldau-quorum-checkpoint");
    files.set(METADATA_LOG, {
      ...files.get(METADATA_LOG)!,
      modifiedMs: cluster.world.clock.nowMs() + 9000,
    });
    copy.restore();
    await cluster.start(1);
    assert.match(cluster.warnings.join("\n"), /the missing records are empty/);
    await copy.node.close();
    assert.deepEqual(cluster.errors, []);
  }));

test("a killed node whose metadata log has lost a change does not pass for a copy, even if the file keeps its time", () =>
  withNode(async (copy) => {
    const { cluster, disk } = copy;
    await cluster.pause(2000);
    const sizeBytes = disk.status(METADATA_LOG)!.sizeBytes;
    await copy.create("orders");
    await cluster.pause(2000);
    cluster.kill(copy.node);
    const { modifiedMs } = disk.status(METADATA_LOG)!;
    assert.ok([...batchesIn(disk.readFile(METADATA_LOG).subarray(sizeBytes))].length > 0);
    disk.open(METADATA_LOG, "write").truncate(sizeBytes);
    disk.setModified(METADATA_LOG, modifiedMs);
    await assert.rejects(cluster.start(1), {
      code: "STORAGE_FILE_DAMAGED",
      remedy: /copy of a running node/,
    });
  }));

test("a copy whose metadata log is older than a change starts only after the operator has accepted that", () =>
  withNode(async (copy) => {
    const { cluster, disk } = copy;
    for (const topic of ["orders", "lost"]) {
      await copy.create(topic);
      copy.append(topic);
      await copy.replica(topic).log.flush({ complete: true });
    }
    await cluster.pause(11_000);
    for (const path of disk.files()) copy.copyFile(path);
    copy.files.delete("/data/lost-0/00000000000000000000.log");
    await cluster.pause(2000);
    await copy.create("later");
    await cluster.pause(2000);
    copy.copyFile("/data/moldau-quorum-checkpoint");
    const { logEndOffset } = copy.replica("orders").log;
    copy.restore();
    await copy.acceptLostMetadata(await cluster.start(1).catch((refusal: unknown) => refusal));
    await cluster.until("orders is led", () => copy.replica("orders")?.isLeader);
    assert.equal(copy.replica("orders").log.logEndOffset, logEndOffset);
    // The recovery marks each log as committed to its end, which must not pass for an offset that the log has reached.
    const { damage, logEndOffset: unusedFrom } = copy.replica("lost").log;
    assert.ok(damage.isDamaged && unusedFrom < 2 ** 32, `it continues at ${unusedFrom}`);
    await copy.node.close();
  }));

test("after a kill, no damage to a compacted segment passes for a later compaction", () =>
  withNode(async (copy) => {
    const { cluster, disk } = copy;
    const harms: Record<string, (path: string, lastAt: number) => void> = {
      emptied: (path) => disk.open(path, "write").truncate(0),
      shortened: (path, lastAt) => disk.open(path, "write").truncate(lastAt),
      shifted: (path, lastAt) => disk.flipBits(path, lastAt + 7, 64),
      deleted: (path) => disk.remove(path),
      renamed: (path) => disk.rename(path, `${path}.deleted`),
      replaced: (path) => {
        const other = disk.readFile(path.replace("replaced", "other"));
        const file = disk.open(path, "write");
        file.truncate(0);
        file.write(other, 0, other.length, 0);
      },
    };
    for (const topic of ["other", ...Object.keys(harms)]) {
      await copy.create(topic, { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0" });
      for (let i = 1; i <= 9; i++) {
        copy.append(topic);
        await cluster.pause(1);
        if (i === 8) copy.replica(topic).log.roll();
      }
      await copy.replica(topic).log.flush({ complete: true });
    }
    await copy.node.broker.logManager.compactLogs();
    await cluster.pause(11_000);
    cluster.kill(copy.node);
    for (const [topic, harm] of Object.entries(harms)) {
      const path = `/data/${topic}-0/00000000000000000000.log`;
      const bytes = disk.readFile(path);
      harm(path, bytes.length - [...batchesIn(bytes)].at(-1)!.sizeBytes);
    }
    await cluster.start(1);
    for (const topic of Object.keys(harms)) {
      const { log } = copy.replica(topic);
      await log.checks.scrub(log.segments[0]!);
      assert.ok(log.damage.isDamaged, topic);
    }
    await copy.node.close();
  }));
