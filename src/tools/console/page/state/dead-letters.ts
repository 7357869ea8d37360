import { useEffect, useRef, useState } from "preact/hooks";
import type { Problem } from "../../shared/api.ts";
import type { CauseList, ListProgress } from "../../shared/dead-letter-api.ts";
import { problemOf } from "./api.ts";
import { getEvents } from "./post-events.ts";

/** A list reads whole topics. So the pause before the next one is at least this many times as long as it took. */
const PAUSE_FACTOR = 10;

export interface LoadedCauses {
  /** The last list. It stays while the next one is read. */
  readonly list?: CauseList | undefined;
  readonly problem?: Problem | undefined;
  /** Progress from 0 to 1, while a list is read. */
  readonly share?: number | undefined;
}

/**
 * Reads a list of causes, and reads it again after `version` has changed. After a problem it waits for `reload`, because
 * brokers log each denial.
 */
export function useCauses(
  path: string,
  version: string,
): LoadedCauses & { readonly reload: () => void } {
  const [loaded, setLoaded] = useState<LoadedCauses>({ share: 0 });
  const [attempt, setAttempt] = useState(0);
  const last = useRef({ version, nextMs: 0 });
  const reload = (): void => setAttempt((count) => count + 1);
  useEffect(() => {
    const abort = new AbortController();
    const startedMs = Date.now();
    last.current.version = version;
    const show = (now: LoadedCauses): void => {
      if (!abort.signal.aborted) setLoaded(({ list }) => ({ list, ...now }));
    };
    show({ share: 0 });
    void readCauses(path, abort.signal, (share) => show({ share })).then((result) => {
      last.current.nextMs = Date.now() + PAUSE_FACTOR * (Date.now() - startedMs);
      show(result);
    });
    return () => abort.abort();
  }, [path, attempt]);
  const isDue =
    version !== last.current.version && loaded.share === undefined && loaded.problem === undefined;
  useEffect(() => {
    if (!isDue) return undefined;
    const timer = setTimeout(reload, last.current.nextMs - Date.now());
    return () => clearTimeout(timer);
  }, [isDue]);
  return { ...loaded, reload };
}

async function readCauses(
  path: string,
  signal: AbortSignal,
  onShare: (share: number) => void,
): Promise<LoadedCauses> {
  let result: LoadedCauses = { problem: INTERRUPTED };
  try {
    await getEvents(`${path}?progress=true`, signal, (_kind, data) => {
      const { share, list, problem } = data as ListProgress;
      if (list !== undefined) result = { list };
      else if (problem !== undefined) result = { problem };
      else onShare(share);
    });
    return result;
  } catch (thrown) {
    return { problem: problemOf(thrown) };
  }
}

const INTERRUPTED: Problem = {
  code: "UNREACHABLE",
  message: "The connection to the console's server ended before the work was done.",
};
