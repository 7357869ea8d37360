import { NO_LEADER } from "../../metadata/partition-image.ts";
import { ErrorCode } from "../../protocol/error-code.ts";
import type { ReportedLog } from "../../protocol/recovery-report.ts";
import type { Partition } from "../partition/partition.ts";

/** Where the logs of partitions without a leader begin and end, as `askLogExtents` finds it too. */
export function describeLeaderlessLogs(replicas: Iterable<Partition>): ReportedLog[] {
  const logs: ReportedLog[] = [];
  for (const replica of replicas) {
    const { topicId, partition, leaderEpoch, state, log } = replica;
    if (state.leader !== NO_LEADER || replica.checkReplica(leaderEpoch) !== ErrorCode.NONE)
      continue;
    const { logStartOffset: startOffset, logEndOffset: endOffset, highWatermark } = log;
    const lastEpoch =
      endOffset === 0 ? -1 : (log.epochOf(Math.max(startOffset, endOffset - 1)) ?? -1);
    const epochs = startOffset < endOffset ? log.leaderEpochs.between(startOffset, endOffset) : [];
    logs.push({
      topicId,
      partition,
      leaderEpoch,
      startOffset,
      endOffset,
      highWatermark,
      lastEpoch,
      epochs,
    });
  }
  return logs;
}
