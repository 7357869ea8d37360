/** The globals of a page. Node and workers lack some of them. */

export interface Database {
  onversionchange: (() => void) | null;
  onclose: (() => void) | null;
  close(): void;
}

interface Databases {
  deleteDatabase(name: string): unknown;
  open(name: string): EventTarget & { readonly result: Database };
}

type PageGlobals = Partial<EventTarget> & {
  readonly document?: EventTarget & { readonly hidden: boolean; readonly baseURI?: string };
  readonly location?: { readonly href: string };
  readonly indexedDB?: Databases;
  readonly BroadcastChannel?: typeof BroadcastChannel;
};

export const page = globalThis as unknown as PageGlobals;

/** Opens a channel to the other tabs of the origin. There is none outside a browser. */
export function openChannel(
  name: string,
  onMessage: (data: unknown) => void,
): BroadcastChannel | undefined {
  const channel = page.location && page.BroadcastChannel && new page.BroadcastChannel(name);
  channel?.addEventListener("message", (event) => onMessage((event as MessageEvent).data));
  return channel;
}

export function report(error: unknown): void {
  const { reportError = console.error } = globalThis as { reportError?: (e: unknown) => void };
  reportError(error);
}
