/** What a scan reports while it reads, and how it ends if it cannot read everything. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Turns } from "../../src/common/platform/turns.ts";
import { listLogBounds, logBounds } from "../../src/libraries/client/calls/log-positions.ts";
import { RecordDecoder } from "../../src/tools/selection/record-decoder.ts";
import { RecordFilter } from "../../src/tools/selection/record-filter.ts";
import {
  matchesOf,
  SelectionScan,
  type ScanOptions,
} from "../../src/tools/selection/selection-scan.ts";
import type { Selection } from "../../src/tools/selection/selection.ts";
import { numbers } from "../client/kit-scene.fixture.ts";
import { ALL, Logs, offset } from "./logs.fixture.ts";

function scanOf(
  { kafka }: Logs,
  selection: Partial<Selection>,
  options: Partial<ScanOptions> = {},
): SelectionScan {
  const decoder = new RecordDecoder();
  return new SelectionScan(kafka.cluster, { ...ALL, ...selection }, { decoder, ...options });
}

/** The matches, each as `partition:offset`. */
async function placesIn(scan: SelectionScan): Promise<string[]> {
  const places: string[] = [];
  for await (const records of scan.batches())
    places.push(...records.map((record) => `${record.partition}:${record.offset}`));
  return places.sort();
}

test("the progress counts the offsets of the ranges, and each of their records is checked, also if it does not match", async () => {
  await using logs = await Logs.write(["1 1 5 1 c5", "1 1 1 5"]);
  const checked: string[] = [];
  const scan = scanOf(
    logs,
    { from: logs.time(5), text: "absent" },
    { onChecked: (record) => checked.push(`${record.partition}:${record.offset}`) },
  );
  assert.deepEqual(await placesIn(scan), []);
  assert.deepEqual([checked.sort(), scan.progress], [["0:2", "0:4", "1:3"], { read: 5, total: 5 }]);
  const reversed = scanOf(logs, { from: offset(3), until: offset(1) });
  assert.deepEqual([await placesIn(reversed), reversed.progress], [[], { read: 0, total: 0 }]);
});

test("a partition that stalls is named, unless the answer must be complete, and other errors end the scan", async () => {
  await using logs = await Logs.write(["1", "1", "1"], { brokers: 3 });
  const { faults } = logs.scene.broker;
  const broker = (await logs.kafka.admin.describeTopic("orders")).partitions[1]!.leader!;
  faults.answer("Fetch", "NOT_LEADER_OR_FOLLOWER", { broker, times: Infinity });
  const scan = scanOf(logs, {});
  assert.deepEqual(
    [await placesIn(scan), scan.progress, scan.notes()],
    [
      ["0:0", "2:0"],
      { read: 2, total: 3 },
      ["The answer lacks records of partitions that are unavailable: orders-1."],
    ],
  );
  await assert.rejects(placesIn(scanOf(logs, {}, { mustBeComplete: true })), { code: "TIMED_OUT" });
  faults.heal();
  faults.answer("Fetch", "TOPIC_AUTHORIZATION_FAILED", { broker, times: Infinity });
  await assert.rejects(placesIn(scanOf(logs, {})), { code: "TOPIC_AUTHORIZATION_FAILED" });
});

test("the reason of a stop becomes a note, but a stop hides no other error", async () => {
  await using logs = await Logs.write(["1"]);
  const [reason, failure] = [new Error("stopped"), new Error("failed")];
  const throwing = (error: Error): SelectionScan => {
    const stop = new AbortController();
    const onChecked = (): never => {
      stop.abort(reason);
      throw error;
    };
    return scanOf(logs, {}, { signal: stop.signal, onChecked });
  };
  const stopped = throwing(reason);
  await placesIn(stopped);
  assert.deepEqual(stopped.notes(), ["The search was stopped before its end."]);
  await assert.rejects(placesIn(throwing(failure)), failure);
});

test("a search lets other work run whenever its turn is over, and only then", async (t) => {
  await using logs = await Logs.write(["1"]);
  const record = await logs.recordAt(0);
  const records = numbers(7).map(() => record);
  const turns = new Turns(logs.kafka.cluster.platform.clock);
  // Virtual time does not pass during a search.
  let checked = 0;
  t.mock.method(turns, "isOverAfter", () => ++checked % 3 === 0);
  const pauses = t.mock.method(turns, "next").mock;
  const found = await matchesOf(records, new RecordFilter({}, new RecordDecoder()), turns);
  assert.deepEqual([found.length, pauses.callCount()], [7, 2]);
});

test("the bounds of a log are unknown, and not zero, if one of its two lookups fails or both do", async () => {
  await using logs = await Logs.write(["1 | 2"]);
  const { faults } = logs.scene.broker;
  const partitions = [{ topic: "orders", partition: 0 }];
  const code = "UNKNOWN_SERVER_ERROR";
  for (const times of [1, 2]) {
    faults.answer("ListOffsets", code, { times });
    const [found] = await listLogBounds(logs.kafka.cluster, partitions);
    assert.deepEqual([found?.value, found?.error?.code], [undefined, code]);
    faults.answer("ListOffsets", code, { times });
    await assert.rejects(logBounds(logs.kafka.cluster, partitions), { code });
  }
});
