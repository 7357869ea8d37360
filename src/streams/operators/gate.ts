import type { SorterPlan } from "../topology/step-order.ts";
import type { Item } from "./item.ts";
import type { Operator, Place } from "./operator.ts";
import { Sorter } from "./sorter.ts";

/** The receivers and the gates of all moved sources of a task. */
export interface MovedInputs {
  readonly receivers: readonly Operator[];
  readonly gates: readonly Gate[];
}

/**
 * Holds the record of a moved source until no later step would have to wait with it. The record then passes all
 * its branches in one job, so that a failure undoes them all, as it does without the move.
 */
export class Gate extends Sorter {
  readonly #moved: MovedInputs;
  readonly #isTable: boolean;

  constructor(place: Place, plan: SorterPlan, moved: MovedInputs, isTable: boolean) {
    super(place, { ...plan, isStrict: true });
    this.#moved = moved;
    this.#isTable = isTable;
  }

  protected override get completeUpTo(): number {
    let complete = Infinity;
    for (const { bounds } of this.#moved.receivers)
      complete = Math.min(complete, bounds.limit, Math.max(bounds.limit - 1, bounds.drained));
    for (const other of this.#moved.gates) {
      // At equal times, the change of a table comes first.
      const lead = other.#isTable && !this.#isTable ? 1 : 0;
      if (other !== this) complete = Math.min(complete, other.oldestWaiting - lead);
    }
    return complete;
  }

  /** A record that overtakes none here is still sorted by the later steps. */
  protected override countUnsorted(item: Item, reason: string): void {
    if (this.oldestWaiting < Infinity) super.countUnsorted(item, reason);
  }
}
