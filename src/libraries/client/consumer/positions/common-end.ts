/**
 * After two unclean elections a leader may lack a whole epoch that was read, and have older records at its offsets. The end
 * that it names for the earlier epoch then lies after the place where the two logs part.
 */
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  completeBatchSizeAt,
  leaderEpochAt,
  magicAt,
} from "../../../../common/records/record-batch.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import { KafkaError } from "../../errors/errors.ts";
import { fetchByNameCall } from "../fetching/fetch-request.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import { askEpochEnds, type EpochEnd } from "./epoch-ends.ts";
import { lookupError } from "./lookup-error.ts";

/** A batch in tiered storage may have to be downloaded first. */
const FETCH_WAIT_MS = 500;

export interface AskedLeader {
  readonly cluster: Cluster;
  readonly nodeId: number;
  readonly leaderEpoch: number;
  readonly deadline: Deadline;
}

/** Whether the leader has named the end of an earlier epoch than the requested one. */
export function lacksEpoch(answer: EpochEnd, epoch: number): boolean {
  return answer.epoch >= 0 && answer.endOffset >= 0 && answer.epoch < epoch;
}

/** Goes back through the epochs that were read, until the leader has one. `first` is its answer for the last of them. */
export async function findCommonEnd(
  leader: AskedLeader,
  { topic, partition, topicId, reads, position, fetchEpoch }: AssignedPartition,
  first: EpochEnd,
): Promise<EpochEnd | KafkaError> {
  const { cluster, nodeId, leaderEpoch, deadline } = leader;
  let common = first;
  for (let epoch = fetchEpoch; lacksEpoch(common, epoch);) {
    const start = reads.startOf(topicId, epoch);
    if (start === undefined) break;
    common = { ...common, endOffset: Math.min(common.endOffset, start.offset) };
    epoch = start.epochBefore;
    if (epoch < 0 || epoch >= common.epoch) continue;
    const query = { topic, partition, epoch, leaderEpoch };
    const [answer] = (await askEpochEnds(cluster, nodeId, [query], deadline)) ?? [];
    if (answer instanceof KafkaError) return answer;
    if (answer === undefined || answer.endOffset < 0) break;
    common = { ...answer, endOffset: Math.min(common.endOffset, answer.endOffset) };
  }
  if (first.endOffset < position || common.endOffset >= position) return common;
  // A replica that has copied a compacted log may lack an epoch too, but it has no older records in its place.
  for (const offset of [common.endOffset, position - 1]) {
    const found = await fetchEpochAt(leader, first, offset);
    if (typeof found === "number") return found <= first.epoch ? common : first;
    if (found.errorCode !== ErrorCode.OFFSET_OUT_OF_RANGE) return found;
  }
  return first;
}

/** The leader epoch of the first batch from this offset on. */
async function fetchEpochAt(
  { cluster, nodeId, leaderEpoch, deadline }: AskedLeader,
  { topic, partition }: EpochEnd,
  fetchOffset: number,
): Promise<number | KafkaError> {
  const partitions = [
    { partition, fetchOffset, currentLeaderEpoch: leaderEpoch, partitionMaxBytes: 1 },
  ];
  const connection = await cluster.connectionTo(nodeId, deadline);
  const { responses } = await connection.request(
    fetchByNameCall,
    { maxWaitMs: FETCH_WAIT_MS, minBytes: 1, maxBytes: 1, topics: [{ topic, partitions }] },
    cluster.bounds(deadline),
  );
  const { errorCode = ErrorCode.NONE, records = null } = responses[0]?.partitions[0] ?? {};
  if (records !== null && completeBatchSizeAt(records, 0, records.length) > 0)
    return magicAt(records, 0) < 2 ? -1 : leaderEpochAt(records, 0);
  const code = errorCode === ErrorCode.NONE ? ErrorCode.OFFSET_NOT_AVAILABLE : errorCode;
  return lookupError(code, { api: "Fetch", topic, partition });
}
