import { alterPartition } from "../../controller/decisions/alter-partition.ts";
import type { Uuid } from "../../../common/core/uuid.ts";
import type { Logger } from "../../../common/logging/logger.ts";
import { SummedLines } from "../../../common/logging/summed-lines.ts";
import type { Clock, Timer } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type {
  AlterPartitionRequest,
  AlterPartitionResponse,
} from "../../../common/protocol/messages/alter-partition.ts";
import type { ControllerChannel } from "../controller/controller-channel.ts";
import { fetchPartitionKey } from "../fetch/session.ts";
import type { InSyncChange, Partition } from "../partition/partition.ts";

/** The pause before a change is sent again. */
const RETRY_MS = 50;
/** Replicas are checked this many times within `replica.lag.time.max.ms`. */
const LAG_CHECKS = 2;

export interface InSyncChangesOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly controller: ControllerChannel;
  readonly lagMaxMs: number;
  readonly brokerEpochOf: (brokerId: number) => number;
}

type PartitionAnswer = AlterPartitionResponse["topics"][number]["partitions"][number];

/**
 * Asks the controller to change the in-sync replicas of the partitions that this broker leads: followers that
 * have caught up join, and those that lag behind for too long leave. One request at a time has the changes of all partitions.
 */
export class InSyncChanges {
  readonly #options: InSyncChangesOptions;
  /** Led partitions with followers in sync. */
  readonly #led = new Set<Partition>();
  /** Changes to send. */
  readonly #waiting = new Map<Partition, InSyncChange>();
  #isSending = false;
  #isClosed = false;
  #lagTimer: Timer | undefined;

  constructor(options: InSyncChangesOptions) {
    this.#options = options;
  }

  /** The partition was opened, or has another state. */
  update(partition: Partition): void {
    if (!partition.isLeader || partition.state.isr.length === 1) {
      this.#led.delete(partition);
      return;
    }
    this.#led.add(partition);
    this.#checkLagLater();
  }

  remove(partition: Partition): void {
    this.#led.delete(partition);
    this.#waiting.delete(partition);
  }

  close(): void {
    this.#isClosed = true;
    this.#lagTimer?.cancel();
  }

  /** Asks for these in-sync replicas, unless another change of the partition is under way. Returns whether it asks. */
  propose(partition: Partition, isr: readonly number[]): boolean {
    const change = partition.beginInSyncChange(isr);
    if (change === undefined) return false;
    this.#waiting.set(partition, change);
    if (this.#isSending) return true;
    this.#isSending = true;
    // With the changes of other partitions that the same fetch brings.
    this.#options.clock.defer(() => void this.#send());
    return true;
  }

  #checkLagLater(): void {
    const { clock, lagMaxMs } = this.#options;
    if (this.#isClosed) return;
    this.#lagTimer ??= clock.setTimer(lagMaxMs / LAG_CHECKS, () => {
      this.#lagTimer = undefined;
      this.#removeLagging();
      if (this.#led.size > 0) this.#checkLagLater();
    });
  }

  /** Only the leader knows the lag, so it logs its request. The controller logs the change when it is committed. */
  #removeLagging(): void {
    const { clock, lagMaxMs, logger } = this.#options;
    const sinceMs = clock.monotonicMs() - lagMaxMs;
    const lines = new SummedLines(logger);
    for (const partition of this.#led) {
      const lagging = partition.laggingSince(sinceMs);
      if (lagging.length === 0) continue;
      const { isr } = partition.state;
      const staying = isr.filter((id) => !lagging.includes(id));
      if (!this.propose(partition, staying)) continue;
      lines.add("info", `partitions have the lagging followers [${lagging.join()}]`, () => {
        const lags = lagging.map((id) => partition.describeLag(id)).join("; ");
        return (
          `asking the controller to shrink the in-sync replicas of ${partition.log.name} from [${isr.join()}] to [${staying.join()}]: ` +
          `${lags} (replica.lag.time.max.ms is ${lagMaxMs})`
        );
      });
    }
    lines.end();
  }

  async #send(): Promise<void> {
    const { clock, controller } = this.#options;
    while (this.#waiting.size > 0 && !this.#isClosed) {
      const sent = new Map(this.#waiting);
      this.#waiting.clear();
      const response = await controller.send(alterPartition, this.#requestFor(sent));
      const answers = answersOf(response);
      for (const [partition, change] of sent) {
        const answer = answers.get(fetchPartitionKey(partition.topicId, partition.partition));
        this.#take(partition, change, answer);
      }
      if (this.#waiting.size > 0) {
        await sleep(clock, RETRY_MS);
      }
    }
    this.#isSending = false;
  }

  /**
   * A change is taken back only if the controller says that it was not made. After any other error an earlier attempt may have
   * added a follower, and records that were committed without that follower would be lost if it were elected.
   */
  #take(partition: Partition, change: InSyncChange, answer: PartitionAnswer | undefined): void {
    if (!partition.isChanging(change)) return;
    switch (answer?.errorCode) {
      case ErrorCode.NONE:
        partition.endInSyncChange(answer);
        this.update(partition);
        return;
      case ErrorCode.INELIGIBLE_REPLICA:
      case ErrorCode.OPERATION_NOT_ATTEMPTED:
        partition.endInSyncChange();
        return;
      case ErrorCode.FENCED_LEADER_EPOCH:
      case ErrorCode.INVALID_REQUEST:
      case ErrorCode.INVALID_UPDATE_VERSION:
      case ErrorCode.NEW_LEADER_ELECTED:
      case ErrorCode.UNKNOWN_TOPIC_ID:
      case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
        // The controller has another state of the partition, which will come with the metadata.
        return;
      default:
        this.#waiting.set(partition, change);
    }
  }

  #requestFor(changes: ReadonlyMap<Partition, InSyncChange>): AlterPartitionRequest {
    const { nodeId, brokerEpochOf } = this.#options;
    const topics = new Map<Uuid, AlterPartitionRequest["topics"][number]["partitions"][number][]>();
    for (const [{ topicId, partition }, { isr, leaderEpoch, partitionEpoch }] of changes) {
      topics.getOrInsert(topicId, []).push({
        partitionIndex: partition,
        leaderEpoch,
        partitionEpoch,
        newIsr: [],
        newIsrWithEpochs: isr.map((replica) =>
          replica.brokerId === nodeId
            ? { brokerId: nodeId, brokerEpoch: brokerEpochOf(nodeId) }
            : replica,
        ),
        leaderRecoveryState: 0,
      });
    }
    return {
      brokerId: nodeId,
      brokerEpoch: brokerEpochOf(nodeId),
      topics: Array.from(topics, ([topicId, partitions]) => ({ topicId, partitions })),
    };
  }
}

/** The answers by topic id and partition; none if the whole request was refused. */
function answersOf({ errorCode, topics }: AlterPartitionResponse): Map<string, PartitionAnswer> {
  const answers = new Map<string, PartitionAnswer>();
  if (errorCode !== ErrorCode.NONE) return answers;
  for (const { topicId, partitions } of topics) {
    for (const answer of partitions) {
      answers.set(fetchPartitionKey(topicId, answer.partitionIndex), answer);
    }
  }
  return answers;
}
