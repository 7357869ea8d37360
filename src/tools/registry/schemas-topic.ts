import type { Admin } from "../../libraries/client/admin/admin.ts";
import type { TopicDescription } from "../../libraries/client/calls/describe-topics.ts";
import { KafkaError } from "../../libraries/client/errors/errors.ts";
import { SCHEMAS_TOPIC } from "./registry-records.ts";

/** The replicas of a new topic if the cluster has so many brokers, as in Confluent's registry. */
const REPLICAS = 3;

/** Whether the user lacks a right on the topic or the transactional id. */
export function isForbidden(thrown: unknown): thrown is KafkaError {
  return thrown instanceof KafkaError && thrown.code.endsWith("AUTHORIZATION_FAILED");
}

const hasCode = (thrown: unknown, code: string): boolean =>
  thrown instanceof KafkaError && thrown.code === code;

/** Describes the topic, and creates it if it is missing. `undefined` if the broker does not know the new topic yet. */
export async function describeOrCreate(admin: Admin): Promise<TopicDescription | undefined> {
  const found = await describe(admin);
  if (found !== undefined) return found;
  for (let replicationFactor = REPLICAS; ; replicationFactor--) {
    try {
      const config = { "cleanup.policy": "compact" };
      await admin.createTopic({ name: SCHEMAS_TOPIC, partitions: 1, replicationFactor, config });
    } catch (thrown) {
      // The controller also counts brokers that are down at the moment, which a client does not see.
      if (hasCode(thrown, "INVALID_REPLICATION_FACTOR") && replicationFactor > 1) continue;
      if (!hasCode(thrown, "TOPIC_ALREADY_EXISTS")) throw thrown;
    }
    return describe(admin);
  }
}

async function describe(admin: Admin): Promise<TopicDescription | undefined> {
  try {
    return await admin.describeTopic(SCHEMAS_TOPIC);
  } catch (thrown) {
    if (hasCode(thrown, "UNKNOWN_TOPIC_OR_PARTITION")) return undefined;
    throw thrown;
  }
}

/**
 * Why the topic cannot keep schemas, with the remedy; `undefined` if it can. Retention would delete schemas, and with
 * several partitions the nodes would read changes in different orders.
 */
export async function faultOfTopic(
  admin: Admin,
  { partitions }: TopicDescription,
): Promise<string | undefined> {
  if (partitions.length !== 1) {
    return `The topic ${SCHEMAS_TOPIC} has ${partitions.length} partitions and must have one. Copy its records to a new topic of this name with one partition`;
  }
  const policy = await cleanupPolicy(admin);
  if (policy === undefined || policy === "compact") return undefined;
  return `The topic ${SCHEMAS_TOPIC} has cleanup.policy=${policy}, which deletes schemas. Set cleanup.policy=compact`;
}

/** `undefined` for a user who may read and write the topic, but not see its settings. */
async function cleanupPolicy(admin: Admin): Promise<string | undefined> {
  try {
    const [entry] = await admin.describeConfigs(
      { type: "topic", name: SCHEMAS_TOPIC },
      { names: ["cleanup.policy"] },
    );
    return entry?.value ?? undefined;
  } catch (thrown) {
    if (isForbidden(thrown)) return undefined;
    throw thrown;
  }
}
