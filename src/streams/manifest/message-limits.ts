/** Chooses `max.message.bytes` for internal topics, so that they accept the largest records of the sources. */
import { callOptions } from "../../client/admin/requests/routes.ts";
import {
  readMessageLimits,
  readSavedLimits,
} from "../../client/admin/stream-programs/saved-limits.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { KafkaError } from "../../client/errors.ts";
import { largest } from "../../core/lists.ts";
import type { Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";

/** A row is a little larger than its record, because of its slot and its due time. */
const ROW_OVERHEAD_BYTES = 1_024;
const INT32_MAX = 2 ** 31 - 1;

/** The limits of the new internal topics that need more than the brokers' default. */
export async function decideMessageLimits(
  preparation: Preparation,
  manifest: Manifest,
): Promise<Map<string, number>> {
  const { kafka, plan, deadline } = preparation;
  const needed = await neededLimit(preparation, manifest);
  const saved = await readSavedLimits(kafka.cluster, plan.name, callOptions(deadline));
  const limits = manifest.topics.map(
    ({ topic }) => [topic, Math.max(needed, saved.get(topic) ?? 0)] as const,
  );
  return new Map(limits.filter(([, bytes]) => bytes > 0));
}

/**
 * Raises the limits of existing topics. A refusal is only logged, because it does no harm until a large
 * record arrives.
 */
export async function raiseMessageLimits(
  preparation: Preparation,
  manifest: Manifest,
): Promise<void> {
  const { kafka, deadline } = preparation;
  const needed = await neededLimit(preparation, manifest);
  if (needed === 0) return;
  const names = manifest.topics.map(({ topic }) => topic);
  for (const { topic, bytes } of await readMessageLimits(
    kafka.cluster,
    names,
    callOptions(deadline),
  )) {
    if (bytes >= needed) continue;
    try {
      await kafka.admin.alterConfigs(
        { type: "topic", name: topic },
        { "max.message.bytes": needed },
        callOptions(deadline),
      );
    } catch (error) {
      if (!(error instanceof KafkaError) || error.retriable) throw error;
      kafka.cluster.logger.warn("max.message.bytes of an internal topic cannot be raised", {
        topic,
        needed,
        error,
      });
    }
  }
}

/** Returns 0 if the brokers' default is enough. The manifest topic has that default. */
async function neededLimit(
  { kafka, plan, deadline, maxMessageBytes }: Preparation,
  { inputs }: Manifest,
): Promise<number> {
  if (maxMessageBytes !== undefined) return maxMessageBytes;
  const manifestTopic = manifestTopicOf(plan.name);
  const names = [manifestTopic, ...inputs.map(({ topic }) => topic)];
  const limits = await readMessageLimits(kafka.cluster, names, callOptions(deadline));
  const defaultBytes = limits.find(({ topic }) => topic === manifestTopic)?.bytes ?? Infinity;
  const sourceBytes = largest(limits.map(({ bytes }) => bytes));
  return sourceBytes > defaultBytes ? Math.min(sourceBytes + ROW_OVERHEAD_BYTES, INT32_MAX) : 0;
}
