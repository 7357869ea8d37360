/** `moldau/live`: keeps the newest value of each key in a web server, and sends it to browsers as server-sent events. */
import "../client/package-copies/shared-classes.ts";

export { liveView, type LiveStatus, type LiveView, type LiveViewOptions } from "./live-view.ts";
export {
  liveResponse,
  sendLive,
  type LiveReply,
  type LiveServerResponse,
  type LiveStreamOptions,
} from "./responses.ts";
export type { LiveRecord } from "./row-decoder.ts";
export type { LiveKey, LiveSelection, LiveSelections } from "./selection.ts";
