/** A page that runs the real `browser.ts` on the clock of a test, and whose requests go to a function. */
import { Writable } from "node:stream";
import { browserModule } from "../../scripts/build/browser-module.ts";
import type {
  LiveEnd,
  LiveViews,
  LiveWatch,
  watchLive,
  WatchLiveOptions,
} from "../../src/libraries/live/browser.ts";
import type { Clock, Timer } from "../../src/common/platform/clock.ts";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";

/** A `require` would fail here. */
const script = `const module = {}; ${browserModule("cjs")}; return module.exports.watchLive;`;

export function loadScript(globals: Record<string, unknown>): typeof watchLive {
  // oxlint-disable-next-line typescript/no-implied-eval -- the browser's globals become parameters
  return new Function(...Object.keys(globals), script)(...Object.values(globals));
}

/** The server's end of a connection. It is a real stream, so it has Node's back pressure. */
export class Connection extends Writable {
  readonly req = { method: "GET", httpVersionMajor: 1 };
  readonly socket = {
    destroyed: false,
    destroySoon: () => void Writable.prototype.end.call(this, undefined, "utf8"),
  };
  readonly body: ReadableStream<Uint8Array>;
  status = 0;
  headers: Record<string, string> = {};
  /** Each write that has left the server. */
  readonly chunks: Buffer[] = [];
  onChunk: ((chunk: Buffer) => void) | undefined;
  /** Gets the function that hands bytes to the page. */
  deliver = (arrive: () => void): void => arrive();
  #toPage!: ReadableStreamDefaultController<Uint8Array>;
  #isStalled = false;
  #held: (() => void) | undefined;

  constructor(highWaterMark = 1024) {
    super({ highWaterMark });
    this.body = new ReadableStream({ start: (controller) => void (this.#toPage = controller) });
  }

  get text(): string {
    return Buffer.concat(this.chunks).toString();
  }

  writeHead(status: number, headers: Record<string, string> = {}): this {
    this.status = status;
    this.headers = headers;
    return this;
  }

  removeHeader(name: string): void {
    delete this.headers[name];
  }

  stall(): void {
    this.#isStalled = true;
  }

  /** Lets one write pass. */
  step(): void {
    const held = this.#held;
    this.#held = undefined;
    held?.();
  }

  resume(): void {
    this.#isStalled = false;
    this.step();
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#held = () => {
      if (this.destroyed) return;
      this.chunks.push(chunk);
      this.onChunk?.(chunk);
      // A network splits frames anywhere, also within a character.
      const middle = chunk.length >> 1;
      this.deliver(() => {
        if (this.destroyed) return;
        this.#toPage.enqueue(chunk.subarray(0, middle));
        this.#toPage.enqueue(chunk.subarray(middle));
      });
      done();
    };
    if (!this.#isStalled) this.step();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    if (this.writableFinished) this.#toPage.close();
    else this.#toPage.error(new TypeError("network error"));
    done(error);
  }
}

export type Route = (connection: Connection, request: RequestInit) => unknown;

export class Page {
  route: Route;
  /** What the page's function got last. */
  views: LiveViews = {};
  calls = 0;
  end: LiveEnd | undefined;
  onChange: ((views: LiveViews) => void) | undefined;
  readonly connections: Connection[] = [];
  /** The errors that the page has reported. */
  readonly errors: unknown[] = [];
  readonly watch: LiveWatch;
  readonly window = new EventTarget();
  readonly document = Object.assign(new EventTarget(), { hidden: false });
  /** How long the computer has slept. Only its wall clock shows that. */
  sleptMs = 0;
  /** The number of rows of each view on the screen of a page that skips missing views. */
  readonly drawn = new Map<string, number>();

  constructor(clock: Clock, route: Route, options?: WatchLiveOptions) {
    this.route = route;
    const globals = {
      ...timersOf(clock),
      Date: { now: () => clock.nowMs() + this.sleptMs },
      globalThis: {
        document: this.document,
        reportError: (error: unknown) => this.errors.push(error),
        addEventListener: this.window.addEventListener.bind(this.window),
        removeEventListener: this.window.removeEventListener.bind(this.window),
      },
      fetch: (_url: string, request: RequestInit) => this.#fetch(request),
    };
    const watch = loadScript(globals);
    const onChange = (views: LiveViews): void => {
      this.views = views;
      this.calls++;
      for (const [name, view] of Object.entries(views)) this.drawn.set(name, view!.rows.size);
      this.onChange?.(views);
    };
    this.watch = watch("/live", onChange, options);
    void this.watch.then((end) => (this.end = end));
  }

  get connection(): Connection {
    return this.connections.at(-1)!;
  }

  /** The rows of a view, or `undefined` before its first snapshot. */
  rows(name = "view"): Map<unknown, unknown> | undefined {
    const rows = this.views[name]?.rows;
    return rows && new Map(rows);
  }

  isStale(name = "view"): boolean | undefined {
    return this.views[name]?.stale;
  }

  async #fetch(request: RequestInit): Promise<unknown> {
    request.signal?.throwIfAborted();
    const connection = new Connection();
    request.signal?.addEventListener("abort", () => connection.destroy());
    this.connections.push(connection);
    await this.route(connection, request);
    const { body } = connection;
    // As in a browser, for a redirect to another origin.
    if (connection.status === 307 && request.redirect !== "manual") throw new TypeError("CORS");
    const status = connection.status === 307 ? 0 : connection.status;
    const headers = new Headers(connection.headers);
    return { ok: status === 200, status, body, headers };
  }
}

export function timersOf(clock: Clock, seed = 1): Record<string, unknown> {
  const random = new SimRandom(seed);
  // The clock of a page has another origin than that of the server.
  const originMs = clock.monotonicMs();
  const cancel = (timer?: Timer): void => timer?.cancel();
  return {
    performance: { now: () => clock.monotonicMs() - originMs },
    Math: Object.create(Math, { random: { value: () => random.fraction() } }),
    setTimeout: (fire: () => void, delayMs: number) => clock.setTimer(delayMs, fire),
    setInterval(fire: () => void, everyMs: number): Timer {
      const repeat = (): void => {
        timer = clock.setTimer(everyMs, repeat);
        fire();
      };
      let timer = clock.setTimer(everyMs, repeat);
      return { cancel: () => timer.cancel() };
    },
    clearTimeout: cancel,
    clearInterval: cancel,
  };
}
