import { isKafkaError } from "../../client/errors/errors.ts";
import type { Kafka } from "../../client/kafka.ts";
import { topic } from "../../client/topics/topic.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { OutboxSettings } from "../outbox-options.ts";

/** Creates the outbox's own topic and the declared ones, if they are missing. Only the first is needed for all events. */
export async function createMissingTopics(
  { admin, cluster }: Kafka,
  { name, topics = [] }: OutboxSettings,
  signal: AbortSignal,
): Promise<void> {
  const wanted = [topic(name, { partitions: 1 }), ...topics];
  const known = await cluster.metadataOf(
    wanted.map((one) => one.name),
    { signal },
  );
  for (const declared of wanted) {
    if (
      known.find((one) => one.name === declared.name)?.errorCode !==
      ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    )
      continue;
    try {
      await admin.ensure(declared, { signal });
    } catch (error) {
      if (declared.name === name || !isKafkaError(error) || error.retriable || signal.aborted)
        throw error;
      cluster.logger.warn("the outbox cannot create a topic", {
        outbox: name,
        topic: declared.name,
        error,
      });
    }
  }
}
