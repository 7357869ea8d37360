import type { MessagePage, MessageRow } from "../../shared/message-api.ts";
import { readCursor } from "../../shared/message-cursor.ts";
import { messageLine } from "../../shared/message-line.ts";
import { csvHead, csvLine, type CsvLayout } from "../../shared/message-csv.ts";
import { readColumns, writeColumns } from "../../shared/message-fields.ts";
import { PageNotes } from "../../shared/page-notes.ts";
import type { TopicDetail } from "../../shared/topic-api.ts";
import { parseJson } from "./json.ts";
import { ApiError, apiPath, call } from "./api.ts";
import { ALL_DECIDED, MessageFilter, undecidedNotes, type Undecided } from "./filter.ts";
import { pollJson } from "./polling.ts";
import {
  columnsOf,
  isNarrowed,
  isNewestFirst,
  pairsOf,
  startOf,
  valuesOf,
  type Wanted,
} from "./wanted.ts";

const PAGE = 50;
/** Records per request with a filter, depending on their size. */
const FILTER_PAGE = { min: 10, max: 2000 } as const;
/** Limit for each key and value that a filter gets. */
export const FILTER_BYTES_MAX = 1024 * 1024;
/** Approximate size of one response with a filter. */
const FILTER_PAGE_BYTES = 2 * 1024 * 1024;

export interface Shown {
  readonly messages: readonly MessageRow[];
  /** The fields whose values the messages have. */
  readonly columns: readonly string[];
  readonly older: string | undefined;
  readonly newer: string | undefined;
  readonly scanned: number;
  /** The share of the offsets that the last search has passed. */
  readonly progress: number;
  readonly notes: readonly string[];
  readonly refutedNotes: readonly string[];
  readonly heldBack: string | undefined;
  readonly undecided: Undecided;
}

export const NOTHING: Shown = {
  messages: [],
  columns: [],
  older: undefined,
  newer: undefined,
  scanned: 0,
  progress: 0,
  notes: [],
  refutedNotes: [],
  heldBack: undefined,
  undecided: ALL_DECIDED,
};

/** The position of the next page. */
export type PageCursor =
  | { readonly older: string; readonly span?: number | undefined }
  | { readonly newer: string };

/**
 * Reads one page of messages. With a search, a key or a filter it sends requests until enough messages match or the topic
 * ends, and adds them to those of `before`.
 */
export async function readPage(
  topic: string,
  wanted: Wanted,
  cursor: PageCursor | undefined,
  before: Shown,
  signal: AbortSignal,
  show: (shown: Shown) => void,
): Promise<void> {
  const isSearch = isNarrowed(wanted);
  const kept = isSearch && cursor !== undefined ? before : NOTHING;
  const filter = filterOf(wanted, kept.undecided);
  const columns = columnsOf(wanted);
  let limit: number = FILTER_PAGE.min;
  let next = cursor;
  let found = kept.messages;
  let { scanned, notes, refutedNotes, heldBack } = kept;
  let total: number | undefined;
  let edge: Pick<Shown, "older" | "newer"> | undefined = kept === NOTHING ? undefined : kept;
  const enough = found.length + PAGE;
  try {
    for (;;) {
      const page = await pollJson<MessagePage>(
        pathOf(topic, wanted, next, {
          columns: writeColumns(columns),
          ...(filter && filterPage(limit)),
        }),
        signal,
      );
      if (filter !== undefined) checkDecoded(page.messages);
      const matching = filter === undefined ? page.messages : await filter.keep(page.messages);
      if (signal.aborted) return;
      limit = nextLimit(limit, page.messages);
      const forwards = next === undefined ? !isNewestFirst(wanted) : "newer" in next;
      found = forwards ? [...found, ...matching] : [...matching, ...found];
      // Pages for a filter may overlap in time.
      if (filter !== undefined) found = found.toSorted((a, b) => a.timestamp - b.timestamp);
      scanned += page.scanned;
      edge = forwards
        ? { older: (edge ?? page).older, newer: page.newer }
        : { older: page.older, newer: (edge ?? page).newer };
      refutedNotes = [...new Set([...refutedNotes, ...(page.refutedNotes ?? [])])];
      notes = [...new Set([...notes, ...(page.notes ?? []), ...(filter?.notes() ?? [])])].filter(
        (note) => !refutedNotes.includes(note),
      );
      // Older pages do not move the end of the list.
      if (forwards || next === undefined) heldBack = page.heldBack;
      total ??= Math.max(1, page.scanned + page.remaining);
      const progress = Math.max(0, 1 - page.remaining / total);
      const gaps = { notes, refutedNotes, heldBack, undecided: filter?.undecided ?? ALL_DECIDED };
      show({ messages: found, columns, ...edge, scanned, progress, ...gaps });
      const on = forwards ? page.newer : page.older;
      if (!isSearch || found.length >= enough || on === undefined) return;
      next = forwards ? { newer: on } : { older: on, span: page.partial && page.scanned };
    }
  } finally {
    filter?.close();
  }
}

/** The JavaScript of a selection, if it has any. */
export function filterOf(wanted: Wanted, undecided?: Undecided): MessageFilter | undefined {
  const sources = valuesOf(wanted, "filter");
  return sources.length === 0 ? undefined : new MessageFilter(sources, undecided);
}

/** Why messages are not decoded, if the registry is the reason. */
export function registryTroubleIn(messages: readonly MessageRow[]): string | undefined {
  const payloads = messages.flatMap(({ key, value }) => [key, value]);
  return payloads.find(({ needsRegistry }) => needsRegistry)?.undecodable;
}

/** A filter would miss the messages that are not decoded. */
function checkDecoded(messages: readonly MessageRow[]): void {
  const trouble = registryTroubleIn(messages);
  if (trouble === undefined) return;
  const message = `The filter cannot run, because ${trouble}.`;
  throw new ApiError({ code: "REGISTRY_UNAVAILABLE", message }, 503);
}

/** Progress of a download with a filter. */
export interface DownloadProgress {
  readonly scanned: number;
  readonly found: number;
}

export type DownloadFormat = "ndjson" | "csv";

/** All messages of a selection with JavaScript, up to the current end of the topic, as lines of a file. */
export async function readMatches(
  topic: string,
  wanted: Wanted,
  format: DownloadFormat,
  signal: AbortSignal,
  onProgress: (progress: DownloadProgress) => void,
): Promise<{ readonly lines: string[]; readonly notes: readonly string[] }> {
  const filter = new MessageFilter(valuesOf(wanted, "filter"));
  const { partitionRows } = await call<TopicDetail>(
    "GET",
    apiPath(["topics", topic]),
    undefined,
    signal,
  );
  const ends = new Map(
    partitionRows.map(({ partition, endOffset }) => [partition, endOffset ?? 0]),
  );
  const begin = { ...wanted, from: startOf(wanted) || "oldest", first: "oldest" };
  const found: { readonly timestamp: number; readonly line: string }[] = [];
  let cursor: PageCursor | undefined;
  let limit: number = FILTER_PAGE.min;
  let scanned = 0;
  const notes = new PageNotes();
  try {
    for (;;) {
      const path = `${pathOf(topic, begin, cursor, filterPage(limit))}&complete=1`;
      const page = await pollJson<MessagePage>(path, signal);
      checkDecoded(page.messages);
      notes.add(page);
      const kept = await filter.keep(page.messages);
      for (const message of kept) {
        const line = await lineOf(topic, message, wanted, format, signal);
        found.push({ timestamp: message.timestamp, line });
      }
      limit = nextLimit(limit, page.messages);
      scanned += page.scanned;
      onProgress({ scanned, found: found.length });
      if (page.newer === undefined || isBeyond(page.newer, ends)) break;
      cursor = { newer: page.newer };
    }
  } finally {
    filter.close();
  }
  const lines = found.sort((a, b) => a.timestamp - b.timestamp).map(({ line }) => line);
  const head = format === "csv" ? [csvHead(layoutOf(wanted))] : [];
  return {
    lines: [...head, ...lines],
    notes: [...notes.all(), ...filter.notes(), ...undecidedNotes(filter.undecided)],
  };
}

function layoutOf(wanted: Wanted): CsvLayout {
  const hasTransactions = valuesOf(wanted, "uncommitted").length > 0;
  return { columns: readColumns(wanted.columns), hasTransactions };
}

/** Whether a cursor has reached the given end offset of each of its partitions. */
function isBeyond(cursor: string, ends: ReadonlyMap<number, number>): boolean {
  const at = readCursor(cursor);
  return [...(at ?? [])].every(([partition, offset]) => offset >= (ends.get(partition) ?? 0));
}

/** A message as a line of a file. Fetches the whole message if the list has only its beginning. */
async function lineOf(
  topic: string,
  message: MessageRow,
  wanted: Wanted,
  format: DownloadFormat,
  signal: AbortSignal,
): Promise<string> {
  const payloads = [message.key, message.value, ...message.headers.map(({ value }) => value)];
  const isWhole = payloads.every(
    ({ truncated, decoded }) => truncated !== true && decoded?.isCut !== true,
  );
  if (isWhole) {
    return format === "csv"
      ? csvLine(topic, message, layoutOf(wanted), parseJson)
      : `${messageLine(topic, message)}\n`;
  }
  const { partition, offset } = message;
  const path = apiPath(["topics", topic, `messages.${format}`], {
    from: `offset:${offset}`,
    partition,
    columns: wanted.columns,
    uncommitted: valuesOf(wanted, "uncommitted")[0],
    until: `${partition}:${offset + 1}`,
  });
  const text = await (await fetch(path, { signal })).text();
  return format === "csv" ? text.slice(text.indexOf("\r\n") + 2) : text;
}

/** What a request for a filter asks for: every record that the server reads, not only the first ones in time. */
function filterPage(limit: number) {
  return { limit, bytes: FILTER_BYTES_MAX, order: "any" } as const;
}

/** The number of records for the next request, estimated from the size of the last ones. */
function nextLimit(limit: number, messages: readonly MessageRow[]): number {
  let bytes = 0;
  for (const { key, value } of messages) bytes += key.text.length + value.text.length;
  const fitting = Math.floor(FILTER_PAGE_BYTES / Math.max(1, bytes / Math.max(1, messages.length)));
  return Math.max(FILTER_PAGE.min, Math.min(FILTER_PAGE.max, limit * 4, fitting));
}

/** The request for a page. */
export function pathOf(
  topic: string,
  { from, to, first, offsets, conditions }: Wanted,
  cursor: PageCursor | undefined,
  more: Readonly<Record<string, string | number>>,
): string {
  const position =
    cursor &&
    ("older" in cursor ? { before: cursor.older, span: cursor.span } : { after: cursor.newer });
  const query = { from, to, first, offsets, limit: PAGE, ...more, ...position };
  return apiPath(["topics", topic, "messages"], query, pairsOf(conditions));
}
