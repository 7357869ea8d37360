import assert from "node:assert/strict";
import { test } from "node:test";
import { TaskGroup } from "../../tiering/tasks/task-group.ts";
import type { Partition, PartitionState } from "../partition/partition.ts";
import {
  alone,
  following,
  leading,
  ReplicaHost,
  type LogOptions,
} from "../partition/replica-host.fixture.ts";
import { PartitionFills } from "./partition-fills.ts";
import { hasRefillMark, writeRefillMark } from "./refill-mark.ts";
import type { RestoreContext } from "./restore-context.ts";

const unclean = { ...leading, isr: alone.isr, leaderRecovering: true };
const clean = { ...unclean, leaderRecovering: false };
const offline = { ...leading, leader: -1 };
const halfFilled = { isMarked: true, records: [1] };

interface Replica extends LogOptions, Partial<Pick<Partition, "folderState" | "isRestoring">> {
  readonly isMarked?: boolean;
}

const rows: [string, Replica, PartitionState[], isFilling: boolean][] = [
  ["a new partition", { folderState: "new" }, [alone], false],
  ["an empty leader after a crash", {}, [unclean], false],
  ["a new replica that is elected uncleanly", { folderState: "new" }, [following, unclean], true],
  [
    "a new replica that has fetched records",
    { folderState: "new", records: [1] },
    [unclean],
    false,
  ],
  ["a leader whose folder is gone", { folderState: "missing" }, [offline, clean], true],
  ["a leader with followers in sync", { folderState: "missing" }, [leading], false],
  ["an empty replica that was in sync", { folderState: "missing" }, [following, clean], false],
  ["a former leader", { folderState: "missing" }, [unclean, { ...unclean, leader: 2 }], false],
  [
    "the log of transactions",
    { folderState: "missing", topic: "__transaction_state" },
    [unclean],
    false,
  ],
  [
    "the list of segments",
    { folderState: "missing", topic: "__remote_log_metadata" },
    [unclean],
    false,
  ],
  ["a half-filled leader", halfFilled, [offline, { ...unclean, leader: 2 }, clean], true],
  [
    "a half-filled replica that has followed a leader",
    halfFilled,
    [unclean, following, unclean],
    false,
  ],
  ["a recovering leader in a restore", { isRestoring: true, records: [1] }, [unclean], true],
  ["a recovered leader in a restore", { isRestoring: true }, [clean], false],
];

for (const [name, replica, states, isFilling] of rows) {
  test(`${name} is ${isFilling ? "" : "not "}filled from the bucket`, async () => {
    const host = new ReplicaHost();
    const { platform, config, logger } = host;
    const partition = host.replica(offline, replica);
    partition.folderState = replica.folderState ?? "found";
    partition.isRestoring = replica.isRestoring === true;
    if (replica.isMarked === true)
      await host.clock.wait(writeRefillMark(platform.disk, partition.log));
    // The clock stands still from here on, so no task needs the rest of the context.
    const context = { ...platform, points: new Map() } as unknown as RestoreContext;
    const listener = { filled: () => assert.fail(), reportRecovered: () => assert.fail() };
    const fills = new PartitionFills(
      context,
      new TaskGroup({ ...platform, config, logger }, ""),
      listener,
    );
    for (const [index, state] of states.entries()) {
      partition.update({ ...state, leaderEpoch: 10 + index });
      fills.update(partition);
    }
    assert.equal(partition.isFilling, isFilling);
    assert.equal(fills.refills().length, Number(isFilling && !partition.isRestoring));
    assert.equal(
      hasRefillMark(platform.disk, partition.log),
      isFilling && replica.isMarked === true,
    );
    fills.close();
    assert.deepEqual(fills.refills(), []);
  });
}
