/** Keeps an event stream open, and takes turns with other windows if the browser has too few connections. */
import { slotsFor } from "../../../../libraries/live/browser/slots.ts";
import type { LiveEvents } from "../../shared/live-api.ts";
import { learnSession } from "./session.ts";

/** A hidden page closes its stream after this time, and opens it again when it is visible. */
const HIDDEN_MS = 5000;
const REOPEN_MS = 5000;
/** If another window needs the connection, a stream ends this long after it has loaded, or after it was requested. */
const TURN_MS = { loaded: 3000, requested: 20_000 };
/** Each of these events follows the first rows of a stream. */
const LOADED_EVENTS: readonly (keyof LiveEvents)[] = ["overview", "trouble"];

interface Followed {
  /** Returns the address. It is called each time the stream is opened. */
  readonly path: () => string;
  readonly begin: (source: EventSource) => void;
}

/** Follows a stream while the page is visible, until the returned function is called. */
export function follow(path: Followed["path"], begin: Followed["begin"]): () => void {
  let following: AbortController | undefined;
  let hiding: ReturnType<typeof setTimeout> | undefined;
  const close = (): void => {
    clearTimeout(hiding);
    following?.abort();
    following = undefined;
  };
  const onVisibility = (): void => {
    clearTimeout(hiding);
    if (document.hidden) hiding = setTimeout(close, HIDDEN_MS);
    if (following !== undefined) return;
    following = new AbortController();
    void keepOpen({ path, begin }, following.signal);
  };
  document.addEventListener("visibilitychange", onVisibility);
  onVisibility();
  return () => {
    document.removeEventListener("visibilitychange", onVisibility);
    close();
  };
}

async function keepOpen(followed: Followed, closed: AbortSignal): Promise<void> {
  while (!closed.aborted) {
    const request = new AbortController();
    closed.addEventListener("abort", () => request.abort(), { signal: request.signal });
    const end = await readForOneTurn(followed, request.signal);
    request.abort();
    if (end !== "refused") continue;
    // The session may have ended.
    void learnSession();
    await new Promise((resolve) => setTimeout(resolve, REOPEN_MS));
  }
}

/** The stream and its slot are kept until `signal` is aborted. */
async function readForOneTurn(
  { path, begin }: Followed,
  signal: AbortSignal,
): Promise<"refused" | "over"> {
  let onWanted = (): void => undefined;
  const turn = await slotsFor(path())?.take({
    signal,
    isCheap: true,
    spareFromMs: performance.now(),
    onWanted: () => onWanted(),
  });
  if (signal.aborted) return "over";
  const source = new EventSource(path());
  signal.addEventListener("abort", () => source.close());
  const end = new Promise<"refused" | "over">((resolve) => {
    const offerSlot = (): void => {
      onWanted = () => resolve("over");
      if (turn !== undefined && (turn.isWanted || !turn.mayStream)) onWanted();
    };
    setTimeout(offerSlot, TURN_MS.requested);
    for (const kind of LOADED_EVENTS)
      source.addEventListener(kind, () => setTimeout(offerSlot, TURN_MS.loaded), { once: true });
    source.addEventListener("error", () => {
      // Browsers reconnect by themselves, unless the server has refused the stream.
      if (source.readyState === EventSource.CLOSED) resolve("refused");
    });
  });
  begin(source);
  return end;
}
