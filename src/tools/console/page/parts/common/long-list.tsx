import {
  elementScroll,
  observeElementOffset,
  observeElementRect,
  Virtualizer,
} from "@tanstack/virtual-core";
import type { ComponentChildren, JSX, RefObject } from "preact";
import { useLayoutEffect, useMemo, useReducer, useRef } from "preact/hooks";
import { isNarrow } from "../../state/narrow.ts";
import { session } from "../../state/session.ts";
import { useWidth } from "../../state/width.ts";
import { fittingColumns } from "./fitting-columns.ts";
import type { Selection } from "./selection.tsx";
import { route, setQuery } from "../../state/router.ts";

export interface Column<T> {
  readonly key: string;
  readonly title: string;
  /** Width in a CSS grid, such as `2fr` or `90px`. */
  readonly width: string;
  readonly isNumber?: boolean;
  /** Dropped if the names in the first column need the room. */
  readonly isOptional?: boolean;
  readonly cell: (row: T, shown: readonly Column<T>[]) => ComponentChildren;
  /** Makes the column sortable. */
  readonly order?: (row: T) => number | string;
}

interface Order {
  readonly key: string;
  readonly descending: boolean;
}

const ROW_PX = 42;
const SELECT_WIDTH = "18px";
/** The padding of a row and its checkbox. */
const MARGINS_PX = 62;
const OVERSCAN = 8;

/** A table of any length that renders only the visible rows. The address of the page keeps its order. */
export function LongList<T>({
  label,
  rows: given,
  columns,
  keyOf,
  selection,
}: {
  label: string;
  rows: readonly T[];
  columns: readonly Column<T>[];
  keyOf: (row: T) => string;
  /** Adds a checkbox to each row. */
  selection?: Selection;
}): JSX.Element {
  const { query } = route.value;
  const order = {
    key: query.get("by") ?? columns[0]?.key ?? "",
    descending: query.get("desc") === "1",
  };
  const rows = ordered(given, columns, order);
  const scroller = useRef<HTMLDivElement>(null);
  const virtualizer = useVirtualizer(scroller, rows.length);
  const [frame, frameWidth] = useWidth();
  const shown = fittingColumns(columns, frameWidth - MARGINS_PX);
  const canSelect = selection !== undefined && session.value?.isReadOnly !== true;
  const widths = [...(canSelect ? [SELECT_WIDTH] : []), ...shown.map(({ width }) => width)];
  const template = { "grid-template-columns": widths.join(" ") };
  return (
    <div
      ref={frame}
      class="long-list"
      role="table"
      aria-label={label}
      aria-rowcount={rows.length + 1}
    >
      <div role="row" class="list-head" style={template}>
        {canSelect ? <SelectAll names={rows.map(keyOf)} selection={selection} /> : null}
        {shown.map((column) => (
          <ColumnHead key={column.key} column={column} order={order} />
        ))}
      </div>
      <div
        ref={scroller}
        class="rows"
        role="rowgroup"
        tabIndex={0}
        aria-label={`${label}, rows`}
        style={{ height: `${Math.min(virtualizer.getTotalSize(), 1200)}px` }}
      >
        <div style={{ height: `${virtualizer.getTotalSize()}px` }}>
          {virtualizer.getVirtualItems().map((item) => {
            const row = rows[item.index];
            if (row === undefined) return null;
            return (
              <div
                // Names wrap on a narrow screen, so a row is measured at each new position.
                key={isNarrow.value ? `${item.index} ${keyOf(row)}` : keyOf(row)}
                ref={isNarrow.value ? virtualizer.measureElement : null}
                data-index={item.index}
                role="row"
                aria-rowindex={item.index + 2}
                class="list-row"
                style={{ ...template, top: `${item.start}px`, minHeight: `${ROW_PX}px` }}
              >
                {canSelect ? <SelectOne name={keyOf(row)} selection={selection} /> : null}
                {shown.map((column) => (
                  <span key={column.key} role="cell" class={column.isNumber === true ? "num" : ""}>
                    {column.cell(row, shown)}
                  </span>
                ))}
              </div>
            );
          })}
        </div>
      </div>
    </div>
  );
}

function useVirtualizer(
  scroller: RefObject<HTMLDivElement | null>,
  count: number,
): Virtualizer<HTMLDivElement, HTMLDivElement> {
  const [, redraw] = useReducer<number, undefined>((times) => times + 1, 0);
  const virtualizer = useMemo(
    () =>
      new Virtualizer<HTMLDivElement, HTMLDivElement>({
        count,
        getScrollElement: () => scroller.current,
        estimateSize: () => ROW_PX,
        overscan: OVERSCAN,
        scrollToFn: elementScroll,
        observeElementRect,
        observeElementOffset,
        onChange: () => redraw(undefined),
      }),
    [],
  );
  virtualizer.setOptions({ ...virtualizer.options, count });
  useLayoutEffect(() => virtualizer._didMount(), []);
  useLayoutEffect(() => virtualizer._willUpdate());
  useLayoutEffect(() => virtualizer.measure(), [isNarrow.value]);
  return virtualizer;
}

function ColumnHead<T>({ column, order }: { column: Column<T>; order: Order }): JSX.Element {
  const isOrdered = order.key === column.key;
  const descends = isOrdered ? !order.descending : column.isNumber === true;
  const direction = order.descending ? "descending" : "ascending";
  return (
    <span
      role="columnheader"
      class={column.isNumber === true ? "num" : ""}
      aria-sort={isOrdered ? direction : "none"}
    >
      {column.order === undefined ? (
        column.title
      ) : (
        <button
          type="button"
          onClick={() => setQuery({ by: column.key, desc: descends ? 1 : undefined })}
        >
          {column.title}
          {isOrdered ? (order.descending ? " ↓" : " ↑") : ""}
        </button>
      )}
    </span>
  );
}

function SelectAll({
  names,
  selection,
}: {
  names: readonly string[];
  selection: Selection;
}): JSX.Element {
  const count = names.filter((name) => selection.names.has(name)).length;
  const isAll = count > 0 && count === names.length;
  return (
    <span role="columnheader">
      <input
        type="checkbox"
        aria-label="Select all rows"
        checked={isAll}
        indeterminate={count > 0 && !isAll}
        onChange={() => selection.select(new Set(isAll ? [] : names))}
      />
    </span>
  );
}

function SelectOne({ name, selection }: { name: string; selection: Selection }): JSX.Element {
  return (
    <span role="cell">
      <input
        type="checkbox"
        aria-label={`Select ${name}`}
        checked={selection.names.has(name)}
        onChange={() => {
          const names = new Set(selection.names);
          if (!names.delete(name)) names.add(name);
          selection.select(names);
        }}
      />
    </span>
  );
}

/** Sorts rows by the selected column. */
function ordered<T>(
  rows: readonly T[],
  columns: readonly Column<T>[],
  { key, descending }: Order,
): readonly T[] {
  const by = columns.find((column) => column.key === key)?.order;
  if (by === undefined) return rows;
  const factor = descending ? -1 : 1;
  return [...rows].sort((a, b) => {
    const left = by(a);
    const right = by(b);
    return left < right ? -factor : left > right ? factor : 0;
  });
}
