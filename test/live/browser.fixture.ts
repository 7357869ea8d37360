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
}

/** A watch, and what has happened to it. */
export class Component {
  readonly route: RouteOptions;
  view: LiveRows | undefined;
  calls = 0;
  requests = 0;
  loadedMs = Infinity;
  wasStale = false;
  onChange: (() => void) | undefined;

  constructor(route: RouteOptions) {
    this.route = route;
  }

  get user(): unknown {
    return this.view?.rows.get("user");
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

export class Browser implements Disposable {
  readonly clock = new SimClock();
  user = "ann";
  isDown = false;
  hasStorage = true;
  mostConnections = 0;
  readonly #startMs = this.clock.monotonicMs();
  readonly #connections = new Set<Connection>();
  readonly #channels = new Set<EventTarget>();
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
      fetch: (url: string, { signal }: RequestInit) =>
        this.#fetch(this.#components[Number(url)]!, signal!),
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

  [Symbol.dispose](): void {
    for (const watch of this.#watches) watch.stop();
  }

  async #fetch(component: Component, signal: AbortSignal): Promise<unknown> {
    const { clock, user } = this;
    const { answerMs = 10, snapshotMs = 10, bytes = 0 } = component.route;
    component.requests++;
    if (this.isDown) throw new TypeError("Failed to fetch");
    const connection = new Connection();
    this.mostConnections = Math.max(this.mostConnections, this.#connections.add(connection).size);
    signal.addEventListener("abort", () => this.#connections.delete(connection.destroy()));
    const send = (frame: object): void => {
      if (signal.aborted) return;
      connection.write(`data: ${JSON.stringify({ time: clock.monotonicMs(), ...frame })}\n\n`);
      if ("view" in frame) clock.setTimer(5_000, () => send({ view: "view", stale: false }));
    };
    await new Promise<void>((resolve) => void clock.setTimer(answerMs, resolve));
    signal.throwIfAborted();
    send({ views: [["view", user]] });
    const set = Object.entries({ user, padding: "x".repeat(bytes) });
    clock.setTimer(snapshotMs, () => send({ view: "view", stale: false, reset: true, set }));
    const headers = new Headers({ "content-type": "text/event-stream" });
    return { ok: true, status: 200, body: connection.body, headers };
  }

  #channelClass(): unknown {
    const { clock } = this;
    const channels = this.#channels;
    return class extends EventTarget {
      constructor() {
        super();
        channels.add(this);
      }

      postMessage(data: unknown): void {
        const others = [...channels].filter((one) => one !== this);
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
