/** `moldau/browser`: reads the live views of a page. The build makes one file of it, so it imports only from its own folder. */
import type { LiveViews, LiveWatch, WatchLiveOptions } from "./browser/types.ts";
import { Watch } from "./browser/watch.ts";

export type {
  LiveEnd,
  LiveRowKey,
  LiveRows,
  LiveViews,
  LiveWatch,
  WatchLiveOptions,
} from "./browser/types.ts";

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
