import { sleep } from "../../common/platform/waiting.ts";
import type { DamageReport } from "../../common/protocol/damage-report.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import { AuthorizationError, KafkaError } from "../../libraries/client/errors/errors.ts";
import type { BrokerDescription } from "../../libraries/client/calls/brokers.ts";
import { describeDamageAt } from "./damage.ts";

const POLL_MS = 250;
/** How long to wait for the repairs that a pass has set off. */
const REPAIR_WAIT_MS = 30_000;

export interface NodeScrub {
  readonly nodeId: number;
  readonly report?: DamageReport;
  /** Why there is no report. */
  readonly error?: string;
}

/** Asks a node for the state of its scrubber, and starts a pass if wanted. It throws only if the user lacks the permission. */
export async function askScrubber(
  cluster: Cluster,
  { id: nodeId, isFenced }: Pick<BrokerDescription, "id" | "isFenced">,
  { startsScrub }: { readonly startsScrub: boolean },
): Promise<NodeScrub> {
  if (isFenced) return { nodeId, error: "it is down" };
  const deadline = cluster.deadline();
  const question = { isController: cluster.isOfControllers, startsScrub };
  try {
    const report = await deadline.retry(async () =>
      describeDamageAt(
        await cluster.connectionTo(nodeId, deadline),
        question,
        cluster.bounds(deadline),
      ),
    );
    if (report !== undefined) return { nodeId, report };
    return { nodeId, error: "it runs Apache Kafka or an earlier Moldau, or is still starting" };
  } catch (error) {
    if (!(error instanceof KafkaError) || error instanceof AuthorizationError) throw error;
    return { nodeId, error: error.message };
  }
}

/** Starts a pass on a node, and waits for its end and briefly for the repairs. */
export async function scrubNode(
  cluster: Cluster,
  node: BrokerDescription,
  onProgress: (report: DamageReport) => void,
): Promise<NodeScrub> {
  const { clock } = cluster.platform;
  const beganMs = clock.monotonicMs();
  let endedMs: number | undefined;
  for (let startsScrub = true; ; startsScrub = false) {
    const result = await askScrubber(cluster, node, { startsScrub });
    const { report } = result;
    if (report === undefined) return result;
    onProgress(report);
    const { isRunning, completeAgeMs } = report.scrub;
    const nowMs = clock.monotonicMs();
    if (!isRunning) {
      if (completeAgeMs < 0 || completeAgeMs > nowMs - beganMs)
        return { nodeId: node.id, error: "it has restarted and lost the progress of the scrub" };
      endedMs ??= nowMs;
      const isRepairing =
        report.metadataDamage !== "" ||
        report.replicas.some(({ state }) => state !== "unrepairable");
      if (!isRepairing || nowMs - endedMs >= REPAIR_WAIT_MS) return result;
    }
    await sleep(clock, POLL_MS);
  }
}
