import { assignReplicasToDirs } from "../../controller/decisions/assign-replicas-to-dirs.ts";
import { supports } from "../../metadata/features.ts";
import { isDirectoryFull, isDirectoryOnline } from "../../controller/rules/election-rules.ts";
import { isActive } from "../../controller/rules/decision.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import { DIRECTORY_LOST, fullDirectoryId, type Uuid } from "../../../common/core/uuid.ts";
import type { PartitionImage } from "../../metadata/image.ts";
import { NO_LEADER } from "../../metadata/partition-image.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import type { Random } from "../../../common/platform/random.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import type {
  AssignReplicasToDirsRequest,
  AssignReplicasToDirsResponse,
} from "../../../common/protocol/messages/assign-replicas-to-dirs.ts";
import type { LogDirectory } from "../../storage/directories/log-directory.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { backoffMs } from "../../../common/wire/backoff.ts";
import type { MetadataView } from "../metadata/metadata-view.ts";
import type { Partition } from "../partition/partition.ts";
import type { ControllerChannel } from "./controller-channel.ts";

/** Replicas in one request, as in Apache Kafka. */
const REPLICAS_PER_REQUEST_MAX = 2250;
const RETRY = { firstMs: 100, maxMs: 10_000 };

export interface DirectoryAssignmentsOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metadata: MetadataView;
  readonly controller: ControllerChannel;
}

type Replica = TopicPartition & { readonly topicId: Uuid };

/** A replica, and the id of the directory to report for it. */
type Assignment = readonly [Replica, Uuid];

/**
 * Reports to the controller in which log directories this broker keeps its replicas, where the metadata say something
 * else (KIP-858). With that the controller knows which partitions a failed directory takes away.
 *
 * Replicas in a full directory are reported under its {@link fullDirectoryId}, so that the controller takes their
 * leaderships and removes them from the in-sync replicas. They are reported under the real id again when there is space,
 * or when their partition has no other leader.
 *
 * A damaged replica is reported under {@link DIRECTORY_LOST} until it is repaired, so that no controller elects it.
 */
export class DirectoryAssignments {
  readonly #options: DirectoryAssignmentsOptions;
  /** To report, by the names of the partitions. */
  readonly #waiting = new Map<string, Assignment>();
  /** Replicas that were last reported as full or lost. */
  readonly #withdrawn = new WeakSet<Partition>();
  #hasWarnedOfEmpty = false;
  #isSending = false;
  #failures = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: DirectoryAssignmentsOptions) {
    this.#options = options;
  }

  /** A replica was opened or moved, the metadata of its partition have changed, or the space of its directory was checked. */
  update(partition: Partition): void {
    const { id, isOffline } = partition.log.directory;
    const { isFull } = partition.log.space;
    const state = this.#stateOf(partition);
    // A replica in a failed directory is reported too, or the controller would leave it in sync.
    const isDeleted = partition.isOffline && !isOffline;
    if (state === undefined || id === undefined || isDeleted) {
      this.remove(partition);
    } else if (!partition.isElectable) {
      this.#withdrawn.add(partition);
      this.#withdraw(partition, state, DIRECTORY_LOST);
    } else if (isFull && !isOffline && this.#hasOtherLeader(withNewestIsr(state, partition))) {
      this.#withdrawn.add(partition);
      this.#withdraw(partition, state, fullDirectoryId(id));
    } else if (this.#wouldLeadEmpty(partition, state)) {
      this.remove(partition);
      this.#warnOfEmpty(partition);
    } else if (this.#assignedIn(state) !== id) {
      // It may have been withdrawn before a restart, or before it had a log.
      const assigned = this.#assignedIn(state);
      if (assigned === fullDirectoryId(id) || assigned === DIRECTORY_LOST)
        this.#withdrawn.add(partition);
      this.#report(partition, id);
    } else if (this.#withdrawn.delete(partition) && state.leader === NO_LEADER) {
      // Apache Kafka's controller elects by the directories from before a report, so it needs a second one.
      this.#report(partition, id);
    } else this.remove(partition);
  }

  /** The log of a new replica could not be created in this directory. */
  refused(replica: Replica, { id, isFull }: LogDirectory): void {
    const state = this.#stateOf(replica);
    if (state === undefined || id === undefined || !isFull) return;
    if (this.#hasOtherLeader(state)) this.#withdraw(replica, state, fullDirectoryId(id));
  }

  remove(replica: TopicPartition): void {
    this.#waiting.delete(nameOfPartition(replica));
  }

  /** Whether the controller has yet to confirm that a replica is lost. */
  get hasUnreportedLoss(): boolean {
    return [...this.#waiting.values()].some(([, id]) => id === DIRECTORY_LOST);
  }

  /** `undefined` if the cluster keeps no directories. */
  #stateOf({ topicId, partition }: Replica): PartitionImage | undefined {
    const { image } = this.#options.metadata;
    const { metadataVersion } = image.features;
    const canReport =
      metadataVersion !== undefined && supports(metadataVersion, "directoryAssignment");
    return canReport ? image.topicById(topicId)?.partitions[partition] : undefined;
  }

  #assignedIn({ directories, replicas }: PartitionImage): Uuid | undefined {
    return directories[replicas.indexOf(this.#options.nodeId)];
  }

  /** Whether another broker leads the partition, or can be elected at once. */
  #hasOtherLeader(state: PartitionImage): boolean {
    const { nodeId, metadata } = this.#options;
    const { image } = metadata;
    if (state.leader !== nodeId) return state.leader !== NO_LEADER;
    return state.isr.some(
      (id) => id !== nodeId && isActive(image, id) && isDirectoryOnline(image, state, id),
    );
  }

  /**
   * Whether a partition without a leader still trusts this replica, whose directory is gone and whose new log is empty.
   * With the new directory a controller of Apache Kafka would elect it, and the other replicas would cut all their
   * records. So the directory is reported only when the partition has a leader.
   */
  #wouldLeadEmpty({ log }: Partition, state: PartitionImage): boolean {
    const { nodeId, metadata } = this.#options;
    const { leader, replicas, isr, eligibleLeaderReplicas, lastKnownElr } = state;
    if (leader !== NO_LEADER || replicas.length === 1 || log.logEndOffset > 0) return false;
    const { image } = metadata;
    const hasDirectory =
      isDirectoryOnline(image, state, nodeId) || isDirectoryFull(image, state, nodeId);
    return !hasDirectory && [...isr, ...eligibleLeaderReplicas, ...lastKnownElr].includes(nodeId);
  }

  #warnOfEmpty(replica: Replica): void {
    if (this.#hasWarnedOfEmpty) return;
    this.#hasWarnedOfEmpty = true;
    this.#options.logger.warn(
      `this broker has lost the directory of partitions without a leader, such as ${nameOfPartition(replica)}, and does not offer ` +
        "to lead them. A controller of Moldau elects another replica. With a controller of Apache Kafka, start the other " +
        'replicas and run "kafka-leader-election --election-type unclean"',
    );
  }

  #withdraw(replica: Replica, state: PartitionImage, id: Uuid): void {
    // A leader may have added the replica again, because of its last fetch.
    const isInSync = state.leader !== NO_LEADER && state.isr.includes(this.#options.nodeId);
    const isDone = this.#assignedIn(state) === id && !isInSync;
    if (isDone) this.remove(replica);
    else this.#report(replica, id);
  }

  #report(replica: Replica, id: Uuid): void {
    this.#waiting.set(nameOfPartition(replica), [replica, id]);
    if (this.#isSending || this.#isClosed) return;
    this.#isSending = true;
    // With the other replicas of the same change.
    this.#options.clock.defer(() => void this.#send());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #send(): Promise<void> {
    const { nodeId, metadata, controller, random, clock } = this.#options;
    while (this.#waiting.size > 0 && !this.#isClosed) {
      const sent = [...this.#waiting.values()].slice(0, REPLICAS_PER_REQUEST_MAX);
      const { errorCode, directories } = await controller.send(assignReplicasToDirs, {
        brokerId: nodeId,
        brokerEpoch: metadata.image.brokers.get(nodeId)?.epoch ?? -1,
        directories: directoriesOf(sent),
      });
      if (errorCode === ErrorCode.NONE) {
        this.#failures = 0;
        for (const assignment of sent) {
          // A report that was renewed meanwhile is sent again, because a late copy of an older one may have undone it.
          const name = nameOfPartition(assignment[0]);
          if (this.#waiting.get(name) === assignment) this.#waiting.delete(name);
        }
        this.#reportRefusals(directories);
        continue;
      }
      const delayMs = backoffMs(random, ++this.#failures, RETRY);
      await new Promise<void>((resolve) => {
        this.#timer = clock.setTimer(delayMs, resolve);
      });
    }
    this.#isSending = false;
  }

  #reportRefusals(directories: AssignReplicasToDirsResponse["directories"]): void {
    const refusals = new Set<string>();
    for (const { topics } of directories) {
      for (const { partitions } of topics) {
        for (const { errorCode } of partitions) {
          if (errorCode !== ErrorCode.NONE) refusals.add(errorName(errorCode));
        }
      }
    }
    if (refusals.size === 0) return;
    const reasons = [...refusals].join(", ");
    this.#options.logger.warn(`the controller refused directories of replicas: ${reasons}`);
  }
}

/**
 * A leader knows its in-sync replicas before the metadata have them. If the last one left, Apache Kafka's controller could
 * hold an unclean election, and acknowledged records would be lost.
 */
function withNewestIsr(state: PartitionImage, { state: own }: Partition): PartitionImage {
  return own.partitionEpoch > state.partitionEpoch ? { ...state, isr: own.isr } : state;
}

function directoriesOf(
  replicas: readonly Assignment[],
): AssignReplicasToDirsRequest["directories"] {
  const directories = new Map<Uuid, Map<Uuid, { partitionIndex: number }[]>>();
  for (const [{ topicId, partition }, id] of replicas) {
    const topics = directories.getOrInsert(id, new Map<Uuid, { partitionIndex: number }[]>());
    const partitions = topics.getOrInsert(topicId, []);
    partitions.push({ partitionIndex: partition });
  }
  return Array.from(directories, ([id, topics]) => ({
    id,
    topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
  }));
}
