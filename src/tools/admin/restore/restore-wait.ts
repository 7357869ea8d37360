import { MoldauError } from "../../../common/core/errors.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import type { RunningRestore, TopicRestorePlan } from "../../../common/protocol/topic-restore.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { logBounds } from "../../../libraries/client/calls/log-positions.ts";
import { bucketReports, runningRestores } from "../topic-restore.ts";

const CHECK_MS = 250;
/** The wait ends if the brokers report a failure and no progress for this long. */
const STALLED_MS_MAX = 60_000;

/**
 * Waits until clients can use a restored topic, and checks that it has the offsets of its plan.
 * @throws MoldauError TOPIC_RESTORE_STALLED
 */
export async function waitForRestore(
  cluster: Cluster,
  topic: string,
  plan: TopicRestorePlan,
  onProgress: (progress: RunningRestore) => void,
): Promise<void> {
  const { clock } = cluster.platform;
  let last = { restoredBytes: 0, atMs: clock.monotonicMs() };
  for (;;) {
    const progress = await askBrokers(cluster, {
      topic,
      sizeBytes: plan.sizeBytes,
      restoredBytes: last.restoredBytes,
    });
    if (progress === undefined) return checkOffsets(cluster, topic, plan);
    onProgress(progress);
    const { failure, remedy, restoredBytes } = progress;
    if (failure === "" || restoredBytes > last.restoredBytes)
      last = { restoredBytes, atMs: clock.monotonicMs() };
    if (clock.monotonicMs() - last.atMs >= STALLED_MS_MAX) {
      throw new MoldauError(`the restore of ${topic} makes no progress: ${failure}`, {
        code: "TOPIC_RESTORE_STALLED",
        remedy:
          `${remedy} The brokers keep trying. To cancel the restore, delete the topic.`.trim(),
      });
    }
    await sleep(clock, CHECK_MS);
  }
}

/** A broker that does not answer may be restarting, and then continues the restore. */
async function askBrokers(
  cluster: Cluster,
  known: Omit<RunningRestore, "failure" | "remedy">,
): Promise<RunningRestore | undefined> {
  try {
    const reports = (await bucketReports(cluster)).map(({ bucket }) => bucket);
    return runningRestores(reports).find(({ topic }) => topic === known.topic);
  } catch (error) {
    if (!(error instanceof MoldauError) || error.code !== "TIMED_OUT") throw error;
    return { ...known, failure: error.message, remedy: "Check that all brokers are running." };
  }
}

async function checkOffsets(
  cluster: Cluster,
  topic: string,
  plan: TopicRestorePlan,
): Promise<void> {
  const partitions = Array.from({ length: plan.partitions }, (_, partition) => ({
    topic,
    partition,
  }));
  const offsets = (await logBounds(cluster, partitions)).reduce(
    (sum, { first, end }) => sum + end - first,
    0,
  );
  if (offsets >= plan.offsets) return;
  throw new MoldauError(
    `${topic} has only ${offsets} of the ${plan.offsets} offsets in recovery point ${plan.point}`,
    {
      code: "TOPIC_RESTORE_STALLED",
      remedy: `It was changed during its restore. Restore it again with --point ${plan.point} and another name.`,
    },
  );
}
