/** A range of true time, including both ends. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

export const NEVER: Span = { fromMs: Infinity, toMs: Infinity };

/**
 * Something that was true for a while. A client only knows that a change took effect between its request and the
 * response, so the beginning and the end are spans. Without a response, such a span stays open.
 */
export interface Fact<T> {
  readonly item: T;
  begins: Span;
  ends: Span;
}

export function instant(atMs: number): Span {
  return { fromMs: atMs, toMs: atMs };
}

export function since(fromMs: number): Span {
  return { fromMs, toMs: Infinity };
}

/** Notes the response to the request that began a fact. */
export function confirm(fact: Fact<unknown>, toMs: number): void {
  fact.begins = { ...fact.begins, toMs };
}

/** What was true at which time, such as the records of a topic. */
export class Timeline<T> {
  readonly #facts: Fact<T>[] = [];

  add(item: T, begins: Span): Fact<T> {
    const fact = { item, begins, ends: NEVER };
    this.#facts.push(fact);
    return fact;
  }

  /** Ends each fact in the span that `when` gives, unless it has ended before. */
  end(when: (item: T) => Span): void {
    for (const fact of this.#facts) {
      const { fromMs, toMs } = when(fact.item);
      fact.ends = {
        fromMs: Math.min(fromMs, fact.ends.fromMs),
        toMs: Math.min(toMs, fact.ends.toMs),
      };
    }
  }

  /** After the span, exactly these items are true. */
  replace(items: Iterable<T>, span: Span): void {
    this.end(() => span);
    for (const item of items) this.add(item, span);
  }

  /** The items that were true during the whole span. */
  certain({ fromMs, toMs }: Span): T[] {
    return this.#select(({ begins, ends }) => begins.toMs < fromMs && ends.fromMs > toMs);
  }

  /** The items that may have been true at some time of the span. */
  possible({ fromMs, toMs }: Span): T[] {
    return this.#select(({ begins, ends }) => begins.fromMs <= toMs && ends.toMs >= fromMs);
  }

  #select(matches: (fact: Fact<T>) => boolean): T[] {
    return this.#facts.filter(matches).map(({ item }) => item);
  }
}
