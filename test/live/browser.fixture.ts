/** The tabs of one browser and their server on virtual time, for tests that last minutes. `test/real-time/live` has Chromium's own locks and messages. */
import { setMaxListeners } from "node:events";
import type { LiveRows, LiveWatch } from "../../src/libraries/live/browser.ts";
import { SimClock } from "../../src/common/platform/simulated/clock.ts";
import { Connection, loadScript, timersOf } from "./page.fixture.ts";

export interface RouteOptions {
  /** The time until the route answers. */
  readonly answerMs?: number;
  /** The time from the answer to the snapshot. */
  readonly snapshotMs?: number;
  readonly bytes?: number;
  /** A server of 0.6.0 does not tell the selection, and some routers refuse the method. */
  readonly head?: "without a selection" | "refused";
  /** The route selects the same rows for all users. */
  readonly isPublic?: boolean;
}

/** A watch, and what has happened to it. */
export class Component {
  readonly route: RouteOptions;
  view: LiveRows | undefined;
  calls = 0;
  /** The numbers of requests for a stream, and of `HEAD` requests. */
  requests = 0;
  checks = 0;
  loadedMs = Infinity;
  wasStale = false;
  onChange: (() => void) | undefined;

  constructor(route: RouteOptions) {
    this.route = route;
  }

  get user(): unknown {
    return this.view?.rows.get("user");
  }

  /** The value of `Browser.version` when the server sent the rows. */
  get version(): number {
    return Number(this.view?.rows.get("version") ?? 0);
  }
}

export interface Tab {
  watch(route?: RouteOptions): Component;
  setHidden(hidden: boolean): void;
}

interface Lock {
  holder?: { onversionchange?: () => void; close(): void } | undefined;
  readonly queue: (() => void)[];
}

function headersOf({ route }: Component, user: string): Headers {
  const selection = route.head === "without a selection" ? "" : `; selection=${user}`;
  return new Headers({ "content-type": `text/event-stream${selection}` });
}

export class Browser implements Disposable {
  readonly clock = new SimClock();
  user = "ann";
  isDown = false;
  hasStorage = true;
  version = 0;
  /** The greatest number of requests for a stream at one time. */
  mostConnections = 0;
  longestCheckMs = 0;
  readonly #streams = new Set<() => void>();
  readonly #startMs = this.clock.monotonicMs();
  readonly #connections = new Set<Connection>();
  readonly #channels = new Map<EventTarget, string>();
  readonly #locks = new Map<string, Lock>();
  readonly #components: Component[] = [];
  readonly #watches: LiveWatch[] = [];
  #tabs = 0;

  openTab({ protocol = "http/1.1" } = {}): Tab {
    const { clock } = this;
    const document = Object.assign(new EventTarget(), { hidden: false });
    setMaxListeners(0, document);
    const watchLive = loadScript({
      ...timersOf(clock, ++this.#tabs),
      performance: {
        now: () => clock.monotonicMs(),
        getEntries: () => [{ name: "http://shop.test/", nextHopProtocol: protocol }],
      },
      Date: { now: () => clock.nowMs() },
      fetch: (url: string, { signal, method }: RequestInit) =>
        method === "HEAD"
          ? this.#head(this.#components[Number(url)]!, signal!)
          : this.#fetch(this.#components[Number(url)]!, signal!),
      globalThis: {
        document,
        location: { href: "http://shop.test/" },
        BroadcastChannel: this.#channelClass(),
        indexedDB: this.hasStorage && { deleteDatabase() {}, open: this.#open },
      },
    });
    const watch = (route: RouteOptions = {}): Component => {
      const component = new Component(route);
      const url = String(this.#components.push(component) - 1);
      const started = watchLive(url, ({ view }) => {
        component.view = view;
        component.calls++;
        component.wasStale ||= view?.stale === true;
        const nowMs = clock.monotonicMs() - this.#startMs;
        if (view !== undefined) component.loadedMs = Math.min(component.loadedMs, nowMs);
        component.onChange?.();
      });
      this.#watches.push(started);
      return component;
    };
    const setHidden = (hidden: boolean): void =>
      void Object.assign(document, { hidden }).dispatchEvent(new Event("visibilitychange"));
    return { watch, setHidden };
  }

  /** Changes a row of each user. */
  write(): void {
    this.version++;
    for (const sendChange of this.#streams) sendChange();
  }

  [Symbol.dispose](): void {
    for (const watch of this.#watches) watch.stop();
  }

  async #head(component: Component, signal: AbortSignal): Promise<unknown> {
    const { clock } = this;
    const { answerMs = 10, head } = component.route;
    const headers = headersOf(component, this.#userOf(component));
    const startMs = clock.monotonicMs();
    component.checks++;
    if (this.isDown) throw new TypeError("Failed to fetch");
    await new Promise((resolve) => {
      clock.setTimer(answerMs, () => resolve(undefined));
      signal.addEventListener("abort", resolve);
    });
    this.longestCheckMs = Math.max(this.longestCheckMs, clock.monotonicMs() - startMs);
    signal.throwIfAborted();
    return head === "refused"
      ? new Response(null, { status: 403 })
      : new Response(null, { headers });
  }

  #userOf({ route }: Component): string {
    return route.isPublic === true ? "all" : this.user;
  }

  async #fetch(component: Component, signal: AbortSignal): Promise<unknown> {
    const { clock } = this;
    const user = this.#userOf(component);
    const { answerMs = 10, snapshotMs = 10, bytes = 0 } = component.route;
    component.requests++;
    if (this.isDown) throw new TypeError("Failed to fetch");
    const connection = new Connection();
    this.mostConnections = Math.max(this.mostConnections, this.#connections.add(connection).size);
    signal.addEventListener("abort", () => this.#connections.delete(connection.destroy()));
    const send = (frame: object): void => {
      if (signal.aborted) return;
      connection.write(`data: ${JSON.stringify({ time: clock.monotonicMs(), ...frame })}\n\n`);
    };
    await new Promise<void>((resolve) => void clock.setTimer(answerMs, resolve));
    signal.throwIfAborted();
    send({ views: [["view", user]] });
    const change = (more: object, rows: object = {}): void => {
      const set = Object.entries({ user, version: this.version, ...rows });
      send({ view: "view", stale: false, set, ...more });
    };
    clock.setTimer(snapshotMs, () => {
      change({ reset: true }, { padding: "x".repeat(bytes) });
      this.#streams.add(() => change({}));
      const beat = (): void => {
        send({ view: "view", stale: false });
        if (!signal.aborted) clock.setTimer(5_000, beat);
      };
      clock.setTimer(5_000, beat);
    });
    return { ok: true, status: 200, body: connection.body, headers: headersOf(component, user) };
  }

  #channelClass(): unknown {
    const { clock } = this;
    const channels = this.#channels;
    return class extends EventTarget {
      constructor(name: string) {
        super();
        channels.set(this, name);
      }

      postMessage(data: unknown): void {
        const others = [...channels.keys()].filter(
          (one) => one !== this && channels.get(one) === channels.get(this),
        );
        clock.setTimer(1, () => {
          for (const one of others)
            if (channels.has(one)) one.dispatchEvent(new MessageEvent("message", { data }));
        });
      }

      close(): void {
        channels.delete(this);
      }
    };
  }

  /** Stands for the deletion of a database and its creation. */
  readonly #open = (name: string): EventTarget => {
    const lock = this.#locks.getOrInsert(name, { queue: [] });
    const next = (): void =>
      void this.clock.setTimer(1, () => {
        if (lock.holder === undefined) lock.queue.shift()?.();
        else if (lock.queue.length > 0) lock.holder.onversionchange?.();
      });
    const close = (): void => {
      lock.holder = undefined;
      next();
    };
    const opening = Object.assign(new EventTarget(), { result: { close } });
    lock.queue.push(() => {
      lock.holder = opening.result;
      for (const type of ["upgradeneeded", "success"]) opening.dispatchEvent(new Event(type));
      next();
    });
    next();
    return opening;
  };
}
