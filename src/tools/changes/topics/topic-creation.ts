import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import {
  createTopics,
  type NewTopic,
  type CreatedTopic,
} from "../../../libraries/client/calls/topics.ts";
import {
  type Plan,
  type PlanOptions,
  type Change,
  type Outcome,
  type Difference,
  difference,
  failedBy,
  UNCHANGED,
} from "../plan.ts";

export interface TopicCreation extends Change {
  readonly topic: NewTopic;
  /** The topic as the broker would create it, if the plan was validated. */
  readonly validated: CreatedTopic | undefined;
}

/** Has one change for each topic. With `skipsUnchanged`, an existing topic is no error. */
export async function planTopicCreation(
  cluster: Cluster,
  topics: readonly NewTopic[],
  { validates = false, skipsUnchanged = false, timeoutMs }: PlanOptions = {},
): Promise<Plan<TopicCreation, CreatedTopic>> {
  const create = async (
    some: readonly NewTopic[],
    validateOnly: boolean,
  ): Promise<Outcome<CreatedTopic>[]> =>
    (await createTopics(cluster, some, { validateOnly, timeoutMs })).map(
      ({ value, error }, index) => {
        if (error === undefined)
          return { value, differences: createdDifferences(some[index]!, value) };
        return skipsUnchanged && error.code === "TOPIC_ALREADY_EXISTS"
          ? { unchanged: true }
          : { error };
      },
    );
  const checked = validates ? await create(topics, true) : [];
  return {
    changes: topics.map((topic, index): TopicCreation => {
      const { value, error, unchanged, differences = [] } = checked[index] ?? {};
      return {
        kind: "topic",
        name: topic.name,
        action: "create",
        differences: validates ? differences : createdDifferences(topic, undefined),
        topic,
        validated: value,
        ...(unchanged === true ? UNCHANGED : failedBy(error)),
      };
    }),
    apply: (open) =>
      create(
        open.map(({ topic }) => topic),
        false,
      ),
  };
}

function createdDifferences(wanted: NewTopic, created: CreatedTopic | undefined): Difference[] {
  const { assignments } = wanted;
  const partitions = created?.partitions ?? assignments?.length ?? wanted.partitions;
  const replicas =
    created?.replicationFactor ?? assignments?.[0]?.length ?? wanted.replicationFactor;
  return [
    difference("partitions", null, partitions ?? "the broker's default"),
    difference("replicas", null, replicas ?? "the broker's default"),
    ...Object.entries(wanted.config ?? wanted.configs ?? {}).map(([name, value]) =>
      difference(name, null, value),
    ),
  ];
}
