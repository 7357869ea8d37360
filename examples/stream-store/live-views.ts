/** The sales and the map of the page. Each view keeps the newest value of each key of its topic, for all browsers. */
import type { Kafka } from "moldau/client";
import { liveView, type LiveSelection } from "moldau/live";
import type { LiveRows } from "./shop-state.ts";
import { dailySales, driverLocations, sales } from "./topics.ts";

/** A driver who has not reported for this long leaves the map. */
const DRIVER_KEEP_MS = 60_000;

export type LiveViews = Readonly<Record<keyof LiveRows, LiveSelection>>;

/** The views end when the client is closed. */
export function openLiveViews(kafka: Kafka): LiveViews {
  return {
    sales: liveView(kafka, sales).all(),
    today: liveView(kafka, dailySales).all(),
    drivers: liveView(kafka, driverLocations, { keepMs: DRIVER_KEEP_MS }).all(),
  };
}
