/** Chooses `max.message.bytes` for internal topics, so that they accept the largest records of the sources. */
import { callOptions } from "../../client/calls/requests/routes.ts";
import {
  readMessageLimits,
  readSavedLimits,
} from "../../client/admin/stream-programs/saved-limits.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { KafkaError, withGrant } from "../../client/errors/errors.ts";
import { largest } from "../../../common/core/lists.ts";
import type { Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { permissionsOf } from "./program-permissions.ts";

/** A row is a little larger than its record, because of its slot and its due time. */
const ROW_OVERHEAD_BYTES = 1_024;
const INT32_MAX = 2 ** 31 - 1;

/** The limits to try for each new internal topic, best first. The brokers' default is 0. */
export async function decideMessageLimits(
  preparation: Preparation,
  manifest: Manifest,
): Promise<Map<string, number[]>> {
  const { kafka, plan, deadline, maxMessageBytes = 0 } = preparation;
  const wanted = await wantedLimits(preparation, manifest);
  const saved = await readSavedLimits(kafka.cluster, plan.name, callOptions(deadline));
  return new Map(
    manifest.topics.map(({ topic }) => {
      const limits = new Set([saved.get(topic) ?? 0, ...wanted, 0]);
      return [topic, [...limits].filter((bytes) => bytes >= maxMessageBytes).sort((a, b) => b - a)];
    }),
  );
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
  const wanted = await wantedLimits(preparation, manifest);
  if (wanted.length === 0) return;
  const names = manifest.topics.map(({ topic }) => topic);
  for (const { topic, bytes } of await readMessageLimits(
    kafka.cluster,
    names,
    callOptions(deadline),
  )) {
    for (const needed of wanted.filter((limit) => limit > bytes)) {
      try {
        await kafka.admin.alterConfigs(
          { type: "topic", name: topic },
          { "max.message.bytes": needed },
          callOptions(deadline),
        );
        break;
      } catch (error) {
        if (!(error instanceof KafkaError) || error.retriable) throw error;
        if (needed !== wanted.at(-1)) continue;
        kafka.cluster.logger.warn("max.message.bytes of an internal topic cannot be raised", {
          topic,
          needed,
          error: withGrant(error, permissionsOf(preparation.plan)),
        });
      }
    }
  }
}

/** The limits to try, best first. There are none if the brokers' default, which the manifest topic has, is enough. */
async function wantedLimits(
  { kafka, plan, deadline, maxMessageBytes }: Preparation,
  { inputs }: Manifest,
): Promise<number[]> {
  if (maxMessageBytes !== undefined) return [maxMessageBytes];
  const manifestTopic = manifestTopicOf(plan.name);
  const names = [manifestTopic, ...inputs.map(({ topic }) => topic)];
  const limits = await readMessageLimits(kafka.cluster, names, callOptions(deadline));
  const defaultBytes = limits.find(({ topic }) => topic === manifestTopic)?.bytes ?? Infinity;
  const sourceBytes = largest(limits.map(({ bytes }) => bytes));
  if (sourceBytes <= defaultBytes) return [];
  // A source may already have the highest limit that the cluster allows.
  return [Math.min(sourceBytes + ROW_OVERHEAD_BYTES, INT32_MAX), sourceBytes];
}
