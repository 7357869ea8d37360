import { DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, type Uuid } from "../../../common/core/uuid.ts";
import { supports } from "../../metadata/features.ts";
import type { MetadataImage, PartitionImage } from "../../metadata/image.ts";
import {
  apiError,
  isActive,
  isUsable,
  isWhollyCordoned,
  metadataVersionOf,
  type ApiError,
  type ControllerState,
} from "./decision.ts";
import { placeReplicas } from "./replica-placer.ts";

/** The replicas of each new partition, or the error. */
export type AssignmentOutcome =
  | { readonly ok: true; readonly assignments: readonly (readonly number[])[] }
  | { readonly ok: false; readonly error: ApiError };

/**
 * Chooses the replicas of new partitions. A factor that `isAutomatic` has counted the brokers that are stopping, so they get
 * replicas like those that are down. Otherwise a rolling restart would refuse new topics.
 */
export function assignReplicas(
  state: ControllerState,
  partitions: number,
  replicationFactor: number,
  { isAutomatic = false } = {},
): AssignmentOutcome {
  const refused = (reason: string): AssignmentOutcome => {
    const message = `Unable to replicate the partition ${replicationFactor} time(s): ${reason}`;
    return { ok: false, error: apiError("INVALID_REPLICATION_FACTOR", message) };
  };
  const brokers = [...state.image.brokers.values()]
    .filter((broker) => (isAutomatic ? !isWhollyCordoned(broker) : isUsable(broker)))
    .map(({ id, rack }) => ({ id, rack, fenced: !isActive(state.image, id) }));
  const placed = placeReplicas(brokers, partitions, replicationFactor, state.random);
  if (!placed.ok) {
    const cordons = [...state.image.brokers.values()]
      .filter(isWhollyCordoned)
      .map(({ id }) => ` Broker ${id} does not count, because its log directories are cordoned.`);
    const remedy =
      isAutomatic && brokers.length < replicationFactor
        ? " Start the other brokers, or set default.replication.factor on the controllers."
        : "";
    return refused(placed.reason + cordons.join("") + remedy);
  }
  for (const replicas of placed.assignments) {
    if (!replicas.some((id) => isActive(state.image, id))) {
      return refused("All brokers are currently fenced or in controlled shutdown.");
    }
  }
  return placed;
}

/** Checks the replicas that the request assigns. */
export function assignManually(
  image: MetadataImage,
  assignments: readonly (readonly number[])[],
  options: {
    readonly firstPartition: number;
    /** The replication factor of the topic. Default: that of the first partition in the request. */
    readonly replicationFactor: number | undefined;
  },
): AssignmentOutcome {
  let { replicationFactor } = options;
  for (const [index, replicas] of assignments.entries()) {
    const reason = refusedAssignment(image, replicas, replicationFactor);
    if (reason !== undefined) {
      return { ok: false, error: apiError("INVALID_REPLICA_ASSIGNMENT", reason) };
    }
    replicationFactor = replicas.length;
    if (!replicas.some((id) => isActive(image, id))) {
      const message =
        `All brokers specified in the manual partition assignment for partition ` +
        `${options.firstPartition + index} are fenced or in controlled shutdown.`;
      return { ok: false, error: apiError("INVALID_REPLICA_ASSIGNMENT", message) };
    }
  }
  return { ok: true, assignments };
}

/** Why these brokers cannot be the replicas of a partition, in Kafka's words. */
export function refusedAssignment(
  image: MetadataImage,
  replicas: readonly number[],
  replicationFactor: number | undefined,
): string | undefined {
  if (replicas.length === 0)
    return "The manual partition assignment includes an empty replica list.";
  const seen = new Set<number>();
  for (const id of replicas.toSorted((a, b) => a - b)) {
    const broker = image.brokers.get(id);
    if (broker === undefined) {
      return `The manual partition assignment includes broker ${id}, but no such broker is registered.`;
    }
    if (seen.has(id)) {
      return `The manual partition assignment includes the broker ${id} more than once.`;
    }
    if (isWhollyCordoned(broker)) {
      return `The manual partition assignment includes broker ${id}, but all of its log directories are cordoned.`;
    }
    seen.add(id);
  }
  if (replicationFactor !== undefined && replicas.length !== replicationFactor) {
    return (
      `The manual partition assignment includes a partition with ${replicas.length} replica(s), but ` +
      `this is not consistent with previous partitions, which have ${replicationFactor} replica(s).`
    );
  }
  return undefined;
}

/** New partitions. Those with the same replicas share one image, because there may be thousands. */
export function newPartitions(
  image: MetadataImage,
  assignments: readonly (readonly number[])[],
): PartitionImage[] {
  const known = new Map<string, PartitionImage>();
  return assignments.map((replicas) => {
    const key = replicas.join();
    const partition = known.getOrInsertComputed(key, () => newPartition(image, replicas));
    return partition;
  });
}

/** A new partition: its active replicas are in sync, and the first of them leads. */
function newPartition(image: MetadataImage, replicas: readonly number[]): PartitionImage {
  const isr = replicas.filter((id) => isActive(image, id));
  return {
    replicas,
    isr,
    directories: replicas.map((id) => newDirectoryOn(image, id)),
    leader: isr[0] ?? -1,
    leaderEpoch: 0,
    partitionEpoch: 0,
    eligibleLeaderReplicas: [],
    lastKnownElr: [],
    addingReplicas: [],
    removingReplicas: [],
    leaderRecovering: false,
  };
}

/** The directory of a new replica: the broker's only one, else the broker chooses later (KIP-858). */
export function newDirectoryOn(image: MetadataImage, brokerId: number): Uuid {
  if (!supports(metadataVersionOf(image), "directoryAssignment")) return DIRECTORY_MIGRATING;
  const logDirs = image.brokers.get(brokerId)?.logDirs ?? [];
  if (logDirs.length === 0) return DIRECTORY_MIGRATING;
  return logDirs.length === 1 ? logDirs[0]! : DIRECTORY_UNASSIGNED;
}
