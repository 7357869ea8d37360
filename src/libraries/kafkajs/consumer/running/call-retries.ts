import type { AssignedPartition } from "../../../client/consumer/state/assigned-partition.ts";
import type { PartitionFailures } from "../../../client/failures/partition-failures.ts";
import type {
  FailedRecord,
  RecordRetries,
  Recovery,
} from "../../../client/retries/record-retries.ts";
import { acceptRequest, UnreadRequest } from "../../../client/retries/rerun-decoder.ts";
import type { TakenRecord } from "./fetched-batch.ts";
import { endsHandling } from "./handler-errors.ts";
import type { HandlerTurn } from "./handler-turn.ts";
import type { OffsetLedger, LedgerEntry } from "./offset-ledger.ts";
import type { RunContext } from "./run-context.ts";

/** The result of one attempt. `cancelled` means that the record stays unfinished. */
type Attempt = "succeeded" | "cancelled" | { readonly thrown: unknown };

/** What {@link CallRetries} needs of the call of one batch. */
export interface RetriedCall {
  readonly run: RunContext;
  readonly ledger: OffsetLedger;
  readonly entry: LedgerEntry;
  readonly turn: HandlerTurn;
  readonly retries: RecordRetries;
  readonly failures: PartitionFailures;
  /** Gives one record to the handler. The record is done if its offset is resolved afterwards. */
  callWith(taken: TakenRecord): Promise<void>;
}

/**
 * Applies the option `failures` to one batch. The client's `RecordRetries` decides about back-off and dead letters. **An offset is
 * resolved only by the handler, or after its dead letter is acknowledged.** Each method resolves with whether the batch continues.
 */
export class CallRetries {
  readonly #call: RetriedCall;
  readonly #partition: AssignedPartition;
  /** An error of the handler that is no fault of its record, and is handled as without the option. */
  #ending: { readonly thrown: unknown } | undefined;

  constructor(call: RetriedCall) {
    this.#call = call;
    this.#partition = call.turn.partition;
  }

  /** The handler has thrown for this record. */
  async afterRecord(taken: TakenRecord, thrown: unknown): Promise<boolean> {
    const isDone = await this.#finish(taken, await this.#judge(taken, thrown));
    return isDone && (await this.#call.turn.takeSlot(this.#partition));
  }

  /** The handler has thrown for these records. It cannot name the bad one, so it gets the unresolved ones singly. */
  async afterBatch(records: readonly TakenRecord[], thrown: unknown): Promise<boolean> {
    const { entry, failures } = this.#call;
    if (records.length === 1)
      return this.#finish(records[0]!, await this.#judge(records[0]!, thrown));
    if (endsHandling(thrown)) throw thrown;
    if (!(await this.#settleTransaction())) return false;
    for (const taken of records) {
      if (taken.record.offset < entry.resolved) failures.succeeded(taken.record.offset);
      else if (!(await this.#finish(taken, await this.#attempt(taken)))) return false;
    }
    return true;
  }

  /** Handles an entry of the dead letter topic. The handler gets only the requests for its own group. */
  async runEntry(taken: TakenRecord): Promise<boolean> {
    const { run, retries } = this.#call;
    const { record } = taken;
    if (!acceptRequest(record, run.core.options.group)) {
      this.#passOver(record.offset);
      return true;
    }
    const { topic } = record.origin;
    if (run.topics.has(topic)) return this.#finish(taken, await this.#attempt(taken));
    // A request that was skipped would count as done, so it becomes a letter again, with its cause.
    this.#call.turn.releaseSlot();
    return this.#conclude(
      taken,
      await retries.reject(this.#failed(taken), new UnreadRequest(record)),
    );
  }

  /** Follows the first attempt of a record with as many as it needs. */
  async #finish(taken: TakenRecord, first: Attempt): Promise<boolean> {
    const { ledger, retries, failures } = this.#call;
    if (first === "succeeded") {
      failures.succeeded(taken.record.offset);
      return true;
    }
    if (first === "cancelled") return this.#conclude(taken, first);
    // The wait may be long, and a crash during it should not repeat the records before this one.
    await ledger.autoCommit(this.#partition);
    const failed = this.#failed(taken);
    let attempt: Attempt = first;
    for (let errors = 1; typeof attempt !== "string"; errors++) {
      const recovery = await retries.recover(failed, attempt.thrown, errors);
      if (recovery !== "retry") return this.#conclude(taken, recovery);
      attempt = await this.#attempt(taken);
    }
    if (attempt === "succeeded") failures.succeeded(taken.record.offset);
    return this.#conclude(taken, attempt);
  }

  async #conclude({ record }: TakenRecord, recovery: Recovery | "succeeded"): Promise<boolean> {
    if (this.#ending !== undefined) throw this.#ending.thrown;
    if (recovery === "cancelled") return false;
    if (recovery === "dead") this.#passOver(record.offset);
    await this.#call.ledger.autoCommit(this.#partition);
    return true;
  }

  #passOver(offset: number): void {
    const { ledger, entry } = this.#call;
    ledger.resolve(entry, offset + 1);
    this.#partition.progress.passedOver(offset);
  }

  #failed(taken: TakenRecord): FailedRecord {
    const { failures, turn } = this.#call;
    return {
      record: taken.record,
      failures,
      signal: turn.signal,
      // A revocation waits for the whole call of a batch anyway.
      onWriting: () => undefined,
    };
  }

  /** Never rejects. */
  async #attempt(taken: TakenRecord): Promise<Attempt> {
    const call = this.#call;
    if (!(await call.turn.takeSlot(taken.record.origin))) return "cancelled";
    try {
      await call.callWith(taken);
    } catch (thrown) {
      return await this.#judge(taken, thrown);
    }
    // As in kafkajs, a record that `eachBatch` has not resolved is delivered again.
    return this.#isResolved(taken) ? "succeeded" : "cancelled";
  }

  /** Whether an error of the handler counts as a failed attempt. */
  async #judge(taken: TakenRecord, thrown: unknown): Promise<Attempt> {
    if (endsHandling(thrown)) {
      this.#ending = { thrown };
      return "cancelled";
    }
    if (!(await this.#settleTransaction())) return "cancelled";
    return this.#isResolved(taken) ? "succeeded" : { thrown };
  }

  /** Frees the slot, and resolves what a transaction of the failed call has committed. Returns false if that stays unknown. */
  #settleTransaction(): Promise<boolean> {
    const { ledger, turn } = this.#call;
    turn.releaseSlot();
    return ledger.settleTransaction(this.#partition, turn.signal);
  }

  #isResolved({ record }: TakenRecord): boolean {
    return this.#call.entry.resolved > record.offset;
  }
}
