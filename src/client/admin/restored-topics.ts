/** Reads the sources and the suspended cleanup of restored topics, and resumes their cleanup. */
import {
  ALL_NOTES,
  sourcesIn,
  suspendedIn,
  type SuspendedSetting,
  type TopicSource,
} from "../../core/restored-topic.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { alterConfigs, describeConfigs } from "./configs.ts";
import { only, type Outcome } from "./outcome.ts";

/** Both lists are empty for a topic that was not restored, and if Apache Kafka responds. */
export interface RestoredTopic {
  /** The direct source comes first. */
  readonly sources: readonly TopicSource[];
  readonly suspended: readonly SuspendedSetting[];
}

/** Has one outcome for each topic, in their order. It needs `DescribeConfigs` on the topics. */
export async function describeRestored(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions = {},
): Promise<Outcome<RestoredTopic>[]> {
  const outcomes = await describeConfigs(
    cluster,
    topics.map((name) => ({ type: "topic", name })),
    { ...options, names: [ALL_NOTES] },
  );
  return outcomes.map((outcome, index) => {
    const name = topics[index]!;
    if (outcome.error !== undefined) return { ...outcome, name };
    const notes = new Map(outcome.value.map((entry) => [entry.name, entry.value ?? ""]));
    return {
      ...outcome,
      name,
      value: { sources: sourcesIn(notes), suspended: suspendedIn(notes) },
    };
  });
}

/** Gives the suspended settings their wanted values. The controller then removes the mark. */
export async function resumeCleanup(cluster: Cluster, topic: string): Promise<void> {
  const { suspended } = only(await describeRestored(cluster, [topic]));
  if (suspended.length === 0) return;
  const changes = suspended.map(({ name, wanted }) => ({ name, value: wanted }));
  only(await alterConfigs(cluster, [{ resource: { type: "topic", name: topic }, changes }]));
}
