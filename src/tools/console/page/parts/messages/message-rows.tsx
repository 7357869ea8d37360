import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import { largest } from "../../../../../common/core/lists.ts";
import type { MessageRow } from "../../../shared/message-api.ts";
import * as format from "../../state/format.ts";
import { setQuery } from "../../state/router.ts";
import {
  comparedColumns,
  hasRange,
  isNewestFirst,
  startOf,
  type Wanted,
} from "../../state/wanted.ts";
import { useWidth } from "../../state/width.ts";
import { Button } from "../common/button.tsx";
import { Icon } from "../common/icons.tsx";
import { Table, type TableColumn } from "../common/table.tsx";
import { isTyping } from "../frame/keys.tsx";
import { followLink } from "./message-dialog.tsx";
import { FormatBadge, headerText, PayloadLine } from "./payload.tsx";
import { TransactionBadge } from "./transaction-mark.tsx";
import { ValueFields, valueLayoutOf } from "./value-fields.tsx";

/** The width of a character in a cell, and the padding of a cell. */
const CHARACTER_PX = 7.6;
const PADDING_PX = 25;
const VALUE_PX_MIN = 240;
const HEADERS_PX = 84;
/** The headers of a list of this width are shown as text, and otherwise as their number. */
const WIDE_PX = 1300;
const BADGE_PX = 100;
const NUMBER = /^-?\d+(?:\.\d+)?$/;

interface RowsProps {
  topic: string;
  wanted: Wanted;
  rows: readonly MessageRow[];
  /** Fields that have a column each. The rows have their values. */
  columns: readonly string[];
  onOpen: (row: MessageRow) => void;
}

/** A column with its width in pixels. */
type Column = TableColumn<MessageRow> & { readonly width?: number };

export function MessageRows(props: RowsProps): JSX.Element {
  const { wanted, rows, onOpen } = props;
  const [list, width] = useWidth();
  useRowKeys(list);
  const before = [...placeColumns(props), ...fieldColumns(props)];
  const last = lastColumn(props, width >= WIDE_PX);
  const taken = [...before, last].reduce((sum, column) => sum + (column.width ?? 0), 0);
  const asked = wanted.view === "records" && wanted.from;
  return (
    <div ref={list} style={{ "--width-min": `${taken + VALUE_PX_MIN}px` }}>
      <Table
        label="Records"
        class="messages link-rows"
        rows={rows}
        keyOf={(row) => `${row.partition} ${row.offset}`}
        rowProps={(row) => ({
          "aria-current": asked === `offset:${row.offset}` ? "location" : undefined,
          onClick: () => onOpen(row),
        })}
        columns={[...before, valueColumn(props, Math.max(VALUE_PX_MIN, width - taken)), last].map(
          (column) => ({
            ...column,
            headProps: {
              ...column.headProps,
              style: { width: column.width && `${column.width}px` },
            },
          }),
        )}
      />
    </div>
  );
}

/** The keys j and k move the focus from row to row, and the arrows between a row and its link Follow. */
function useRowKeys(list: { current: HTMLElement | null }): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const side = { ArrowLeft: "button", ArrowRight: ".follow" }[event.key];
      if (side !== undefined && !event.altKey && !event.metaKey)
        list.current?.querySelector<HTMLElement>(`tbody tr:focus-within ${side}`)?.focus();
      const step = { j: 1, k: -1 }[event.key];
      if (step === undefined || isTyping(event) || event.ctrlKey || event.metaKey || event.altKey)
        return;
      if (document.querySelector("dialog[open]") !== null) return;
      const rows = [...(list.current?.querySelectorAll("tbody tr") ?? [])];
      const at = rows.findIndex((row) => row.contains(document.activeElement));
      rows[Math.max(0, at + step)]?.querySelector("button")?.focus();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, []);
}

function widthOf(lengths: readonly number[], least: number, most = Infinity): number {
  return Math.ceil(Math.min(most, largest(lengths, least)) * CHARACTER_PX + PADDING_PX);
}

function placeColumns({ rows, wanted }: RowsProps): Column[] {
  const keyLength = ({ key }: MessageRow): number => {
    if (key.kind === "binary" && !key.decoded) return key.text.length * 3;
    const { text } = key.decoded ?? key;
    // JSON is shown with a space after each colon and comma.
    return (/^[[{]/.test(text) ? text.slice(0, 100).replace(/[:,] ?/g, ", ") : text).length;
  };
  const isNewest = wanted.view === "live" || isNewestFirst(wanted);
  const other = isNewest ? "oldest" : "newest";
  const turn = (): void =>
    setQuery(
      hasRange(wanted)
        ? { from: startOf(wanted), first: other, page: "" }
        : { from: isNewest ? other : "", first: "", page: "" },
      false,
    );
  return [
    {
      title:
        wanted.view === "live" ? (
          "Time"
        ) : (
          <Button kind="bare" title={`Show the ${other} records first`} onClick={turn}>
            Time <span aria-hidden="true">{isNewest ? "↓" : "↑"}</span>
          </Button>
        ),
      headProps: { "aria-sort": isNewest ? "descending" : "ascending" },
      class: "time",
      width: widthOf(
        rows.map((row) => format.time(row.timestamp).length),
        6,
      ),
      cell: (row) => {
        const [seconds, fraction] = format.time(row.timestamp).split(/(?=\.)/);
        return (
          <>
            {seconds}
            <span class="muted">{fraction}</span>
          </>
        );
      },
      cellProps: (row) => ({ title: format.fullTime(row.timestamp) }),
    },
    {
      title: "Key",
      class: "key",
      width: widthOf(rows.map(keyLength), 6, 28),
      cell: (row) => <PayloadLine payload={row.key} />,
    },
    { title: "Partition", class: "num partition", width: 76, cell: (row) => row.partition },
    {
      title: "Offset",
      class: "num offset",
      width: widthOf(
        rows.map((row) => format.count(row.offset).length + 1),
        6,
      ),
      cell: (row) => (
        <Button kind="bare" aria-label={`Open record ${row.offset} of partition ${row.partition}`}>
          {format.count(row.offset)}
        </Button>
      ),
    },
  ];
}

function fieldColumns({ rows, columns, wanted }: RowsProps): Column[] {
  const compared = comparedColumns(wanted);
  return columns.map((field, index) => {
    const texts = rows.flatMap((row) => row.fields?.[index] ?? []);
    const isNumber = texts.length > 0 && texts.every((text) => NUMBER.test(text));
    return {
      title: <span title={field}>{field}</span>,
      class: `field-column${isNumber ? " num" : ""}${compared.includes(field) ? " compared" : ""}`,
      width: widthOf(
        texts.map(({ length }) => length),
        Math.ceil(field.length * 0.88),
        26,
      ),
      cell: (row) => row.fields?.[index] ?? <span class="muted">–</span>,
      cellProps: (row) => ({
        "data-name": field.replace(/^value\./, ""),
        title: row.fields?.[index] ?? undefined,
      }),
    };
  });
}

function valueColumn({ rows, columns, wanted }: RowsProps, width: number): Column {
  const hasSchemas = rows.some(({ value }) => (value.schema ?? value.undecodable) !== undefined);
  const badges = Number(hasSchemas) + Number(rows.some((row) => row.transaction !== undefined));
  const room = (width - PADDING_PX - badges * BADGE_PX) / CHARACTER_PX;
  const layout = wanted.isRaw ? undefined : valueLayoutOf(rows, columns, room);
  return {
    title:
      layout && columns.some((field) => field.startsWith("value.")) ? "Rest of the value" : "Value",
    class: "value",
    cell: (row) => (
      <div>
        <TransactionBadge row={row} />
        {layout ? (
          <ValueFields payload={row.value} layout={layout} />
        ) : (
          <PayloadLine payload={row.value} isValue />
        )}
        {hasSchemas ? <FormatBadge payload={row.value} /> : null}
      </div>
    ),
  };
}

/** The headers. The link Follow covers them in the row that has the pointer or the focus. */
function lastColumn({ topic, rows }: RowsProps, isWide: boolean): Column {
  const hasHeaders = rows.some(({ headers }) => headers.length > 0);
  const asText = isWide && hasHeaders;
  return {
    title: hasHeaders ? "Headers" : <span class="visually-hidden">Headers</span>,
    class: `headers hide-narrow${asText ? "" : " num"}`,
    width: asText ? 3 * HEADERS_PX : HEADERS_PX,
    cell: (row) => {
      const text = row.headers.map(({ key, value }) => `${key}: ${headerText(value)}`).join(", ");
      return (
        <>
          <span class={asText ? "message-value muted" : "muted"} title={text}>
            {asText ? text : hasHeaders && (row.headers.length || "–")}
          </span>
          {(row.key.kind !== "null" || row.headers.length > 0) && (
            <a
              class="button small follow"
              tabIndex={-1}
              href={followLink(topic, row)}
              aria-label={`Follow record ${row.offset} of partition ${row.partition}`}
              onClick={(event) => event.stopPropagation()}
            >
              <Icon name="follow" size={14} /> Follow
            </a>
          )}
        </>
      );
    },
  };
}
