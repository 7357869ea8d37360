import { yieldToEventLoop } from "../../../../common/platform/waiting.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import type { ConsumerSession } from "../../consumer/consumer-session.ts";
import type {
  ConsumerCore,
  ConsumerLoop,
  ConsumerRecordTaker,
} from "../../consumer/core/consumer-core.ts";
import type { ConsumerDecoding } from "../../consumer/loops/consumer-decoding.ts";
import type { AssignedPartition } from "../../consumer/state/assigned-partition.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { POLLED_MS, RecordTaker } from "../../reading/record-taker.ts";
import type { Source } from "../engine/source.ts";
import { KeyLanes } from "../keys/key-lanes.ts";
import { WaitingKeys, type KeySource } from "../keys/waiting-keys.ts";
import type { WorkerSettings } from "../worker-options.ts";
import { BatchGatherer, type BatchLimits } from "./batch-gatherer.ts";
import { foreignLetterTest } from "./foreign-letters.ts";
import { GroupDelivery } from "./group-delivery.ts";
import { PartitionLane } from "./partition-lane.ts";
import { PartitionWork } from "./partition-work.ts";

/** A call waits no longer for the commit of its note, because an outage of the coordinator must not stop the work. */
const NOTE_WAIT_MS = 5_000;

/** The records of a consumer group, for the engine. It is the loop of its consumer, and keeps taking records while others wait. */
export class GroupSource implements Source, ConsumerLoop, KeySource {
  readonly core: ConsumerCore;
  readonly cluster: Cluster;
  readonly calmMs: number;
  readonly isBatched: boolean;
  readonly decoding: ConsumerDecoding;
  isEnding = false;
  readonly #session: ConsumerSession;
  readonly #settings: WorkerSettings;
  readonly #taker: ConsumerRecordTaker;
  readonly #keys: WaitingKeys | undefined;
  readonly isForeignLetter: (record: ConsumerRecord) => boolean;
  readonly #partitions = new Map<AssignedPartition, PartitionWork<GroupDelivery>>();
  /** Deliveries that have opened a lane, and that the engine has not taken. */
  readonly #ready: GroupDelivery[] = [];
  #openLanes = 0;
  #storing: Promise<void> | undefined;
  /** An error that `take` throws after the deliveries before it. */
  #failure: { readonly thrown: unknown } | undefined;

  constructor(session: ConsumerSession, settings: WorkerSettings) {
    this.core = session.core;
    this.cluster = session.core.cluster;
    this.calmMs = 2 * Math.min(settings.timeoutMs, settings.maxPollIntervalMs);
    this.isBatched = settings.batches !== undefined;
    this.decoding = session.decoding;
    this.#session = session;
    this.#settings = settings;
    this.#taker = new RecordTaker(session, { checksSession: false });
    this.isForeignLetter = foreignLetterTest(session.core);
    this.#keys = settings.order === "key" ? new WaitingKeys(this, settings.concurrency) : undefined;
  }

  /** Joins the group. */
  open(): Promise<void> {
    return this.#taker.begin(this);
  }

  get decodings(): ReadonlyMap<ConsumerRecord, Promise<unknown>> {
    return this.#taker.decodings;
  }

  // Taking records

  take(): GroupDelivery | Promise<GroupDelivery | undefined> {
    const claimed = this.#keys?.claim();
    if (claimed !== undefined) return claimed;
    try {
      while (!this.isBatched && this.#ready.length === 0 && this.#isTaking) {
        const record = this.#taker.takeNow();
        if (record === undefined) break;
        const opened = this.#add(record);
        if (opened !== undefined) return opened;
      }
    } catch (thrown) {
      this.#failure ??= { thrown };
    }
    return this.#ready.shift() ?? this.#wait().catch(this.#throwAfterNotes);
  }

  /** The calls that wait for their note begin first, or each start would meet the error before it has processed a record. */
  readonly #throwAfterNotes = async (thrown: unknown): Promise<never> => {
    await this.#storing;
    await yieldToEventLoop(this.cluster.platform.clock);
    throw thrown;
  };

  get #isTaking(): boolean {
    return !this.isEnding && this.#failure === undefined;
  }

  get #isIdle(): boolean {
    return this.#openLanes === 0 && this.#keys?.isEmpty !== false;
  }

  /** Resolves like `take`. The buffer is read further only when the engine asks again, because its slot may be taken by then. */
  async #wait(): Promise<GroupDelivery | undefined> {
    const { core } = this;
    const { batches } = this.#settings;
    while (this.#ready.length === 0 && this.#isTaking) {
      const maxWaitMs = this.#keys?.tend();
      const record = this.#taker.takeNow() ?? (await this.#taker.take(maxWaitMs));
      const aside = record === undefined ? this.#keys?.take() : undefined;
      if (this.#isTaking) this.#taker.endInterruption();
      if (aside !== undefined) return aside;
      if (record !== undefined && batches !== undefined) await this.#gather(record, batches);
      else if (record !== undefined) {
        const opened = this.#add(record);
        if (opened !== undefined) this.#ready.push(opened);
      } else if (!this.#taker.isOver) continue;
      else if (core.isStopping || (this.#isIdle && this.#isTaking)) return undefined;
      else if (this.#isTaking) {
        // All records up to the end were taken, and some are unfinished. A rebalance may bring more.
        core.throwFailure();
        this.keepAlive();
        await core.waitForChange(POLLED_MS);
      }
    }
    if (this.#ready.length === 0 && this.#failure !== undefined) throw this.#failure.thrown;
    return this.#ready.shift();
  }

  /** Returns the record's delivery if it opens a lane. */
  #add(record: ConsumerRecord): GroupDelivery | undefined {
    const work = this.#accept(record);
    const delivery = work && new GroupDelivery(work, [record]);
    return delivery !== undefined && this.#opensLane(delivery) ? delivery : undefined;
  }

  #opensLane(delivery: GroupDelivery): boolean {
    const isFirst = delivery.work.lanes.add(delivery);
    if (isFirst) this.#openLanes++;
    delivery.work.updateHold();
    return isFirst;
  }

  /** Collects records until one batch is full or the time has passed. */
  async #gather(first: ConsumerRecord, limits: BatchLimits): Promise<void> {
    const { clock } = this.core.cluster.platform;
    const untilMs = clock.monotonicMs() + limits.withinMs;
    const gatherer = new BatchGatherer(limits);
    try {
      for (let record: ConsumerRecord | undefined = first; record !== undefined;) {
        const work = this.#accept(record);
        if (work !== undefined && gatherer.add(work, record)) break;
        record =
          this.#taker.takeMore() ??
          (await this.#taker.take(Math.max(0, untilMs - clock.monotonicMs())));
      }
    } catch (thrown) {
      // The records before an error get their turn too, or the next start would meet the same error before it processes them.
      this.#failure ??= { thrown };
    }
    for (const delivery of gatherer.deliveries)
      if (this.#opensLane(delivery)) this.#ready.push(delivery);
  }

  /** The work on the partition of a record that was just taken, or `undefined` if the record is skipped. */
  #accept(record: ConsumerRecord): PartitionWork<GroupDelivery> | undefined {
    const partition = this.core.buffer.takenFrom!;
    this.#taker.acknowledge(this);
    return this.#skips(partition, record) ? undefined : this.workOf(partition);
  }

  workOf(partition: AssignedPartition): PartitionWork<GroupDelivery> {
    const known = this.#partitions.get(partition);
    if (known !== undefined) return known;
    const { keys } = partition.progress;
    if (keys instanceof KeyLanes) keys.context = this.#keys;
    const lanes = keys instanceof KeyLanes ? keys : new PartitionLane(this.#takeNext);
    const work = new PartitionWork<GroupDelivery>(this, partition, lanes);
    if (!partition.isGone) this.#partitions.set(partition, work);
    return work;
  }

  #skips(partition: AssignedPartition, record: ConsumerRecord): boolean {
    const isSkipped = this.isForeignLetter(record);
    if (isSkipped) partition.progress.passedOver(record.offset);
    return isSkipped;
  }

  readonly #takeNext = ({ work, partition }: GroupDelivery): GroupDelivery | undefined => {
    if (this.isBatched || work.isEnding || !this.#isTaking) return undefined;
    try {
      const record = this.#taker.takeNow(partition);
      if (record === undefined || this.#skips(partition, record)) return undefined;
      return new GroupDelivery(work, [record]);
    } catch (thrown) {
      this.fail(thrown);
      return undefined;
    }
  };

  // What the engine and the deliveries ask

  keepAlive(): void {
    this.core.membership?.polled();
  }

  commitSoon(): void {
    this.#session.committer.flushSoon();
  }

  storeNotes(): Promise<void> {
    const deadline = this.cluster.deadline({ timeoutMs: NOTE_WAIT_MS, signal: this.core.closing });
    // The next automatic commit reports an error that lasts.
    this.#storing = deadline.within(this.#session.committer.finish()).catch(() => undefined);
    return this.#storing;
  }

  fail(thrown: unknown): void {
    this.#failure ??= { thrown };
    this.#taker.interrupt();
  }

  onEnqueued(): void {
    this.#openLanes++;
    this.#taker.interrupt();
  }

  onLaneClosed(): void {
    if (--this.#openLanes === 0 && this.core.options.untilEnd) this.core.wakeLoop();
  }

  end(): void {
    this.isEnding = true;
    this.#taker.interrupt();
    for (const work of this.#partitions.values()) work.cancelWaits();
    this.#keys?.end();
  }

  /** The next source begins with the first record that is not done. */
  async close(isComplete: boolean): Promise<void> {
    const { core } = this;
    this.#keys?.end();
    for (const delivery of this.#ready.splice(0)) delivery.end();
    this.abandon();
    for (const partition of core.partitions.values())
      core.leaveAt(partition, partition.progress.giveBack(), partition.seeks);
    for (const work of this.#partitions.values()) work.updateHold();
    this.#session.ended();
    if (isComplete) await this.#session.finish();
  }

  // What the consumer asks of its loop

  get isAtWork(): boolean {
    return [...this.#partitions.values()].some(({ atWork }) => atWork > 0);
  }

  isAtWorkOn(partition: AssignedPartition): boolean {
    return (this.#partitions.get(partition)?.atWork ?? 0) > 0;
  }

  firstUndone(partition: AssignedPartition): number | undefined {
    return this.#taker.firstUndone(partition);
  }

  abandon(): void {
    this.#taker.abandon();
  }

  cancelWaits(partition: AssignedPartition): void {
    const work = this.#partitions.get(partition);
    work?.cancelWaits();
    if (!partition.isGone) return;
    this.#partitions.delete(partition);
    work?.lost.abort();
  }
}
