/**
 * An unclean election can remove committed records that nobody has read, or their commit marker. Only their
 * writer knows of them, so its last batches are looked up again after each change of the leader.
 */
import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";
import { fetchOffsets } from "../../../client/group/group-offsets.ts";
import { leaderEpochOf, topicIdOf } from "../../../client/reading/leaders.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { resetRemedy } from "../../manifest/refusal.ts";
import type { RuntimeContext } from "../context.ts";
import { highWatermarks, logStarts } from "../reading/log-bounds.ts";
import { byPartition } from "../reading/partition-map.ts";
import { pause } from "../retries.ts";
import { lookUpRecord } from "./committed-record.ts";
import { decodeBatches, type LastBatch } from "./last-batches.ts";
import { decodeMetadata } from "./offset-metadata.ts";

/** A former leader may briefly report a short log, so a loss must be found this many times. */
const DOUBT_ATTEMPTS = 3;
const DOUBT_PAUSE_MS = 1_000;

export interface Findings {
  readonly lost: LastBatch[];
  /** The batches whose leader is not known, or that an open transaction hides. */
  readonly undecided: LastBatch[];
}

export async function findLostBatches(
  context: RuntimeContext,
  batches: readonly LastBatch[],
  signal: AbortSignal,
): Promise<Findings> {
  for (let attempt = 1; ; attempt++) {
    const findings = await lookUpBatches(context, batches, signal);
    if (findings.lost.length === 0 || attempt === DOUBT_ATTEMPTS) return findings;
    await pause(context.cluster, DOUBT_PAUSE_MS, signal);
  }
}

async function lookUpBatches(
  { cluster }: RuntimeContext,
  batches: readonly LastBatch[],
  signal: AbortSignal,
): Promise<Findings> {
  const findings: Findings = { lost: [], undecided: [] };
  if (batches.length === 0) return findings;
  await cluster.metadataOf(topicsOf(batches), { signal });
  const reachable = [];
  for (const batch of batches) {
    const topicId = topicIdOf(cluster, batch.topic);
    // The check of the manifest reports deleted topics.
    if (topicId !== ZERO_UUID && shortKey(topicId) !== batch.topicKey) continue;
    if (leaderEpochOf(cluster, batch) < Math.max(0, batch.leaderEpoch))
      findings.undecided.push(batch);
    else reachable.push({ batch, topicId });
  }
  const partitions = [
    ...new Map(reachable.map(({ batch }) => [nameOfPartition(batch), batch])).values(),
  ];
  const startOf = await logStarts(cluster, partitions, signal);
  const endOf = await highWatermarks(cluster, partitions, signal);
  for (const { batch, topicId } of reachable) {
    if (batch.end <= startOf(batch)) continue;
    const found =
      batch.end > endOf(batch)
        ? "lost"
        : await lookUpRecord(cluster, { ...batch, topicId }, signal);
    if (found !== "kept") findings[found].push(batch);
  }
  return findings;
}

/**
 * Checks that partitions of repartition topics have the batches that their senders have committed. Returns those
 * for which that is certain. The others must not be purged, which would remove the evidence.
 *
 * @param inputs the inputs of all tasks, whose offsets name the batches
 * @throws MoldauError `INPUT_LOST`
 */
export async function verifyRepartitions<P extends TopicPartition>(
  context: RuntimeContext,
  inputs: readonly TopicPartition[],
  partitions: readonly P[],
  signal: AbortSignal,
): Promise<P[]> {
  if (partitions.length === 0) return [];
  const { cluster, plan } = context;
  const topics = topicsOf(partitions);
  const query = { group: plan.name, partitions: inputs };
  const offsets = await fetchOffsets(cluster, query, cluster.deadline({ signal }));
  await cluster.metadataOf(topics, { signal });
  const wanted = byPartition(partitions);
  const doubtful = offsets
    .flatMap(({ metadata }) => decodeBatches(decodeMetadata(metadata), topics))
    .filter((batch) => wanted(batch) && batch.leaderEpoch !== leaderEpochOf(cluster, batch));
  const { lost, undecided } = await findLostBatches(context, doubtful, signal);
  for (const batch of lost) reportRepartitionLoss(context, batch);
  const undecidedOf = byPartition(undecided);
  return partitions.filter((partition) => undecidedOf(partition) === undefined);
}

/** Throws `INPUT_LOST`, or only warns with `acceptOffsets`. */
export function reportRepartitionLoss(
  { cluster, plan, settings }: RuntimeContext,
  batch: LastBatch,
): void {
  const message = `program ${plan.name}, partition ${nameOfPartition(batch)}: records that the program had committed before offset ${batch.end} are lost`;
  const remedy = `${resetRemedy(plan.name)} To continue without these records, abort any transaction that \`moldau txn hanging\` shows there, and start once with acceptOffsets: true.`;
  if (!settings.acceptOffsets) throw new MoldauError(message, { code: "INPUT_LOST", remedy });
  cluster.logger.warn(message);
}

function topicsOf(partitions: readonly TopicPartition[]): string[] {
  return [...new Set(partitions.map(({ topic }) => topic))];
}
