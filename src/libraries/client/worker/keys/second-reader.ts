import { listOffsets, OffsetSpec } from "../../consumer/positions/list-offsets.ts";
import { ConsumerCore } from "../../consumer/core/consumer-core.ts";
import type { ConsumerDecoding } from "../../consumer/loops/consumer-decoding.ts";
import { recordsLost } from "../../consumer/positions/position-errors.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import { ConsumerMetrics } from "../../diagnostics/client-metrics.ts";
import { isKafkaError } from "../../errors/errors.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { GroupDelivery } from "../group/group-delivery.ts";
import type { PartitionWork } from "../group/partition-work.ts";
import type { KeyLanes } from "./key-lanes.ts";

/** A fetch at the end of one partition must not delay the others. */
const FETCH_WAIT_MS = 20;
const LOOK_AGAIN_MS = 1_000;
/** The log is no longer the one that the group's reader knows. That reader decides how to continue. */
const CHANGED_LOG: ReadonlySet<string> = new Set([
  "OFFSET_OUT_OF_RANGE",
  "LOG_TRUNCATED",
  "INCONSISTENT_TOPIC_ID",
  "UNKNOWN_TOPIC_OR_PARTITION",
]);

type Work = PartitionWork<GroupDelivery>;

/** Reads the records again that the lanes have left in the log. It is in no group, and one read serves every lane in its range. */
export class SecondReader {
  readonly #main: ConsumerCore;
  readonly #core: ConsumerCore;
  readonly #decoding: ConsumerDecoding;
  readonly #skips: (record: ConsumerRecord) => boolean;

  constructor(
    main: ConsumerCore,
    decoding: ConsumerDecoding,
    skips: (record: ConsumerRecord) => boolean,
  ) {
    const options = {
      ...main.options,
      from: "earliest",
      onOutOfRange: "fail",
      untilEnd: false,
      fetchMinBytes: 1,
      fetchWaitMs: FETCH_WAIT_MS,
    } as const;
    this.#main = main;
    this.#core = new ConsumerCore(main.cluster, main.selection, options, new ConsumerMetrics());
    this.#decoding = decoding.forReader(this.#core);
    this.#skips = skips;
  }

  /** Resolves when no lane of the partition needs records. Rejects if the log has lost some, or they cannot be read. */
  async refill(lanes: KeyLanes, work: Work): Promise<void> {
    const core = this.#core;
    const { partition } = lanes;
    let reading: AssignedPartition | undefined;
    let generation = -1;
    try {
      for (let from = lanes.wanted(); from !== undefined && !work.isEnding; from = lanes.wanted()) {
        if (reading?.position !== from || generation !== partition.generation) {
          this.#remove(partition);
          core.add([partition], { offset: from });
          reading = core.assigned(partition);
          generation = partition.generation;
        }
        const isSameLog = await this.#read(reading, lanes, work, from).catch((thrown: unknown) => {
          if (isKafkaError(thrown) && CHANGED_LOG.has(thrown.code)) return false;
          throw thrown;
        });
        if (isSameLog) continue;
        reading = undefined;
        await this.#checkLog(lanes, from);
      }
    } finally {
      this.#remove(partition);
    }
  }

  close(): Promise<void> {
    return this.#core.close();
  }

  /** Gives the lanes the records of one response. Resolves with false if they belong to another log than those of the group's reader. */
  async #read(
    reading: AssignedPartition,
    lanes: KeyLanes,
    work: Work,
    start: number,
  ): Promise<boolean> {
    const core = this.#core;
    const { partition } = lanes;
    const { generation } = partition;
    const isOutdated = (): boolean => work.isEnding || partition.generation !== generation;
    await this.#awaitRecords(reading, start, isOutdated);
    if (reading.isGone || reading.isOfOtherTopic(partition.topicId)) return isOutdated();
    for (let from = start; !isOutdated();) {
      const record = core.buffer.takeFrom(reading, false);
      if (record === undefined || record.offset >= lanes.end) {
        lanes.passed(from, record?.offset ?? reading.position);
        break;
      }
      // After a truncation that the group's reader has not noticed, a lane would begin in the middle of the new records.
      if (partition.positionEpoch >= 0 && record.leaderEpoch > partition.positionEpoch)
        return false;
      if (lanes.laneFor(record, from) === undefined) continue;
      let isWanted = this.#decoding.decode(reading, record);
      if (isWanted !== true) {
        lanes.passed(from, record.offset);
        from = record.offset;
        isWanted = await isWanted;
        // A record that waits for its schema is put back.
        if (reading.position <= record.offset || isOutdated()) break;
      }
      const lane = lanes.laneFor(record, from);
      if (lane === undefined) continue;
      const isSkipped = !isWanted || this.#skips(record);
      lanes.addAgain(
        lane,
        record.offset,
        isSkipped ? undefined : new GroupDelivery(work, [record]),
      );
    }
    work.updateHold();
    return true;
  }

  async #awaitRecords(
    reading: AssignedPartition,
    from: number,
    isOutdated: () => boolean,
  ): Promise<void> {
    const core = this.#core;
    while (!reading.isGone && !isOutdated()) {
      // The buffer wakes its loop only for a partition that is not in its queue.
      core.buffer.dequeue(reading);
      const hasMoved = reading.wanted?.kind !== "start" && reading.position > from;
      if (hasMoved || (reading.chunks.length > 0 && reading.isReadable && !core.isHeldUp)) return;
      if (reading.chunks.length === 0 && reading.failure !== undefined) throw reading.failure;
      core.throwFailure();
      await core.waitForChange(LOOK_AGAIN_MS);
    }
  }

  /** **A waiting record that the log has lost is never skipped silently.** */
  async #checkLog(lanes: KeyLanes, from: number): Promise<void> {
    const main = this.#main;
    const { cluster, options, deadLetter } = main;
    const { partition } = lanes;
    const place = { topic: partition.topic, partition: partition.partition };
    const signal = this.#core.closing;
    this.#remove(partition);
    const [start] = await listOffsets(cluster, [place], OffsetSpec.earliest, { signal }).catch(
      () => [],
    );
    if (start !== undefined && start.offset > from && !main.isReplaced(partition)) {
      if (place.topic !== deadLetter && (options.onOutOfRange ?? "fail") === "fail")
        throw recordsLost(partition, start.offset, options.group, from);
      cluster.logger.warn("offset is not in the log", {
        ...place,
        offset: from,
        goesOnAt: start.offset,
      });
      return lanes.passed(from, start.offset);
    }
    // A partition that is not fetched would not notice a truncation.
    if ((partition.isHeld || partition.isFinished) && partition.fetchEpoch >= 0)
      partition.wanted ??= { kind: "validate" };
    main.lookUpLeaders(place.topic);
    main.lookUpOffsets();
    await cluster.deadline({ timeoutMs: Infinity, signal }).wait(LOOK_AGAIN_MS);
  }

  #remove({ topic, partition }: AssignedPartition): void {
    const found = this.#core.find(topic, partition);
    if (found === undefined) return;
    this.#core.buffer.dequeue(found);
    this.#core.remove([found]);
  }
}
