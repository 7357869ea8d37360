import type { Processor } from "../../task/contract.ts";
import type { RuntimeContext } from "../context.ts";
import { highWatermarks } from "../reading/log-bounds.ts";
import { inBackground, retry } from "../retries.ts";
import type { TaskInput } from "./task-input.ts";

const hasHead = ({ head }: TaskInput): boolean => head !== undefined;

/**
 * The input whose next record has the smallest time. Tables come first in the list, and so win a
 * tie. Returns `undefined` while an input has a next record whose time is not known yet.
 */
export function earliestInput<Input extends Pick<TaskInput, "peek" | "isBehind" | "headTime">>(
  inputs: readonly Input[],
  processor: Pick<Processor, "timeOf">,
): Input | undefined {
  let first: Input | undefined;
  let firstTime = Infinity;
  let mustWait = false;
  for (const input of inputs) {
    const head = input.peek();
    if (head === undefined) {
      mustWait ||= input.isBehind;
      continue;
    }
    const time = (input.headTime ??= processor.timeOf(head));
    if (time === undefined) mustWait = true;
    else if (first === undefined || time < firstTime) {
      first = input;
      firstTime = time;
    }
  }
  return mustWait ? undefined : first;
}

/**
 * Chooses the next record of a task. An input without a buffered record is skipped only if its end was listed
 * after the chosen record was written. The lag in the last Fetch response is not enough, because it stays 0
 * while the leader is unreachable.
 */
export class RecordOrder {
  readonly #context: RuntimeContext;
  readonly #inputs: readonly TaskInput[];
  readonly #closed: AbortSignal;
  #isListing = false;

  constructor(context: RuntimeContext, inputs: readonly TaskInput[], closed: AbortSignal) {
    this.#context = context;
    this.#inputs = inputs;
    this.#closed = closed;
  }

  /** The input whose head record is next, or `undefined` to wait. */
  next(processor: Pick<Processor, "timeOf">): TaskInput | undefined {
    const first = earliestInput(this.#inputs, processor);
    if (first === undefined || first.position < first.clearedOffset) return first;
    if (this.#inputs.every(hasHead)) return first;
    if (!this.#isListing) inBackground(this.#context, this.#closed, this.#listEnds());
    return undefined;
  }

  async #listEnds(): Promise<void> {
    this.#isListing = true;
    const known = this.#inputs.map((input) => ({
      input,
      end: Math.max(input.fetched.fetchOffset, input.fetched.lastStableOffset),
    }));
    const endOf = await retry(this.#context, "listing offsets", this.#closed, () =>
      highWatermarks(this.#context.cluster, this.#inputs, this.#closed),
    );
    for (const { input, end } of known) {
      input.clearedOffset = end;
      input.listedEnd = endOf(input);
    }
    this.#isListing = false;
  }
}
