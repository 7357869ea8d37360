import { countText } from "../../../../common/core/quantity-text.ts";
import { commandFor } from "../../../../common/core/shell-word.ts";
import { nameOfPartition } from "../../../../common/core/topic-partition.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import type { PartitionFacts } from "../../calls/lag.ts";
import { kafkaError } from "../../errors/errors.ts";

/** A broker skips the deleted jobs of a share group without a word. This finds the jobs that were unfinished `then`, and are deleted `now`. */
export function lostJobs(
  group: string,
  then: readonly PartitionFacts[],
  now: readonly PartitionFacts[],
): Error | undefined {
  const starts = new Map(now.map((one) => [nameOfPartition(one), one.log?.startOffset ?? 0]));
  for (const { topic, partition, committed, shareLag = 0, log } of then) {
    const name = nameOfPartition({ topic, partition });
    const start = starts.get(name) ?? 0;
    if (log === undefined || committed === undefined || committed >= start) continue;
    if (shareLag <= Math.max(0, log.endOffset - start)) continue;
    const count = countText(Math.min(shareLag, start - committed), "job");
    const reset = commandFor("group reset", group, ["--shift 0"]);
    return kafkaError(
      `partition ${name}: retention or a deletion has removed up to ${count} before they were done, at offsets ${committed} to ${start - 1}`,
      {
        code: "OFFSET_OUT_OF_RANGE",
        errorCode: ErrorCode.OFFSET_OUT_OF_RANGE,
        context: { topic, partition, offset: committed },
        remedy: `To accept this loss, stop the group's members, and start them after: ${reset}`,
      },
    );
  }
  return undefined;
}
