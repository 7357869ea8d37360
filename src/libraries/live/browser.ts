/** `moldau/browser`: reads the live views of a page. This file imports nothing, so a page can load it as it is. */

/** The server will not answer otherwise if the request is repeated. */
const FINAL_STATUSES = [400, 401, 403];
/** Proxies answer with 404 during a deployment. So only a watch that has had no stream after this time has a wrong address. */
const NOT_FOUND_MS = 60_000;
/** These say nothing about the user, so the page keeps its rows. */
const OUTAGE_STATUSES = [408, 429, 502, 503, 504];
const BAD_GATEWAY = 502;
/** Rows go if the route has not selected them for this long. A stream lasts at most half as long. */
const CONFIRMED_MS = 600_000;
/** If the user may have changed, rows go unless the route confirms them within this time after it was asked. */
const UNCONFIRMED_MS = 3_000;
/** A view is stale if its newest frame left the server this long ago. */
const STALE_MS = 10_000;
/** The server sends a frame about every five seconds, so a connection that is silent this long is lost. */
const SILENCE_MS = 20_000;
/** A tab that is hidden this long closes its stream. */
const HIDDEN_MS = 3_000;
const CHECK_MS = 500;
/** The longest pause before a new request doubles from the first to the last of these times. */
const RETRY_MS = { first: 500, max: 5_000 };
/** Over HTTP/1.1 a browser has six connections to a server. The watches of all tabs keep this many, and use a spare one for single snapshots. */
const STREAM_SLOTS = 3;
/** A watch that takes turns begins at most one request in the time that its snapshots cost, within these limits. */
const TURN_EVERY_MS = { min: 1_000, max: 5_000 };
/** The cost of snapshots is a time: one millisecond for this many bytes, and a multiple of their delay beyond the usual one. */
const COST = { bytesPerMs: 20, usualDelayMs: 500, delayFactor: 20 };
/** If another watch needs the spare slot, the route has this long to answer, and then its views to begin their snapshots. */
const SPARE_MS = { answer: 2_000, snapshot: 7_000 };
/** A watch whose requests time out stays away from the spare slot for twice their time, and at most this long. */
const SPARE_BAN_MS = 60_000;
/** A watch that has waited this long for a slot tells costly streams to end too, because it would become stale. */
const URGENT_MS = 1_500;
/** A tab that has waited this long for a slot asks for another one too. */
const SLOT_WAIT_MS = 1_000;

/** A key. An integer beyond 2^53 is a `bigint`. */
export type LiveRowKey = string | number | bigint;

/** One view on a page. After a change, this object and `rows` are new, so frameworks can compare them by identity. */
export interface LiveRows<V = unknown> {
  /** The newest value of each key. An integer beyond 2^53 is a `bigint`, and a decimal that a `number` would round is a string. */
  readonly rows: ReadonlyMap<LiveRowKey, V>;
  /** Whether the rows may be out of date. */
  readonly stale: boolean;
}

/** The views of a page, by the names that the route has given them. A view is missing while it has no rows that the route has confirmed. */
export type LiveViews<Values = Record<string, unknown>> = {
  readonly [Name in keyof Values]?: LiveRows<Values[Name]>;
};

/** The options of {@link watchLive}. */
export interface WatchLiveOptions {
  /** Stops the watch, as `stop` does. */
  readonly signal?: AbortSignal | undefined;
  /** The headers of each request. A function is called for each one, so it can return a fresh token. */
  readonly headers?:
    | Readonly<Record<string, string>>
    | Headers
    | (() =>
        | Readonly<Record<string, string>>
        | Headers
        | Promise<Readonly<Record<string, string>> | Headers>)
    | undefined;
  /** As for `fetch`. With `include`, a server of another origin gets its cookies. Default `same-origin`. */
  readonly credentials?: "omit" | "same-origin" | "include" | undefined;
}

/** Why a watch has ended. */
export type LiveEnd =
  /** The page has called `stop`, or aborted the signal. */
  | { readonly reason: "stopped"; readonly status?: undefined }
  /** The server has answered with status 400, 401 or 403, with a redirect, whose status is given as 302, or from the start with no stream. Status 404 is retried for a minute. */
  | { readonly reason: "refused"; readonly status: number };

/** Resolves when the watch has ended, and never rejects. */
export interface LiveWatch extends Promise<LiveEnd> {
  /** Closes the stream. The page's function is not called again. */
  readonly stop: () => void;
}

/**
 * Reads the stream of a route that calls `sendLive` or `liveResponse`, and calls `onChange` at the start and after each change.
 * It reconnects by itself, and keeps rows only while the route confirms their selection. A hidden tab has no stream.
 * Over HTTP/1.1, more than three watches of a browser take turns, so they never use all its connections to a server.
 */
export function watchLive<Values = Record<string, unknown>>(
  url: string | URL,
  onChange: (views: LiveViews<Values>) => unknown,
  options: WatchLiveOptions = {},
): LiveWatch {
  const watch = new Watch(url, (views) => onChange(views as LiveViews<Values>), options);
  return Object.assign(watch.run(), { stop: watch.stop });
}

interface Frame {
  readonly time: number;
  readonly views?: readonly [name: string, digest: string][];
  readonly view?: string;
  readonly stale?: boolean;
  readonly reset?: boolean;
  readonly more?: boolean;
  readonly set?: readonly [LiveRowKey, unknown][];
  readonly delete?: readonly LiveRowKey[];
}

interface View {
  readonly digest: string;
  rows?: Map<LiveRowKey, unknown>;
  /** A snapshot that is not complete yet. */
  loading?: Map<LiveRowKey, unknown> | undefined;
  /** When the rows become stale, by the page's clock. */
  staleAtMs: number;
  /** What the page has got. Its rows are copied before they change. */
  shown?: LiveRows;
  /** Whether the current stream has sent a whole snapshot. */
  isLoaded?: boolean;
}

type PageGlobals = Partial<EventTarget> & {
  readonly document?: EventTarget & { readonly hidden: boolean; readonly baseURI?: string };
  readonly location?: { readonly href: string };
  readonly indexedDB?: Databases;
  readonly BroadcastChannel?: typeof BroadcastChannel;
};

const page = globalThis as PageGlobals;
const TAB_ID = Math.random();
/** The number of watches that this tab has started. */
let starts = 0;

class Watch {
  readonly #url: string | URL;
  readonly #onChange: (views: LiveViews) => unknown;
  readonly #options: WatchLiveOptions;
  #views = new Map<string, View>();
  #isStopped = false;
  /** Ends the request or the pause that is under way. */
  #interrupt = (): void => undefined;
  #isHidden = false;
  #hiding: ReturnType<typeof setTimeout> | undefined;
  readonly #startedMs = performance.now();
  #requestedMs = 0;
  /** The value of `starts` when the last request was sent. */
  #knownStarts = 0;
  /** The user may have changed since the last request was sent. */
  #mustAskAgain = false;
  /** The request was sent for that reason. It may load before it is repeated, or frequent starts would keep a slow route from loading. */
  #isAskingAgain = false;
  /** When the first such request was sent, unless the route has answered since. */
  #unconfirmedMs = Infinity;
  /** The request's share of the browser's connections, if they are limited. */
  #turn: Turn | undefined;
  /** Since when the watch has been waiting for a slot. */
  #queuedMs = Infinity;
  /** When another watch last said that it had waited too long. */
  #urgedMs = -Infinity;
  /** How long the last snapshots took, and their cost. */
  #last = { delayMs: 0, costMs: 0 };
  /** The time of the requests that have timed out since the last snapshots. */
  #wastedMs = 0;
  /** Whether the request has had all its snapshots. */
  #isLoaded = false;
  /** Set if the request was ended although nothing had failed. The next one begins this long after it began. */
  #repeatMs: number | undefined;
  #isStreaming = false;
  #failures = 0;
  #wasConnected = false;
  #wasBadGateway = false;
  /** It is `Infinity` while no request is under way. */
  #heardMs = Infinity;
  /** When the last stream began, by the wall clock, because `performance.now()` stands still while a computer sleeps. */
  #confirmedMs = 0;
  /** The least difference between the page's clock and the time of a frame. A greater one is a delay on the way. */
  #clockOffsetMs = Infinity;

  constructor(
    url: string | URL,
    onChange: (views: LiveViews) => unknown,
    options: WatchLiveOptions,
  ) {
    this.#url = url;
    this.#onChange = onChange;
    this.#options = options;
  }

  readonly stop = (): void => {
    this.#isStopped = true;
    this.#interrupt();
  };

  /** The views need a new stream, because this one would send them no snapshot. */
  readonly #forget = (): void => {
    this.#select([]);
    this.#interrupt();
  };

  #yield(repeatMs: number): void {
    this.#repeatMs = Math.min(Math.max(repeatMs, TURN_EVERY_MS.min), TURN_EVERY_MS.max);
    this.#interrupt();
  }

  /** A watch that starts may follow a login, and the cookies of all tabs have then changed. */
  #onStart([tab, start]: readonly [tab: number, start: number]): void {
    if (tab === TAB_ID && start <= this.#knownStarts) return;
    this.#mustAskAgain = true;
    if (page.document?.hidden === true) this.#select([]);
    else if (this.#isAskingAgain && !this.#isLoaded && this.#heardMs < Infinity) return;
    // The long pause of a costly watch ends too.
    if (this.#heardMs < Infinity || (this.#repeatMs ?? 0) > TURN_EVERY_MS.min) this.#yield(0);
    this.#show();
  }

  /** Ends the request if it has had its share of a connection. Only the spare slot is taken from a request that still waits for its snapshots. */
  readonly #checkTurn = (): void => {
    const turn = this.#turn;
    if (turn === undefined) return;
    const { delayMs, costMs } = this.#last;
    const usedMs = performance.now() - this.#requestedMs;
    if (this.#isLoaded) {
      const isUrged = performance.now() - this.#urgedMs < 2 * CHECK_MS;
      const mayKeep = costMs > TURN_EVERY_MS.min && usedMs < costMs && !isUrged;
      if (!turn.mayStream || (turn.isWanted && !mayKeep)) this.#yield(costMs);
    } else if (turn.isWanted && ![...this.#views.values()].some((view) => view.loading)) {
      const spareMs = this.#isStreaming ? SPARE_MS.snapshot : SPARE_MS.answer;
      if (usedMs >= Math.max(turn.isSpare ? spareMs : SILENCE_MS, 2 * delayMs)) this.#yield(0);
    }
  };

  readonly #followVisibility = (): void => {
    const setHidden = (isHidden: boolean): void => {
      if (this.#isHidden !== isHidden) this.#interrupt();
      this.#isHidden = isHidden;
      // Without a stream, the tab does not learn of a logout.
      this.#mustAskAgain ||= isHidden;
    };
    clearTimeout(this.#hiding);
    if (page.document?.hidden !== true) setHidden(false);
    else this.#hiding = setTimeout(() => setHidden(true), HIDDEN_MS);
  };

  async run(): Promise<LiveEnd> {
    const { signal } = this.#options;
    if (signal?.aborted === true) this.stop();
    signal?.addEventListener("abort", this.stop);
    // The back button may bring the page back after a logout.
    page.addEventListener?.("pagehide", this.#forget);
    page.document?.addEventListener("visibilitychange", this.#followVisibility);
    this.#followVisibility();
    const tabs = page.location && page.BroadcastChannel && new page.BroadcastChannel("moldau-live");
    tabs?.addEventListener("message", (event) => {
      const { data } = event as MessageEvent;
      if (data === "urgent") this.#urgedMs = performance.now();
      else this.#onStart(Array.isArray(data) ? [data[0], data[1]] : [-1, 0]);
    });
    tabs?.postMessage([TAB_ID, ++starts]);
    // The page may still show the rows of a former watch.
    queueMicrotask(() => this.#show(true));
    const checks = setInterval(() => {
      const isConfirmed = Math.abs(Date.now() - this.#confirmedMs) < CONFIRMED_MS;
      if (!isConfirmed && this.#views.size > 0) this.#forget();
      if (performance.now() - this.#unconfirmedMs > UNCONFIRMED_MS) this.#select([]);
      if (performance.now() - this.#heardMs > SILENCE_MS) this.#interrupt();
      const isUrgent = performance.now() - this.#queuedMs > URGENT_MS;
      if (isUrgent && this.#wastedMs < SILENCE_MS) tabs?.postMessage("urgent");
      this.#checkTurn();
      this.#show();
    }, CHECK_MS);
    try {
      // Watches that start together know of each other before their first requests.
      if (tabs !== undefined) await Promise.resolve();
      while (!this.#isStopped) {
        const status = this.#isHidden ? undefined : await this.#request();
        if (this.#isStopped) break;
        if (status !== undefined) return { reason: "refused", status };
        if (this.#isHidden) this.#repeatMs = undefined;
        await this.#pause();
      }
      return { reason: "stopped" };
    } finally {
      tabs?.close();
      clearInterval(checks);
      clearTimeout(this.#hiding);
      page.document?.removeEventListener("visibilitychange", this.#followVisibility);
      page.removeEventListener?.("pagehide", this.#forget);
      signal?.removeEventListener("abort", this.stop);
    }
  }

  /** Resolves when the stream has ended, and with the status if the server has refused it. */
  async #request(): Promise<number | undefined> {
    const request = new AbortController();
    const interrupted = new Promise<undefined>((resolve) => {
      this.#interrupt = () => resolve(undefined);
    });
    this.#isStreaming = this.#isLoaded = false;
    this.#repeatMs = undefined;
    // Each failure of the network or of a frame has the same remedy, which is a new request.
    const reading = this.#read(request.signal).catch(() => undefined);
    const status = await Promise.race([reading, interrupted]);
    request.abort();
    const usedMs = performance.now() - this.#requestedMs;
    if (this.#turn && !this.#isLoaded && usedMs >= SPARE_MS.answer) this.#wastedMs += usedMs;
    this.#turn = undefined;
    this.#queuedMs = Infinity;
    return status;
  }

  async #read(signal: AbortSignal): Promise<number | undefined> {
    const slots = slotsFor(this.#url);
    if (slots !== undefined) {
      this.#queuedMs = performance.now();
      const turn = await slots.take({
        signal,
        isCheap: this.#last.costMs + this.#wastedMs <= TURN_EVERY_MS.min,
        spareFromMs: this.#queuedMs + Math.min(2 * this.#wastedMs, SPARE_BAN_MS),
        onWanted: this.#checkTurn,
      });
      signal.throwIfAborted();
      this.#turn = turn;
      this.#queuedMs = Infinity;
    }
    this.#heardMs = this.#requestedMs = performance.now();
    this.#knownStarts = starts;
    this.#isAskingAgain = this.#mustAskAgain;
    this.#mustAskAgain = false;
    if (this.#isAskingAgain) this.#unconfirmedMs = Math.min(this.#unconfirmedMs, this.#requestedMs);
    const { headers: given, credentials = "same-origin" } = this.#options;
    let headers: Headers;
    try {
      headers = new Headers(typeof given === "function" ? await given() : given);
    } catch (error) {
      report(error);
      if (!signal.aborted) this.#select([]);
      return undefined;
    }
    if (!headers.has("accept")) headers.set("accept", "text/event-stream");
    // With its cache, Chromium lets a second request for the same address wait for the first one.
    // A redirect to a login page of another origin would look like a failure of the network.
    const init = { headers, credentials, signal, cache: "no-store", redirect: "manual" };
    // After a server has failed, nginx sends it one request in ten seconds until such a request has ended. A stream would not end.
    if (this.#wasBadGateway) {
      const trial = await fetch(this.#url, { ...init, method: "HEAD" } as RequestInit);
      if (trial.status === BAD_GATEWAY) return undefined;
    }
    const response = await fetch(this.#url, init as RequestInit);
    const { ok, status, body } = response;
    this.#wasBadGateway = status === BAD_GATEWAY;
    if (OUTAGE_STATUSES.includes(status)) return undefined;
    if (!ok || !body || !response.headers.get("content-type")?.startsWith("text/event-stream")) {
      this.#select([]);
      // Browsers hide the status of a redirect.
      if (status === 0 || (status >= 300 && status < 400)) return 302;
      // A maintenance page goes away, but a wrong address does not.
      const isMissing = status === 404 && performance.now() - this.#startedMs > NOT_FOUND_MS;
      const isWrong = (ok || isMissing) && !this.#wasConnected;
      return FINAL_STATUSES.includes(status) || isWrong ? status : undefined;
    }
    this.#confirmedMs = Date.now();
    this.#wasConnected = true;
    this.#clockOffsetMs = Infinity;
    await this.#readFrames(body, signal);
    return undefined;
  }

  async #readFrames(body: ReadableStream<Uint8Array>, signal: AbortSignal): Promise<void> {
    const reader = body.getReader();
    const decoder = new TextDecoder();
    for (let rest = "", bytes = 0; ;) {
      const chunk = await reader.read();
      if (chunk.done || signal.aborted) return;
      this.#heardMs = performance.now();
      bytes += chunk.value.length;
      const lines = decoder.decode(chunk.value, { stream: true }).split("\n");
      lines[0] = rest + lines[0]!;
      rest = lines.pop()!;
      for (const line of lines) if (line.startsWith("data:")) this.#apply(parse(line.slice(5)));
      if (!this.#isLoaded) this.#checkLoaded(bytes);
      this.#show();
      this.#checkTurn();
    }
  }

  #checkLoaded(bytes: number): void {
    if (!this.#isStreaming || ![...this.#views.values()].every((view) => view.isLoaded)) return;
    const delayMs = performance.now() - this.#requestedMs;
    const lateMs = Math.max(0, delayMs - COST.usualDelayMs);
    this.#last = { delayMs, costMs: bytes / COST.bytesPerMs + lateMs * COST.delayFactor };
    this.#isLoaded = true;
    this.#wastedMs = 0;
    if (this.#mustAskAgain) this.#yield(0);
  }

  #pause(): Promise<void> {
    const pauseMs =
      this.#repeatMs === undefined
        ? (Math.min(RETRY_MS.first * 2 ** this.#failures++, RETRY_MS.max) *
            (1 + 3 * Math.random())) /
          4
        : this.#requestedMs + this.#repeatMs - performance.now();
    this.#heardMs = Infinity;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(0, pauseMs));
      this.#interrupt = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  #apply(frame: Frame): void {
    if (frame.views !== undefined) {
      this.#select(frame.views);
      this.#isStreaming = true;
      this.#unconfirmedMs = Infinity;
    }
    this.#clockOffsetMs = Math.min(this.#clockOffsetMs, performance.now() - frame.time);
    const view = frame.view === undefined ? undefined : this.#views.get(frame.view);
    if (view === undefined) return;
    if (frame.reset === true) view.loading = new Map();
    let rows = view.loading ?? view.rows;
    if (rows === undefined) return;
    if (rows === view.shown?.rows && (frame.set ?? frame.delete) !== undefined)
      rows = new Map(rows);
    for (const [key, value] of frame.set ?? []) rows.set(key, value);
    for (const key of frame.delete ?? []) rows.delete(key);
    if (frame.more === true) return;
    view.rows = view.loading && view.rows ? reuse(view.rows, rows) : rows;
    view.loading = undefined;
    view.isLoaded = true;
    view.staleAtMs = frame.stale === true ? -Infinity : frame.time + this.#clockOffsetMs + STALE_MS;
    this.#failures = 0;
  }

  /**
   * Keeps only the rows whose selection is the same as before, because another user may have logged in. Each other view
   * is empty before it is missing, because a page that skips missing views would leave their rows on the screen.
   */
  #select(selected: readonly [name: string, digest: string][]): void {
    const digests = new Map(selected);
    const kept = new Map<string, View>();
    for (const [name, view] of this.#views) {
      view.loading = undefined;
      view.isLoaded = false;
      if (digests.get(name) === view.digest) kept.set(name, view);
      else if (view.rows !== undefined) Object.assign(view, { rows: new Map(), staleAtMs: -1 });
    }
    const hasDropped = [...this.#views].some(([name, { rows }]) => rows && !kept.has(name));
    this.#show();
    this.#views = new Map(
      selected.map(([name, digest]) => [name, kept.get(name) ?? { digest, staleAtMs: -1 }]),
    );
    this.#show(hasDropped);
  }

  #show(hasChanged = false): void {
    const shown: [string, LiveRows][] = [];
    for (const [name, view] of this.#views) {
      const { rows } = view;
      if (rows === undefined) continue;
      const stale = performance.now() >= view.staleAtMs;
      if (view.shown?.rows !== rows || view.shown.stale !== stale) {
        view.shown = { rows, stale };
        hasChanged = true;
      }
      shown.push([name, view.shown]);
    }
    if (!hasChanged || this.#isStopped) return;
    try {
      this.#onChange(Object.fromEntries(shown));
    } catch (error) {
      // As after an error in an event listener, the page gets the next change.
      report(error);
    }
  }
}

/** Puts the former values into a snapshot where they are equal, and returns the former rows if all are. */
function reuse<Key>(former: Map<Key, unknown>, snapshot: Map<Key, unknown>): Map<Key, unknown> {
  let isSame = former.size === snapshot.size;
  for (const [key, value] of snapshot) {
    if (isEqual(former.get(key), value)) snapshot.set(key, former.get(key));
    else isSame = false;
  }
  return isSame ? former : snapshot;
}

function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || !a || !b) return a === b;
  const [ofA, ofB] = [Object.entries(a), Object.entries(b)];
  if (Array.isArray(a) !== Array.isArray(b) || ofA.length !== ofB.length) return false;
  return ofA.every(([name, value], at) => name === ofB[at]![0] && isEqual(value, ofB[at]![1]));
}

/** The use of a slot by one request. */
interface Turn {
  readonly isSpare: boolean;
  /** Whether the request may continue after its snapshots. */
  readonly mayStream: boolean;
  /** Whether another watch has asked for the slot. */
  isWanted: boolean;
}

/** The right to one connection to a server. At most one request of the whole browser has it. */
interface Slot {
  readonly name: string;
  readonly isSpare: boolean;
  /** Since when this tab has been waiting for it. */
  askedMs?: number | undefined;
  /** Set while a request of this tab has it. */
  want?: (() => void) | undefined;
}

interface Waiter {
  /** Cheap watches get the spare slot first. */
  readonly isCheap: boolean;
  /** From when on it may use the spare slot. */
  readonly spareFromMs: number;
  /** Ends the wait, or the turn. */
  readonly signal: AbortSignal;
  readonly onWanted: () => void;
}

const slotsByServer = new Map<string, Slots>();

/** There are none outside a browser, which includes the DOM of a test runner, or if the server is known to speak HTTP/2 or HTTP/3. */
function slotsFor(url: string | URL): Slots | undefined {
  if (page.location === undefined || !("getEntries" in performance)) return undefined;
  const { origin } = new URL(url, page.document?.baseURI ?? page.location.href);
  const entries = performance.getEntries() as { name: string; nextHopProtocol?: string }[];
  const last = entries.findLast((one) => one.nextHopProtocol && one.name.startsWith(`${origin}/`));
  if (/^h[23]/.test(last?.nextHopProtocol ?? "")) return undefined;
  if (!slotsByServer.has(origin)) slotsByServer.set(origin, new Slots(origin));
  return slotsByServer.get(origin);
}

/** Gives the slots of one server to the watches of this tab, in the order of their requests. */
class Slots {
  readonly #streams: Slot[];
  readonly #spare: Slot;
  readonly #waiters = new Map<Waiter, (turn: Turn) => void>();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(origin: string) {
    const slot = (name: number | string, isSpare: boolean): Slot => ({
      name: `moldau-live ${origin} ${name}`,
      isSpare,
    });
    this.#streams = Array.from({ length: STREAM_SLOTS }, (_, index) => slot(index, false));
    this.#spare = slot("spare", true);
  }

  take(waiter: Waiter): Promise<Turn> {
    return new Promise((onTurn) => {
      waiter.signal.addEventListener("abort", () => this.#waiters.delete(waiter));
      this.#waiters.set(waiter, onTurn);
      this.#askForSlots();
    });
  }

  /** Asking for a slot ends the stream that has it, so this asks for no more than it needs. A frozen tab never gives its slots up. */
  readonly #askForSlots = (): void => {
    clearTimeout(this.#timer);
    if (this.#waiters.size === 0) return;
    this.#timer = setTimeout(this.#askForSlots, CHECK_MS);
    const expected = (): number =>
      this.#streams.filter(({ askedMs = -Infinity }) => performance.now() - askedMs < SLOT_WAIT_MS)
        .length;
    const others = this.#streams.filter(({ want }) => want === undefined);
    for (const slot of [...others, ...this.#streams])
      if (expected() < this.#waiters.size) this.#ask(slot);
    // A stream is better than the spare slot, so it gets a moment to become free.
    if (this.#forSpare(expected() === 0 ? 0 : CHECK_MS / 2)) this.#ask(this.#spare);
  };

  #forSpare(waitedMs: number): Waiter | undefined {
    const nowMs = performance.now();
    const allowed = [...this.#waiters.keys()].filter((one) => nowMs - one.spareFromMs >= waitedMs);
    return allowed.find(({ isCheap }) => isCheap) ?? allowed[0];
  }

  #ask(slot: Slot): void {
    if (slot.askedMs !== undefined) return;
    slot.askedMs = performance.now();
    if (slot.want !== undefined) slot.want();
    else lock(slot.name, (held) => this.#give(slot, held));
  }

  #give(slot: Slot, held: Database | undefined): void {
    const { isSpare } = slot;
    slot.askedMs = undefined;
    // Without locks, other tabs cannot ask for a connection. So this tab uses few, and keeps no stream.
    if (held === undefined) this.#streams.splice(1);
    const waiter = isSpare ? this.#forSpare(0) : [...this.#waiters.keys()][0];
    if (waiter === undefined || !(isSpare || this.#streams.includes(slot))) {
      held?.close();
      return;
    }
    const turn = { isSpare, mayStream: !isSpare && !!held, isWanted: !held };
    this.#waiters.get(waiter)!(turn);
    this.#waiters.delete(waiter);
    slot.want = () => {
      turn.isWanted = true;
      waiter.onWanted();
    };
    if (held !== undefined) held.onversionchange = held.onclose = slot.want;
    waiter.signal.addEventListener("abort", () => {
      slot.want = undefined;
      held?.close();
      if (slot.askedMs !== undefined) lock(slot.name, (next) => this.#give(slot, next));
      if (!this.#streams.includes(slot)) return;
      // A slot that another watch has wanted is tried last, so that a few watches each find one of their own.
      this.#streams.splice(this.#streams.indexOf(slot), 1);
      this.#streams.splice(turn.isWanted ? STREAM_SLOTS : 0, 0, slot);
    });
    this.#askForSlots();
  }
}

interface Database {
  onversionchange: (() => void) | null;
  onclose: (() => void) | null;
  close(): void;
}

interface Databases {
  deleteDatabase(name: string): unknown;
  open(name: string): EventTarget & { readonly result: Database };
}

/**
 * Takes a lock of all tabs, also on plain HTTP, which has no Web Locks. It belongs to the tab that has created an empty database, until
 * that tab closes it or crashes: a deletion waits for that, and tells the tab. `onLocked` gets nothing if the browser denies storage.
 */
function lock(name: string, onLocked: (held: Database | undefined) => void): void {
  try {
    page.indexedDB!.deleteDatabase(name);
    const opening = page.indexedDB!.open(name);
    let isCreated = false;
    opening.addEventListener("upgradeneeded", () => (isCreated = true));
    opening.addEventListener("error", () => onLocked(undefined));
    opening.addEventListener("success", () => {
      if (isCreated) return onLocked(opening.result);
      opening.result.close();
      return lock(name, onLocked);
    });
  } catch {
    queueMicrotask(() => onLocked(undefined));
  }
}

function report(error: unknown): void {
  const { reportError = console.error } = globalThis as { reportError?: (e: unknown) => void };
  reportError(error);
}

const LONG_NUMBER = /[\d.]{16}/;
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
const INTEGER = /^-?\d+$/;
/** Programs print a double with up to this many digits. */
const DOUBLE_DIGITS_MAX = 17;

/** Not all browsers tell a reviver the text of a number. So JSON that would be rounded is parsed again with such numbers in quotes. */
function parse(text: string): Frame {
  const parsed: unknown = JSON.parse(text);
  if (!LONG_NUMBER.test(text)) return parsed as Frame;
  const quoted = text.replace(STRING_OR_NUMBER, (token) =>
    token.length < 16 || token.startsWith('"') || isDouble(token) ? token : `"${token}"`,
  );
  return (quoted.length === text.length ? parsed : exact(parsed, JSON.parse(quoted))) as Frame;
}

function isDouble(text: string): boolean {
  const number = Number(text);
  if (INTEGER.test(text)) return Number.isSafeInteger(number);
  if (String(number) === text) return true;
  const digits = digitsOf(text);
  if (digits.length > DOUBLE_DIGITS_MAX) return false;
  return digits === "" || digitsOf(number.toPrecision(digits.length)) === digits;
}

/** The digits of a number from its first to its last one that is not zero. */
function digitsOf(text: string): string {
  return /[1-9](?:\d*[1-9])?/.exec(text.replace(/e.*|\D/gi, ""))?.[0] ?? "";
}

function exact(rounded: unknown, quoted: unknown): unknown {
  if (typeof rounded === "number" && typeof quoted === "string")
    return INTEGER.test(quoted) ? BigInt(quoted) : quoted;
  if (typeof quoted !== "object" || quoted === null) return quoted;
  const fields = quoted as Record<string, unknown>;
  for (const name of Object.keys(fields))
    fields[name] = exact((rounded as Record<string, unknown>)[name], fields[name]);
  return quoted;
}
