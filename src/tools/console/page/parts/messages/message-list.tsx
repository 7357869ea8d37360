import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { MessageRow } from "../../../shared/message-api.ts";
import { registryTroubleIn } from "../../state/message-pages.ts";
import { route, setQuery } from "../../state/router.ts";
import { noteFormats } from "../../state/seen-schemas.ts";
import type { Paged } from "../../state/use-pages.ts";
import type { Selected } from "../../state/wanted.ts";
import { Button } from "../common/button.tsx";
import { MessageDialog, type MessagePlace } from "./message-dialog.tsx";
import { MessageRows } from "./message-rows.tsx";

/** The rows of the views Records and Live, and the dialog of the record that the address names. */
export function MessageList({
  topic,
  partitions,
  wanted,
  rows,
  columns,
  isStale = false,
}: Selected & {
  rows: readonly MessageRow[];
  columns: readonly string[];
  isStale?: boolean;
}): JSX.Element {
  useLayoutEffect(() => noteFormats(topic, rows), [topic, rows]);
  const trouble = registryTroubleIn(rows);
  const open = placeOf(route.value.query.get("at"));
  const openIndex = rows.findIndex(
    (row) => row.partition === open?.partition && row.offset === open.offset,
  );
  return (
    <>
      {trouble === undefined ? null : (
        <div class="notice warning" role="status">
          <strong>Records with a schema are shown as bytes.</strong>
          <span>They cannot be decoded, because {trouble}.</span>
        </div>
      )}
      {rows.length > 0 && (
        <div class={isStale ? "stale" : ""} aria-busy={isStale}>
          <MessageRows
            topic={topic}
            wanted={wanted}
            rows={rows}
            columns={columns}
            onOpen={(row) => show(row)}
          />
        </div>
      )}
      {open === undefined ? null : (
        <MessageDialog
          topic={topic}
          partitions={partitions}
          place={open}
          row={rows[openIndex]}
          onClose={() => setQuery({ at: undefined }, false)}
          onOpen={(message) => show(message, true)}
          onStep={(step) => {
            const next = openIndex < 0 ? undefined : rows[openIndex + step];
            if (next !== undefined) show(next, true);
          }}
        />
      )}
    </>
  );
}

/** Opens a message. The address of the page then names it. */
function show({ partition, offset }: MessagePlace, replace = false): void {
  setQuery({ at: `${partition}:${offset}` }, replace);
}

function placeOf(at: string | null): MessagePlace | undefined {
  const match = /^(\d+):(\d+)$/.exec(at ?? "");
  return match === null ? undefined : { partition: Number(match[1]), offset: Number(match[2]) };
}

export function Pager({
  paged,
  isNewestFirst,
}: {
  paged: Paged;
  isNewestFirst: boolean;
}): JSX.Element | null {
  const { older, newer } = paged.shown;
  if (older === undefined && newer === undefined) return null;
  const button = (direction: "older" | "newer", label: string): JSX.Element => (
    <Button
      disabled={paged.shown[direction] === undefined}
      // A disabled button would lose the focus, which is a hundred Tabs away.
      aria-disabled={paged.isBusy}
      onClick={() => paged.isBusy || paged.more(direction)}
    >
      {label}
    </Button>
  );
  return (
    <div class="card-foot">
      {isNewestFirst ? button("newer", "← Newer") : button("older", "← Older")}
      {isNewestFirst ? button("older", "Older →") : button("newer", "Newer →")}
    </div>
  );
}
