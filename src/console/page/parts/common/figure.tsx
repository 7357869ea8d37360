import type { JSX } from "preact";
import { isUpperBound, type Counted, type CountedFigure } from "../../../shared/upper-bounds.ts";
import * as format from "../../state/format.ts";

/** A figure, or the reason why there is none. */
export function Figure({
  of,
  as,
  isNotAllowed = false,
}: {
  of: number | undefined;
  as: (value: number) => string;
  isNotAllowed?: boolean | undefined;
}): JSX.Element {
  return of === undefined ? <Unknown isNotAllowed={isNotAllowed} /> : <>{as(of)}</>;
}

const COUNTS_OFFSETS =
  "This counts offsets. Some may be transaction markers, aborted records or removed by compaction.";

/** A number or rate of records in a row. It is marked if the console could count only offsets. */
export function RecordFigure({
  row,
  name,
  as,
}: {
  row: Counted & Partial<Record<CountedFigure, number>> & { readonly isNotAllowed?: true };
  name: CountedFigure;
  as: (value: number) => string;
}): JSX.Element {
  const value = row[name];
  if (value === undefined && name === "inRecords") return <Unmeasured />;
  if (value === undefined) return <Unknown isNotAllowed={row.isNotAllowed} />;
  if (isUpperBound(row, name)) return <span title={COUNTS_OFFSETS}>≤&nbsp;{as(value)}</span>;
  return <span title={as === format.short ? format.count(value) : undefined}>{as(value)}</span>;
}

/** A rate that needs another sample. */
export function Unmeasured(): JSX.Element {
  return (
    <span class="unknown" role="img" aria-label="not measured yet" title="Not measured yet.">
      …
    </span>
  );
}

export function Unknown({
  isNotAllowed = false,
}: {
  isNotAllowed?: boolean | undefined;
}): JSX.Element {
  return (
    <span
      class="unknown"
      title={isNotAllowed ? "Your user may not see this." : "The brokers have not reported it."}
    >
      {isNotAllowed ? "not allowed" : "unknown"}
    </span>
  );
}
