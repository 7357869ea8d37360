import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { describeTopics } from "../../../libraries/client/calls/describe-topics.ts";
import { deleteTopics } from "../../../libraries/client/calls/topics.ts";
import { topicOwners } from "../../admin/stream-programs/topic-owners.ts";
import { lossOf } from "../../admin/names/internal-topics.ts";
import { type Plan, type PlanOptions, difference, ownSubject } from "../plan.ts";
import { listTopicRanges } from "../records/offset-ranges.ts";
import { findReaders, type Readers } from "../records/readers.ts";
import { countLosses } from "../records/record-loss.ts";
import { sentenceAbout } from "../risks/name-list.ts";
import { readSettings, liveBrokers } from "../risks/optional-reads.ts";
import { type TopicChange, failedLookup } from "./topic-change.ts";

const AUTO_CREATE = "auto.create.topics.enable";

/** Has one change for each name. The change of a topic that cannot be described has failed. */
export async function planTopicDeletion(
  cluster: Cluster,
  names: readonly string[],
  { timeoutMs }: PlanOptions = {},
): Promise<Plan<TopicChange>> {
  const described = await describeTopics(cluster, names, { timeoutMs });
  const topics = described.flatMap(({ value }) => value ?? []);
  const found = topics.map(({ name }) => name);
  const [owners, logs, readers] = await Promise.all([
    topicOwners(cluster, found),
    listTopicRanges(cluster, topics),
    findReaders(cluster, found),
  ]);
  const lost = await countLosses(cluster, [...logs.values()], readers);
  return {
    changes: described.map(({ name, value, error }): TopicChange => {
      if (error !== undefined) return failedLookup(name, "delete", error);
      const differences = [
        difference("partitions", value.partitions.length, null),
        difference("records", lost.recordsOf(name) ?? "unknown", null),
      ];
      return {
        kind: "topic",
        name,
        action: "delete",
        differences,
        basis: {
          "its id": value.topicId,
          "the number of partitions": value.partitions.length,
          ...Object.fromEntries(
            readers.of(name).map(({ group }) => [`the group ${group}`, "a reader"]),
          ),
        },
        loss: lossOf(name, owners.get(name)),
      };
    }),
    warnings: [...lost.warnings, ...(await runningReaderWarnings(cluster, found, readers))],
    losingTopics: lost.losingTopics,
    countsOffsets: lost.isUpperBound,
    question: `Delete ${countText(found.length, "topic")} with all records: ${found.join(", ")}?`,
    subjectsOf: ownSubject,
    apply: (open) =>
      deleteTopics(
        cluster,
        open.map(({ name }) => name),
        { timeoutMs },
      ),
  };
}

/** The clients of a running application can undo a deletion, by asking for the topic. */
async function runningReaderWarnings(
  cluster: Cluster,
  topics: readonly string[],
  readers: Readers,
): Promise<string[]> {
  const running = (topic: string): string[] =>
    readers.of(topic).flatMap(({ group, hasMembers }) => (hasMembers ? group : []));
  const inUse = topics.filter((topic) => running(topic).length > 0).sort();
  if (inUse.length === 0) return [];
  const [settings] = await readSettings(cluster, liveBrokers(cluster).slice(0, 1), [AUTO_CREATE]);
  const value = settings?.get(AUTO_CREATE)?.value?.toLowerCase();
  const returns =
    value === "false"
      ? ""
      : ` Clients can create it again with default settings, ${value === undefined ? "if" : "because"} ${AUTO_CREATE} is true.`;
  return inUse.flatMap((topic) =>
    sentenceAbout(
      running(topic),
      (list) => `Members of ${list} are reading the topic ${topic} now.${returns}`,
    ),
  );
}
