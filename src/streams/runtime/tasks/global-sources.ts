import type { Kafka } from "../../../client/kafka.ts";
import { findExpectedTopics } from "../../manifest/program-topics.ts";
import { checkSettings } from "../../manifest/topic-settings.ts";
import type { Plan } from "../../topology/plan.ts";
import type { GlobalSource } from "./global-table.ts";

/** Looks up the topics of the global tables. The Read permission is enough. */
export async function findGlobalSources(
  kafka: Kafka,
  plan: Plan,
  signal: AbortSignal | undefined,
): Promise<GlobalSource[]> {
  const sources: GlobalSource[] = [];
  for (const stage of plan.globals) {
    const { topic } = stage.inputs[0]!;
    const { name: store, format } = stage.stores[0]!;
    const preparation = {
      kafka,
      plan,
      replicationFactor: undefined,
      deadline: kafka.cluster.deadline({ signal }),
    };
    // A topic that was just created may take a moment to appear.
    await findExpectedTopics(preparation, [topic]);
    const { topicId, partitions } = await kafka.cluster.topic(topic, { signal });
    const { deleteRetentionMs } = (await checkSettings(preparation, [{ topic }])).get(topic)!;
    // No manifest guards these rows. Their format is part of the id, so that a change of the format reloads
    // the table.
    const changelog = {
      topic,
      topicId: `${topicId} ${JSON.stringify(format)}`,
      clusterId: kafka.cluster.clusterId ?? undefined,
      deleteRetentionMs,
      rowBytesMax: Infinity,
    };
    sources.push({ stage, store, topic, partitions: partitions.length, changelog });
  }
  return sources;
}
