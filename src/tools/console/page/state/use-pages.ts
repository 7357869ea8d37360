import { useCallback, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import { problemOf } from "./api.ts";
import { reconnects } from "./connection.ts";
import { NOTHING, pathOf, readPage, type PageCursor, type Shown } from "./message-pages.ts";
import { setQuery } from "./router.ts";
import { isNarrowed, valuesOf, type Wanted } from "./wanted.ts";

export interface Paged {
  readonly shown: Shown;
  /** The rows belong to an earlier request. */
  readonly isStale: boolean;
  readonly isBusy: boolean;
  readonly isStopped: boolean;
  readonly problem: Problem | undefined;
  readonly stop: () => void;
  readonly more: (direction: "older" | "newer") => void;
}

/** Loads pages of messages for the current address. A search adds its next page to the list, and a plain list turns to it. */
export function usePages(topic: string, wanted: Wanted, times: number): Paged {
  const [shown, setShown] = useState<Shown>(NOTHING);
  const [isBusy, setBusy] = useState(true);
  const [problem, setProblem] = useState<Problem | undefined>(undefined);
  const [isStopped, setStopped] = useState(false);
  const running = useRef<AbortController | undefined>(undefined);
  const latest = useRef<Shown>(NOTHING);
  const reconnect = reconnects.value;

  const load = useCallback(
    async (cursor: PageCursor | undefined, isNew: boolean) => {
      running.current?.abort();
      const abort = new AbortController();
      running.current = abort;
      setBusy(true);
      setStopped(false);
      setProblem(undefined);
      setShown((before) => ({ ...before, progress: 0 }));
      // The old rows stay until the first answer, but are no result of this request.
      if (isNew) latest.current = NOTHING;
      try {
        await readPage(topic, wanted, cursor, latest.current, abort.signal, (page) => {
          latest.current = page;
          setShown(page);
        });
      } catch (thrown) {
        if (!abort.signal.aborted) {
          // The old messages do not belong to this request.
          if (isNew) setShown(NOTHING);
          setProblem(problemOf(thrown));
        }
      }
      if (running.current === abort) setBusy(false);
    },
    [pathOf(topic, wanted, undefined, {}), valuesOf(wanted, "filter").join("\0"), wanted.columns],
  );
  const page = isNarrowed(wanted) ? "" : wanted.page;
  useLayoutEffect(() => {
    const [direction = "", cursor] = page.split(/:(.*)/);
    void load(cursor === undefined ? undefined : cursorTo(direction, cursor), true);
    return () => running.current?.abort();
  }, [load, page, times, reconnect]);
  return {
    shown,
    isBusy,
    isStopped,
    isStale: isBusy && latest.current === NOTHING,
    problem,
    stop: () => {
      if (!isBusy) return;
      running.current?.abort();
      setShown(latest.current);
      setStopped(true);
      setBusy(false);
    },
    more: (direction) => {
      const cursor = shown[direction];
      if (cursor === undefined) return;
      if (isNarrowed(wanted)) return void load(cursorTo(direction, cursor), false);
      setQuery({ page: `${direction}:${cursor}` }, false);
      scrollTo(0, 0);
    },
  };
}

function cursorTo(direction: string, cursor: string): PageCursor {
  return direction === "older" ? { older: cursor } : { newer: cursor };
}
