/** Exact sets of offsets, written as `0:5-9,0:17,1:40-`. A span includes its last offset, and `40-` has no end. */
import { firstIndex } from "../../common/core/lists.ts";
import { selectionRefusal } from "./refusal.ts";

export interface Place {
  readonly partition: number;
  readonly offset: number;
}

export interface OffsetSpan {
  readonly partition: number;
  readonly from: number;
  /** The span ends before this offset, which may be `Infinity`. */
  readonly until: number;
}

/** The spans of each partition. They are in order, not empty, and do not touch. */
export type OffsetSpans = ReadonlyMap<number, readonly OffsetSpan[]>;

const SPAN = /^(\d{1,9}):(\d{1,15})(?:-(\d{0,15}))?$/;

/** An empty text has no offsets. Throws a `MoldauError` if the text is not understood. */
export function parseSpans(text: string): OffsetSpans {
  const spans = (text === "" ? [] : text.split(",")).map((part) => {
    const [, partition, first, last = first] = SPAN.exec(part.trim()) ?? [];
    const [from, until] = [Number(first), last === "" ? Infinity : Number(last) + 1];
    if (from < until) return { partition: Number(partition), from, until };
    const remedy = "Write PARTITION:FIRST-LAST or PARTITION:OFFSET, such as 0:5-9,1:17.";
    throw selectionRefusal(`"${part}" is not a range of offsets`, remedy);
  });
  return joinSpans(spans);
}

export function spansText(spans: OffsetSpans): string {
  const texts = [...spans.values()].flat().map(({ partition, from, until }) => {
    if (until === from + 1) return `${partition}:${from}`;
    return `${partition}:${from}-${until === Infinity ? "" : until - 1}`;
  });
  return texts.join();
}

/** Sorts spans, and joins those that have at most `gap` offsets between them. */
export function joinSpans(spans: readonly OffsetSpan[], gap = 0): OffsetSpans {
  const joined = new Map<number, OffsetSpan[]>();
  for (const span of spans.toSorted((a, b) => a.partition - b.partition || a.from - b.from)) {
    if (span.from >= span.until) continue;
    const own = joined.get(span.partition) ?? [];
    const last = own.at(-1);
    if (last === undefined || last.until + gap < span.from) own.push(span);
    else own[own.length - 1] = { ...last, until: Math.max(last.until, span.until) };
    joined.set(span.partition, own);
  }
  return joined;
}

/** The parts of `wanted` that are in `spans`. */
export function cutSpans(spans: OffsetSpans, wanted: readonly OffsetSpan[]): OffsetSpans {
  const parts = wanted.flatMap(({ partition, from, until }) => {
    const own = spans.get(partition) ?? [];
    return own.slice(indexOf(own, from), indexOf(own, until) + 1).map((span) => ({
      partition,
      from: Math.max(from, span.from),
      until: Math.min(until, span.until),
    }));
  });
  return joinSpans(parts);
}

export function isInSpans(spans: OffsetSpans, { partition, offset }: Place): boolean {
  const own = spans.get(partition) ?? [];
  return (own[indexOf(own, offset)]?.from ?? Infinity) <= offset;
}

export function countOffsets(spans: OffsetSpans): number {
  return [...spans.values()].flat().reduce((sum, { from, until }) => sum + until - from, 0);
}

/** The index of the first span that ends after an offset. */
function indexOf(spans: readonly OffsetSpan[], offset: number): number {
  return firstIndex(spans, ({ until }) => until > offset);
}
