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
  const body = useRef<HTMLTableSectionElement>(null);
  useLayoutEffect(() => {
    body.current?.children[selected]?.scrollIntoView({ block: "nearest" });
  }, [selected]);
  const hasHeaders = rows.some(({ headers }) => headers.length > 0);
  const hasSchemas = rows.some(({ value }) => (value.schema ?? value.undecodable) !== undefined);
  return (
    <div class="table-wrap" tabIndex={0} role="region" aria-label="Messages">
      <table class="messages" style={{ "--columns": String(columns.length), ...widthsOf(rows) }}>
        <thead>
          <tr>
            <th class="num">
              Part<span class="visually-hidden">ition</span>.
            </th>
            <th class="num">Offset</th>
            <th>Time</th>
            <th>Key</th>
            {columns.map((column) => (
              <th key={column} class="field-column" title={column}>
                {shortName(column)}
              </th>
            ))}
            <th>Value</th>
            {hasHeaders ? <th class="hide-narrow">Headers</th> : null}
          </tr>
        </thead>
        <tbody ref={body}>
          {rows.map((row, index) => (
            <tr
              key={`${row.partition} ${row.offset}`}
              class={index === selected ? "link-row selected" : "link-row"}
              aria-current={row.offset === asked ? "location" : undefined}
              onClick={() => onOpen(row)}
            >
              <td class="num">{row.partition}</td>
              <td class="num">
                <button
                  type="button"
                  class="button bare"
                  aria-label={`Open message ${row.offset} of partition ${row.partition}`}
                >
                  {format.count(row.offset)}
                </button>
              </td>
              <td class="time" title={format.fullTime(row.timestamp)}>
                {format.time(row.timestamp)}
              </td>
              <td class="key">
                <PayloadLine payload={row.key} />
              </td>
              {columns.map((column, index) => (
                <td
                  key={column}
                  class="field-column"
                  data-name={shortName(column)}
                  title={row.fields?.[index] ?? undefined}
                >
                  {row.fields?.[index] ?? <span class="muted">–</span>}
                </td>
              ))}
              <td class="value">
                <div>
                  <PayloadLine payload={row.value} isValue />
                  {hasSchemas ? <FormatBadge payload={row.value} /> : null}
                </div>
              </td>
              {hasHeaders ? (
                <td class="hide-narrow muted" title={headersText(row)}>
                  <span class="header-count">{row.headers.length || "–"}</span>
                  <span class="message-value header-text">{headersText(row)}</span>
                </td>
              ) : null}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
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
  const isSearch = isNarrowed(wanted) || wanted.partition !== "";
  const isKeyElsewhere = wanted.key !== "" && wanted.partition === "" && wanted.everywhere === "";
  const isAtOffset = wanted.from.startsWith("offset:") && !isNarrowed(wanted);
  if (!wanted.isTail && isAtOffset && older !== undefined) {
    return <BeyondEnd offset={Number(wanted.from.slice("offset:".length))} older={older} />;
  }
  if (!wanted.isTail && isSearch) {
    return (
      <div class="empty">
        <p>
          No message matches
          {isKeyElsewhere ? " in the partitions where producers usually put this key" : ""}.
          {older !== undefined ? " Older messages were not searched yet." : ""}
        </p>
        {isKeyElsewhere ? (
          <button type="button" class="button" onClick={() => setQuery({ everywhere: 1 }, false)}>
            Search all partitions
          </button>
        ) : null}
        <button
          type="button"
          class="button"
          onClick={() =>
            setQuery(
              { search: undefined, key: undefined, filter: undefined, partition: undefined },
              false,
            )
          }
        >
          Show all
        </button>
      </div>
    );
  }
  return (
    <div class="empty">
      <p>
        {wanted.isTail
          ? "No new messages yet. They appear here within a second."
          : wanted.from === "newest"
            ? "No messages. The topic is empty, or its retention has deleted all records."
            : "No messages at or after this position."}
      </p>
      <button type="button" data-changes class="button" onClick={onProduce}>
        Produce a message
      </button>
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
      <button type="button" class="button" onClick={() => setQuery({ from: undefined }, false)}>
        Show the newest
      </button>
    </div>
  );
}
