/** Counts a selection for the search bar, with the conditions that lead to each part of the answer. */
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import {
  RecordCounter,
  type CountRequest,
  type QuestionOptions,
} from "../../selection/count-records.ts";
import type { Field } from "../../selection/field.ts";
import type { LeftOutRecords } from "../../selection/record-filter.ts";
import type { ScanProgress } from "../../selection/selection-scan.ts";
import type { SelectableRecord } from "../../selection/selection.ts";
import { problemIn, type Condition } from "../shared/conditions.ts";
import type { LeftOut, SearchAnswer, SearchProgress } from "../shared/search-api.ts";
import { heldBackNotes } from "./topic-bounds.ts";

/** The bars of a histogram. */
export interface Bars {
  readonly fromMs: number;
  readonly stepMs: number;
  readonly count: number;
}

export interface AnswerOptions extends QuestionOptions {
  readonly onProgress?: (progress: ScanProgress, found?: SearchProgress) => void;
}

export async function search(
  cluster: Cluster,
  request: CountRequest,
  { bars, ...options }: AnswerOptions & { readonly bars: Bars },
): Promise<SearchAnswer> {
  const { clock } = cluster.platform;
  const beganMs = clock.monotonicMs();
  const [searched, matches] = [new BarCounts(bars), new BarCounts(bars)];
  const progress = (): SearchProgress => {
    const { read, total } = counter.scan.progress;
    return {
      count: matches.total,
      searched: searched.total,
      share: total === 0 ? 1 : Math.min(1, read / total),
      tookMs: Math.round(clock.monotonicMs() - beganMs),
      bars: { matches: matches.counts, searched: searched.counts },
      matchesOutside: matches.outside,
      leftOut: leftOutBy(counter),
      notes: [...heldBackNotes(counter.scan.ranges), ...counter.scan.notes()],
    };
  };
  const counter: RecordCounter = new RecordCounter(
    cluster,
    { ...request, countsLeftOut: true },
    {
      ...options,
      // The numbers belong to the list.
      endsAtTransaction: true,
      onChecked: searched.add,
      onCounted: matches.add,
      onProgress: (scanned) => options.onProgress?.(scanned, progress()),
    },
  );
  const counted = await counter.run();
  const readable = counter.unreadable
    .filter(({ field }) => !isReadWith(field, request.by))
    .map(({ field }) => where(field, "is readable"));
  const rows = counted.rows.map((row) => {
    const test = row.value === null ? "= null" : `is ${JSON.stringify(row.value)}`;
    const conditions = request.by === undefined ? readable : [where(request.by, test), ...readable];
    return conditions.some(problemIn) ? row : { ...row, conditions };
  });
  return {
    ...progress(),
    ...counted,
    notes: [...heldBackNotes(counter.scan.ranges), ...counted.notes],
    rows,
  };
}

/** Whether a comparison of `other` already leaves out the records in which the field cannot be read. */
function isReadWith(field: Field, other: Field | undefined): boolean {
  if (field.root !== other?.root) return false;
  return field.path === other.path || (field.root !== "headers" && other.path !== "");
}

/** Counts records, in all and in each bar. */
class BarCounts {
  total = 0;
  outside = 0;
  readonly counts: number[];
  readonly #bars: Bars;

  constructor(bars: Bars) {
    this.#bars = bars;
    this.counts = Array.from({ length: bars.count }, () => 0);
  }

  readonly add = ({ timestamp }: SelectableRecord): void => {
    const bar = Math.floor((timestamp - this.#bars.fromMs) / this.#bars.stepMs);
    const nearest = Math.max(0, Math.min(this.counts.length - 1, bar));
    this.total++;
    if (this.counts.length === 0) return;
    this.counts[nearest]!++;
    if (nearest !== bar) this.outside++;
  };
}

function leftOutBy({ scan, unreadable }: RecordCounter): LeftOut[] {
  return [
    ...scan
      .leftOut()
      .map((records) => leftOutOf(records, [{ name: "leftOut", value: records.kind }])),
    ...unreadable.map((records, index) =>
      leftOutOf(records, [
        ...unreadable.slice(0, index).map(({ field }) => where(field, "is readable")),
        where(records.field, "is unreadable"),
      ]),
    ),
  ];
}

function leftOutOf(
  { count, reasons }: Omit<LeftOutRecords, "kind">,
  conditions: readonly Condition[],
): LeftOut {
  const text = `Left out ${countText(count, "record")} in which ${[...reasons].join(", or ")}.`;
  return { count, text, conditions };
}

function where(field: Field, test: string): Condition {
  return { name: "where", value: `${field.text} ${test}` };
}
