import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { joinSpans, parseSpans, spansText } from "../../../selection/offset-spans.ts";
import type { Problem } from "../../shared/api.ts";
import type { MessageRow, TailEvents } from "../../shared/message-api.ts";
import { writeColumns } from "../../shared/message-fields.ts";
import { problemOf, queryText } from "./api.ts";
import { undecidedNotes, type MessageFilter } from "./filter.ts";
import * as format from "./format.ts";
import { followAlso } from "./live.ts";
import { FILTER_BYTES_MAX, filterOf, registryTroubleIn } from "./message-pages.ts";
import { columnsOf, isNarrowed, pairsOf, valuesOf, type Wanted } from "./wanted.ts";

/** Rows kept while new messages are shown live. */
const TAIL_MAX = 500;

const WAITING: Problem = { code: "UNREACHABLE", message: "Waiting for the broker …" };

interface Tail {
  readonly rows: readonly MessageRow[];
  readonly notes: readonly string[];
  readonly status: string;
  /** The offsets of the matches since the list began, if there is one. */
  readonly offsets: string | undefined;
  readonly problem: Problem | undefined;
}

/** New messages of the topic as they arrive. While it is paused the rows stay, and new ones wait. */
export function useTail(topic: string, wanted: Wanted, isPaused: boolean): Tail {
  const { rows, counts, add, clear } = useRows(isPaused);
  const [seen, setSeen] = useState<TailEvents["rate"] | undefined>(undefined);
  const [trouble, setTrouble] = useState<Problem | undefined>(undefined);
  const [notes, setNotes] = useState<TailEvents["notes"]>([]);
  const [filterNotes, setFilterNotes] = useState<readonly string[]>([]);
  const [failure, setFailure] = useState<Problem | undefined>(undefined);
  const sources = valuesOf(wanted, "filter");
  const bytes = sources.length === 0 ? undefined : FILTER_BYTES_MAX;
  const columns = writeColumns(columnsOf(wanted));
  const choice = queryText({ tail: topic, columns, bytes }, pairsOf(wanted.conditions));
  useEffect(() => {
    setNotes([]);
    setFilterNotes([]);
    clear();
    setSeen(undefined);
    setTrouble(undefined);
    setFailure(undefined);
    const filter = filterOf(wanted);
    let isOpen = true;
    const fail = (thrown: unknown): void => (isOpen ? setFailure(problemOf(thrown)) : undefined);
    // A filter takes one list at a time.
    let filtering = Promise.resolve();
    // A stream that is opened again continues after the last event of the one before.
    let after: string | undefined;
    const query = (): string => (after ? `${choice}&${queryText({ after })}` : choice);
    const stop = followAlso(query, (source) => {
      source.addEventListener("message", (event: MessageEvent<string>) => {
        after = event.lastEventId;
        const received = JSON.parse(event.data) as TailEvents["message"];
        const show = (kept: readonly MessageRow[]): void => {
          if (!isOpen) return;
          if (filter) setFilterNotes([...filter.notes(), ...undecidedNotes(filter.undecided)]);
          add(kept);
        };
        if (filter === undefined) show(received);
        else filtering = filtering.then(() => keep(filter, received)).then(show, fail);
      });
      source.addEventListener("problem", (event: MessageEvent<string>) => {
        const problem = JSON.parse(event.data) as TailEvents["problem"];
        setTrouble({ code: "", ...problem });
        setNotes(problem.remedy === undefined ? [] : [problem.remedy]);
      });
      source.addEventListener("notes", (event: MessageEvent<string>) => {
        setNotes(JSON.parse(event.data) as TailEvents["notes"]);
      });
      source.addEventListener("error", () => setTrouble(WAITING));
      source.addEventListener("rate", (event: MessageEvent<string>) => {
        after = event.lastEventId;
        const rate = JSON.parse(event.data) as TailEvents["rate"];
        setTrouble(undefined);
        setSeen((before) => (before === undefined ? rate : sumOf(before, rate)));
      });
    });
    return () => {
      isOpen = false;
      stop();
      filter?.close();
    };
  }, [choice, sources.join("\0")]);
  const found = isNarrowed(wanted) ? foundText(counts.added, seen?.left ?? 0, wanted) : "";
  return {
    rows,
    notes: [...notes, ...filterNotes],
    problem: failure ?? trouble,
    status: trouble?.message ?? tailStatus(seen, isPaused, found, counts.waiting),
    offsets: seen?.offsets,
  };
}

/** The rows of the list, and those that wait for the end of a pause. The newest comes first. */
function useRows(isPaused: boolean) {
  const [rows, setRows] = useState<readonly MessageRow[]>([]);
  const [waiting, setWaiting] = useState<readonly MessageRow[]>([]);
  // The lists keep only the newest rows.
  const [counts, setCounts] = useState({ added: 0, waiting: 0 });
  const takesRows = useRef(true);
  useLayoutEffect(() => {
    takesRows.current = !isPaused;
    if (isPaused) return;
    setRows((before) => [...waiting, ...before].slice(0, TAIL_MAX));
    setWaiting([]);
    setCounts(({ added }) => ({ added, waiting: 0 }));
  }, [isPaused]);
  const add = (more: readonly MessageRow[]): void => {
    const isTaken = takesRows.current;
    (isTaken ? setRows : setWaiting)((before) =>
      [...more.toReversed(), ...before].slice(0, TAIL_MAX),
    );
    setCounts((before) => ({
      added: before.added + more.length,
      waiting: before.waiting + (isTaken ? 0 : more.length),
    }));
  };
  const clear = (): void => {
    setRows([]);
    setWaiting([]);
    setCounts({ added: 0, waiting: 0 });
  };
  return { rows, counts, add, clear };
}

/** Only the browser runs JavaScript, so it has not checked the records that the server has left out. */
function foundText(listed: number, left: number, wanted: Wanted): string {
  const isPartial = left > 0 && valuesOf(wanted, "filter").length > 0;
  return `, ${isPartial ? `at least ${format.count(listed)}` : format.count(listed + left)} found`;
}

function tailStatus(
  seen: TailEvents["rate"] | undefined,
  isPaused: boolean,
  found: string,
  waiting: number,
): string {
  if (seen === undefined) return "Connecting …";
  return (
    `${isPaused ? "Paused" : "Live"}: ${format.plural(seen.records, "new record")}` +
    found +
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
  const both = parseSpans([before.offsets ?? [], rate.offsets ?? []].flat().join());
  return {
    ...before,
    ...rate,
    ...(both.size > 0 && { offsets: spansText(joinSpans([...both.values()].flat(), Infinity)) }),
    records: before.records + rate.records,
    shown: before.shown + rate.shown,
    left: before.left + rate.left,
    skipped: (before.skipped ?? 0) + (rate.skipped ?? 0),
  };
}
