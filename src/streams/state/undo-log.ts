import type { Cell } from "./cached-key.ts";
import type { Row } from "./state.ts";

/** The rows that the current record has replaced, in all stores of a task. */
export class UndoLog {
  readonly #cells: Cell[] = [];
  readonly #rows: (Row | undefined)[] = [];

  remember(cell: Cell): void {
    this.#cells.push(cell);
    this.#rows.push(cell.row);
  }

  forget(): void {
    // Setting the length to 0 would free the arrays' memory, and each record would allocate it
    // again.
    while (this.#cells.pop() !== undefined) this.#rows.pop();
  }

  undo(): void {
    for (let cell = this.#cells.pop(); cell !== undefined; cell = this.#cells.pop()) {
      cell.parent.owner.setRow(cell, this.#rows.pop());
    }
  }
}
