import type { ComponentChildren, JSX } from "preact";
import type { TopicRow } from "../../../shared/topic-api.ts";
import { isUpperBound, type Counted, type CountedFigure } from "../../../shared/upper-bounds.ts";
import * as format from "../../state/format.ts";
import { cluster } from "../../state/live.ts";
import type { TableColumn } from "./table.tsx";

/** A figure, or the reason why there is none. */
export function Figure({
  of,
  as,
  isNotAllowed = false,
  comesLater = false,
}: {
  of: number | undefined;
  as: (value: number) => string;
  /** The console asks for this figure after its first sample. */
  comesLater?: boolean;
  isNotAllowed?: boolean | undefined;
}): JSX.Element {
  if (of !== undefined) return <>{as(of)}</>;
  return comesLater && !isNotAllowed ? <Unmeasured /> : <Unknown isNotAllowed={isNotAllowed} />;
}

/** A figure about a number of groups. Brokers hide groups from a limited user, so finding none does not mean that there is none. */
export function OfGroups({
  groups,
  children,
}: {
  groups: number;
  children: ComponentChildren;
}): JSX.Element {
  if (groups === 0 && cluster.value === undefined) return <Unmeasured />;
  if (!mayHideAll(groups)) return <>{children}</>;
  return (
    <span class="unknown" title="There may be groups that your user may not see.">
      unknown
    </span>
  );
}

export function mayHideAll(groups: number): boolean {
  return groups === 0 && cluster.value?.isLimited === true;
}

export function TopicLag({
  topic,
  as,
}: {
  topic: TopicRow;
  as: (value: number) => string;
}): JSX.Element {
  return (
    <OfGroups groups={topic.groups}>
      <RecordFigure row={topic} name="lag" as={as} />
    </OfGroups>
  );
}

export function TopicSize({ topic: { sizeBytes, notAllowed } }: { topic: TopicRow }): JSX.Element {
  const isNotAllowed = notAllowed.includes("size");
  return <Figure comesLater of={sizeBytes} as={format.bytes} isNotAllowed={isNotAllowed} />;
}

export function TopicRetention({ topic }: { topic: TopicRow }): JSX.Element {
  const { retentionMs, notAllowed } = topic;
  const isNotAllowed = notAllowed.includes("settings");
  return <Figure comesLater of={retentionMs} as={format.retention} isNotAllowed={isNotAllowed} />;
}

type CountedRow = Counted &
  Partial<Record<CountedFigure, number>> & { readonly isNotAllowed?: true };

const COUNTS_OFFSETS =
  "This counts offsets. Some may be transaction markers, aborted records or removed by compaction.";

/** A number or rate of records in a row. It is marked if the console could count only offsets. */
export function RecordFigure({
  row,
  name,
  as,
}: {
  row: CountedRow;
  name: CountedFigure;
  as: (value: number) => string;
}): JSX.Element {
  const value = row[name];
  if (value === undefined && name === "inRecords") return <Unmeasured />;
  if (value === undefined) return <Unknown isNotAllowed={row.isNotAllowed} />;
  if (isUpperBound(row, name)) return <span title={COUNTS_OFFSETS}>≤&nbsp;{as(value)}</span>;
  return <span title={as === format.short ? format.count(value) : undefined}>{as(value)}</span>;
}

export function recordColumn(
  title: ComponentChildren,
  name: CountedFigure,
  as: (value: number) => string,
  classes = "num",
): TableColumn<CountedRow> {
  return { title, class: classes, cell: (row) => <RecordFigure row={row} name={name} as={as} /> };
}

export function offsetColumn(
  title: string,
  name: "startOffset" | "endOffset",
  classes = "num",
): TableColumn<{ readonly startOffset?: number; readonly endOffset?: number }> {
  return { title, class: classes, cell: (row) => <Figure of={row[name]} as={format.count} /> };
}

/** A figure that needs another sample. */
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
