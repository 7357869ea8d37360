import type { TopicDescription } from "../../../client/admin/describe-topics.ts";
import { listDeletedTopics } from "../../../client/admin/topic-restore.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { MoldauError } from "../../../core/errors.ts";
import type { DeletedTopic } from "../../../protocol/topic-restore.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";

/** The topics are deleted already, so a slow bucket must not hold up the command. */
const WAIT_MS_MAX = 3000;
const CENTURY_MS = 100 * 365 * 86_400_000;

/** Says until when deleted topics can be restored, if the cluster tells what its backup has. */
export async function tellUndo(
  terminal: Terminal,
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<void> {
  if (topics.length === 0) return;
  const { clock } = terminal.platform;
  const abort = new AbortController();
  const timer = clock.setTimer(WAIT_MS_MAX, () => abort.abort());
  try {
    const deleted = await listDeletedTopics(cluster, { signal: abort.signal });
    const byId = new Map(deleted.map((topic) => [topic.topicId, topic]));
    for (const { name, topicId } of topics)
      await write(terminal.stderr, `${undoText(name, byId.get(topicId ?? ""), clock.nowMs())}\n`);
  } catch (error) {
    if (!(error instanceof MoldauError)) throw error;
  } finally {
    timer.cancel();
  }
}

function undoText(name: string, saved: DeletedTopic | undefined, nowMs: number): string {
  if (saved === undefined) return `No recovery point has ${name}, so it cannot be restored.`;
  const { timeMs, remainingMs } = saved;
  const until =
    remainingMs === 0
      ? "For the next few minutes"
      : `Until ${new Date(nowMs + Math.min(remainingMs, CENTURY_MS)).toISOString()}`;
  return `${until} you can bring ${name} back as it was at ${new Date(timeMs).toISOString()}: moldau topic restore ${name}`;
}
