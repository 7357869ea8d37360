import { alterConfigs } from "../../libraries/client/calls/configs.ts";
import {
  createPartitions,
  createTopics,
  type CreatedTopic,
} from "../../libraries/client/calls/topics.ts";
import type { Cluster } from "../../libraries/client/cluster/cluster.ts";
import type { KafkaError } from "../../libraries/client/errors/errors.ts";
import { MIN_INSYNC } from "../changes/risks/blocked-writes.ts";
import { batchesOf } from "./batches.ts";
import type { TopicChange } from "./change.ts";

/** The controller's response to a change. */
export interface TopicResponse {
  readonly error: KafkaError | undefined;
  readonly created?: CreatedTopic | undefined;
}

/** The number of partitions that is assumed for a topic with the broker's default, to limit the size of a request. */
const ASSUMED_PARTITIONS = 100;

/** Whether another run can have caused an error, by creating the topic or adding the partitions first. */
export function isRace({ action }: TopicChange, error: KafkaError): boolean {
  return error.code === (action === "create" ? "TOPIC_ALREADY_EXISTS" : "INVALID_PARTITIONS");
}

/** Sends changes of topics to the controller. With `validateOnly` it only checks them. */
export async function requestTopicChanges(
  cluster: Cluster,
  changes: readonly TopicChange[],
  validateOnly: boolean,
): Promise<ReadonlyMap<TopicChange, TopicResponse>> {
  const responses = new Map<TopicChange, TopicResponse>();
  const recordsOf = ({ topic, config }: TopicChange): number =>
    1 + config.size + (topic.partitions ?? ASSUMED_PARTITIONS);
  for (const batch of batchesOf(changes, recordsOf)) {
    const creations = batch.filter(({ action }) => action === "create");
    const topics = creations.map(({ name, topic, config }) => ({
      name,
      partitions: topic.partitions,
      replicationFactor: topic.replicas,
      config: Object.fromEntries([...config].map(([setting, value]) => [setting, value ?? ""])),
    }));
    const created = await createTopics(cluster, topics, { validateOnly });
    for (const [index, change] of creations.entries()) {
      responses.set(change, { error: created[index]?.error, created: created[index]?.value });
    }
    if (!validateOnly) await removeStoredMinimum(cluster, creations, responses);
    // Settings come before partitions: they are refused more often, and added partitions cannot be removed.
    const configured = batch.filter(({ action, config }) => action === "alter" && config.size > 0);
    const alterations = configured.map(({ name, config }) => ({
      resource: { type: "topic", name } as const,
      changes: [...config].map(([setting, value]) => ({ name: setting, value })),
    }));
    const altered = await alterConfigs(cluster, alterations, { validateOnly });
    for (const [index, change] of configured.entries()) {
      responses.set(change, { error: altered[index]?.error });
    }
    const growing = batch.filter(
      (change) => change.growTo !== undefined && responses.get(change)?.error === undefined,
    );
    const counts = growing.map(({ name, growTo = 0 }) => ({ topic: name, count: growTo }));
    const grown = await createPartitions(cluster, counts, { validateOnly });
    for (const [index, change] of growing.entries()) {
      responses.set(change, { error: grown[index]?.error });
    }
  }
  return responses;
}

/** Moldau stores `min.insync.replicas` with a new topic. If the file has `null` for it, the next run would see a difference. */
async function removeStoredMinimum(
  cluster: Cluster,
  creations: readonly TopicChange[],
  responses: Map<TopicChange, TopicResponse>,
): Promise<void> {
  const unset = creations.filter(
    (change) =>
      change.topic.config.get(MIN_INSYNC) === null &&
      responses
        .get(change)
        ?.created?.configs?.some(({ name, source }) => name === MIN_INSYNC && source === "topic"),
  );
  const changes = [{ name: MIN_INSYNC, value: null }];
  const results = await alterConfigs(
    cluster,
    unset.map(({ name }) => ({ resource: { type: "topic", name }, changes })),
  );
  for (const [index, change] of unset.entries())
    responses.set(change, { ...responses.get(change), error: results[index]?.error });
}
