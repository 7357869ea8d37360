import { messageOf } from "../../../../common/core/errors.ts";
import { topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { isRetriableError, KafkaError } from "../../errors/errors.ts";
import type { Membership, OffsetToCommit } from "../../group/membership.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { StartPlace } from "../consumer-options.ts";
import { leaderEpochOf, leaderOf, topicIdOf } from "../../reading/leaders.ts";
import { askOffsets, OffsetSpec, type PartitionOffset } from "./list-offsets.ts";
import { findAdded, readStartNotes } from "./added-partitions.ts";
import { findCommonEnd, lacksEpoch, type AskedLeader } from "./common-end.ts";
import { askEpochEnds, type EpochEnd } from "./epoch-ends.ts";
import { learnNewerLeaders, withFormerLeaders } from "./former-leaders.ts";
import { noOffset, outOfRange, recordsLost, truncated } from "./position-errors.ts";
import { retryPauseMs } from "../../reading/partition-retry.ts";
import type { ReadingContext } from "../state/consumer-context.ts";

const NO_EPOCH = -1;
const NO_OFFSET = -1;

/** A partition, and the timestamp or `OffsetSpec` to find in it. */
interface Lookup {
  readonly partition: AssignedPartition;
  readonly timestamp: number;
}

const COMMON_LANE = -1;

type Committed = ReadonlyMap<AssignedPartition, OffsetToCommit | undefined>;

/**
 * Finds the positions of partitions: the committed offset, else that of the options; where to continue if an offset is
 * not in the log; and whether a new leader has the records that were read. Retries if that may help; other errors end
 * reading of the partition.
 */
export class Positioner {
  readonly #context: ReadingContext;
  readonly #membership: () => Membership | undefined;
  /** The lanes that are running: {@link COMMON_LANE}, or the ids of leaders. */
  readonly #lanes = new Set<number>();
  readonly #separated = new WeakSet<AssignedPartition>();
  /** The partitions whose requests are under way. */
  readonly #inRound = new Set<AssignedPartition>();
  /** Whether a partition needs a new position once its buffered records are taken. */
  #holdsBack = false;

  constructor(context: ReadingContext, membership: () => Membership | undefined) {
    this.#context = context;
    this.#membership = membership;
  }

  /** Buffered records were taken, which partitions may have waited for. */
  wakeForDrained(): void {
    if (this.#holdsBack) this.wake();
  }

  /** Finds positions for partitions that need one. */
  wake(): void {
    if (this.#context.closing.aborted || this.#context.isFailing) return;
    for (const lane of new Set(this.#waiting().map((one) => this.#laneOf(one)))) {
      if (this.#lanes.has(lane)) continue;
      this.#lanes.add(lane);
      void this.#run(lane).finally(() => {
        this.#lanes.delete(lane);
        // A call between the last check and this point would be missed.
        this.wake();
      });
    }
  }

  /** Partitions share their requests until a broker fails to answer. Then each leader has a lane, so that it holds up no other. */
  #laneOf(partition: AssignedPartition): number {
    if (!this.#separated.has(partition)) return COMMON_LANE;
    return leaderOf(this.#context.cluster, partition)?.leaderId ?? COMMON_LANE;
  }

  async #run(lane: number): Promise<void> {
    const { cluster, closing } = this.#context;
    for (let failures = 0; !closing.aborted && !this.#context.isFailing;) {
      const waiting = this.#waiting().filter((one) => this.#laneOf(one) === lane);
      if (waiting.length === 0) return;
      let isProgress = false;
      for (const partition of waiting) this.#inRound.add(partition);
      try {
        isProgress = await this.#place(waiting);
      } catch (thrown) {
        if (closing.aborted) return;
        if (!isPassing(thrown)) {
          this.#context.fail(thrown);
          return;
        }
        cluster.logger.debug("offsets of partitions are looked up again", {
          reason: messageOf(thrown),
        });
        cluster.forget(thrown);
        for (const { topic } of waiting) this.#context.lookUpLeaders(topic);
        const isAnswer = thrown instanceof KafkaError && thrown.errorCode !== undefined;
        for (const partition of isAnswer ? [] : waiting) this.#separated.add(partition);
      } finally {
        for (const partition of waiting) this.#inRound.delete(partition);
      }
      for (const one of waiting) if (one.wanted === undefined) this.#separated.delete(one);
      this.#context.requestRecords();
      failures = isProgress ? 0 : failures + 1;
      if (failures > 0) {
        const pauseMs = retryPauseMs(failures, cluster);
        await cluster.deadline({ timeoutMs: Infinity, signal: closing }).wait(pauseMs);
      }
      // Some partitions may belong to another lane now.
      this.wake();
    }
  }

  #waiting(): AssignedPartition[] {
    const waiting: AssignedPartition[] = [];
    this.#holdsBack = false;
    for (const partition of this.#context.partitions.values()) {
      const { wanted } = partition;
      if (wanted === undefined || partition.failure !== undefined) continue;
      if (this.#inRound.has(partition)) continue;
      // Records before the missing offset are read first.
      if (wanted.kind === "reset" && partition.chunks.length > 0) {
        this.#holdsBack = true;
        continue;
      }
      waiting.push(partition);
    }
    return waiting;
  }

  /** One round. Returns whether a partition made progress. */
  async #place(waiting: readonly AssignedPartition[]): Promise<boolean> {
    const started = await this.#start(waiting.filter(({ wanted }) => wanted?.kind === "start"));
    const reset = await this.#reset(waiting.filter(({ wanted }) => wanted?.kind === "reset"));
    const valid = await this.#validate(waiting.filter(({ wanted }) => wanted?.kind === "validate"));
    return started || reset || valid;
  }

  async #start(partitions: readonly AssignedPartition[]): Promise<boolean> {
    if (partitions.length === 0) return false;
    const { options, rules } = this.#context;
    const committed = await this.#committed(partitions);
    const epochs = new Map(
      [...committed].map(([one, place]) => [one, place?.leaderEpoch ?? NO_EPOCH]),
    );
    const outdated = await this.#withFormerLeaders(epochs);
    const led = partitions.filter((one) => !outdated.has(one) && !this.#awaitsTopicId(one));
    const endsAtStable = options.readCommitted && rules?.transactionWaitMs === 0;
    const ends = options.untilEnd
      ? await this.#lookUp(at(led, OffsetSpec.latest), endsAtStable)
      : undefined;
    const ready = ends === undefined ? led : led.filter((one) => ends.has(one));
    for (const [partition, { offset }] of ends ?? []) {
      const until = partition.before?.untilOffset ?? Infinity;
      partition.untilOffset = until === Infinity ? offset : until;
    }
    const left = this.#startAtCommitted(ready, committed, ends);
    await this.#startWithoutCommit(left.filter((one) => !this.#startAtLostCommit(one)));
    if (left.some(({ progress }) => progress.start !== undefined)) this.#context.onStartToSave?.();
    return ready.some(({ wanted }) => wanted === undefined);
  }

  /** A note of waiting keys counts only for its topic's id, so the metadata must be known first. */
  #awaitsTopicId(partition: AssignedPartition): boolean {
    if (partition.progress.keys === undefined || partition.topicId !== ZERO_UUID) return false;
    const { cluster } = this.#context;
    partition.topicId = topicIdOf(cluster, partition.topic);
    if (leaderOf(cluster, partition) !== undefined) return false;
    this.#context.lookUpLeaders(partition.topic);
    return true;
  }

  /** Whether the next owner would begin at a later place while the partition has no commit, or a worker would not notice a loss. */
  #needsSavedStart({ resetsTo }: AssignedPartition): boolean {
    const { group, from, commit } = this.#context.options;
    if (commit === "manual" && this.#context.history.expectsCommits) return true;
    return group !== undefined && movesWithTime(resetsTo ?? from);
  }

  /** The coordinator can lose an offset in a power failure, or let it expire during an outage. Returns whether that has happened. */
  #startAtLostCommit(partition: AssignedPartition): boolean {
    const { topic, partition: index, reads, topicId, startsAt, resetsTo } = partition;
    const lost = reads.lastCommit;
    if (lost?.topicId !== topicId || topicId === ZERO_UUID || startsAt !== undefined) return false;
    // kafkajs reads such a topic from its beginning again.
    if (resetsTo === "earliest" || this.#context.options.from === "none") return false;
    const details = { topic, partition: index, offset: lost.offset };
    this.#context.cluster.logger.warn(
      "the group has lost a committed offset, so the consumer continues at the last one that it knows",
      details,
    );
    this.#begin(partition, lost.offset, lost.leaderEpoch);
    partition.progress.keepStart(partition.offsetToCommit(lost.offset));
    return true;
  }

  async #startWithoutCommit(partitions: readonly AssignedPartition[]): Promise<void> {
    const context = this.#context;
    const placeOf = ({ startsAt, startsWithoutCommit }: AssignedPartition): StartPlace =>
      startsAt ?? startsWithoutCommit ?? context.options.from;
    const added = new Set(
      await findAdded(
        context,
        this.#membership(),
        partitions.filter((one) => placeOf(one) === "latest"),
      ),
    );
    for (const [place, group] of Map.groupBy(partitions, (one) =>
      added.has(one) ? "earliest" : placeOf(one),
    )) {
      for (const [partition, { offset, leaderEpoch = NO_EPOCH }] of await this.#find(
        group,
        place,
      )) {
        if (!isStill(partition, "start")) continue;
        const isToSave = this.#needsSavedStart(partition);
        this.#begin(partition, offset, isToSave && place === "latest" ? leaderEpoch : NO_EPOCH);
        if (isToSave) partition.progress.keepStart(partition.offsetToCommit(offset));
        if (typeof place === "string" ? place === "earliest" : movesWithTime(place))
          partition.foundStart = offset;
        if (partition.isRecreated) context.rules?.onReset?.(partition);
      }
    }
  }

  /** The partitions that start at the offsets of the group, each with its offset if it has one. */
  async #committed(partitions: readonly AssignedPartition[]): Promise<Committed> {
    const membership = this.#membership();
    const asked = partitions.filter(({ startsAt }) => startsAt === undefined);
    if (membership === undefined || asked.length === 0) return new Map();
    const { cluster, closing } = this.#context;
    const offsets = await membership.fetchCommitted(asked, cluster.deadline({ signal: closing }));
    readStartNotes(this.#context, offsets);
    // kafkajs resets a group by committing -2, which it reads as no offset.
    const real = offsets.filter(({ offset }) => offset >= 0);
    const byName = new Map(real.map((one) => [topicPartitionName(one.topic, one.partition), one]));
    return new Map(asked.map((one) => [one, byName.get(one.name)]));
  }

  /** Sets positions to committed offsets. Returns the partitions without one. With `ends`, no Fetch would show an offset beyond the log. */
  #startAtCommitted(
    partitions: readonly AssignedPartition[],
    committed: Committed,
    ends: ReadonlyMap<AssignedPartition, PartitionOffset> | undefined,
  ): readonly AssignedPartition[] {
    // The program may have chosen another start meanwhile.
    const asked = partitions.filter((one) => committed.has(one) && one.startsAt === undefined);
    const places = new Map<AssignedPartition, OffsetToCommit>();
    for (const partition of asked) {
      const place = committed.get(partition);
      if (place !== undefined) places.set(partition, place);
    }
    for (const [partition, { offset, leaderEpoch, metadata }] of places) {
      if (!isStill(partition, "start")) continue;
      const logEnd = ends?.get(partition)?.offset ?? Infinity;
      partition.progress.inherit({ offset, leaderEpoch, metadata });
      partition.reads.lastCommit = { offset, leaderEpoch, topicId: partition.topicId };
      const done = partition.progress.keys?.inherit(partition.progress.committed, logEnd);
      if (done !== undefined) {
        if (done.epoch >= 0) partition.reads.add(partition.topicId, done.epoch, offset, done.to);
        this.#begin(partition, done.to, done.epoch);
      } else if (offset <= logEnd) this.#begin(partition, offset, leaderEpoch);
      else {
        partition.fetchOffset = offset;
        partition.wanted = { kind: "reset", offset };
      }
      if (partition.isRecreated) this.#context.rules?.onReset?.(partition);
    }
    for (const partition of asked) this.#restorePosition(partition);
    return partitions.filter((one) => isStill(one, "start") && !places.has(one));
  }

  /**
   * For a partition that the member left because no loop was running: restores its position, unless another member
   * has committed since. The program may have moved it meanwhile.
   */
  #restorePosition(partition: AssignedPartition): void {
    const { before, progress } = partition;
    partition.before = undefined;
    if (before === undefined || before.wanted?.kind === "start" || partition.isGone) return;
    // The former position has passed waiting keys.
    if (progress.keys !== undefined) return;
    if (before.progress.committed.offset !== progress.committed.offset && !before.isMovedAway)
      return;
    this.#begin(partition, before.position, before.positionEpoch);
    progress.continueFrom(before.progress, before.isMovedAway);
  }

  /** The offsets of a start position. Partitions without a leader or with an error are missing. */
  async #find(
    partitions: readonly AssignedPartition[],
    place: StartPlace,
  ): Promise<Map<AssignedPartition, { readonly offset: number; readonly leaderEpoch?: number }>> {
    if (place === "none") {
      for (const partition of partitions) this.#context.buffer.fail(partition, noOffset(partition));
      return new Map();
    }
    if (typeof place === "string") return this.#lookUp(at(partitions, OffsetSpec[place]));
    if ("offset" in place) return new Map(partitions.map((one) => [one, place]));
    if ("offsets" in place) return this.#findAmong(partitions, place.offsets);
    if ("last" in place) return this.#findLast(partitions, place.last);
    const { clock } = this.#context.cluster.platform;
    const timestamp =
      "time" in place ? Number(place.time) : Math.max(0, clock.nowMs() - place.durationMs);
    return this.#findTime(partitions, timestamp);
  }

  async #findAmong(
    partitions: readonly AssignedPartition[],
    offsets: readonly {
      readonly topic: string;
      readonly partition: number;
      readonly offset: number;
    }[],
  ): Promise<Map<AssignedPartition, { readonly offset: number }>> {
    const found = new Map<AssignedPartition, { readonly offset: number }>();
    for (const one of partitions) {
      const given = offsets.find(
        ({ topic, partition }) => topic === one.topic && partition === one.partition,
      );
      if (given !== undefined) found.set(one, given);
    }
    const others = partitions.filter((partition) => !found.has(partition));
    const earliest = await this.#lookUp(at(others, OffsetSpec.earliest));
    return new Map([...found, ...earliest]);
  }

  async #findLast(
    partitions: readonly AssignedPartition[],
    count: number,
  ): Promise<Map<AssignedPartition, { readonly offset: number }>> {
    const starts = await this.#lookUp(at(partitions, OffsetSpec.earliest));
    const ends = await this.#lookUp(at(partitions, OffsetSpec.latest));
    const found = new Map<AssignedPartition, { readonly offset: number }>();
    for (const [partition, { offset: end }] of ends) {
      const start = starts.get(partition);
      if (start !== undefined)
        found.set(partition, { offset: Math.max(start.offset, end - count) });
    }
    return found;
  }

  /** The first record with this timestamp or a later one, else the end. */
  async #findTime(
    partitions: readonly AssignedPartition[],
    timestamp: number,
  ): Promise<Map<AssignedPartition, { readonly offset: number }>> {
    const found = await this.#lookUp(at(partitions, timestamp));
    const younger = [...found].flatMap(([one, { offset }]) => (offset === NO_OFFSET ? [one] : []));
    for (const partition of younger) found.delete(partition);
    return new Map([...found, ...(await this.#lookUp(at(younger, OffsetSpec.latest)))]);
  }

  async #reset(partitions: readonly AssignedPartition[]): Promise<boolean> {
    if (partitions.length === 0) return false;
    const { options, deadLetter, buffer } = this.#context;
    const { onOutOfRange } = options;
    const byPlace = Map.groupBy(partitions, ({ topic, resetsTo }) =>
      onOutOfRange === "fail" && topic !== deadLetter ? onOutOfRange : (resetsTo ?? onOutOfRange),
    );
    let isProgress = byPlace.has("fail");
    for (const [place, group] of byPlace) {
      if (place === "fail") for (const one of group) buffer.fail(one, outOfRange(one));
      else if (await this.#resetTo(group, place)) isProgress = true;
    }
    return isProgress;
  }

  /** Without a place it continues at the start of the log, unless that would skip records. */
  async #resetTo(
    partitions: readonly AssignedPartition[],
    place: StartPlace | undefined,
  ): Promise<boolean> {
    const found = await this.#find(partitions, place ?? "earliest");
    const { cluster, closing, buffer, options } = this.#context;
    const pastEnd = [...found].flatMap(([one, { offset }]) =>
      offset < one.fetchOffset && lacksLeaderCheck(one) ? [one] : [],
    );
    if (pastEnd.length > 0) await learnNewerLeaders(cluster, pastEnd, closing);
    for (const [partition, { offset }] of found) {
      if (!isStill(partition, "reset")) continue;
      if (
        lacksLeaderCheck(partition) &&
        leaderEpochOf(cluster, partition) > partition.leaderEpoch
      ) {
        // The new leader may have the offset, and a reset would then repeat or skip records.
        partition.wanted = undefined;
        continue;
      }
      const { topic, partition: index, fetchOffset } = partition;
      const isNewStart = place === undefined && fetchOffset === partition.foundStart;
      if (place === undefined && offset > fetchOffset && !isNewStart) {
        buffer.fail(partition, recordsLost(partition, offset, options.group));
        continue;
      }
      const details = { topic, partition: index, offset: fetchOffset, goesOnAt: offset };
      if (!isNewStart) cluster.logger.warn("offset is not in the log", details);
      this.#begin(partition, offset, NO_EPOCH);
      if (place === undefined) partition.foundStart = offset;
      this.#context.rules?.onReset?.(partition);
      const isToSave = isNewStart
        ? this.#needsSavedStart(partition)
        : movesWithTime(place ?? "earliest") && partition.progress.committed.offset === fetchOffset;
      if (!isToSave) continue;
      partition.progress.keepStart(partition.offsetToCommit(offset), fetchOffset);
      this.#context.onStartToSave?.();
    }
    return found.size > 0;
  }

  async #validate(partitions: readonly AssignedPartition[]): Promise<boolean> {
    const { cluster, closing } = this.#context;
    const epochs = new Map(partitions.map((one) => [one, one.fetchEpoch]));
    const outdated = await this.#withFormerLeaders(epochs);
    const deadline = cluster.deadline({ signal: closing });
    let isProgress = false;
    for (const [nodeId, group] of this.#byLeader(partitions.filter((one) => !outdated.has(one)))) {
      const queries = group.map(({ topic, partition, fetchEpoch }) => {
        const leaderEpoch = leaderEpochOf(cluster, { topic, partition });
        return { topic, partition, epoch: fetchEpoch, leaderEpoch };
      });
      const generations = group.map(({ generation }) => generation);
      const answers = await askEpochEnds(cluster, nodeId, queries, deadline);
      for (const [index, partition] of group.entries()) {
        // The end of an older epoch would cut a position that has moved since, and its records would be read twice.
        if (!isStill(partition, "validate") || partition.generation !== generations[index])
          continue;
        const { topic, partition: number } = partition;
        const answer = answers?.find((one) =>
          one instanceof KafkaError
            ? one.context.topic === topic && one.context.partition === number
            : one.topic === topic && one.partition === number,
        );
        const leaderEpoch = queries[index]?.leaderEpoch ?? NO_EPOCH;
        if (answers !== undefined && answer === undefined) continue;
        const isJudged =
          answer === undefined ||
          answer instanceof KafkaError ||
          !lacksEpoch(answer, partition.fetchEpoch)
            ? this.#judge(partition, answer, leaderEpoch)
            : await this.#judgeEarlier(partition, answer, {
                cluster,
                nodeId,
                leaderEpoch,
                deadline,
              });
        if (isJudged) isProgress = true;
      }
    }
    return isProgress;
  }

  /** The leader lacks the epoch of the last fetched record, so its answer says nothing about the records before. */
  async #judgeEarlier(
    partition: AssignedPartition,
    answer: EpochEnd,
    leader: AskedLeader,
  ): Promise<boolean> {
    const { position, positionEpoch, fetchEpoch } = partition;
    this.#context.buffer.drop(partition);
    partition.moveTo(position, positionEpoch);
    if (positionEpoch >= 0) partition.wanted = { kind: "validate" };
    if (positionEpoch !== fetchEpoch) return true;
    const { generation } = partition;
    const common = await findCommonEnd(leader, partition, answer);
    if (!isStill(partition, "validate") || partition.generation !== generation) return false;
    return this.#judge(partition, common, leader.leaderEpoch);
  }

  #withFormerLeaders(
    epochs: ReadonlyMap<AssignedPartition, number>,
  ): Promise<ReadonlySet<AssignedPartition>> {
    const { cluster, closing } = this.#context;
    return withFormerLeaders(cluster, epochs, cluster.deadline({ signal: closing }));
  }

  /**
   * Compares a partition with the end of its last epoch on the leader. Returns false if that has to be requested again.
   */
  #judge(
    partition: AssignedPartition,
    answer: EpochEnd | KafkaError | undefined,
    leaderEpoch: number,
  ): boolean {
    const { buffer, options } = this.#context;
    if (answer instanceof KafkaError) {
      if (!answer.retriable) buffer.fail(partition, answer);
      else this.#context.lookUpLeaders(partition.topic);
      return !answer.retriable;
    }
    const isKnown = answer !== undefined && answer.epoch >= 0 && answer.endOffset >= 0;
    if (answer === undefined || (isKnown && answer.endOffset >= partition.fetchOffset)) {
      partition.leaderEpoch = leaderEpoch;
      partition.wanted = undefined;
      return true;
    }
    buffer.drop(partition);
    if (isKnown) partition.reads.truncate(answer.endOffset, partition.fetchEpoch);
    if (isKnown && answer.endOffset >= partition.position) {
      // Only records that were fetched ahead are lost.
      const { position, positionEpoch } = partition;
      partition.moveTo(position, positionEpoch < 0 ? answer.epoch : positionEpoch);
      partition.leaderEpoch = leaderEpoch;
      partition.wanted = undefined;
      return true;
    }
    if (options.onOutOfRange === "fail") {
      buffer.fail(partition, truncated(partition, isKnown ? answer.endOffset : undefined));
      return true;
    }
    const { topic, partition: index, position: offset } = partition;
    const goesOnAt = isKnown ? answer.endOffset : "reset";
    const { logger } = this.#context.cluster;
    logger.warn("records that were read are no longer in the log", {
      topic,
      partition: index,
      offset,
      goesOnAt,
    });
    if (isKnown) {
      this.#begin(partition, answer.endOffset, answer.epoch);
      partition.leaderEpoch = leaderEpoch;
      this.#context.rules?.onReset?.(partition);
    } else partition.wanted = { kind: "reset", offset };
    return true;
  }

  #begin(partition: AssignedPartition, offset: number, epoch: number): void {
    const { cluster, buffer } = this.#context;
    buffer.drop(partition);
    partition.moveTo(offset, epoch);
    if (epoch >= 0) partition.onBatch(epoch, offset);
    partition.progress.positionedAt(offset);
    // An offset that the leader sent needs no validation. A committed offset has an epoch to validate.
    partition.leaderEpoch = epoch < 0 ? leaderEpochOf(cluster, partition) : NO_EPOCH;
    partition.wanted = undefined;
  }

  /** Asks all leaders. Partitions without a leader, and those with a retriable error, are missing. */
  async #lookUp(
    lookups: readonly Lookup[],
    readCommitted = this.#context.options.readCommitted,
  ): Promise<Map<AssignedPartition, PartitionOffset>> {
    const { cluster, closing, buffer } = this.#context;
    const deadline = cluster.deadline({ signal: closing });
    const found = new Map<AssignedPartition, PartitionOffset>();
    const timestamps = new Map(lookups.map(({ partition, timestamp }) => [partition, timestamp]));
    const asking = [...this.#byLeader(timestamps.keys())].map(async ([nodeId, group]) => {
      const queries = group.map(({ topic, partition }, index) => ({
        topic,
        partition,
        timestamp: timestamps.get(group[index]!)!,
        leaderEpoch: leaderEpochOf(cluster, { topic, partition }),
      }));
      const answers = await askOffsets(cluster, nodeId, queries, readCommitted, deadline);
      for (const answer of answers) {
        const { topic, partition: index } = answer instanceof KafkaError ? answer.context : answer;
        const partition = group.find((one) => one.topic === topic && one.partition === index);
        if (partition === undefined) continue;
        if (!(answer instanceof KafkaError)) found.set(partition, answer);
        else if (answer.retriable) this.#context.lookUpLeaders(partition.topic);
        else buffer.fail(partition, answer);
      }
    });
    await Promise.all(asking);
    return found;
  }

  #byLeader(partitions: Iterable<AssignedPartition>): Map<number, AssignedPartition[]> {
    const { cluster } = this.#context;
    const led: AssignedPartition[] = [];
    for (const partition of partitions) {
      if (leaderOf(cluster, partition) !== undefined) led.push(partition);
      else this.#context.lookUpLeaders(partition.topic);
    }
    return Map.groupBy(led, (partition) => leaderOf(cluster, partition)?.leaderId ?? -1);
  }
}

/** Whether a leader has refused an offset without an epoch, as after a seek. Nothing has then shown that it still is the leader. */
function lacksLeaderCheck({
  position,
  fetchOffset,
  fetchEpoch,
  leaderEpoch,
}: AssignedPartition): boolean {
  return position === fetchOffset && fetchEpoch < 0 && leaderEpoch >= 0;
}

/** A time counts too, because programs compute it at their start. */
export function movesWithTime(place: StartPlace): boolean {
  return typeof place === "string"
    ? place === "latest"
    : !("offset" in place || "offsets" in place);
}

function at(partitions: readonly AssignedPartition[], timestamp: number): Lookup[] {
  return partitions.map((partition) => ({ partition, timestamp }));
}

/** After a wait: an answer that came too late would overwrite a seek, and the program would miss or repeat records. */
function isStill(partition: AssignedPartition, kind: "start" | "reset" | "validate"): boolean {
  return !partition.isGone && partition.failure === undefined && partition.wanted?.kind === kind;
}

/** Includes the errors of a member whose partitions are about to be revoked. */
function isPassing(thrown: unknown): boolean {
  return isRetriableError(thrown) || (thrown instanceof KafkaError && thrown.needsRejoin);
}
