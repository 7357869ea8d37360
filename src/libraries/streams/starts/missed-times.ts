/** Finds the latest event time among the records of a partition that a new step does not get. */
import { callOptions } from "../../client/calls/requests/routes.ts";
import { orUnknown, type TopicRetention } from "../../client/calls/topic-retention.ts";
import { describeProducers } from "../../client/calls/transactions.ts";
import { readRanges } from "../../client/consumer/read-ranges.ts";
import { MIB } from "../../client/options/kinds.ts";
import { READ_LARGE_BATCHES } from "../../client/options/topic-limits.ts";
import type { ConsumerRecord } from "../../client/reading/consumer-record.ts";
import { TopicDecoder } from "../../client/reading/topic-decoder.ts";
import { outageIn } from "../../client/topics/registry-wait.ts";
import { largest } from "../../../common/core/lists.ts";
import type { Preparation } from "../manifest/preparation.ts";
import { isMissing, STEP_MS_MAX } from "../operators/item.ts";
import { toMilliseconds } from "../topology/event-time.ts";
import type { StepInput } from "./decide-new-state.ts";
import type { SourcePlace } from "./source-places.ts";

/** The number of offsets that are read next to the first offset of a step. */
const SAMPLE_OFFSETS = 256;
const PARALLEL_READS = 8;

interface RecordTimes {
  /** The event time, or -1 if it is invalid or comes from a clock that is ahead. */
  readonly time: number;
  readonly timestamp: number;
}

export class MissedTimes {
  /** The topics that were either quiet before their first record, or have lost newer records than their retention explains. */
  readonly doubtful = new Set<string>();
  readonly #preparation: Preparation;
  readonly #retentions: ReadonlyMap<string, TopicRetention>;
  readonly #samples = new Map<string, RecordTimes[]>();

  constructor(preparation: Preparation, retentions: ReadonlyMap<string, TopicRetention>) {
    this.#retentions = retentions;
    this.#preparation = preparation;
  }

  get nowMs(): number {
    return Math.floor(this.#preparation.deadline.clock.nowMs());
  }

  /** Returns -1 if no record is missed. A deleted record may be up to `graceMs` newer than the next one. */
  async latest(inputs: readonly StepInput[], graceMs: number): Promise<number> {
    let latest = -1;
    for (let at = 0; at < inputs.length; at += PARALLEL_READS) {
      const some = inputs.slice(at, at + PARALLEL_READS);
      latest = largest(
        await Promise.all(some.map((one) => this.#latestIn(one, inputs, graceMs))),
        latest,
      );
    }
    return latest;
  }

  async #latestIn(input: StepInput, all: readonly StepInput[], graceMs: number): Promise<number> {
    const { begin, first, offset } = input;
    if (begin === 0 || (begin <= first && this.#preparation.acceptOffsets === true)) return -1;
    const clock = input.time > this.nowMs + STEP_MS_MAX ? this.nowMs : input.time;
    const before = await this.#sample(input, Math.max(first, begin - SAMPLE_OFFSETS), begin);
    const sampled = largest(before.map(({ time }) => time));
    if (sampled >= 0) {
      // Such a clock adds nothing, and is no event time if the source has only now got its `time` function.
      const isTimestamp = before.some(({ timestamp }) => timestamp === input.time);
      return isTimestamp || begin < offset ? sampled : Math.max(sampled, clock);
    }
    if (clock >= 0 && begin === offset) return clock;
    const deleted = Math.min(await this.firstTime(input), await this.#expiredTime(input, all));
    return Math.min(deleted + graceMs, clock >= 0 && begin < offset ? clock : this.nowMs);
  }

  /**
   * A partition may have had no records for long before its first one, and retention by time deletes no record that is newer
   * than `retention.ms`. But records may have been deleted by hand or under a shorter retention, unless the topic shows otherwise.
   */
  async #expiredTime(input: StepInput, all: readonly StepInput[]): Promise<number> {
    const { topic, begin, first, end } = input;
    const retention = this.#retentions.get(topic);
    if (retention === undefined || retention.isCompacted || begin > first) return Infinity;
    // Retention by size leaves at least `retention.bytes` in a partition.
    const mayBeFull = (end - first) * retention.batchBytes >= retention.bytes;
    if (mayBeFull || retention.ms > this.nowMs) return Infinity;
    const expired = this.nowMs - retention.ms;
    if (first === end && !(await this.#wasWrittenAfter(input, expired))) return expired;
    for (const other of first === end ? [] : all)
      if (other.topic === topic && other.first > 0 && (await this.firstTime(other)) <= expired)
        return expired;
    this.doubtful.add(topic);
    return Infinity;
  }

  /** A broker remembers the producers of deleted records, by default for a day. */
  async #wasWrittenAfter({ topic, partition }: SourcePlace, timeMs: number): Promise<boolean> {
    const { kafka, deadline } = this.#preparation;
    const found = await orUnknown(
      describeProducers(kafka.cluster, [{ topic, partition }], callOptions(deadline)),
    );
    return found?.[0]?.value?.some(({ lastTimestamp }) => lastTimestamp > timeMs) === true;
  }

  async firstTime(input: StepInput): Promise<number> {
    const { begin, end } = input;
    const after = await this.#sample(input, begin, Math.min(end, begin + SAMPLE_OFFSETS));
    return after.find(({ time }) => time >= 0)?.time ?? Infinity;
  }

  async #sample(
    { topic, partition }: SourcePlace,
    offset: number,
    end: number,
  ): Promise<RecordTimes[]> {
    const key = `${topic} ${partition} ${offset} ${end}`;
    const known = offset >= end ? [] : this.#samples.get(key);
    if (known !== undefined) return known;
    const { kafka, deadline } = this.#preparation;
    const timeOf = this.#timeReader(topic);
    const ranges = [{ topic, partition, next: offset, until: end }];
    const consume = {
      ...READ_LARGE_BATCHES,
      onOutOfRange: "earliest",
      fetchMaxBytes: MIB,
      prefetchMaxBytes: MIB,
    } as const;
    const sample: RecordTimes[] = [];
    const collect = async (records: readonly ConsumerRecord[]): Promise<void> => {
      for (const record of records) {
        const time = await timeOf(record);
        const isValid = time >= 0 && time <= this.nowMs + STEP_MS_MAX;
        sample.push({ time: isValid ? Math.floor(time) : -1, timestamp: record.timestamp });
      }
    };
    for await (const records of readRanges(kafka.cluster, topic, { ranges, deadline }, consume))
      await deadline.within(collect(records));
    this.#samples.set(key, sample);
    return sample;
  }

  /** A record that cannot be decoded would not have reached the step, so it has no time. */
  #timeReader(name: string): (record: ConsumerRecord) => number | Promise<number> {
    const { kafka, plan } = this.#preparation;
    const { declared, time: eventTime } = plan.stages
      .flatMap(({ steps }) => steps)
      .find(({ kind, topic }) => kind === "source" && topic === name)!;
    if (eventTime === undefined) return ({ timestamp }) => timestamp;
    const decoder = new TopicDecoder({ ...declared!, tombstones: true }, kafka.cluster.platform);
    return async (record) => {
      try {
        await decoder.decode(record);
        return isMissing(record.value) ? -1 : toMilliseconds(eventTime.callback(record.value));
      } catch (thrown) {
        const outage = outageIn(thrown);
        if (outage !== undefined) throw outage;
        return -1;
      }
    };
  }
}
