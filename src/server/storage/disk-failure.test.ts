import assert from "node:assert/strict";
import { test } from "node:test";
import type { LogConfig } from "../config/log-config.ts";
import { DiskError, type Disk, type RenameOptions } from "../../common/platform/disk.ts";
import { sleep } from "../../common/platform/waiting.ts";
import { ErrorCode } from "../../common/protocol/error-code.ts";
import { stampBatch } from "../../common/records/record-batch.ts";
import { idempotent } from "./producers/producer-batches.fixture.ts";
import { SimWorld, type SimHost } from "../../common/platform/simulated/platform.ts";
import { SimTrace } from "../../common/platform/simulated/trace.ts";
import { silentLogger } from "../../common/logging/logger.ts";
import { LogManager } from "./log-manager.ts";
import type { Log } from "./log.ts";
import { SPACE_RESERVE_BYTES, SPACE_RESERVE_FILE } from "./disk-space/space-reserve.ts";
import { OfflineDirectoryError } from "./storage-error.ts";
import { batchOf, logConfig, marker, settings, TOPIC_ID } from "./storage.fixture.ts";

const client = { origin: "client", nowMs: 1_700_000_000_000 } as const;
const place = { topic: "orders", partition: 0 };

class Node {
  readonly events: string[] = [];
  readonly world = new SimWorld({
    seed: 7,
    trace: new SimTrace({ watch: (line) => this.events.push(line) }),
  });
  readonly host: SimHost = this.world.host("a");
  readonly failures: string[] = [];
  manager!: LogManager;
  log!: Log;
  disk!: Disk;

  async open(changes: Partial<LogConfig> = {}, logDirs = ["/data"]): Promise<void> {
    const config = logConfig(changes);
    const { platform } = this.host.start();
    this.disk = platform.disk;
    this.manager = LogManager.open({
      platform,
      logger: silentLogger,
      settings: { ...settings("/data"), logDirs },
      nodeId: 1,
      format: { clusterId: "c" },
      onDirectoryFailure: (directory) => this.failures.push(directory.path),
    });
    await this.world.clock.wait(this.manager.loadLogs(() => config));
    this.log =
      this.manager.logOf(place) ?? this.manager.createLog(place, { topicId: TOPIC_ID, config });
  }

  append(count = 1): number {
    return this.log.appendAsLeader(batchOf(count, { valueBytes: 2000 }), 0, client).errorCode;
  }

  read(): number {
    const { log } = this;
    const limits = { maxBytes: 1, upToOffset: log.logEndOffset, minOneBatch: true };
    return log.read(log.logStartOffset, limits).errorCode;
  }
}

test("a full disk refuses appends, serves reads, and accepts appends when there is space again", async () => {
  const node = new Node();
  await node.open();
  assert.equal(node.append(), ErrorCode.NONE);
  const before = node.log.sizeBytes;
  const { disk } = node.host;
  const { capacityBytes } = disk;
  disk.capacityBytes = disk.usedBytes + 4096;
  assert.equal(node.append(8), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(node.log.logEndOffset, 1);
  assert.equal(disk.status(node.log.segments[0]!.file.path)?.sizeBytes, before);
  assert.equal(node.read(), ErrorCode.NONE);
  assert.deepEqual(node.failures, []);
  disk.capacityBytes = capacityBytes;
  assert.equal(node.append(8), ErrorCode.NONE);
  assert.equal(node.log.logEndOffset, 9);
  await node.world.clock.wait(node.manager.close());
});

test("a disk that is full when a segment is rolled refuses the append only", async () => {
  const node = new Node();
  await node.open({ segmentBytes: 5000 });
  assert.equal(node.append(2), ErrorCode.NONE);
  node.host.disk.faults.plan({ operation: "truncate", path: ".log", kind: "full" });
  assert.equal(node.append(2), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(node.append(2), ErrorCode.NONE);
  assert.equal(node.log.segments.length, 2);
  assert.equal(node.read(), ErrorCode.NONE);
});

test("after a restart the log has everything except the appends that a full disk refused", async () => {
  const node = new Node();
  await node.open({ segmentBytes: 5000 });
  assert.equal(node.append(2), ErrorCode.NONE);
  // Not even the files of the next segment can be made; a smaller batch still fits into this one.
  node.host.disk.faults.plan({ operation: "truncate", path: ".timeindex", kind: "full", times: 2 });
  assert.equal(node.append(2), ErrorCode.KAFKA_STORAGE_ERROR);
  const small = batchOf(1, { valueBytes: 10 });
  assert.equal(node.log.appendAsLeader(small, 0, client).errorCode, ErrorCode.NONE);
  await node.world.clock.wait(node.manager.close());
  await node.open({ segmentBytes: 5000 });
  assert.equal(node.log.logEndOffset, 3);
});

test("retention makes space on a full disk at once, whatever its interval is", async () => {
  const node = new Node();
  await node.open({ segmentBytes: 1_000_000, retentionMs: 60_000 });
  const { clock } = node.world;
  const append = (): number => {
    // More than the space that is kept for the end of a process, which comes first.
    const batch = batchOf(10, { valueBytes: 20_000, timestamp: clock.nowMs() });
    const { errorCode } = node.log.appendAsLeader(batch, 0, { ...client, nowMs: clock.nowMs() });
    node.log.advanceHighWatermark(node.log.logEndOffset);
    return errorCode;
  };
  for (let i = 0; i < 20; i++) assert.equal(append(), ErrorCode.NONE);
  const { disk } = node.host;
  disk.capacityBytes = disk.usedBytes;
  assert.equal(append(), ErrorCode.KAFKA_STORAGE_ERROR);
  await clock.advance(5000);
  assert.equal(append(), ErrorCode.KAFKA_STORAGE_ERROR, "everything is to be kept still");
  await clock.advance(62_000);
  assert.equal(append(), ErrorCode.NONE);
  assert.deepEqual(node.failures, []);
  assert.equal(node.log.logStartOffset, 200);
});

test("on a full disk a node stops cleanly and starts again, however the last one ended", async () => {
  const node = new Node();
  const { disk } = node.host;
  const { clock } = node.world;
  await node.open({ segmentBytes: 50_000 });
  for (let i = 0; i < 50; i++) assert.equal(node.append(), ErrorCode.NONE);
  // By then some space is kept for this.
  await clock.advance(10_000);
  disk.capacityBytes = disk.usedBytes;
  while (node.append() === ErrorCode.NONE) continue;
  let end = node.log.logEndOffset;
  for (const isClean of [true, false, true, false, false]) {
    await clock.wait(node.manager.close({ clean: isClean, brokerEpoch: 3 }));
    const mark = disk.status("/data/.kafka_cleanshutdown");
    assert.equal(mark !== undefined, isClean);
    if (!isClean) disk.killProcess();
    await node.open({ segmentBytes: 50_000 });
    assert.ok(node.log.logEndOffset >= end);
    assert.equal(node.read(), ErrorCode.NONE);
    while (node.append() === ErrorCode.NONE) continue;
    end = node.log.logEndOffset;
    await clock.advance(10_000);
  }
  assert.deepEqual(node.failures, []);
  const holdRest = node.manager.releaseMetadataSpace();
  assert.ok(holdRest !== undefined && disk.space("/data").freeBytes > 0);
  holdRest();
  assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
});

test("a transaction that was aborted while its index could not be written stays aborted", async () => {
  const ends: Record<string, (node: Node) => Promise<void>> = {
    "clean stop": (node) => node.manager.close(),
    crash: (node) => node.manager.close({ clean: false }),
    "roll and clean stop": (node) => {
      node.log.roll(node.log.logEndOffset);
      return node.manager.close();
    },
    "checkpoint and crash": async (node) => {
      await node.log.flush({ complete: true });
      await sleep(node.world.clock, 10_000);
      await node.manager.close({ clean: false });
    },
  };
  const full = { operation: "write", path: ".txnindex", kind: "full" } as const;
  for (const [how, end] of Object.entries(ends)) {
    for (const isRecovered of [false, true]) {
      const node = new Node();
      const { clock } = node.world;
      await node.open();
      const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true };
      node.log.appendAsLeader(batchOf(2, producer), 0, client);
      node.host.disk.faults.plan(full);
      node.log.appendAsLeader(marker("abort", 0), 0, { ...client, origin: "coordinator" });
      if (isRecovered) {
        await clock.wait(node.manager.close({ clean: false }));
        node.host.disk.faults.plan({ ...full, times: 2 });
        await node.open();
      }
      await clock.wait(end(node));
      await node.open();
      assert.equal(
        (await node.world.clock.wait(node.log.abortedTransactions(0, 3)))?.length,
        1,
        `${how}, ${isRecovered}`,
      );
    }
  }
});

test("a reserve whose blocks a power failure has taken is written again", async () => {
  const node = new Node();
  const { disk } = node.host;
  await node.open();
  await node.world.clock.wait(node.manager.close());
  const file = disk.open(`/data/${SPACE_RESERVE_FILE}`, "write");
  file.truncate(0);
  file.truncate(SPACE_RESERVE_BYTES);
  file.close();
  await node.open();
  node.manager.reserveSpace();
  disk.capacityBytes = disk.usedBytes;
  node.manager.releaseMetadataSpace();
  assert.ok(disk.space("/data").freeBytes > 0);
});

test("a log is truncated on a full disk, and the directory stays online", async () => {
  const node = new Node();
  const { disk } = node.host;
  await node.open();
  for (let i = 0; i < 5; i++) assert.equal(node.append(), ErrorCode.NONE);
  await node.world.clock.wait(node.log.flush({ complete: true }));
  await node.world.clock.advance(10_000);
  disk.capacityBytes = disk.usedBytes;
  while (node.append() === ErrorCode.NONE) continue;
  await node.world.clock.wait(node.log.flush().catch(() => undefined));
  node.log.truncateTo(4);
  assert.equal(node.log.logEndOffset, 4);
  assert.deepEqual(node.failures, []);
  assert.match(disk.readWritten("/data/recovery-point-offset-checkpoint").toString(), / 4\n$/);
});

test("a log that could not be created leaves no folder, whichever write has failed", async () => {
  const node = new Node();
  await node.open({}, ["/data", "/other"]);
  const { disk } = node.host;
  const create = (config: LogConfig): Log =>
    node.manager.createLog({ topic: "orders", partition: 1 }, { topicId: TOPIC_ID, config });
  const { capacityBytes, openFiles } = disk;
  disk.capacityBytes = disk.usedBytes;
  for (const preallocate of [false, true]) {
    assert.throws(() => create(logConfig({ preallocate })), /cannot take orders-1/);
    assert.deepEqual(
      disk.files().filter((path) => path.includes("orders-1")),
      [],
    );
    assert.equal(disk.openFiles, openFiles);
  }
  disk.capacityBytes = capacityBytes;
  assert.equal(create(logConfig({})).logEndOffset, 0);
  assert.deepEqual(node.failures, []);
});

for (const name of ["replication-offset-checkpoint", "moldau-inventory"]) {
  test(`${name} is written later if a virus scanner has it open, and its directory stays online`, async (t) => {
    const node = new Node();
    await node.open();
    const { clock } = node.world;
    const content = (): Buffer => node.host.disk.readWritten(`/data/${name}`);
    await clock.wait(node.manager.checkpoint());
    const before = Buffer.from(content());
    node.append();
    node.log.advanceHighWatermark(1);
    await clock.wait(node.log.flush());
    const rename = node.disk.rename.bind(node.disk);
    const scanner = t.mock.method(
      node.disk,
      "rename",
      (from: string, to: string, options?: RenameOptions) => {
        if (!to.endsWith(name)) return rename(from, to);
        throw new DiskError(options?.isRepeated === true ? "busy" : "denied", "rename", from);
      },
    );
    await clock.wait(node.manager.checkpoint());
    assert.deepEqual([node.failures, content(), node.append()], [[], before, ErrorCode.NONE]);
    scanner.mock.restore();
    await clock.wait(node.manager.checkpoint());
    assert.notDeepEqual(content(), before);
  });
}

test("old snapshots, indexes, checkpoints and inventories are not freed on the event loop", async (t) => {
  const node = new Node();
  await node.open({ segmentBytes: 8000, retentionBytes: 1 });
  const { clock } = node.world;
  const [remove, rename] = [t.mock.method(node.disk, "remove"), t.mock.method(node.disk, "rename")];
  for (let end = 1; end <= 5; end++) {
    node.append();
    node.log.advanceHighWatermark(end);
    await clock.wait(node.log.flush({ complete: true }));
    await clock.wait(node.manager.checkpoint());
  }
  await clock.wait(sleep(clock, 400_000));
  const calls = [
    ...remove.mock.calls.map(({ arguments: [path, options] }) => ({ path, options })),
    ...rename.mock.calls
      .map(({ arguments: [, path, options] }) => ({ path, options }))
      .filter(({ path }) => !path.endsWith(".deleted")),
  ];
  for (const suffix of [".snapshot", ".index.deleted", "offset-checkpoint", "inventory"]) {
    const own = calls.filter(({ path }) => path.endsWith(suffix));
    assert.deepEqual(
      new Set(own.map(({ options }) => options?.freesLater)),
      new Set([true]),
      suffix,
    );
  }
});

const second = { topic: "orders", partition: 1 };

for (const kind of ["full", "failed"] as const) {
  for (const operation of ["name", "open", "truncate", "write"] as const) {
    test(`a new log goes to the next directory after "${kind}" in any call of the kind "${operation}"`, async () => {
      for (let skip = 0; ; skip++) {
        const node = new Node();
        await node.open({}, ["/data", "/bad", "/good"]);
        node.host.disk.faults.plan({ operation, kind, skip, path: "/bad/orders-1" });
        node.log = node.manager.createLog(second, { topicId: TOPIC_ID, config: logConfig() });
        if (node.log.directory.path === "/bad") {
          assert.ok(skip > 0, "no call has failed");
          return;
        }
        assert.equal(node.log.folder, "/good/orders-1");
        assert.equal(node.manager.logOf(second), node.log);
        assert.equal(node.append(), ErrorCode.NONE);
        assert.deepEqual(node.failures, kind === "full" ? [] : ["/bad"]);
        assert.ok(!node.host.disk.files().some((path) => path.startsWith("/bad/orders-1")));
      }
    });
  }
}

test("a new log passes all full directories, also for one with more logs", async () => {
  const node = new Node();
  await node.open({}, ["/data", "/full-1", "/full-2"]);
  node.host.disk.faults.plan({ operation: "write", kind: "full", path: "/full", times: Infinity });
  const log = node.manager.createLog(second, { topicId: TOPIC_ID, config: logConfig() });
  assert.equal(log.folder, "/data/orders-1");
});

test("a new log whose directory is named waits for space there", async () => {
  const node = new Node();
  await node.open({}, ["/data", "/full"]);
  const { faults } = node.host.disk;
  const directoryId = node.manager.directories()[1]!.id!;
  const create = (): Log =>
    node.manager.createLog(second, { topicId: TOPIC_ID, config: logConfig(), directoryId });
  faults.plan({ operation: "write", kind: "full", path: "/full", times: Infinity });
  assert.throws(create, { message: /\/full.* cannot take orders-1/, retriable: true });
  faults.clear();
  assert.equal(create().folder, "/full/orders-1");
});

test("appends are refused while no file can be opened, and the directory stays online", async () => {
  const node = new Node();
  await node.open();
  const { disk } = node.host;
  disk.limitOpenFiles(disk.openFiles);
  for (let i = 0; i < 3; i++) assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(node.failures, []);
  disk.limitOpenFiles(disk.openFiles + 2);
  assert.equal(node.append(), ErrorCode.NONE);
  assert.equal(node.log.logEndOffset, 1);
  assert.equal(node.read(), ErrorCode.NONE);
});

test("when no more files can be opened, unused ones are closed", async () => {
  const node = new Node();
  await node.open();
  const config = logConfig();
  const logs = Array.from({ length: 100 }, (_, partition) =>
    node.manager.createLog({ topic: "many", partition }, { topicId: TOPIC_ID, config }),
  );
  node.host.disk.limitOpenFiles(node.host.disk.openFiles + 60);
  for (let round = 0; round < 3; round++) {
    for (const log of logs) {
      assert.equal(log.appendAsLeader(batchOf(1), 0, client).errorCode, ErrorCode.NONE);
      await node.world.clock.wait(log.flush({ complete: true }));
    }
  }
  await node.world.clock.wait(node.manager.close({ brokerEpoch: 3 }));
  assert.deepEqual(node.failures, []);
  assert.ok(node.host.disk.status("/data/.kafka_cleanshutdown") !== undefined);
});

test("a flush that could not open a file may be repeated", async () => {
  const node = new Node();
  await node.open({ flushMessages: 1 });
  assert.equal(node.append(), ErrorCode.NONE);
  const { faults } = node.host.disk;
  for (const path of ["leader-epoch", "partition.metadata"]) {
    faults.plan({ operation: "open", path, kind: "open-files", times: Infinity });
    const refused = node.world.clock.wait(node.log.flush());
    await assert.rejects(refused, { code: "DISK_OPEN_FILES", retriable: true });
    faults.clear();
  }
  await node.world.clock.wait(node.log.flush());
  assert.equal(node.log.recoveryPoint, 1);
  node.host.disk.losePower();
  await node.open();
  assert.equal(node.log.logEndOffset, 1);
});

test("a write error takes the directory offline, and nothing of it is served", async () => {
  const node = new Node();
  await node.open();
  node.append();
  node.host.disk.faults.plan({ operation: "write", path: ".log" });
  assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.deepEqual(node.failures, ["/data"]);
  assert.ok(node.log.isOffline);
  assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(node.read(), ErrorCode.KAFKA_STORAGE_ERROR);
  await node.world.clock.wait(node.manager.close({ brokerEpoch: 3 }));
  assert.equal(node.host.disk.status("/data/.kafka_cleanshutdown"), undefined);
});

test("a failed sync fails all pending flushes, and is never repeated", async () => {
  const node = new Node();
  await node.open({ flushMessages: 1 });
  node.append();
  await node.world.clock.wait(node.log.flush());
  const { recoveryPoint } = node.log;
  node.append();
  const first = node.log.flush();
  node.append();
  const second = node.log.flush();
  node.host.disk.faults.plan({ operation: "sync", path: ".log" });
  await assert.rejects(node.world.clock.wait(first), OfflineDirectoryError);
  await assert.rejects(node.world.clock.wait(second), OfflineDirectoryError);
  await assert.rejects(node.log.flush(), OfflineDirectoryError);
  assert.equal(node.log.recoveryPoint, recoveryPoint);
  assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
});

test("appends that arrive together share one sync, and later ones the next", async () => {
  const node = new Node();
  await node.open({ flushMessages: 1 });
  node.append();
  await node.world.clock.wait(node.log.flush());
  const { path } = node.log.segments[0]!.file;
  const syncs = (): number => node.events.filter((line) => line.includes(`synced ${path}`)).length;
  const before = syncs();
  const waiting: Promise<void>[] = [];
  for (let i = 0; i < 10; i++) {
    node.append();
    waiting.push(node.log.flush());
  }
  await node.world.clock.advance(0);
  for (let i = 0; i < 5; i++) {
    node.append();
    waiting.push(node.log.flush());
  }
  await node.world.clock.wait(Promise.all(waiting));
  assert.equal(syncs() - before, 2);
});

test("the other directories work when one fails", async () => {
  const node = new Node();
  await node.open({}, ["/data", "/more"]);
  node.append();
  const other = node.manager.createLog(
    { topic: "other", partition: 0 },
    { topicId: TOPIC_ID, config: logConfig() },
  );
  assert.notEqual(other.directory, node.log.directory);
  node.host.disk.faults.plan({ operation: "write", path: `${node.log.directory.path}/orders` });
  assert.equal(node.append(), ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(other.appendAsLeader(batchOf(1), 0, client).errorCode, ErrorCode.NONE);
  const third = node.manager.createLog(
    { topic: "third", partition: 0 },
    { topicId: TOPIC_ID, config: logConfig() },
  );
  assert.equal(third.directory, other.directory);
  await node.world.clock.wait(node.manager.close({ brokerEpoch: 3 }));
  assert.ok(node.host.disk.status(`${other.directory.path}/.kafka_cleanshutdown`) !== undefined);
});

test("flush.ms flushes the log in the background", async () => {
  const node = new Node();
  await node.open({ flushMs: 1000 });
  node.append();
  await node.world.clock.advance(900);
  assert.equal(node.log.recoveryPoint, 0);
  await node.world.clock.advance(200);
  assert.equal(node.log.recoveryPoint, 1);
});

test("the bytes that are not flushed are kept within a bound", async () => {
  const node = new Node();
  const config = logConfig();
  node.manager = LogManager.open({
    platform: node.host.start().platform,
    logger: silentLogger,
    settings: settings("/data"),
    nodeId: 1,
    format: { clusterId: "c" },
    bounds: { unflushedBytes: 100_000 },
  });
  await node.world.clock.wait(node.manager.loadLogs(() => config));
  const logs = [0, 1, 2].map((partition) =>
    node.manager.createLog({ topic: "t", partition }, { topicId: TOPIC_ID, config }),
  );
  for (let i = 0; i < 100; i++) {
    for (const log of logs) log.appendAsLeader(batchOf(1, { valueBytes: 2000 }), 0, client);
    await node.world.clock.advance(50);
    const unflushed = logs.reduce((sum, log) => sum + log.unflushedBytes, 0);
    assert.ok(unflushed < 110_000, `${unflushed} bytes are not flushed`);
  }
});

test("consumers that keep up are served without a read of the disk", async () => {
  const node = new Node();
  await node.open();
  const { log } = node;
  node.append();
  assert.equal(node.read(), ErrorCode.NONE);
  node.append();
  let offset = 1;
  const next = (): void => {
    const limits = { maxBytes: 100_000, upToOffset: log.logEndOffset, minOneBatch: true };
    const result = log.read(offset, limits);
    assert.equal(result.errorCode, ErrorCode.NONE);
    assert.ok(result.sizeBytes > 0);
    offset = result.nextOffset;
    result.release?.();
  };
  next();
  node.host.disk.faults.plan({ operation: "read", times: Infinity });
  for (let i = 0; i < 50; i++) {
    node.append(3);
    next();
    assert.equal(offset, log.logEndOffset);
  }
});

for (const isKnown of [true, false]) {
  test(`batches behind one that a full disk refused get its error until it is written (${isKnown ? "known" : "new"} producer)`, async () => {
    const node = new Node();
    await node.open();
    const append = (batch: Buffer): number =>
      node.log.appendAsLeader(Buffer.from(batch), 0, client).errorCode;
    const first = isKnown ? 1 : 0;
    const [stored, large, small] = [
      idempotent(0),
      idempotent(first, { count: 1000 }),
      idempotent(first + 1000),
    ];
    if (isKnown) assert.equal(append(stored), ErrorCode.NONE);
    const { disk } = node.host;
    const { capacityBytes } = disk;
    disk.capacityBytes = disk.usedBytes + 4096;
    assert.equal(append(large), ErrorCode.KAFKA_STORAGE_ERROR);
    assert.equal(append(small), ErrorCode.KAFKA_STORAGE_ERROR);
    if (isKnown) assert.equal(append(stored), ErrorCode.NONE, "a repeated batch");
    disk.capacityBytes = capacityBytes;
    assert.equal(append(small), ErrorCode.KAFKA_STORAGE_ERROR);
    assert.equal(append(idempotent(0, { producerId: 8 })), ErrorCode.NONE);
    assert.deepEqual([append(large), append(small)], [ErrorCode.NONE, ErrorCode.NONE]);
    assert.equal(append(idempotent(5000)), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    await node.world.clock.wait(node.manager.close());
  });
}

test("a directory counts as full until it has enough space, and longer each time that it fills up again", async () => {
  const node = new Node();
  await node.open();
  const { clock } = node.world;
  const { disk } = node.host;
  const { capacityBytes } = disk;
  const { directory } = node.log;
  const wait = (durationMs: number): Promise<void> => clock.wait(sleep(clock, durationMs));
  const fill = async (): Promise<void> => {
    disk.capacityBytes = disk.usedBytes;
    assert.equal(node.append(8), ErrorCode.KAFKA_STORAGE_ERROR);
    await wait(100);
    assert.equal(directory.isFull, true);
  };
  const seconds: number[] = [];
  for (let round = 0; round < 6; round++) {
    await fill();
    disk.capacityBytes = capacityBytes;
    let waited = 0;
    for (; directory.isFull; waited++) await wait(1000);
    seconds.push(waited);
    await wait(1000);
  }
  assert.deepEqual(seconds, [1, 2, 4, 8, 16, 16]);
  await fill();
  disk.capacityBytes += SPACE_RESERVE_BYTES / 2;
  await wait(20_000);
  assert.equal(directory.isFull, true);
  disk.capacityBytes = capacityBytes;
  await clock.wait(node.manager.close());
});

test("a refused batch holds back no others when it has come from another leader", async () => {
  const node = new Node();
  await node.open();
  const { log, host } = node;
  host.disk.faults.plan({ operation: "write", path: ".log", kind: "full" });
  assert.equal(
    log.appendAsLeader(idempotent(0), 0, client).errorCode,
    ErrorCode.KAFKA_STORAGE_ERROR,
  );
  const fetched = batchOf(1, {
    producerId: 7,
    producerEpoch: 0,
    baseSequence: 0,
    partitionLeaderEpoch: 1,
  });
  assert.equal(log.appendAsFollower(fetched, client.nowMs).errorCode, ErrorCode.NONE);
  assert.equal(log.appendAsLeader(idempotent(1), 2, client).errorCode, ErrorCode.NONE);
  await node.world.clock.wait(node.manager.close());
});

test("a write into a preallocated segment that a kill has cut at any byte is not recovered", async () => {
  const torn = batchOf(1, { valueBytes: 4 });
  stampBatch(torn, 0, 1, 0);
  // Zeros at the end of the batch are in the file anyway.
  const writtenMax = torn.findLastIndex((byte) => byte !== 0);
  for (let written = 1; written <= writtenMax; written++) {
    const node = new Node();
    const config = { preallocate: true, segmentBytes: 8192 };
    await node.open(config);
    node.append();
    const { sizeBytes, segments } = node.log;
    segments[0]!.file.write(torn, 0, written, sizeBytes);
    node.host.kill();
    await node.open(config);
    assert.deepEqual(
      [node.log.logEndOffset, node.log.sizeBytes],
      [1, sizeBytes],
      `${written} bytes`,
    );
    assert.equal(node.append(), ErrorCode.NONE);
  }
});

test("a start after a kill does not read all the zeros of a preallocated segment", async () => {
  const node = new Node();
  const config = { preallocate: true, segmentBytes: 2 ** 30 };
  await node.open(config);
  node.append();
  const { path } = node.log.segments[0]!.file;
  node.host.kill();
  const { faults } = node.host.disk;
  faults.plan({ operation: "read", path, skip: 20, times: Infinity });
  await node.open(config);
  assert.equal(faults.take("read", path), undefined, "the start must need fewer than 20 reads");
  assert.equal(node.log.logEndOffset, 1);
});

test("a clean stop trims the preallocated segment that retention has begun in an idle log", async () => {
  const node = new Node();
  const config = { preallocate: true, segmentBytes: 8192 };
  await node.open(config);
  node.append();
  node.log.advanceHighWatermark(1);
  await node.world.clock.wait(node.manager.close({ clean: true }));
  node.host.kill();
  await node.open(config);
  assert.equal(node.log.deleteOldSegments(Number.MAX_SAFE_INTEGER), 1);
  const { path } = node.log.segments[0]!.file;
  await node.world.clock.wait(node.manager.close({ clean: true }));
  assert.equal(node.host.disk.status(path)?.sizeBytes, 0);
});

test("logs that flush at the same time stay within the limit of open files", async () => {
  const node = new Node();
  node.host.disk.limitOpenFiles(200);
  await node.open();
  const config = logConfig();
  const logs = Array.from({ length: 300 }, (_, partition) =>
    node.manager.createLog({ topic: "many", partition }, { topicId: TOPIC_ID, config }),
  );
  for (const complete of [false, true]) {
    for (const log of logs) log.appendAsLeader(batchOf(1), 0, client);
    await node.world.clock.wait(Promise.all(logs.map((log) => log.flush({ complete }))));
  }
  assert.deepEqual(new Set(logs.map((log) => log.recoveryPoint)), new Set([2]));
});
