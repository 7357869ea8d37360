/** Applies `CopyRetention` to the results of a commit. No error policy skips one, because a backlog would lose all its old records. */
import { listOffsets } from "../../client/admin/offsets.ts";
import { valueOf } from "../../client/admin/outcome.ts";
import { CopyRetention } from "../../client/producer/copying/copy-retention.ts";
import { reachable, recordInputsOf } from "../topology/graph.ts";
import type { RuntimeContext } from "./context.ts";
import { retry } from "./retries.ts";
import type { TaskCommit } from "./tasks/active-task.ts";

/** The first record of a partition is only about its oldest, and an event precedes the timestamp of its record. */
const DISORDER_MS = 3_600_000;
const OTHER_REMEDY = "Give the results new timestamps with `to(topic, { time: () => Date.now() })`";

export async function refuseExpiredResults(
  context: RuntimeContext,
  commits: readonly TaskCommit[],
): Promise<void> {
  const expired = commits.flatMap(({ outputs }) => [...(outputs.expired ?? [])]);
  for (const [target, times] of Map.groupBy(expired, ([topic]) => topic)) {
    const oldestMs = times.reduce((oldest, [, time]) => Math.min(oldest, time), Infinity);
    const sources = await retry(context, "checking retention", context.stopped, () =>
      sourcesSince(context, target, oldestMs + DISORDER_MS),
    );
    const copy = { target, sources, remedy: OTHER_REMEDY };
    const retention = await CopyRetention.of(context.cluster, copy);
    for (const { outputs } of commits)
      for (const output of outputs) if (output.topic === target) retention.check(output);
  }
}

/** The sources of a sink that reach back to a time. A result that is older, as by `time`, is no copy of their backlog. */
async function sourcesSince(
  { cluster, plan, stopped: signal }: RuntimeContext,
  sink: string,
  timeMs: number,
): Promise<string[]> {
  const sinks = plan.steps.filter(({ kind, topic }) => kind === "sink" && topic === sink);
  const names = [...reachable(sinks, recordInputsOf)].flatMap(({ kind, declared }) =>
    kind === "source" ? (declared?.name ?? []) : [],
  );
  const topics = await cluster.metadataOf([...new Set(names)], { signal });
  const queries = topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((_, partition) => ({ topic: topic!, partition, at: { timestamp: 0 } })),
  );
  const firsts = await listOffsets(cluster, queries, { signal });
  return firsts.flatMap((first) => {
    const timestamp = valueOf(first)?.timestamp ?? -1;
    return timestamp >= 0 && timestamp <= timeMs ? first.topic : [];
  });
}
