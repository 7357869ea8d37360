/** Shares the connections to a server among all tabs. The console's page uses this file too. */
import { openChannel, page, type Database } from "./page.ts";

/** Over HTTP/1.1 a browser has six connections to a server. The watches of all tabs keep this many, and use a spare one for single snapshots. */
const STREAM_SLOTS = 3;
/** A tab that has waited this long for a slot asks for another one too. */
const SLOT_WAIT_MS = 1_000;
const ASK_EVERY_MS = 500;
/** The other tabs have this long to tell a new tab which slots they have. */
const OTHER_TABS_MS = 30;

/** The use of a slot by one request. */
export interface Turn {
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
  /** The time at which this tab began to wait for the slot. */
  askedMs?: number | undefined;
  /** Asks the request of this tab that has the slot to end. */
  want?: (() => void) | undefined;
  /** Whether another tab has said that it has the slot. This only decides which slot is asked for first. */
  isElsewhere?: boolean;
}

interface Waiter {
  /** Cheap watches get the spare slot first. */
  readonly isCheap: boolean;
  /** The time from which the watch may use the spare slot. */
  readonly spareFromMs: number;
  /** Ends the wait, or the turn. */
  readonly signal: AbortSignal;
  readonly onWanted: () => void;
}

type News = "new tab" | { readonly name: string; readonly isTaken: boolean };

const slotsByServer = new Map<string, Slots>();

/** A server has no slots outside a browser, which includes the DOM of a test runner, or if it is known to speak HTTP/2 or HTTP/3. */
export function slotsFor(url: string | URL): Slots | undefined {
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
  readonly #tabs: BroadcastChannel | undefined;
  #hasHeardTabs = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(origin: string) {
    const slot = (name: number | string, isSpare: boolean): Slot => ({
      name: `moldau-live ${origin} ${name}`,
      isSpare,
    });
    this.#streams = Array.from({ length: STREAM_SLOTS }, (_, index) => slot(index, false));
    this.#spare = slot("spare", true);
    this.#tabs = openChannel(`moldau-live ${origin}`, (news) => this.#hear(news as News));
    this.#tabs?.postMessage("new tab" satisfies News);
    setTimeout(() => {
      this.#hasHeardTabs = true;
      this.#askForSlots();
    }, OTHER_TABS_MS);
  }

  take(waiter: Waiter): Promise<Turn> {
    return new Promise((onTurn) => {
      waiter.signal.addEventListener("abort", () => this.#waiters.delete(waiter));
      this.#waiters.set(waiter, onTurn);
      this.#askForSlots();
    });
  }

  #hear(news: News): void {
    for (const slot of this.#streams) {
      if (news === "new tab") {
        if (slot.want !== undefined) this.#announce(slot);
      } else if (news.name === slot.name) slot.isElsewhere = news.isTaken;
    }
    this.#askForFreeSlots();
  }

  #announce(slot: Slot): void {
    slot.isElsewhere = false;
    this.#tabs?.postMessage({ name: slot.name, isTaken: slot.want !== undefined } satisfies News);
  }

  /** Asking for a slot ends the stream that has it, so the tab asks for no more than it needs. A frozen tab never gives its slots up. */
  readonly #askForSlots = (): void => {
    clearTimeout(this.#timer);
    if (this.#waiters.size === 0 || !this.#hasHeardTabs) return;
    this.#timer = setTimeout(this.#askForSlots, ASK_EVERY_MS);
    this.#askForFreeSlots();
    const expected = (): number =>
      this.#streams.filter(({ askedMs = -Infinity }) => performance.now() - askedMs < SLOT_WAIT_MS)
        .length;
    const others = this.#streams.filter(({ want }) => want === undefined);
    for (const slot of [...others, ...this.#streams])
      if (expected() < this.#waiters.size) this.#ask(slot);
    // A stream is better than the spare slot, so it gets a moment to become free.
    if (this.#forSpare(expected() === 0 ? 0 : ASK_EVERY_MS / 2)) this.#ask(this.#spare);
  };

  #askForFreeSlots(): void {
    if (!this.#hasHeardTabs) return;
    const free = this.#streams.filter(({ want, isElsewhere }) => !want && !isElsewhere);
    for (const slot of free.slice(0, this.#waiters.size)) this.#ask(slot);
  }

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
    this.#announce(slot);
    if (held !== undefined) held.onversionchange = held.onclose = slot.want;
    waiter.signal.addEventListener("abort", () => {
      slot.want = undefined;
      this.#announce(slot);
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
