import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import { problemOf } from "./api.ts";
import { getEvents } from "./post-events.ts";

/** A question that reads many records. It has an answer, a problem, or the share of the records that it has read. */
export interface Asking<T> {
  readonly answer?: T;
  readonly problem?: Problem;
  readonly share?: number;
  readonly stop: () => void;
  readonly again: () => void;
}

const INTERRUPTED = {
  code: "UNREACHABLE",
  message: "The console's server has not finished its answer.",
};

/** Asks a route of `question-api.ts`, and asks again when the path or `times` changes. */
export function useAnswer<T>(path: string, times = 0): Asking<T> {
  const [state, setState] = useState<Omit<Asking<T>, "stop" | "again">>({ share: 0 });
  const [attempt, setAttempt] = useState(0);
  const running = useRef<AbortController | undefined>(undefined);
  useLayoutEffect(() => {
    const abort = (running.current = new AbortController());
    const show = (next: typeof state): void => (abort.signal.aborted ? undefined : setState(next));
    let last: typeof state = { problem: INTERRUPTED };
    show({ share: 0 });
    getEvents(path, abort.signal, (kind, data) => {
      if (kind === "progress") show({ share: data as number });
      else last = kind === "done" ? { answer: data as T } : { problem: data as Problem };
    }).then(
      () => show(last),
      (thrown: unknown) => show({ problem: problemOf(thrown) }),
    );
    return () => abort.abort();
  }, [path, times, attempt]);
  const stop = (): void => {
    running.current?.abort();
    setState({});
  };
  return { ...state, stop, again: () => setAttempt(attempt + 1) };
}
