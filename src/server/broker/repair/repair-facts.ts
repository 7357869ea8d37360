import { isActive } from "../../controller/rules/decision.ts";
import { isDirectoryLost, isDirectoryOnline } from "../../controller/rules/election-rules.ts";
import { supports } from "../../metadata/features.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition/partition.ts";
import { lossOf } from "./loss.ts";
import type { Peer, RepairFacts } from "./repair-step.ts";

/** By then a controller of Moldau has held its unclean recovery, if all replicas run. */
const LAST_RESORT_MS = 20_000;

type Progress = Pick<RepairFacts, "nodeId" | "supply" | "isBackingOff"> & {
  /** For how long the partition has had its leader epoch. */
  readonly epochAgeMs: number;
};

/** `undefined` if the partition was deleted. */
export function factsOf(
  partition: Partition,
  image: MetadataImage,
  progress: Progress,
): RepairFacts | undefined {
  const { nodeId, supply } = progress;
  const known = image.topicById(partition.topicId)?.partitions[partition.partition];
  if (known === undefined) return undefined;
  // A leader knows its in-sync replicas before the metadata have them.
  const { log, state } = partition;
  const { eligibleLeaderReplicas: eligible, lastKnownElr } = known;
  const { metadataVersion = 0 } = image.features;
  const hasDirectories = supports(metadataVersion, "directoryAssignment");
  const peerOf = (id: number): Peer => ({
    id,
    isActive: isActive(image, id),
    isOnline: isDirectoryOnline(image, known, id),
    standing: state.isr.includes(id) ? "in-sync" : eligible.includes(id) ? "eligible" : "behind",
    stuckAt: partition.stuckOffsetOf(id),
  });
  const trusted = state.isr[0] ?? eligible[0] ?? lastKnownElr[0] ?? state.replicas[0];
  const loss = lossOf(log);
  return {
    ...progress,
    leader: state.leader,
    isLeaderRecovering: state.leaderRecovering === true,
    hasDirectories,
    isOut: !state.isr.includes(nodeId) && (!hasDirectories || isDirectoryLost(known, nodeId)),
    isLastResort: trusted === nodeId && progress.epochAgeMs >= LAST_RESORT_MS,
    peers: state.replicas.filter((id) => id !== nodeId).map(peerOf),
    loss,
    refetchTo: log.damage.refetchTo,
    endOffset: log.logEndOffset,
    hasSpace: loss === undefined || supply?.kind !== "offered" || hasSpace(log),
  };
}

/** The size of the segments that a repair keeps until it has fetched them again. */
export function bytesToSetAside({ damage, segments }: Log): number {
  const from = damage.ranges[0]?.baseOffset ?? Infinity;
  return segments.reduce(
    (sum, { baseOffset, sizeBytes }) => (baseOffset >= from ? sum + sizeBytes : sum),
    0,
  );
}

/** A repair that filled the disk would take all other partitions in it out of service. */
function hasSpace(log: Log): boolean {
  try {
    return !log.space.isFull && log.directory.space().freeBytes > bytesToSetAside(log);
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}
