/** Reads when topics delete their records. */
import { MoldauError } from "../../../common/core/errors.ts";
import { KEEPS_OLD_RECORDS } from "../../../common/core/settings/keeps-old-records.ts";
import type { CallOptions, Cluster } from "../cluster/cluster.ts";
import { describeConfigs } from "./configs.ts";

const NAMES = [
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "message.timestamp.type",
  "max.message.bytes",
  "segment.ms",
  KEEPS_OLD_RECORDS,
];

/** A limit that the topic does not have is `Infinity`. */
export interface TopicRetention {
  readonly ms: number;
  readonly bytes: number;
  /** The size of the largest batch. */
  readonly batchBytes: number;
  /** The time that a segment spans, and so for which records can outlive `ms`. */
  readonly segmentMs: number;
  readonly isCompacted: boolean;
  /** A record whose own timestamp is older than this is deleted at once. */
  readonly ageMsMax: number;
}

/** Leaves out the topics whose settings cannot be read. */
export async function readRetentions(
  cluster: Cluster,
  topics: readonly string[],
  options: CallOptions,
): Promise<Map<string, TopicRetention>> {
  const resources = [...new Set(topics)].map((name) => ({ type: "topic", name }) as const);
  const outcomes = await orUnknown(
    describeConfigs(cluster, resources, { ...options, names: NAMES }),
  );
  const retentions = new Map<string, TopicRetention>();
  for (const [index, { name: topic }] of resources.entries()) {
    const values = new Map(outcomes?.[index]?.value?.map(({ name, value }) => [name, value]));
    if (values.size === 0) continue;
    const policy = values.get("cleanup.policy") ?? "";
    const limitOf = (name: string): number => {
      const limit = Number(values.get(name) ?? -1);
      return policy.includes("delete") && limit >= 0 ? limit : Infinity;
    };
    const keepsOld =
      values.has(KEEPS_OLD_RECORDS) || values.get("message.timestamp.type") === "LogAppendTime";
    retentions.set(topic, {
      ms: limitOf("retention.ms"),
      bytes: limitOf("retention.bytes"),
      batchBytes: Number(values.get("max.message.bytes") ?? Infinity),
      segmentMs: Number(values.get("segment.ms") ?? 0),
      isCompacted: policy.includes("compact"),
      ageMsMax: keepsOld ? Infinity : limitOf("retention.ms"),
    });
  }
  return retentions;
}

/** The settings of a topic by name, which are none if the user may not read them. Throws an error that may pass. */
export async function settingsOf(
  cluster: Cluster,
  name: string,
  options: CallOptions,
): Promise<Map<string, string | null>> {
  const [found] = await describeConfigs(cluster, [{ type: "topic", name }], options);
  if (found?.error?.retriable === true) throw found.error;
  return new Map(found?.value?.map((entry) => [entry.name, entry.value]));
}

export async function orUnknown<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (thrown) {
    if (thrown instanceof MoldauError) return undefined;
    throw thrown;
  }
}
