import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import type { SearchProgress } from "../../shared/search-api.ts";
import { problemOf } from "./api.ts";
import { getEvents } from "./post-events.ts";

/** A question that reads many records. It has an answer, a problem, or the share of the records that it has read. */
export interface Asking<T> {
  readonly answer?: T;
  readonly problem?: Problem;
  readonly share?: number;
  /** What a search has found so far. It stays after a stop. */
  readonly found?: SearchProgress | undefined;
  readonly stop: () => void;
  readonly again: () => void;
}

const INTERRUPTED = {
  code: "UNREACHABLE",
  message: "The console's server has not finished its answer.",
};

function progressOf(data: number | SearchProgress): { share: number; found?: SearchProgress } {
  return typeof data === "number" ? { share: data } : { share: data.share, found: data };
}

/** Asks a route of `search-api.ts` or `trail-api.ts`, and asks again when the path or `times` changes. Without a path it waits. */
export function useAnswer<T>(path: string | undefined, times: number | string = 0): Asking<T> {
  const [state, setState] = useState<Omit<Asking<T>, "stop" | "again">>({ share: 0 });
  const [attempt, setAttempt] = useState(0);
  const running = useRef<AbortController | undefined>(undefined);
  useLayoutEffect(() => {
    const abort = (running.current = new AbortController());
    const show = (next: typeof state): void => (abort.signal.aborted ? undefined : setState(next));
    let last: typeof state = { problem: INTERRUPTED };
    show({ share: 0 });
    if (path === undefined) return undefined;
    getEvents(path, abort.signal, (kind, data) => {
      if (kind === "progress") show(progressOf(data as number | SearchProgress));
      else last = kind === "done" ? { answer: data as T } : { problem: data as Problem };
    }).then(
      () => show(last),
      (thrown: unknown) => show({ problem: problemOf(thrown) }),
    );
    return () => abort.abort();
  }, [path, times, attempt]);
  const stop = (): void => {
    running.current?.abort();
    setState((before) => (before.share === undefined ? before : { found: before.found }));
  };
  return { ...state, stop, again: () => setAttempt(attempt + 1) };
}
