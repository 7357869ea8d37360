import { assignReplicasToDirs } from "../../controller/decisions/assign-replicas-to-dirs.ts";
import { supports } from "../../metadata/features.ts";
import type { Uuid } from "../../core/uuid.ts";
import type { Clock, Timer } from "../../platform/clock.ts";
import type { Random } from "../../platform/random.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import type {
  AssignReplicasToDirsRequest,
  AssignReplicasToDirsResponse,
} from "../../protocol/messages/assign-replicas-to-dirs.ts";
import type { Logger } from "../../logging/logger.ts";
import { backoffMs } from "../../wire/backoff.ts";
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

/**
 * Reports to the controller in which log directories this broker keeps its replicas, where the metadata say something
 * else (KIP-858). With that the controller knows which partitions a failed directory takes away.
 */
export class DirectoryAssignments {
  readonly #options: DirectoryAssignmentsOptions;
  /** To report, with the directories. */
  readonly #waiting = new Map<Partition, Uuid>();
  #isSending = false;
  #failures = 0;
  #timer: Timer | undefined;
  #isClosed = false;

  constructor(options: DirectoryAssignmentsOptions) {
    this.#options = options;
  }

  /** A replica was opened or moved, or the metadata of its partition have changed. */
  update(partition: Partition): void {
    const { nodeId, metadata, clock } = this.#options;
    const { id } = partition.log.directory;
    const { metadataVersion } = metadata.image.features;
    const state = metadata.image.partition(partition.topic, partition.partition);
    const isKnown = id === undefined || state?.directories[state.replicas.indexOf(nodeId)] === id;
    const canReport =
      metadataVersion !== undefined && supports(metadataVersion, "directoryAssignment");
    if (isKnown || !canReport || partition.isOffline) {
      this.#waiting.delete(partition);
      return;
    }
    this.#waiting.set(partition, id);
    if (this.#isSending || this.#isClosed) return;
    this.#isSending = true;
    // With the other replicas of the same change.
    clock.defer(() => void this.#send());
  }

  remove(partition: Partition): void {
    this.#waiting.delete(partition);
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #send(): Promise<void> {
    const { nodeId, metadata, controller, random, clock } = this.#options;
    while (this.#waiting.size > 0 && !this.#isClosed) {
      const sent = [...this.#waiting].slice(0, REPLICAS_PER_REQUEST_MAX);
      const { errorCode, directories } = await controller.send(assignReplicasToDirs, {
        brokerId: nodeId,
        brokerEpoch: metadata.image.brokers.get(nodeId)?.epoch ?? -1,
        directories: directoriesOf(sent),
      });
      if (errorCode === ErrorCode.NONE) {
        this.#failures = 0;
        for (const [partition, id] of sent) {
          if (this.#waiting.get(partition) === id) this.#waiting.delete(partition);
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

function directoriesOf(
  replicas: readonly (readonly [Partition, Uuid])[],
): AssignReplicasToDirsRequest["directories"] {
  const directories = new Map<Uuid, Map<Uuid, { partitionIndex: number }[]>>();
  for (const [{ topicId, partition }, id] of replicas) {
    const topics = directories.get(id) ?? new Map<Uuid, { partitionIndex: number }[]>();
    directories.set(id, topics);
    const partitions = topics.get(topicId) ?? [];
    topics.set(topicId, partitions);
    partitions.push({ partitionIndex: partition });
  }
  return Array.from(directories, ([id, topics]) => ({
    id,
    topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
  }));
}
