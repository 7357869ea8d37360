import type { JSX } from "preact";
import { useCallback, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import type { MessageRow, TailEvents } from "../../shared/message-api.ts";
import { readColumns } from "../../shared/message-fields.ts";
import { ColumnsButton, useColumnsOf } from "../parts/messages/columns.tsx";
import { DownloadMessages } from "../parts/messages/download.tsx";
import { Icon } from "../parts/common/icons.tsx";
import { Button } from "../parts/common/button.tsx";
import { useCollapse } from "../parts/common/collapse.tsx";
import { MessageControls } from "../parts/messages/message-controls.tsx";
import { MessageDialog, type MessagePlace } from "../parts/messages/message-dialog.tsx";
import { MessageRows, NoMessages } from "../parts/messages/message-rows.tsx";
import { RecordCount } from "../parts/messages/record-count.tsx";
import { Notes, SearchProgress } from "../parts/messages/search-state.tsx";
import { TimeSlider } from "../parts/messages/time-slider.tsx";
import { Card, ProblemNotice } from "../parts/common/page.tsx";
import { showProblem } from "../parts/common/toast.tsx";
import { problemOf, queryText } from "../state/api.ts";
import { reconnects } from "../state/connection.ts";
import { followAlso } from "../state/live.ts";
import { MessageFilter } from "../state/filter.ts";
import * as format from "../state/format.ts";
import {
  choiceOf,
  FILTER_BYTES_MAX,
  isNarrowed,
  NOTHING,
  readPage,
  registryTroubleIn,
  wantedOf,
  type PageCursor,
  type Shown,
  type Wanted,
} from "../state/message-pages.ts";
import { route, setQuery } from "../state/router.ts";
import { noteFormats } from "../state/seen-schemas.ts";

/** Rows kept while new messages are shown live. */
const TAIL_MAX = 500;

interface MessagesProps {
  topic: string;
  partitions: number;
  /** Incremented after each message produced on this page, to reload the list. */
  written: number;
  onProduce: () => void;
}

/** The controls that choose records, and below them the list or the count of these records. */
export function Messages(props: MessagesProps): JSX.Element {
  const { topic, partitions } = props;
  const wanted = wantedOf(route.value.query);
  const [searches, setSearches] = useState(0);
  const written = props.written + searches;
  return (
    <>
      <MessageControls
        partitions={partitions}
        wanted={wanted}
        onReload={() => setSearches(searches + 1)}
      />
      {wanted.isCount ? (
        <RecordCount topic={topic} wanted={wanted} times={written} />
      ) : (
        <MessageList {...props} written={written} wanted={wanted} />
      )}
    </>
  );
}

function MessageList({
  topic,
  partitions,
  written,
  onProduce,
  wanted,
}: MessagesProps & { wanted: Wanted }): JSX.Element {
  useColumnsOf(topic);
  const columns = readColumns(wanted.columns);
  const paged = usePages(topic, wanted, written);
  const [isPaused, setPaused] = useState(false);
  const tail = useTail(topic, wanted, isPaused);
  // The first row is the newest message, or the one at the requested position.
  const isNewestFirst = wanted.from === "newest";
  const { messages } = paged.shown;
  const rows = wanted.isTail ? tail.rows : isNewestFirst ? [...messages].reverse() : messages;
  useLayoutEffect(() => noteFormats(topic, rows), [topic, messages, tail.rows]);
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
      <Card flush>
        <div class="card-head message-tools">
          <p class="muted small" role="status">
            {wanted.isTail ? tail.status : statusOf(paged.shown, paged.isBusy, wanted)}
          </p>
          {wanted.isTail ? null : <TimeSlider topic={topic} times={written + paged.times} />}
          <ListActions
            topic={topic}
            rows={rows}
            wanted={wanted}
            isPaused={isPaused}
            onPause={setPaused}
            onReload={paged.reload}
          />
        </div>
        {paged.isBusy && !wanted.isTail && isNarrowed(wanted) ? (
          <SearchProgress share={paged.shown.progress} onStop={paged.stop} />
        ) : null}
        <Notes notes={wanted.isTail ? tail.notes : paged.notes} />
        {paged.problem === undefined || wanted.isTail ? null : (
          <ProblemNotice problem={paged.problem} />
        )}
        {rows.length === 0 ? (
          <NoMessages
            wanted={wanted}
            isBusy={paged.isBusy || paged.isStopped || paged.problem !== undefined}
            older={paged.shown.older}
            onProduce={onProduce}
          />
        ) : (
          <MessageRows
            rows={rows}
            columns={columns}
            asked={askedOffset(wanted)}
            onOpen={(row) => show(row)}
          />
        )}
        {wanted.isTail ? null : <Pager paged={paged} isNewestFirst={isNewestFirst} />}
      </Card>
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

/** The message that the address names. */
function placeOf(at: string | null): MessagePlace | undefined {
  const match = /^(\d+):(\d+)$/.exec(at ?? "");
  return match === null ? undefined : { partition: Number(match[1]), offset: Number(match[2]) };
}

function ListActions({
  topic,
  rows,
  wanted,
  isPaused,
  onPause,
  onReload,
}: {
  topic: string;
  rows: readonly MessageRow[];
  wanted: Wanted;
  isPaused: boolean;
  onPause: (isPaused: boolean) => void;
  onReload: () => void;
}): JSX.Element {
  const download = useCollapse("Export");
  return (
    <div class="row">
      <Button
        aria-pressed={wanted.isTail}
        onClick={() => {
          onPause(false);
          setQuery({ tail: wanted.isTail ? undefined : 1 }, false);
        }}
      >
        <Icon name="play" size={16} /> Live
      </Button>
      {wanted.isTail ? (
        <Button aria-pressed={isPaused} onClick={() => onPause(!isPaused)}>
          <Icon name="pause" size={16} /> Pause
        </Button>
      ) : (
        <>
          <Button onClick={onReload}>
            <Icon name="refresh" size={16} /> Refresh
          </Button>
          <ColumnsButton topic={topic} columns={readColumns(wanted.columns)} rows={rows} />
          {download.button}
          {download.isOpen && <DownloadMessages topic={topic} wanted={wanted} />}
        </>
      )}
    </div>
  );
}

function Pager({
  paged,
  isNewestFirst,
}: {
  paged: ReturnType<typeof usePages>;
  isNewestFirst: boolean;
}): JSX.Element | null {
  const { older, newer } = paged.shown;
  if (older === undefined && newer === undefined) return null;
  const button = (direction: "older" | "newer", label: string): JSX.Element => (
    <Button
      disabled={paged.shown[direction] === undefined || paged.isBusy}
      onClick={() => paged.more(direction)}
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

/** The offset in the address, which the list highlights. */
function askedOffset({ from }: Wanted): number | undefined {
  return from.startsWith("offset:") ? Number(from.slice("offset:".length)) : undefined;
}

function statusOf(shown: Shown, isBusy: boolean, wanted: Wanted): string {
  const isSearch = isNarrowed(wanted);
  const looked = isSearch ? ` found among ${format.count(shown.scanned)}` : "";
  const state = isBusy ? "Reading … " : "";
  const direction = wanted.from === "newest" ? "older" : "newer";
  const hasMore = isSearch && !isBusy && shown[direction] !== undefined;
  const more = hasMore ? `; there may be more in ${direction} records` : "";
  return `${state}${format.plural(shown.messages.length, "record")}${looked}${more}`;
}

/** Loads pages of messages for the current address. */
function usePages(topic: string, wanted: Wanted, written: number) {
  const [shown, setShown] = useState<Shown>(NOTHING);
  const [isBusy, setBusy] = useState(true);
  const [problem, setProblem] = useState<Problem | undefined>(undefined);
  const [isStopped, setStopped] = useState(false);
  const [times, setTimes] = useState(0);
  const running = useRef<AbortController | undefined>(undefined);
  const latest = useRef<Shown>(NOTHING);
  const reconnect = reconnects.value;

  const load = useCallback(
    async (cursor: PageCursor | undefined) => {
      running.current?.abort();
      const abort = new AbortController();
      running.current = abort;
      setBusy(true);
      setStopped(false);
      setProblem(undefined);
      setShown((before) => ({ ...before, progress: 0 }));
      // The old rows stay until the first answer, but are no result of this request.
      if (cursor === undefined) latest.current = NOTHING;
      try {
        await readPage(topic, wanted, cursor, latest.current, abort.signal, (page) => {
          latest.current = page;
          setShown(page);
        });
      } catch (thrown) {
        if (!abort.signal.aborted) {
          // The old messages do not belong to this request.
          if (cursor === undefined) setShown(NOTHING);
          setProblem(problemOf(thrown));
        }
      }
      if (running.current === abort) setBusy(false);
    },
    [topic, queryText(choiceOf(wanted)), wanted.filter, wanted.columns],
  );
  useEffect(() => {
    if (!wanted.isTail) void load(undefined);
    return () => running.current?.abort();
  }, [load, wanted.isTail, times, written, reconnect]);
  return {
    shown,
    isBusy,
    isStopped,
    notes: [
      ...(isStopped ? ["The search was stopped before its end."] : []),
      ...(shown.heldBack === undefined ? [] : [shown.heldBack]),
      ...shown.notes,
    ],
    problem,
    times,
    reload: () => setTimes(times + 1),
    stop: () => {
      running.current?.abort();
      setShown(latest.current);
      setStopped(true);
      setBusy(false);
    },
    more: (direction: "older" | "newer") => {
      const cursor = shown[direction];
      if (cursor === undefined) return;
      void load(direction === "older" ? { older: cursor } : { newer: cursor });
    },
  };
}

/** New messages of the topic as they arrive. While it is paused the rows stay, and new ones wait. */
function useTail(topic: string, wanted: Wanted, isPaused: boolean) {
  const [rows, setRows] = useState<readonly MessageRow[]>([]);
  const [waiting, setWaiting] = useState<readonly MessageRow[]>([]);
  const takesRows = useRef(true);
  useLayoutEffect(() => {
    takesRows.current = !isPaused;
    if (isPaused) return;
    setRows((before) => [...waiting, ...before].slice(0, TAIL_MAX));
    setWaiting([]);
  }, [isPaused]);
  const [seen, setSeen] = useState<TailEvents["rate"] | undefined>(undefined);
  const [trouble, setTrouble] = useState<string | undefined>(undefined);
  const [notes, setNotes] = useState<TailEvents["notes"]>([]);
  const bytes = wanted.filter === "" ? undefined : FILTER_BYTES_MAX;
  const choice = { ...choiceOf(wanted), from: "", to: "", columns: wanted.columns, bytes };
  useEffect(() => {
    if (!wanted.isTail) return undefined;
    setNotes([]);
    setRows([]);
    setWaiting([]);
    setSeen(undefined);
    setTrouble(undefined);
    const filter = wanted.filter === "" ? undefined : new MessageFilter(wanted.filter);
    // A filter takes one list at a time.
    let filtering = Promise.resolve();
    // A stream that is opened again continues after the last event of the one before.
    let after: string | undefined;
    const query = (): string => queryText({ tail: topic, ...choice, after });
    const stop = followAlso(query, (source) => {
      source.addEventListener("message", (event: MessageEvent<string>) => {
        after = event.lastEventId;
        const received = JSON.parse(event.data) as TailEvents["message"];
        const add = (kept: readonly MessageRow[]): void => {
          const own = filter?.notes() ?? [];
          if (own.length > 0) setNotes((before) => [...new Set([...before, ...own])]);
          (takesRows.current ? setRows : setWaiting)((before) =>
            [...[...kept].reverse(), ...before].slice(0, TAIL_MAX),
          );
        };
        if (filter === undefined) add(received);
        else filtering = filtering.then(() => keep(filter, received)).then(add, showProblem);
      });
      source.addEventListener("problem", (event: MessageEvent<string>) => {
        const { message, remedy } = JSON.parse(event.data) as TailEvents["problem"];
        setTrouble(message);
        setNotes(remedy === undefined ? [] : [remedy]);
      });
      source.addEventListener("notes", (event: MessageEvent<string>) => {
        setNotes(JSON.parse(event.data) as TailEvents["notes"]);
      });
      source.addEventListener("error", () => setTrouble("Waiting for the broker …"));
      source.addEventListener("rate", (event: MessageEvent<string>) => {
        after = event.lastEventId;
        const rate = JSON.parse(event.data) as TailEvents["rate"];
        setTrouble(undefined);
        setSeen((before) => (before === undefined ? rate : sumOf(before, rate)));
      });
    });
    return () => {
      stop();
      filter?.close();
    };
  }, [topic, wanted.isTail, queryText(choice), wanted.filter]);
  const counts = { found: isNarrowed(wanted) ? rows.length : undefined, waiting: waiting.length };
  return { rows, notes, status: trouble ?? tailStatus(seen, isPaused, counts) };
}

function tailStatus(
  seen: TailEvents["rate"] | undefined,
  isPaused: boolean,
  { found, waiting }: { readonly found: number | undefined; readonly waiting: number },
): string {
  if (seen === undefined) return "Connecting …";
  return (
    `${isPaused ? "Paused" : "Live"}: ${format.plural(seen.records, "new record")}` +
    (found === undefined ? "" : `, ${format.count(found)} found`) +
    (waiting > 0 ? `, ${format.count(waiting)} after the pause began` : "") +
    (seen.left > 0 ? `, ${format.count(seen.left)} not shown because of the rate limit` : "") +
    ((seen.skipped ?? 0) > 0
      ? `, ${format.count(seen.skipped ?? 0)} not read after an interruption`
      : "") +
    (seen.isIncomplete === true
      ? "; records that were written during an interruption are missing"
      : "")
  );
}

/** The messages that match, and those that a filter cannot judge without the registry. */
async function keep(
  filter: MessageFilter,
  rows: readonly MessageRow[],
): Promise<readonly MessageRow[]> {
  const kept = new Set(await filter.keep(rows));
  return rows.filter((row) => kept.has(row) || registryTroubleIn([row]) !== undefined);
}

function sumOf(before: TailEvents["rate"], rate: TailEvents["rate"]): TailEvents["rate"] {
  return {
    ...before,
    ...rate,
    records: before.records + rate.records,
    shown: before.shown + rate.shown,
    left: before.left + rate.left,
    skipped: (before.skipped ?? 0) + (rate.skipped ?? 0),
  };
}
