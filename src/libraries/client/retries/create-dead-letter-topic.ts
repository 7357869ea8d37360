import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { describeConfigs } from "../calls/configs.ts";
import { createTopics } from "../calls/topics.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import {
  AuthorizationError,
  brokerError,
  isKafkaError,
  kafkaError,
  type KafkaError,
} from "../errors/errors.ts";
import { MIB } from "../options/kinds.ts";
import { RECORD_BYTES_MAX } from "../options/topic-limits.ts";
import { createCommandFor, POLICY_CODES, type TopicShape } from "../errors/create-command.ts";

/** A letter has more headers than its record, which may also have been compressed. */
const LETTER_BYTES_MIN = 8 * MIB;

/**
 * Creates a dead letter topic for the records of `sources` if it is missing. It has one partition, so that it does not
 * unbalance a worker's group.
 */
export async function createDeadLetterTopic(
  cluster: Cluster,
  given: string | TopicShape,
  sources: readonly string[],
  { signal }: CallOptions,
): Promise<void> {
  const declared: TopicShape = typeof given === "string" ? { name: given } : given;
  const { name, partitions = 1, replicationFactor } = declared;
  const [known] = await cluster.metadataOf([name], { signal });
  if (known !== undefined && known.partitions.length > 0) return;
  const needed = {
    "cleanup.policy": "delete",
    "retention.ms": -1,
    "retention.bytes": -1,
    ...declared.config,
  };
  let config: TopicShape["config"] = {
    ...needed,
    "max.message.bytes": await letterBytesMax(cluster, sources, { signal }),
    ...declared.config,
  };
  const attempt = async (): Promise<KafkaError | undefined> =>
    (await createTopics(cluster, [{ name, partitions, replicationFactor, config }], { signal }))[0]
      ?.error;
  let cause = await attempt();
  if (POLICY_CODES.has(cause?.code)) {
    config = needed;
    cause = await attempt();
  }
  if (!isKafkaError(cause) || cause.code === "TOPIC_ALREADY_EXISTS")
    return await untilListed(cluster, name, { signal });
  const create = createCommandFor({ name, partitions, replicationFactor, config });
  const lacksOnlyCreate =
    cause instanceof AuthorizationError &&
    known?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  throw kafkaError(
    `the program can neither find nor create its dead letter topic ${name}: ${cause.message}`,
    {
      code: cause.code,
      // Too few brokers are running for the cluster's own default.
      retriable:
        cause.retriable ||
        (cause.code === "INVALID_REPLICATION_FACTOR" && replicationFactor === undefined),
      cause,
      context: { topic: name },
      remedy: `${lacksOnlyCreate ? `${cause.remedy}\nOtherwise create` : "Create"} it with \`${create}\`.`,
    },
  );
}

/** If another instance has just created the topic, the broker of this one may not know it yet. */
async function untilListed(
  cluster: Cluster,
  topic: string,
  { signal }: CallOptions,
): Promise<void> {
  await cluster.deadline({ signal }).retry(async () => {
    const [found] = await cluster.metadataOf([topic], { signal });
    if (found?.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      throw brokerError(found.errorCode, { topic });
  });
}

/** Twice the limit of the source topics, as far as the user may see their settings. */
async function letterBytesMax(
  cluster: Cluster,
  names: readonly string[],
  { signal }: CallOptions,
): Promise<number> {
  const sources = names.map((name) => ({ type: "topic" as const, name }));
  let bytes = LETTER_BYTES_MIN;
  for (const { value } of await describeConfigs(cluster, sources, { signal })) {
    const limit = value?.find(({ name }) => name === "max.message.bytes")?.value;
    bytes = Math.max(bytes, 2 * Number(limit ?? 0));
  }
  return Math.min(bytes, RECORD_BYTES_MAX);
}
