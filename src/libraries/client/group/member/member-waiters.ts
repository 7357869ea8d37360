import type { Deadline } from "../../cluster/deadline.ts";
import type { KafkaError } from "../../errors/errors.ts";

/** The callers that wait until a member has joined, changed or left. */
export class MemberWaiters {
  #joining: PromiseWithResolvers<void>[] = [];
  #changing: (() => void)[] = [];
  readonly #closed = Promise.withResolvers<void>();

  /** Calls `begin` and resolves once the member has its first assignment. */
  async untilJoined(deadline: Deadline, begin: () => void): Promise<void> {
    const waiter = Promise.withResolvers<void>();
    this.#joining.push(waiter);
    try {
      begin();
      await deadline.within(waiter.promise);
    } finally {
      this.#joining = this.#joining.filter((other) => other !== waiter);
    }
  }

  /** Resolves when the member has left. */
  untilClosed(deadline: Deadline): Promise<void> {
    return deadline.within(this.#closed.promise);
  }

  /** Resolves at the next event. */
  untilChanged(): Promise<void> {
    return new Promise((resolve) => this.#changing.push(resolve));
  }

  joined(): void {
    for (const waiter of this.#joining.splice(0)) waiter.resolve();
  }

  /** Rejects all calls of {@link untilJoined}. Returns false if there are none. */
  failed(error: KafkaError): boolean {
    const waiting = this.#joining.splice(0);
    for (const waiter of waiting) waiter.reject(error);
    return waiting.length > 0;
  }

  changed(): void {
    for (const waiter of this.#changing.splice(0)) waiter();
  }

  closed(error: KafkaError): void {
    this.failed(error);
    this.changed();
    this.#closed.resolve();
  }
}
