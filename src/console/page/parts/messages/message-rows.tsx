import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { largest } from "../../../../core/lists.ts";
import type { MessageRow } from "../../../shared/message-api.ts";
import { readCursor } from "../../../shared/message-cursor.ts";
import * as format from "../../state/format.ts";
import { isNarrowed, type Wanted } from "../../state/message-pages.ts";
import { setQuery } from "../../state/router.ts";
import { isTyping } from "../frame/keys.tsx";
import { FormatBadge, headerText, PayloadLine } from "./payload.tsx";
import { TransactionBadge } from "./transaction-mark.tsx";
import { Button } from "../common/button.tsx";
import { Table, type TableColumn } from "../common/table.tsx";

export function MessageRows({
  rows,
  columns,
  asked,
  onOpen,
}: {
  rows: readonly MessageRow[];
  /** Fields that have a column each. The rows have their values. */
  columns: readonly string[];
  /** Rows with this offset are highlighted. */
  asked: number | undefined;
  onOpen: (row: MessageRow) => void;
}): JSX.Element {
  const [selected, select] = useState(-1);
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const { target } = event;
      if (isTyping(event) || event.ctrlKey || event.metaKey || event.altKey) return;
      if (document.querySelector("dialog[open]") !== null) return;
      if (event.key === "j") select((index) => Math.min(rows.length - 1, index + 1));
      else if (event.key === "k") select((index) => Math.max(0, index - 1));
      else if (event.key === "Enter" && target === document.body) {
        const row = rows[selected];
        if (row === undefined) return;
        // The dialog takes the focus at once. Without this, Enter would press its first button.
        event.preventDefault();
        onOpen(row);
      }
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [rows, selected]);
  const list = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    list.current?.querySelector("tr.selected")?.scrollIntoView({ block: "nearest" });
  }, [selected]);
  return (
    <div ref={list} style={{ "--columns": String(columns.length), ...widthsOf(rows) }}>
      <Table
        label="Records"
        class="messages link-rows"
        rows={rows}
        keyOf={(row) => `${row.partition} ${row.offset}`}
        rowProps={(row, index) => ({
          class: index === selected ? "selected" : "",
          "aria-current": row.offset === asked ? "location" : undefined,
          onClick: () => onOpen(row),
        })}
        columns={columnsFor(rows, columns)}
      />
    </div>
  );
}

function columnsFor(
  rows: readonly MessageRow[],
  fields: readonly string[],
): (TableColumn<MessageRow> | false)[] {
  const hasHeaders = rows.some(({ headers }) => headers.length > 0);
  const hasSchemas = rows.some(({ value }) => (value.schema ?? value.undecodable) !== undefined);
  return [
    {
      title: (
        <>
          Part<span class="visually-hidden">ition</span>.
        </>
      ),
      class: "num",
      cell: (row) => row.partition,
    },
    {
      title: "Offset",
      class: "num",
      cell: (row) => (
        <Button kind="bare" aria-label={`Open record ${row.offset} of partition ${row.partition}`}>
          {format.count(row.offset)}
        </Button>
      ),
    },
    {
      title: "Time",
      class: "time",
      cell: (row) => format.time(row.timestamp),
      cellProps: (row) => ({ title: format.fullTime(row.timestamp) }),
    },
    { title: "Key", class: "key", cell: (row) => <PayloadLine payload={row.key} /> },
    ...fields.map((field, index): TableColumn<MessageRow> => ({
      title: <span title={field}>{shortName(field)}</span>,
      class: "field-column",
      cell: (row) => row.fields?.[index] ?? <span class="muted">–</span>,
      cellProps: (row) => ({
        "data-name": shortName(field),
        title: row.fields?.[index] ?? undefined,
      }),
    })),
    {
      title: "Value",
      class: "value",
      cell: (row) => (
        <div>
          <TransactionBadge row={row} />
          <PayloadLine payload={row.value} isValue />
          {hasSchemas ? <FormatBadge payload={row.value} /> : null}
        </div>
      ),
    },
    hasHeaders && {
      title: "Headers",
      class: "hide-narrow muted",
      cell: (row) => (
        <div title={headersText(row)}>
          <span class="header-count">{row.headers.length || "–"}</span>
          <span class="message-value header-text">{headersText(row)}</span>
        </div>
      ),
    },
  ];
}

function headersText({ headers }: MessageRow): string {
  return headers.map(({ key, value }) => `${key}: ${headerText(value)}`).join(", ");
}

/** Characters of the longest offset, time and key. These columns are no wider, so that the value gets the rest. */
function widthsOf(rows: readonly MessageRow[]): Readonly<Record<string, string>> {
  const longest = (lengthOf: (row: MessageRow) => number): string =>
    String(largest(rows.map(lengthOf), 0));
  return {
    "--offset": longest(({ offset }) => format.count(offset).length),
    "--time": longest(({ timestamp }) => format.time(timestamp).length),
    "--key": longest(
      ({ key }) =>
        (key.decoded?.text ?? key.text).length *
        (key.kind === "binary" && key.decoded === undefined ? 3 : 1),
    ),
  };
}

function shortName(column: string): string {
  return column.replace(/^value\./, "");
}

export function NoMessages({
  wanted,
  isBusy,
  older,
  onProduce,
}: {
  wanted: Wanted;
  isBusy: boolean;
  /** The cursor of older messages, if there are any. */
  older: string | undefined;
  onProduce: () => void;
}): JSX.Element | null {
  if (isBusy && !wanted.isTail) return null;
  const isSearch = isNarrowed(wanted) || wanted.partition !== "" || wanted.to !== "";
  const isAtOffset = wanted.from.startsWith("offset:") && !isNarrowed(wanted) && wanted.to === "";
  if (!wanted.isTail && isAtOffset && older !== undefined) {
    return <BeyondEnd offset={Number(wanted.from.slice("offset:".length))} older={older} />;
  }
  if (!wanted.isTail && isSearch) {
    return (
      <div class="empty">
        <p>
          No record matches.
          {older !== undefined ? " Older records were not searched yet." : ""}
        </p>
        <Button
          onClick={() =>
            setQuery({ search: "", key: "", where: "", filter: "", partition: "", to: "" }, false)
          }
        >
          Show all
        </Button>
      </div>
    );
  }
  return (
    <div class="empty">
      <p>
        {wanted.isTail
          ? "No new records yet. They appear here within a second."
          : wanted.from === "newest"
            ? "No records. The topic is empty, its retention has deleted all records, or none is committed."
            : "No records at or after this position."}
      </p>
      <Button data-changes onClick={onProduce}>
        Produce a record
      </Button>
    </div>
  );
}

/** Partitions whose ends are listed. */
const ENDS_MAX = 12;

/** No partition has a record at or after the offset. The cursor of the older messages has the ends. */
function BeyondEnd({ offset, older }: { offset: number; older: string }): JSX.Element {
  const ends = [...(readCursor(older) ?? [])].sort(([a], [b]) => a - b);
  const listed = ends
    .slice(0, ENDS_MAX)
    .map(([partition, end]) => `Partition ${partition} ends at offset ${format.count(end)}.`);
  return (
    <div class="empty">
      <p>No record has offset {format.count(offset)} or a higher one yet.</p>
      <p>
        {listed.join(" ")}
        {ends.length > ENDS_MAX ? ` ${ends.length - ENDS_MAX} more end before it too.` : ""}
      </p>
      <Button onClick={() => setQuery({ from: undefined }, false)}>Show the newest</Button>
    </div>
  );
}
