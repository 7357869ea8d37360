/** The requests of one watch: it connects, reads the stream, and tries again. */
import { OtherWatches, type Message } from "./other-watches.ts";
import { page, report } from "./page.ts";
import { parseFrame, type Frame } from "./parse-frame.ts";
import { SILENCE_MS, TURN_EVERY_MS, Turns } from "./turns.ts";
import type { LiveEnd, LiveViews, WatchLiveOptions } from "./types.ts";
import { UserCheck } from "./user-check.ts";
import { Views } from "./views.ts";

/** The server will not answer otherwise if the request is repeated. */
const FINAL_STATUSES = [400, 401, 403];
/** Proxies answer with 404 during a deployment. So only a watch that has had no stream after this time has a wrong address. */
const NOT_FOUND_MS = 60_000;
/** These statuses say nothing about the user, so the page keeps its rows. */
const OUTAGE_STATUSES = [408, 429, 502, 503, 504];
const BAD_GATEWAY = 502;
/** Rows go if the route has not selected them for this long. A stream lasts at most half as long. */
const CONFIRMED_MS = 600_000;
/** A tab that is hidden this long closes its stream. */
const HIDDEN_MS = 3_000;
const CHECK_MS = 500;
/** The longest pause before a new request doubles from the first to the last of these times. */
const RETRY_MS = { first: 500, max: 5_000 };

export class Watch {
  readonly #url: string | URL;
  readonly #options: WatchLiveOptions;
  readonly #views: Views;
  readonly #turns = new Turns();
  readonly #user = new UserCheck({
    hasViews: () => !this.#views.isEmpty && !this.#isStopped,
    ask: async (signal) => {
      const init = await this.#init(signal);
      return init && selectionOf(await fetch(this.#url, { ...init, method: "HEAD" }));
    },
    drop: () => this.#drop(),
    reconnect: () => {
      // A watch that waits for a slot keeps its place.
      if (this.#hasAnswer || this.#heardMs < Infinity) this.#yield(0);
    },
  });
  #isStopped = false;
  /** Ends the request or the pause that is under way. */
  #interrupt = (): void => undefined;
  #isHidden = false;
  #hiding: ReturnType<typeof setTimeout> | undefined;
  readonly #startedMs = performance.now();
  /** The time from the start of the last request to that of the next one, if it was ended although nothing had failed. */
  #repeatMs: number | undefined;
  /** Whether the last request has had its first frame. */
  #hasAnswer = false;
  #failures = 0;
  #wasConnected = false;
  #wasBadGateway = false;
  /** The time at which the request was sent or last got bytes, or `Infinity` while no request is under way. */
  #heardMs = Infinity;
  /** The time at which the last stream began, by the wall clock, because `performance.now()` stands still while a computer sleeps. */
  #confirmedMs = 0;

  constructor(
    url: string | URL,
    onChange: (views: LiveViews) => unknown,
    options: WatchLiveOptions,
  ) {
    this.#url = url;
    this.#views = new Views((views) => this.#isStopped || onChange(views));
    this.#options = options;
  }

  readonly stop = (): void => {
    this.#isStopped = true;
    this.#interrupt();
  };

  /** The views need a new stream, because this one would send them no snapshot. */
  readonly #forget = (): void => {
    this.#views.select([]);
    this.#interrupt();
  };

  /** Like `#forget`, but a request without an answer continues. */
  #drop(): void {
    this.#views.select([]);
    if (this.#hasAnswer) this.#yield(0);
  }

  #yield(repeatMs: number): void {
    this.#repeatMs = Math.min(Math.max(repeatMs, TURN_EVERY_MS.min), TURN_EVERY_MS.max);
    this.#interrupt();
  }

  /** A watch that starts may follow a login, and the cookies of all tabs have then changed. */
  readonly #onMessage = (message: Message): void => {
    if (message === "urgent") {
      this.#turns.urgedMs = performance.now();
      return;
    }
    this.#user.askAgain();
    // The browser may freeze a hidden tab before its route answers. The page's function may be running, and must not be called twice at once.
    if (page.document?.hidden === true) queueMicrotask(() => this.#drop());
  };

  readonly #checkTurn = (): void => {
    const { isLoading } = this.#views;
    const repeatMs = this.#turns.overAfterMs({ hasAnswer: this.#hasAnswer, isLoading });
    if (repeatMs !== undefined) this.#yield(repeatMs);
  };

  readonly #followVisibility = (): void => {
    const setHidden = (isHidden: boolean): void => {
      if (this.#isHidden === isHidden) return;
      this.#isHidden = isHidden;
      this.#interrupt();
      // Without a stream, the tab has not learned of a logout.
      if (!isHidden) this.#user.expectAnswer();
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
    const others = new OtherWatches(this.#onMessage);
    others.tell("start");
    // The page may still show the rows of a former watch.
    queueMicrotask(() => this.#views.show(true));
    const checks = setInterval(() => {
      const isConfirmed = Math.abs(Date.now() - this.#confirmedMs) < CONFIRMED_MS;
      if (!isConfirmed && !this.#views.isEmpty) this.#forget();
      if (performance.now() - this.#heardMs > SILENCE_MS) this.#interrupt();
      if (this.#turns.isUrgent) others.tell("urgent");
      this.#checkTurn();
      this.#views.show();
    }, CHECK_MS);
    try {
      while (!this.#isStopped) {
        const status = this.#isHidden ? undefined : await this.#request();
        if (this.#isStopped) break;
        if (status !== undefined) return { reason: "refused", status };
        if (this.#isHidden) this.#repeatMs = undefined;
        await this.#pause();
      }
      return { reason: "stopped" };
    } finally {
      others.close();
      this.#user.cancel();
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
    this.#hasAnswer = false;
    this.#repeatMs = undefined;
    // Each failure of the network or of a frame has the same remedy, which is a new request.
    const reading = this.#read(request.signal).catch(() => undefined);
    const status = await Promise.race([reading, interrupted]);
    request.abort();
    this.#user.endStream();
    return status;
  }

  /** Resolves with nothing if the option `headers` fails. */
  async #init(signal: AbortSignal): Promise<RequestInit | undefined> {
    const { headers: given, credentials = "same-origin" } = this.#options;
    let headers: Headers;
    try {
      headers = new Headers(typeof given === "function" ? await given() : given);
    } catch (error) {
      report(error);
      if (!signal.aborted) this.#drop();
      return undefined;
    }
    if (!headers.has("accept")) headers.set("accept", "text/event-stream");
    // With its cache, Chromium lets a second request for the same address wait for the first one.
    // A redirect to a login page of another origin would look like a failure of the network.
    return { headers, credentials, signal, cache: "no-store", redirect: "manual" } as RequestInit;
  }

  async #read(signal: AbortSignal): Promise<number | undefined> {
    await this.#turns.take(this.#url, signal, this.#checkTurn);
    this.#heardMs = performance.now();
    const { epoch } = this.#user;
    const init = await this.#init(signal);
    if (init === undefined) return undefined;
    // After a server has failed, nginx sends it one request in ten seconds until such a request has ended. A stream would not end.
    if (this.#wasBadGateway) {
      const trial = await fetch(this.#url, { ...init, method: "HEAD" });
      if (trial.status === BAD_GATEWAY) return undefined;
    }
    const response = await fetch(this.#url, init);
    const { ok, status, body } = response;
    this.#wasBadGateway = status === BAD_GATEWAY;
    if (OUTAGE_STATUSES.includes(status)) return undefined;
    if (!ok || !body || !response.headers.get("content-type")?.startsWith("text/event-stream")) {
      this.#views.select([]);
      // Browsers hide the status of a redirect.
      if (status === 0 || (status >= 300 && status < 400)) return 302;
      // A maintenance page goes away, but a wrong address does not.
      const isMissing = status === 404 && performance.now() - this.#startedMs > NOT_FOUND_MS;
      const isWrong = (ok || isMissing) && !this.#wasConnected;
      return FINAL_STATUSES.includes(status) || isWrong ? status : undefined;
    }
    this.#confirmedMs = Date.now();
    this.#wasConnected = true;
    await this.#readFrames(body, signal, () =>
      this.#user.beginStream(selectionOf(response), epoch),
    );
    return undefined;
  }

  async #readFrames(
    body: ReadableStream<Uint8Array>,
    signal: AbortSignal,
    onBegin: () => void,
  ): Promise<void> {
    const reader = body.getReader();
    const decoder = new TextDecoder();
    // The least difference between the page's clock and the time of a frame. A greater one is a delay on the way.
    let clockOffsetMs = Infinity;
    for (let rest = "", bytes = 0; ;) {
      const chunk = await reader.read();
      if (chunk.done || signal.aborted) return;
      this.#heardMs = performance.now();
      bytes += chunk.value.length;
      const lines = decoder.decode(chunk.value, { stream: true }).split("\n");
      lines[0] = rest + lines[0]!;
      rest = lines.pop()!;
      const frames = lines
        .filter((line) => line.startsWith("data:"))
        .map((line) => parseFrame(line.slice(5)));
      for (const { time, views } of frames) {
        clockOffsetMs = Math.min(clockOffsetMs, this.#heardMs - time);
        if (views === undefined) continue;
        // This frame can only remove rows, so it does not wait.
        this.#views.select(views);
        this.#hasAnswer = true;
        onBegin();
      }
      this.#user.whenConfirmed(() => this.#apply(frames, clockOffsetMs, bytes));
    }
  }

  #apply(frames: readonly Frame[], clockOffsetMs: number, bytes: number): void {
    for (const frame of frames) if (this.#views.apply(frame, clockOffsetMs)) this.#failures = 0;
    if (this.#hasAnswer && this.#views.isLoaded) this.#turns.noteLoaded(bytes);
    this.#views.show();
    this.#checkTurn();
  }

  #pause(): Promise<void> {
    const pauseMs =
      this.#repeatMs === undefined
        ? (Math.min(RETRY_MS.first * 2 ** this.#failures++, RETRY_MS.max) *
            (1 + 3 * Math.random())) /
          4
        : this.#turns.requestedMs + this.#repeatMs - performance.now();
    this.#heardMs = Infinity;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, Math.max(0, pauseMs));
      this.#interrupt = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }
}

function selectionOf({ ok, headers }: Response): string | undefined {
  return ok ? /;\s*selection=([\w-]+)/.exec(headers.get("content-type") ?? "")?.[1] : undefined;
}
