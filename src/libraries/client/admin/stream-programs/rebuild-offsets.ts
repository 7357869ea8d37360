/** Reads and rewinds the offsets of a stopped program whose state partly stays. */
import { murmur2OfText } from "../../../../common/core/murmur2.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { invalidArgument } from "../../options/options.ts";
import { describeTopics } from "../../calls/describe-topics.ts";
import {
  listGroupOffsets,
  type GroupOffset,
  type OffsetAlteration,
} from "../../calls/group-offsets.ts";
import { logBounds, type PartitionOffset } from "../../calls/log-positions.ts";
import { only, valueOf } from "../../calls/outcome.ts";
import { offsetIn } from "./decide-rebuild.ts";
import { dataIn } from "./latest-values.ts";
import { offsetCopy, offsetCopyKey, type StoredManifest } from "./stored-manifest.ts";

export const METADATA_PREFIX = "moldau-streams-1 ";

/** The fields of an offset's metadata that say nothing about the time at that offset. */
const TIMELESS = [
  "commit",
  "topic",
  "misplaced",
  "crc32",
  "complete",
  "gap",
  "doubt",
  "ends",
  "batches",
  "inexact",
  "awaited",
  "sent",
];

export function shortKey(name: string): string {
  return (murmur2OfText(name) >>> 0).toString(36);
}

export async function readGroupOffsets(
  cluster: Cluster,
  program: string,
  requireStable: boolean,
): Promise<readonly GroupOffset[]> {
  const found = await listGroupOffsets(cluster, [program], { requireStable });
  return found[0]?.error?.code === "GROUP_ID_NOT_FOUND" ? [] : only(found);
}

/**
 * The offset up to which the program has processed each partition of its sources. It refuses to guess, because
 * the kept steps would then count records twice or miss them.
 */
export async function processedOffsets(
  cluster: Cluster,
  manifest: StoredManifest,
  group: readonly GroupOffset[],
): Promise<PartitionOffset[]> {
  const described = await describeTopics(
    cluster,
    manifest.inputs.map(({ topic }) => topic),
  );
  const places = described.map(valueOf).flatMap(({ name: topic, topicId, partitions }) => {
    if (topicId === topicIdOf(manifest, topic))
      return partitions.map(({ partition }) => ({ topic, partition }));
    throw invalidArgument({
      message: `the topic "${topic}" was deleted and created again, so no step can keep its state`,
      remedy: "Leave out --step.",
    });
  });
  const bounds = await logBounds(cluster, places, {});
  const own = group.filter(({ metadata }) => metadata.startsWith(METADATA_PREFIX));
  return places.map((place, index) => {
    const copy = dataIn(manifest.values.get(offsetCopyKey(place)), offsetCopy);
    const offset = offsetIn(group, place) ?? copy?.offset ?? bounds[index]!.first;
    const isKnown =
      offsetIn(own, place) !== undefined ||
      copy === undefined ||
      (copy.isFinal && copy.offset === offset);
    if (isKnown) return { ...place, offset };
    throw invalidArgument({
      message: `the offset in ${topicPartitionName(place.topic, place.partition)} was lost or changed, so it is unknown which records the kept steps have processed`,
      remedy: "Start the program once with acceptOffsets: true, or leave out --step.",
    });
  });
}

export function topicIdOf({ inputs }: Pick<StoredManifest, "inputs">, source: string): string {
  return inputs.find(({ topic }) => topic === source)?.topicId ?? "";
}

/**
 * The offsets to commit. They forget the times of rewound sources and of deleted topics, which would make the old
 * records late. They keep the ends of the changelogs, which guard the kept state.
 */
export function rewindOffsets(
  manifest: Pick<StoredManifest, "inputs">,
  group: readonly GroupOffset[],
  rewound: readonly PartitionOffset[],
  keptTopics: readonly string[],
): OffsetAlteration[] {
  const keptKeys = keptTopics.map(shortKey);
  const pick = (fields: object, keys: readonly string[]): object =>
    Object.fromEntries(Object.entries(fields).filter(([key]) => keys.includes(key)));
  const cleaned = group.flatMap((old) => {
    if (!old.metadata.startsWith(METADATA_PREFIX)) return [];
    const fields = JSON.parse(old.metadata.slice(METADATA_PREFIX.length)) as {
      sent: object;
      batches?: object;
    };
    const batches = fields.batches && pick(fields.batches, keptKeys);
    return {
      ...old,
      fields: { ...fields, sent: pick(fields.sent, keptKeys), batches, changed: undefined },
    };
  });
  const moved = rewound.map((place) => {
    // A partition that was never read contradicts no partitioner.
    const old = cleaned.find((other) => offsetIn([other], place) !== undefined)?.fields ?? {
      crc32: true,
    };
    const topic = shortKey(topicIdOf(manifest, place.topic));
    const fields = { commit: 0, topic, time: -1, idle: false, sent: {}, ends: {} };
    return { ...place, fields: { ...fields, ...pick(old, TIMELESS) } };
  });
  const inUse = [...keptTopics, ...manifest.inputs.map(({ topic }) => topic)];
  const staying = cleaned.filter(
    (old) => inUse.includes(old.topic) && offsetIn(rewound, old) === undefined,
  );
  return [...staying, ...moved].map(({ fields, ...offset }) => ({
    ...offset,
    metadata: METADATA_PREFIX + JSON.stringify(fields),
  }));
}
