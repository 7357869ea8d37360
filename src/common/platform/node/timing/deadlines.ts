import { DueHeap } from "../../due-heap.ts";
import type { Clock, Timer } from "../../clock.ts";

class Deadline implements Timer {
  readonly dueMs: number;
  readonly fire: () => void;
  heapAt = -1;
  readonly #heap: DueHeap<Deadline>;

  constructor(heap: DueHeap<Deadline>, dueMs: number, fire: () => void) {
    this.#heap = heap;
    this.dueMs = dueMs;
    this.fire = fire;
  }

  cancel(): void {
    this.#heap.delete(this);
  }
}

/** Deadlines that share one timer. That timer stays when they are cancelled, so most deadlines neither set nor clear one. */
export class Deadlines {
  readonly #clock: Pick<Clock, "monotonicMs" | "setTimer">;
  readonly #heap = new DueHeap<Deadline>();
  #timer: Timer | undefined;
  #timerAtMs = Infinity;

  constructor(clock: Pick<Clock, "monotonicMs" | "setTimer">) {
    this.#clock = clock;
  }

  add(delayMs: number, fire: () => void): Timer {
    const deadline = new Deadline(this.#heap, this.#clock.monotonicMs() + delayMs, fire);
    this.#heap.add(deadline);
    this.#wakeBy(deadline.dueMs);
    return deadline;
  }

  #wakeBy(atMs: number): void {
    if (atMs >= this.#timerAtMs) return;
    this.#timer?.cancel();
    this.#timerAtMs = atMs;
    this.#timer = this.#clock.setTimer(Math.ceil(atMs - this.#clock.monotonicMs()), this.#fireDue);
  }

  readonly #fireDue = (): void => {
    const heap = this.#heap;
    const nowMs = this.#clock.monotonicMs();
    try {
      for (
        let first = heap.first;
        first !== undefined && first.dueMs <= nowMs;
        first = heap.first
      ) {
        heap.delete(first);
        first.fire();
      }
    } finally {
      this.#timerAtMs = Infinity;
      this.#wakeBy(heap.first?.dueMs ?? Infinity);
    }
  };
}
