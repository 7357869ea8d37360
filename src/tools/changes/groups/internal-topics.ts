/** The topics with the state of a stream program. The program creates them again, empty, when it starts. */
import { internalTopicsOf } from "../../../libraries/client/calls/streams-groups.ts";
import { deleteTopics } from "../../../libraries/client/calls/topics.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { difference, ownSubject, type Losses, type Outcome, type Plan } from "../plan.ts";
import type { FoundGroup, GroupChange } from "./read-groups.ts";
import { readTopicLogs, recordsBetween, RecordTally } from "./record-tally.ts";

export type TopicsByGroup = ReadonlyMap<string, readonly string[]>;

/** Only a streams group lists its internal topics. */
export function internalTopicsOfGroup({ description }: FoundGroup): string[] {
  return description?.type === "Streams" ? internalTopicsOf(description) : [];
}

export function topicDeletions(topics: TopicsByGroup): GroupChange[] {
  return [...topics].flatMap(([group, names]) =>
    names.map((name): GroupChange => {
      const differences = [difference("topic", name, null)];
      return { kind: "topic", name, action: "delete", differences, group };
    }),
  );
}

/** Adds the records of the internal topics to what a plan loses. */
export async function lostState(
  cluster: Cluster,
  topics: TopicsByGroup,
  { warnings = [], losingTopics }: Losses,
): Promise<Losses> {
  const logs = await readTopicLogs(cluster, [...topics.values()].flat());
  for (const [group, own] of topics) {
    const lost = new RecordTally();
    for (const topic of own) {
      for (const log of logs.get(topic) ?? [undefined])
        lost.add(topic, log && recordsBetween(log, 0, Infinity));
    }
    const about = (records: string) => `The program ${group} will lose its state in ${records}.`;
    warnings = [...warnings, ...lost.sentence(about)];
    if (own.length > 0) losingTopics = [...(losingTopics ?? []), ...lost.topics];
  }
  return { warnings, losingTopics };
}

/** Adds the deletion of topics to a plan. A group keeps its topics if one of its own changes fails. */
export async function withInternalTopics<C extends GroupChange>(
  cluster: Cluster,
  plan: Plan<C>,
  topics: TopicsByGroup,
): Promise<Plan<GroupChange>> {
  const own = new Set<GroupChange>(plan.changes);
  const isOwn = (change: GroupChange): change is C => own.has(change);
  return {
    ...plan,
    changes: [...plan.changes, ...topicDeletions(topics)],
    ...(await lostState(cluster, topics, plan)),
    subjectsOf: (change) =>
      isOwn(change) ? (plan.subjectsOf?.(change) ?? []) : ownSubject(change),
    async apply(open) {
      const first = open.filter(isOwn);
      const outcomes = first.length === 0 ? [] : await plan.apply(first);
      const failures = new Map<string, unknown>();
      for (const [index, { error }] of outcomes.entries())
        if (error !== undefined) failures.set(first[index]!.group, error);
      const deletions = open.slice(first.length);
      const names = deletions.filter(({ group }) => !failures.has(group)).map(({ name }) => name);
      const deleted = names.length === 0 ? [] : await deleteTopics(cluster, names);
      const errors = new Map(deleted.map(({ name, error }) => [name, error]));
      const ofTopics = deletions.map(({ group, name }): Outcome =>
        errors.get(name)?.code === "UNKNOWN_TOPIC_OR_PARTITION"
          ? { unchanged: true }
          : { error: failures.get(group) ?? errors.get(name) },
      );
      return [...outcomes, ...ofTopics];
    },
  };
}
