import assert from "node:assert/strict";
import { test } from "node:test";
import { DIRECTORY_MIGRATING } from "../../core/uuid.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import { describeRecord, stateWith, type Cluster } from "../cluster-state.fixture.ts";
import { directoryOf } from "../machine.fixture.ts";
import { electionRulesOf } from "../rules/election-rules.ts";
import type { LogExtent } from "../rules/unclean-recovery.ts";
import { recoverPartition, recoverPartitions } from "./recover-partitions.ts";

const log = (lastEpoch: number, endOffset: number, startOffset = 0): LogExtent => ({
  lastEpoch,
  endOffset,
  startOffset,
});
const EMPTY = log(-1, 0);
const SHORT = log(4, 10);
const LONG = log(4, 11);
const SOON = 15_000;
const LATE = 300_000;
const fenced = { fenced: true };
/** Broker 3 led last, and no replica is eligible. */
const lost = { leader: -1, leaderEpoch: 6, isr: [], lastKnownElr: [3] };
const eligible = { eligibleLeaderReplicas: [3] };

interface Case extends Cluster {
  readonly partition?: Partial<PartitionImage>;
  readonly waitedMs?: number;
  readonly isForced?: boolean;
}
/** The logs are the answers of brokers 1, 2 and 3. */
type Row = readonly [string, Case, readonly (LogExtent | undefined)[], leader: number | undefined];

function table(subject: string, common: Case, rows: readonly Row[]): void {
  for (const [behaviour, own, answers, leader] of rows) {
    test(`${subject}: ${behaviour}`, () => {
      const { waitedMs = 0, isForced = false, ...cluster } = { ...common, ...own };
      const state = stateWith({
        ...cluster,
        orders: [{ ...lost, ...common.partition, ...own.partition }],
      });
      const logs = new Map(
        answers.flatMap((one, i) => (one === undefined ? [] : [[i + 1, one] as const])),
      );
      const options = {
        rules: electionRulesOf(state, "orders"),
        findingsOf: () => ({ logs, waitedMs }),
        isForced,
      };
      const record = recoverPartition(state, state.image.topic("orders")!, 0, options);
      assert.equal(record?.value.leader, leader);
    });
  }
}

// prettier-ignore
table("all replicas have answered", {}, [
  ["the longest log wins", {}, [SHORT, LONG, SHORT], 2],
  ["a later epoch wins against a longer log", {}, [LONG, log(3, 99), log(5, 9)], 3],
  ["of equal logs the preferred one wins", { partition: { replicas: [2, 3, 1] } }, [LONG, LONG, LONG], 2],
  ["an empty log loses against one record", {}, [EMPTY, log(0, 1), EMPTY], 2],
  ["a partition without records gets a leader", {}, [EMPTY, EMPTY, EMPTY], 1],
  ["a log that retention has emptied wins against one that ends before", {}, [SHORT, log(-1, 11, 11), EMPTY], 2],
  ["a log that retention has emptied loses against one that ends with it", {}, [log(-1, 11, 11), LONG, EMPTY], 2],
  ["the last one in sync loses with a new disk", { features: {}, brokers: { 3: { logDirs: [directoryOf(7)] } }, partition: { isr: [3] } }, [SHORT, LONG, EMPTY], 2],
  ["an eligible replica needs no comparison", { partition: eligible }, [LONG, LONG, SHORT], 3],
  ["a silent eligible replica is waited for until it is fenced", { partition: eligible, silent: [3], isForced: true }, [LONG, LONG], undefined],
  ["a silent replica in sync is waited for until it is fenced", { partition: { isr: [2, 3] }, brokers: { 2: fenced }, silent: [3], isForced: true }, [LONG], undefined],
]);

// prettier-ignore
table("broker 1 is away", { brokers: { 1: fenced }, waitedMs: SOON }, [
  ["it is waited for at first", { waitedMs: SOON - 1 }, [undefined, LONG, SHORT], undefined],
  ["then the best of the others leads, if the last leader is among them", {}, [undefined, LONG, SHORT], 2],
  ["it is not waited for longer without a registration", { unregistered: [1] }, [undefined, LONG, SHORT], 2],
  ["it is waited for if it led last", { waitedMs: LATE, partition: { lastKnownElr: [1] } }, [undefined, LONG, SHORT], undefined],
  ["it is waited for if the last leader has lost its disk", { waitedMs: LATE, partition: { lastKnownElr: [] } }, [undefined, LONG, EMPTY], undefined],
  ["it is waited for if the last leader is one of several", { partition: { lastKnownElr: [3, 1] } }, [undefined, LONG, SHORT], undefined],
  ["it is waited for if it is eligible", { waitedMs: LATE, partition: { eligibleLeaderReplicas: [1] } }, [undefined, LONG, SHORT], undefined],
  ["it is waited for if it is in sync", { waitedMs: LATE, partition: { isr: [1] } }, [undefined, LONG, SHORT], undefined],
  ["it is waited for longer while it recovers its logs", { before: {}, brokers: { 1: { fenced: true, epoch: 900 } }, waitedMs: LATE - 1 }, [undefined, LONG, SHORT], undefined],
  ["it is waited for longer if it is new to this controller", { before: { unregistered: [1] }, waitedMs: LATE - 1 }, [undefined, LONG, SHORT], undefined],
  ["its start is not waited for for ever", { before: {}, brokers: { 1: { fenced: true, epoch: 900 } }, waitedMs: LATE }, [undefined, LONG, SHORT], 2],
]);

// prettier-ignore
table("an active broker does not answer", { waitedMs: LATE }, [
  ["it is waited for five minutes", { waitedMs: LATE - 1 }, [undefined, LONG, SHORT], undefined],
  ["then the best of the others leads, if the last leader is among them", {}, [undefined, LONG, SHORT], 2],
  ["the last leader does not lead without an answer", {}, [], undefined],
  ["the others do not lead without the answer of the last leader", {}, [LONG, LONG], undefined],
  ["the answer of the last leader does not count without its directory", { brokers: { 3: { logDirs: [directoryOf(7)] } } }, [undefined, SHORT, EMPTY], undefined],
]);

const unproven = { isr: [3], lastKnownElr: [], leaderRecovering: true };
const withoutDirectories = { directories: Array(3).fill(DIRECTORY_MIGRATING) };

// prettier-ignore
table("without eligible leader replicas the last one in sync has crashed", { features: {}, partition: unproven }, [
  ["a replica with more records wins", {}, [SHORT, LONG, SHORT], 2],
  ["it does not lead before the others have answered", {}, [undefined, undefined, SHORT], undefined],
  ["it leads at once after a clean stop", { partition: { leaderRecovering: false } }, [], 3],
  ["it leads when absent replicas have been waited for", { brokers: { 1: fenced, 2: fenced }, waitedMs: SOON }, [undefined, undefined, SHORT], 3],
  ["it leads then without records, if it has its directory", { brokers: { 1: fenced, 2: fenced }, waitedMs: SOON }, [undefined, undefined, EMPTY], 3],
  ["it does not lead then on a new disk", { brokers: { 1: fenced, 2: fenced, 3: { logDirs: [directoryOf(7)] } }, waitedMs: LATE }, [undefined, undefined, EMPTY], undefined],
  ["it does not lead then without records, if its directory is unknown", { brokers: { 1: fenced, 2: fenced }, partition: withoutDirectories, waitedMs: LATE }, [undefined, undefined, EMPTY], undefined],
  ["it wins a forced election without answers", { isForced: true }, [], 3],
]);

const minIsr = (count: number) => ({ "min.insync.replicas": String(count) });
const was = (partition: Partial<PartitionImage>) => ({ before: { orders: [partition] } });
const twoBack = [SHORT, LONG];

// prettier-ignore
table("all nodes have crashed, and broker 3 is still away", { ...was({}), silent: [1, 2, 3], configs: minIsr(2), brokers: { 1: { epoch: 901 }, 2: { epoch: 902 }, 3: fenced }, partition: eligible, waitedMs: SOON }, [
  ["it is waited for at first", { waitedMs: SOON - 1 }, twoBack, undefined],
  ["then the better of the two leads", {}, twoBack, 2],
  ["one replica is no majority", { configs: minIsr(1), brokers: { 1: { epoch: 901 }, 2: fenced, 3: fenced } }, [LONG], undefined],
  ["two of four replicas are no majority", { ...was({ replicas: [1, 2, 3, 4] }) }, twoBack, undefined],
  ["two replicas are too few for a min.insync.replicas of three", { configs: minIsr(3) }, twoBack, undefined],
  ["a replica that was out of sync does not count", was({ isr: [1, 3] }), twoBack, undefined],
  ["a replica that was eligible counts", was({ isr: [1], eligibleLeaderReplicas: [2, 3] }), twoBack, 2],
  ["a replica on a new disk does not count", { brokers: { 1: { epoch: 901, logDirs: [directoryOf(7)] }, 2: { epoch: 902 }, 3: fenced } }, [EMPTY, LONG], undefined],
  ["it is waited for if the leader has outlived the former controller", { silent: [2, 3] }, twoBack, undefined],
  ["it is waited for if another broker has led since", { partition: { leaderEpoch: 7 } }, twoBack, undefined],
  ["it is waited for if the partition is newer than this controller", { before: {} }, twoBack, undefined],
  ["a partition that had no leader before counts", was({ leader: -1, leaderEpoch: 6 }), twoBack, 2],
  ["a partition that had no leader before, but one since, does not", was({ leader: -1, leaderEpoch: 4 }), twoBack, undefined],
]);

// prettier-ignore
table("an operator forces an election", { isForced: true, brokers: { 3: fenced }, partition: eligible }, [
  ["the best replica that is there leads at once", {}, [SHORT, LONG], 2],
  ["one with records wins against one that does not answer", {}, [undefined, SHORT], 2],
  ["one that does not answer wins against an empty one", {}, [EMPTY, undefined], 2],
  ["an empty one leads if no other is there", { brokers: { 2: fenced, 3: fenced } }, [EMPTY], 1],
  ["without answers the last leader wins", { partition: { lastKnownElr: [2] } }, [], 2],
  ["without answers a replica that is being added comes last", { partition: { addingReplicas: [1] } }, [], 2],
  ["a replica that is being added leads if no other can", { partition: { addingReplicas: [1, 2] } }, [], 1],
  ["nobody leads if no replica can", { brokers: { 1: fenced, 2: fenced, 3: fenced } }, [], undefined],
]);

const allowed = { "unclean.leader.election.enable": "true" };

// prettier-ignore
table("the topic allows unclean elections", { configs: allowed, brokers: { 3: fenced }, partition: eligible }, [
  ["the best replica that is there leads at once", {}, [SHORT, LONG], 2],
  ["an active broker is waited for at first", { waitedMs: SOON - 1 }, [SHORT], undefined],
  ["then it is passed over", { waitedMs: SOON }, [SHORT], 1],
]);

test("each partition without a leader is elected by the rules of its topic, and the others are left alone", () => {
  const waiting = { ...lost, ...eligible };
  const state = stateWith({
    configs: allowed,
    brokers: { 3: fenced },
    orders: [{ lastKnownElr: [2] }, waiting, { ...waiting, replicas: [3] }],
    other: [waiting, { leader: -1, isr: [2] }],
  });
  const logs = new Map([
    [1, SHORT],
    [2, LONG],
  ]);
  assert.deepEqual(recoverPartitions(state, () => ({ logs, waitedMs: 0 })).map(describeRecord), [
    "orders-1 isr=[2] leader=2 recovering=1 elr=[] lastKnownElr=[]",
    "other-1 leader=2",
  ]);
});
