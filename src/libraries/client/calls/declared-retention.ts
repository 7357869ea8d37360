import { commandFor, shellWord } from "../../../common/core/shell-word.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import type { AnyTopic } from "../topics/topic.ts";
import { TopicMismatch } from "./ensure.ts";
import { settingsOf } from "./topic-retention.ts";

const POLICY = "cleanup.policy";
const LIMITS = ["retention.ms", "retention.bytes"];

/**
 * Refuses a topic that expires records although it is declared as compacted or endless, as after another client has created it
 * on first use. Another finite retention is the operator's choice. A topic whose settings the user may not read passes.
 *
 * @throws TopicMismatch, or a retriable error if the topic does not exist or the cluster does not answer
 */
export async function checkRetention(
  cluster: Cluster,
  { name, config }: AnyTopic,
  options: CallOptions,
): Promise<void> {
  const isCompacted = config[POLICY]?.includes("delete") === false;
  if (!isCompacted && !isEndless(config["retention.ms"])) return;
  const found = await settingsOf(cluster, name, options);
  const limits = LIMITS.filter(
    (limit) => !isEndless(found.get(limit)) && (isCompacted || isEndless(config[limit])),
  );
  if (found.get(POLICY)?.includes("delete") !== true || limits.length === 0) return;
  const differences = (isCompacted ? [POLICY] : limits).map((what) => ({
    what,
    wanted: config[what]!,
    found: found.get(what) ?? null,
  }));
  const flags = differences.map(({ what, wanted }) => `-c ${shellWord(`${what}=${wanted}`)}`);
  const command = commandFor("topic alter", name, flags);
  throw new TopicMismatch(name, differences, `The topic would expire its records. Run: ${command}`);
}

function isEndless(limit: string | null | undefined): boolean {
  return Number(limit) < 0 || Number(limit) >= Number.MAX_SAFE_INTEGER;
}
