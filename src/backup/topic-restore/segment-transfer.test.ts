import assert from "node:assert/strict";
import { test } from "node:test";
import { SegmentCatalogue } from "../../tiering/catalogue/segment-catalogue.ts";
import type { SegmentEvent } from "../../tiering/catalogue/segment-event.ts";
import { ORDERS, segmentOf } from "../../tiering/catalogue/segments.fixture.ts";
import { objectKey } from "../../tiering/objects/object-keys.ts";
import { TaskPool } from "../../tiering/tasks/task-pool.ts";
import { PAYMENTS } from "../points/saved-topics.fixture.ts";
import { SmallBackup } from "../verification/small-backup.fixture.ts";
import { transferSegments, type TransferContext } from "./segment-transfer.ts";

function arrange({ store, clock, segments }: SmallBackup, owner = PAYMENTS) {
  const catalogue = new SegmentCatalogue(owner);
  const eventCounts: number[] = [];
  const charged: number[] = [];
  const policy = { checkWritable: (): Promise<void> => Promise.resolve() };
  const write = (events: SegmentEvent[]): void => {
    eventCounts.push(events.length);
    for (const event of events) catalogue.apply(event);
  };
  const context = {
    store,
    clock,
    policy,
    journal: { write },
    quota: { take: (sizeBytes: number) => charged.push(sizeBytes) },
    transferPool: new TaskPool(() => 1),
  } as unknown as TransferContext;
  const transfer = (sources = segments) =>
    transferSegments(context, sources, catalogue, new AbortController().signal);
  return { catalogue, eventCounts, charged, policy, transfer };
}

test("the topic's own segments are entered in rounds, without a copy", () =>
  SmallBackup.run(async (backup) => {
    const { catalogue, eventCounts, transfer } = arrange(backup, ORDERS);
    await transfer(Array.from({ length: 32 }, (_, offset) => segmentOf(offset, [0])));
    assert.deepEqual([eventCounts, catalogue.finished.length], [[16, 16, 16, 16], 32]);
  }));

test("a failed transfer waits for its other copies, and is continued with the same objects", () =>
  SmallBackup.run(async (backup) => {
    const { catalogue, eventCounts, charged, transfer } = arrange(backup);
    backup.calls.hold("put").fail();
    await assert.rejects(transfer(), /the test failed the call/);
    assert.deepEqual([catalogue.copying.size, backup.keys("payments").length], [2, 3]);
    await transfer();
    await transfer();
    assert.deepEqual(
      [eventCounts, charged.length, backup.keys("payments").length],
      [[2, 0, 2, 0, 0], 4, 6],
    );
    const [copy, source] = [catalogue.finished[0]!, backup.segments[0]!];
    for (const kind of ["log", "indexes"] as const)
      assert.deepEqual(
        await backup.store.get(objectKey(copy, kind)),
        await backup.store.get(objectKey(source, kind)),
      );
    assert.deepEqual(backup.keys(objectKey(copy, "rsm-manifest")), [
      objectKey(copy, "rsm-manifest"),
    ]);
  }));

test("shortened indexes and the bucket of another cluster stop a transfer", () =>
  SmallBackup.run(async (backup) => {
    const { catalogue, policy, transfer } = arrange(backup);
    await backup.change(".indexes", 0, (bytes) => bytes.subarray(0, -1));
    await assert.rejects(transfer(), /\.indexes in .* it is too short/);
    policy.checkWritable = () => Promise.reject(new Error("claimed"));
    await assert.rejects(transfer(), /claimed/);
    assert.deepEqual(catalogue.finished, []);
  }));
