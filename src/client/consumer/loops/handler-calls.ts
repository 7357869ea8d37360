import { AsyncLocalStorage } from "node:async_hooks";
import { setAttempt, type ConsumerRecord } from "../../reading/consumer-record.ts";
import { callBatchInSpan, callInSpan, type RecordWork } from "../../reading/record-work.ts";
import type { ConsumerCore } from "../core/consumer-core.ts";
import type { AssignedPartition } from "../state/assigned-partition.ts";

/** The function of `forEach` or of `forEachBatch`. */
export type Handler =
  | { readonly each: RecordWork<ConsumerRecord>; readonly batch?: undefined }
  | { readonly batch: RecordWork<ConsumerRecord[]>; readonly each?: undefined };

/** A call of the function, as a commit from within it sees it. */
export interface HandlerCall {
  readonly calls: HandlerCalls;
  readonly partition: AssignedPartition;
  /** The offset of the next record that the loop has taken of the partition; `Infinity` without one. */
  readonly endOffset: number;
}

const caller = new AsyncLocalStorage<HandlerCall>();

/** Calls the program's function, and tells a commit from that function from one of a timer or of a call that has ended. */
export class HandlerCalls {
  readonly #core: ConsumerCore;
  readonly #handler: Handler;
  readonly #tracksCaller: boolean;

  /** `isOrdered` means that one call of a partition runs at a time. Only such a call can commit its own records. */
  constructor(core: ConsumerCore, handler: Handler, isOrdered: boolean) {
    this.#core = core;
    this.#handler = handler;
    this.#tracksCaller = isOrdered && core.options.commit === "manual";
  }

  /** The running call from which the program is calling. */
  get own(): HandlerCall | undefined {
    const call = caller.getStore();
    return call?.calls === this && call.partition.runningCall === call ? call : undefined;
  }

  /** Calls the function for one record. */
  one(partition: AssignedPartition, record: ConsumerRecord, endOffset: number): unknown {
    partition.lastOffer = undefined;
    const failures = partition.handlerFailures;
    if (failures?.isClean === false) setAttempt(record, failures.attemptsOf(record.offset) + 1);
    const { each } = this.#handler;
    if (each === undefined) return this.several(partition, [record], endOffset);
    if (!this.#tracksCaller) return callInSpan(this.#core, each, record);
    return caller.run(this.#begin(partition, endOffset), callInSpan, this.#core, each, record);
  }

  /** Calls the function of `forEachBatch`, which may change the array. */
  several(partition: AssignedPartition, records: ConsumerRecord[], endOffset: number): unknown {
    partition.lastOffer = undefined;
    const call = (): unknown => callBatchInSpan(this.#core, this.#handler.batch!, records);
    return this.#tracksCaller ? caller.run(this.#begin(partition, endOffset), call) : call();
  }

  /** Call this when the function has returned or thrown. */
  end(partition: AssignedPartition): void {
    partition.runningCall = undefined;
  }

  #begin(partition: AssignedPartition, endOffset: number): HandlerCall {
    const call = { calls: this, partition, endOffset };
    partition.runningCall = call;
    return call;
  }
}
