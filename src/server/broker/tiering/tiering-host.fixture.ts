import assert from "node:assert/strict";
import { tieringConfigOf } from "../../config/tiering/tiering-config.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { MetadataDelta } from "../../metadata/delta.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import type { BatchOptions } from "../../../common/records/build.ts";
import { buildBatch } from "../../../common/records/build.ts";
import { TOPIC_ID } from "../../storage/storage.fixture.ts";
import { SegmentState } from "../../tiering/catalogue/remote-segment.ts";
import { encodeSegmentEvent, type SegmentEvent } from "../../tiering/catalogue/segment-event.ts";
import { eventOf } from "../../tiering/catalogue/segments.fixture.ts";
import { LoggedLines } from "../../tiering/logged-lines.fixture.ts";
import { tenRecords } from "../../tiering/tasks/retained-log.fixture.ts";
import { TaskGroup } from "../../tiering/tasks/task-group.ts";
import { REMOTE_LOG_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import type { Partition } from "../partition/partition.ts";
import { NODE, OTHER_TOPIC_ID } from "../partition/replica-host.fixture.ts";
import { ManagedReplicas, topicRecords } from "../partition/replica-manager.fixture.ts";
import type { BrokerTieringOptions } from "./broker-tiering.ts";
import { MetadataPartition } from "./metadata-topic/metadata-partition.ts";

export const JOURNAL_ID = OTHER_TOPIC_ID;

/** The records that create `__remote_log_metadata`. */
export function journalRecords(
  partitions = 1,
  state: Parameters<typeof topicRecords>[1] = {},
): ClusterRecord[] {
  return topicRecords(partitions, { topicId: JOURNAL_ID, ...state }, REMOTE_LOG_METADATA_TOPIC);
}

export function finishedCopy(segment = tenRecords(0)): SegmentEvent[] {
  return [
    eventOf(segment, SegmentState.COPY_STARTED),
    eventOf(segment, SegmentState.COPY_FINISHED),
  ];
}

export function eventBatch(options: BatchOptions = {}, events = finishedCopy()): Buffer {
  return buildBatch(
    events.map((event) => ({ timestamp: 1, key: null, value: encodeSegmentEvent(event) })),
    options,
  );
}

/** A broker with real replicas and a bucket. The test takes the place of the controller. */
export class TieringHost extends ManagedReplicas {
  readonly logged = new LoggedLines();
  readonly abort = new AbortController();
  readonly signal = this.abort.signal;
  readonly options: BrokerTieringOptions;
  readonly tasks: TaskGroup;
  onDelta: ((delta: MetadataDelta) => void) | undefined;

  constructor(set: readonly string[] = []) {
    super([
      "remote.log.storage.system.enable=true",
      "rsm.config.tier=s3://bucket/shop",
      "remote.log.manager.task.retry.jitter=0",
      "log.index.size.max.bytes=240",
      "log.retention.ms=-1",
      // Appends are committed at once.
      "log.flush.interval.messages=9223372036854775807",
      ...set,
    ]);
    Object.assign(this.world.objectStore.conditions, { delayMsMin: 0, delayMsMax: 0 });
    let producerId = 0;
    this.options = {
      ...this.platform,
      nodeId: NODE,
      clusterId: "cluster",
      incarnationId: () => TOPIC_ID,
      listenerName: "PLAINTEXT",
      config: this.config,
      settings: tieringConfigOf(this.config),
      logger: this.logged.logger,
      metadata: this,
      replicas: this.replicas,
      hasMetadataOf: () => true,
      producerIds: { next: async () => producerId++ },
      topicCreator: { ensure: async () => undefined, failureOf: () => undefined },
      controller: { send: async () => ({ responses: [{ errorCode: ErrorCode.NONE }] }) },
    } as unknown as BrokerTieringOptions;
    this.tasks = new TaskGroup(this.options, "the task");
  }

  override async apply(...records: ClusterRecord[]): Promise<void> {
    const delta = new MetadataDelta(this.image);
    for (const record of records) delta.applyRecord(record);
    delta.apply({ offset: 0, epoch: 0, timestampMs: 0 });
    await super.apply(...records);
    this.onDelta?.(delta);
    await this.settle();
  }

  /** Lets the work end that needs no timer of a task. */
  async settle(): Promise<void> {
    assert.notEqual(
      await this.clock.run({ untilMs: this.clock.monotonicMs() + 50, eventsMax: 5000 }),
      "events",
      "the tasks must come to rest",
    );
  }

  journalReplica(index = 0): Partition {
    return this.replicas.partitionOf(REMOTE_LOG_METADATA_TOPIC, index)!;
  }

  journalPartition(index = 0): MetadataPartition {
    return new MetadataPartition({ ...this.options, onChange: () => undefined }, JOURNAL_ID, index);
  }

  append(replica: Partition, batch: Buffer): void {
    const options = {
      origin: "coordinator",
      nowMs: this.clock.nowMs(),
      acks: 1,
      timeoutMs: 0,
    } as const;
    assert.equal(replica.appendAsLeader(batch, options).errorCode, ErrorCode.NONE);
  }
}
