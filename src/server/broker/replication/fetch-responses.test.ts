import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../common/protocol/messages/list-offsets.ts";
import { batchOf, TOPIC_ID } from "../../storage/storage.fixture.ts";
import type { PartitionAnswer } from "../fetch/read.ts";
import type { Partition } from "../partition/partition.ts";
import { contentOf, following, ReplicaHost } from "../partition/replica-host.fixture.ts";
import { LeaderFetcher, type FetcherOptions } from "./leader-fetcher.ts";
import { fetcherOptions, ScriptedLeader } from "./scripted-leader.fixture.ts";

/** The follower ignores this answer, but a response with it is not plain. */
const IGNORED: PartitionAnswer = { partitionIndex: 9, errorCode: ErrorCode.UNKNOWN_TOPIC_ID };

/** Happens while a fetch waits. It returns the leader's answer, which by default has one record. */
type Event = (
  partition: Partition,
  fetcher: LeaderFetcher,
  options: FetcherOptions,
) => PartitionAnswer | void;

function nextRecord({ log, leaderEpoch }: Partition, valueBytes = 10): PartitionAnswer {
  const baseOffset = log.logEndOffset;
  const batch = batchOf(1, { baseOffset, partitionLeaderEpoch: leaderEpoch, valueBytes });
  return { records: [batch], highWatermark: baseOffset };
}

const events: Record<string, Event> = {
  record: () => undefined,
  noSession: () => undefined,
  largeRecord: (partition) => nextRecord(partition, 20_000),
  commit: ({ log }) => ({ highWatermark: log.logEndOffset }),
  deleteRecords: ({ log }) => ({ logStartOffset: log.highWatermark }),
  repeatedRecord: () => ({ records: [batchOf(1)] }),
  notLeader: () => ({ errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER }),
  outOfRange: () => ({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }),
  diverge: ({ log }) => ({ divergingEpoch: { epoch: 5, endOffset: log.highWatermark } }),
  flushEach: ({ log }) => void (log.config = { ...log.config, flushMessages: 1 }),
  fullDisk: ({ log }) => void (log.directory.isFull = true),
  remove: (partition, fetcher) => fetcher.remove(partition),
  nextEpoch(partition, fetcher) {
    partition.update({ ...partition.state, leaderEpoch: partition.leaderEpoch + 1 });
    fetcher.add(partition);
  },
  uncheckedBasis(partition, fetcher) {
    partition.log.config = { ...partition.log.config, compact: true };
    partition.update({ ...partition.state, isr: [2], leaderEpoch: partition.leaderEpoch + 1 });
    fetcher.add(partition);
  },
  throttle(partition, _fetcher, { quota }) {
    partition.update({ ...partition.state, isr: [2] });
    partition.log.config = { ...partition.log.config, followerThrottledReplicas: ["*"] };
    quota.record(Infinity);
  },
};

/** Each fetch of a follower with the state of its logs at that time, and at last its records and log lines. */
async function traceOf(
  history: readonly [string, number][],
  added: readonly PartitionAnswer[],
): Promise<unknown[]> {
  const host = new ReplicaHost();
  const leader = await ScriptedLeader.start(host, 2);
  leader.server.serve(listOffsetsRequest, listOffsetsResponse, () => ({}));
  const options = fetcherOptions(host);
  const fetcher = new LeaderFetcher(2, options);
  const partitions = [0, 1].map((partition) => host.replica(following, { partition }));
  for (const partition of partitions) fetcher.add(partition);
  const trace: unknown[] = [];
  for (const [name, partitionIndex] of history) {
    const fetch = await leader.poll(200);
    if (fetch === undefined) break;
    trace.push(
      fetch.atMs,
      fetch.request,
      partitions.map(({ log }) => [log.highWatermark, log.recoveryPoint]),
    );
    const partition = partitions[partitionIndex]!;
    const answer = events[name]!(partition, fetcher, options) ?? nextRecord(partition);
    const responses = [
      { topicId: TOPIC_ID, partitions: [{ ...answer, partitionIndex }, ...added] },
    ];
    await fetch.respond({ sessionId: name === "noSession" ? 0 : 9, responses });
  }
  return [trace, partitions.map(({ log }) => contentOf(log)), host.lines];
}

test("a follower sends the same fetches and has the same logs whether or not it appends in the socket's callback", async () => {
  const step = fc.tuple(fc.constantFrom(...Object.keys(events)), fc.nat(1));
  const property = fc.property(fc.array(step, { minLength: 4 }), async (history) => {
    assert.deepEqual(await traceOf(history, []), await traceOf(history, [IGNORED]));
  });
  await fc.assert(property, { numRuns: 40 });
});
