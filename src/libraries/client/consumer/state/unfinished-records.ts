/** Identifies a record that a loop has taken. Its offset would not, because a seek back can make a loop take a record twice. */
export interface Ticket {
  readonly offset: number;
  previous: Ticket | undefined;
  next: Ticket | undefined;
}

/** The records of one partition that a loop has taken and not finished. A linked list costs a fraction of a `Map`. */
export class UnfinishedRecords {
  #first: Ticket | undefined;
  #last: Ticket | undefined;
  /** Whether the list is in the order of offsets. */
  #isAscending = true;

  /** The lowest offset, or `Infinity`. */
  get lowest(): number {
    return (this.#isAscending ? this.#first?.offset : this.offsets()[0]) ?? Infinity;
  }

  add(offset: number): Ticket {
    const previous = this.#last;
    const ticket = { offset, previous, next: undefined };
    this.#isAscending = previous === undefined || (this.#isAscending && offset > previous.offset);
    if (previous === undefined) this.#first = ticket;
    else previous.next = ticket;
    this.#last = ticket;
    return ticket;
  }

  /** Does nothing for a ticket that was deleted before. */
  delete(ticket: Ticket): void {
    const { previous, next } = ticket;
    if (previous !== undefined) previous.next = next;
    else if (ticket === this.#first) this.#first = next;
    else return;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    ticket.previous = ticket.next = undefined;
  }

  clear(): void {
    while (this.#first !== undefined) this.delete(this.#first);
  }

  /** All offsets in ascending order. */
  offsets(): number[] {
    const offsets: number[] = [];
    for (let ticket = this.#first; ticket !== undefined; ticket = ticket.next)
      offsets.push(ticket.offset);
    return this.#isAscending ? offsets : offsets.sort((a, b) => a - b);
  }
}
