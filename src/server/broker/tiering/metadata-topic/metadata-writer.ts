import { Semaphore } from "../../../../common/core/semaphore.ts";
import type { Clock } from "../../../../common/platform/clock.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { produceRequest, produceResponse } from "../../../../common/protocol/messages/produce.ts";
import { buildBatch } from "../../../../common/records/build.ts";
import { addSequence } from "../../../../common/records/record-batch.ts";
import { encodeSegmentEvent, type SegmentEvent } from "../../../tiering/catalogue/segment-event.ts";
import { checkRunning, sleepInTask } from "../../../tiering/tasks/sleep.ts";
import { EVENT_WRITE_MS_MAX } from "../../../tiering/tasks/task-context.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import { WireError } from "../../../../common/wire/wire-error.ts";
import type { ProducerIds } from "../../controller/producer-ids.ts";
import { REMOTE_LOG_METADATA_TOPIC as TOPIC } from "../../metadata/internal-topics.ts";
import type { MetadataView } from "../../metadata/metadata-view.ts";
import type { ReplicaManager } from "../../partition/replica-manager.ts";
import { ACKS_ALL } from "../../partition/waiting-appends.ts";
import type { BrokerPeers } from "../../peers/broker-peers.ts";
import type { MetadataPartition } from "./metadata-partition.ts";

const produceCall = apiCall(produceRequest, produceResponse);
const PRODUCE_MS_MAX = 5000;
const RETRY_MS = 200;
/** Errors for which retrying the same batch cannot help. */
const FINAL_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER,
  ErrorCode.UNKNOWN_PRODUCER_ID,
]);

export interface MetadataWriterOptions {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly metadata: MetadataView;
  readonly replicas: ReplicaManager;
  readonly producerIds: ProducerIds;
  readonly peers: BrokerPeers;
}

interface Appended {
  readonly errorCode: number;
  readonly baseOffset?: number;
}

/** An idempotent producer for one partition of `__remote_log_metadata`, with `acks=all` and one batch at a time. */
export class MetadataWriter {
  readonly #options: MetadataWriterOptions;
  readonly #partition: MetadataPartition;
  readonly #turn = new Semaphore(1);
  #producer: { readonly producerId: number; readonly baseSequence: number } | undefined;

  constructor(options: MetadataWriterOptions, partition: MetadataPartition) {
    this.#options = options;
    this.#partition = partition;
  }

  /** Resolves when this broker has read the events back. */
  async write(events: readonly SegmentEvent[], signal: AbortSignal): Promise<void> {
    const untilMs = this.#options.clock.monotonicMs() + EVENT_WRITE_MS_MAX;
    const baseOffset = await this.#turn.run(() => this.#produce(events, untilMs, signal));
    await this.#partition.reached(baseOffset + events.length);
  }

  async #produce(
    events: readonly SegmentEvent[],
    untilMs: number,
    signal: AbortSignal,
  ): Promise<number> {
    const { clock, producerIds } = this.#options;
    const producerId = this.#producer?.producerId ?? (await producerIds.next());
    checkRunning(signal);
    if (producerId === undefined) throw this.#partition.error(ErrorCode.NOT_CONTROLLER);
    const baseSequence = this.#producer?.baseSequence ?? 0;
    // An abandoned batch may still be in the log, and the leader would drop the next batch as its duplicate.
    // So the producer id is kept only after a success.
    this.#producer = undefined;
    const timestamp = clock.nowMs();
    const records = events.map((event) => ({
      timestamp,
      key: null,
      value: encodeSegmentEvent(event),
    }));
    let answer: Appended = { errorCode: ErrorCode.REQUEST_TIMED_OUT };
    while (clock.monotonicMs() < untilMs && !FINAL_ERRORS.has(answer.errorCode)) {
      answer = await this.#send(
        buildBatch(records, { producerId, producerEpoch: 0, baseSequence }),
      );
      if (answer.errorCode === ErrorCode.NONE && answer.baseOffset !== undefined) {
        this.#producer = { producerId, baseSequence: addSequence(baseSequence, events.length) };
        return answer.baseOffset;
      }
      await sleepInTask(clock, RETRY_MS, signal);
    }
    throw this.#partition.error(answer.errorCode);
  }

  async #send(records: Buffer): Promise<Appended> {
    const { metadata, nodeId, peers } = this.#options;
    const { topicId, index } = this.#partition;
    const leader = metadata.image.topicById(topicId)?.partitions[index]?.leader ?? -1;
    if (leader < 0) return { errorCode: ErrorCode.LEADER_NOT_AVAILABLE };
    if (leader === nodeId) return this.#append(records);
    try {
      const { responses } = await peers.request(leader, produceCall, {
        acks: ACKS_ALL,
        timeoutMs: PRODUCE_MS_MAX,
        topicData: [{ name: TOPIC, topicId, partitionData: [{ index, records }] }],
      });
      return responses[0]?.partitionResponses[0] ?? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR };
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      return { errorCode: ErrorCode.NETWORK_EXCEPTION };
    }
  }

  async #append(records: Buffer): Promise<Appended> {
    const { replicas, clock } = this.#options;
    const replica = replicas.partitionOf(TOPIC, this.#partition.index);
    if (replica?.isLeader !== true) return { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER };
    const options = {
      origin: "client",
      nowMs: clock.nowMs(),
      acks: ACKS_ALL,
      timeoutMs: PRODUCE_MS_MAX,
    } as const;
    const result = replica.appendAsLeader(records, options);
    if (result.errorCode !== ErrorCode.NONE) return result;
    return {
      errorCode: (await result.acknowledged) ?? ErrorCode.NONE,
      baseOffset: result.firstOffset,
    };
  }
}
