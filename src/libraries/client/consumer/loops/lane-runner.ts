import { retryLaterIn } from "../../failures/handler-errors.ts";
import { callerLocation } from "../../reading/call-stack.ts";
import type { ConsumerRecord } from "../../reading/consumer-record.ts";
import { keepOriginal, originalOf } from "../../reading/record-copy.ts";
import { isThenable } from "../../reading/record-work.ts";
import type { ConsumerRecordTaker } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { Ticket } from "../state/unfinished-records.ts";
import type { FailedCalls, LoopContext } from "./failed-calls.ts";
import { HandlerCalls, type CallContext } from "./handler-calls.ts";
import { Job } from "./job.ts";
import type { Lane, Lanes } from "./lanes.ts";

/** The parts of a loop that run its lanes. */
export interface RunnerParts {
  readonly context: LoopContext;
  readonly calls: CallContext;
  readonly taker: ConsumerRecordTaker;
  readonly lanes: Lanes;
  readonly failed: FailedCalls;
  /** Whether a batch has at most one rerun, because reruns may come from different partitions. */
  readonly passesRerunsSingly: boolean;
}

/** Runs the records of lanes: it calls the function, and marks the record as done or hands the error to {@link FailedCalls}. */
export class LaneRunner {
  /** The source position of the code that awaits the program's function. */
  bodyLocation = "";
  readonly #parts: RunnerParts;
  readonly #unused: HandlerCalls[] = [];

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Runs a record that need not wait, and whatever follows it in its lane. Never rejects. */
  async run(lane: Lane, first?: ConsumerRecord): Promise<void> {
    if (this.bodyLocation === "") this.bodyLocation = callerLocation();
    const calls = this.#callsFor(lane.shared.partition);
    // Each variable that lives across an `await` costs time for each record.
    for (let record = first; record !== undefined; record = this.#takeNext(lane)) {
      const ticket = this.#begin(lane, record);
      try {
        const working = calls.one(record);
        if (isThenable(working)) await working;
      } catch (thrown) {
        await this.#retry(lane, calls, { record, ticket, thrown });
        break;
      }
      calls.end(true);
      calls.partition.progress.succeeded(ticket.offset);
      calls.partition.progress.ended(ticket);
    }
    if (lane.first !== undefined) await this.#runJobs(lane, calls);
    else this.#parts.lanes.next(lane);
    this.#unused.push(calls);
  }

  #begin(lane: Lane, record: ConsumerRecord): Ticket {
    const { shared } = lane;
    if (this.#parts.context.retries !== undefined) keepOriginal(record);
    shared.startedOffset = record.offset;
    lane.seeks = shared.partition.seeks;
    return shared.partition.progress.began(record.offset);
  }

  /** The first call of a record has failed, so it gets a job. */
  async #retry(
    lane: Lane,
    calls: HandlerCalls,
    { record, ticket, thrown }: { record: ConsumerRecord; ticket: Ticket; thrown: unknown },
  ): Promise<void> {
    const { context, failed } = this.#parts;
    calls.end(false);
    const untouched = context.retries === undefined ? record : originalOf(record, ticket.offset);
    const job = new Job(calls.partition, untouched, { ticket, seeks: lane.seeks });
    if (await failed.recover({ lane, job, calls, count: 1, thrown }))
      await this.#runJob(lane, job, calls);
    if (!job.isDone) job.leave();
  }

  async #runJobs(lane: Lane, calls: HandlerCalls): Promise<void> {
    const { lanes } = this.#parts;
    for (let job = lanes.next(lane); job !== undefined; job = lanes.next(lane)) {
      await this.#runJob(lane, job, calls);
      if (!job.isDone) job.leave();
    }
  }

  #callsFor(partition: AssignedPartition): HandlerCalls {
    const context = this.#parts.calls;
    let calls = this.#unused.pop();
    if (calls === undefined) context.watch.all.push((calls = new HandlerCalls(context, partition)));
    calls.partition = partition;
    return calls;
  }

  /** A lane that has its partition to itself continues with the buffered records, which saves a lane for each. */
  #takeNext(lane: Lane): ConsumerRecord | undefined {
    const { context, calls, lanes, taker, failed } = this.#parts;
    const { partition } = lane.shared;
    if (!lanes.mayContinue(lane)) return undefined;
    if (context.core.watchesProgress) context.core.progressed();
    try {
      const record = taker.takeNow(partition);
      if (record === undefined) return undefined;
      if (context.decoding.errorOf(record) === undefined && calls.watch.mayBegin()) return record;
      lanes.add(lane, new Job(partition, record), false);
    } catch (thrown) {
      failed.endLoop(thrown);
    }
    return undefined;
  }

  /** Runs a job until it is done or no longer wanted. */
  async #runJob(lane: Lane, job: Job, calls: HandlerCalls): Promise<void> {
    const { context, lanes, failed } = this.#parts;
    while (!job.isDone) {
      if (!lanes.isReady(lane) && !(await lanes.takeSlot(lane, job))) return;
      if (failed.loopError !== undefined || !lanes.isWanted(lane, job)) return;
      const undecodable = context.decoding.errorOf(job.records[job.index]!);
      if (undecodable !== undefined) {
        if (retryLaterIn(undecodable) === undefined) {
          if (await failed.reject({ lane, job, calls, count: 1, thrown: undecodable })) continue;
          return;
        }
        // The codec has met an outage, so the record is decoded again, as for a retry.
        job.calledUntil = Math.max(job.calledUntil, job.index + 1);
      }
      const count = this.#callLength(job);
      lane.shared.startedOffset = Math.max(lane.shared.startedOffset, job.offset);
      try {
        let records = this.#handOut(job, count);
        if (!Array.isArray(records)) {
          records = await records;
          if (job.isStale || context.core.isDrained) return;
        }
        if (!this.#parts.calls.watch.mayBegin()) return;
        const endOffset = job.records[job.index + count]?.offset ?? Infinity;
        const working = calls.several(records, endOffset);
        if (isThenable(working)) await working;
      } catch (thrown) {
        calls.end(false);
        job.restoreOriginals();
        if (await failed.recover({ lane, job, calls, count, thrown })) continue;
        return;
      }
      calls.end(true);
      if (count > 1) context.transactions.batchSucceeded(job.partition);
      job.succeeded(count);
      if (context.core.watchesProgress) context.core.progressed();
    }
  }

  /** The number of records for the next call. A batch ends before a record that cannot be decoded, or that has failed before. */
  #callLength({ records, index, singlyUntil, partition }: Job): number {
    if (records.length === 1 || index < singlyUntil) return 1;
    if (this.#parts.passesRerunsSingly && records[index]!.isRerun) return 1;
    const { failures } = partition.progress;
    const isSingle = (record: ConsumerRecord): boolean =>
      this.#parts.context.decoding.errorOf(record) !== undefined ||
      (failures?.isClean === false && failures.attemptsOf(record.offset) > 0);
    let end = index;
    while (end < records.length && !isSingle(records[end]!)) end++;
    return Math.max(1, end - index);
  }

  /** **Each attempt gets its records as they arrived**, and so does a dead letter, whatever an earlier attempt has done to them. */
  #handOut(job: Job, count: number): ConsumerRecord[] | Promise<ConsumerRecord[]> {
    const { retries, decoding } = this.#parts.context;
    const { records, index, calledUntil } = job;
    const given = records.slice(index, index + count);
    if (retries === undefined) return given;
    job.calledUntil = Math.max(calledUntil, index + count);
    if (index < calledUntil) return decoding.decodeCopies(job.partition, given);
    job.keepOriginals(given);
    return given;
  }
}
