/** Everything that the page knows at one time, and the facts that several of its parts derive from it. */
import type { LiveRows, Reader, Sample, ShopState } from "../shop-state.ts";
import type { Sales } from "../topics.ts";
import { duration } from "./words.ts";

/** A measurement is stale from this age on. */
export const STALE_MS = 4000;
/** A service with fewer waiting orders than this, or than arrive in `BEHIND_SECONDS`, keeps up. */
const BEHIND_MIN = 20;
const BEHIND_SECONDS = 2;
/** A stream program commits about once a second, so it keeps up even with a lag of a few seconds. */
const KEEPS_UP_SECONDS = 3;
const KEEPS_UP_MIN = 50;

export type Tone = "plain" | "good" | "warn" | "bad";

export interface Rows<Value> {
  readonly rows: ReadonlyMap<unknown, Value>;
  /** Of a stale view: the time since its last change. */
  readonly age: string | undefined;
}

export interface Moment {
  readonly state: ShopState;
  readonly history: readonly Sample[];
  /** A view is missing until its first snapshot. */
  readonly live: { readonly [Name in keyof LiveRows]?: Rows<LiveRows[Name]> | undefined };
  /** The server's time, which the page advances while it has no connection. */
  readonly nowMs: number;
  readonly isConnected: boolean;
}

/** The age of a stale measurement, such as "12 s ago". It is undefined for a current or unknown one. */
export function ageOf(
  measured: { readonly atMs: number } | null,
  moment: Moment,
): string | undefined {
  if (measured === null) return undefined;
  const ageMs = moment.nowMs - measured.atMs;
  return ageMs >= STALE_MS || !moment.isConnected ? `${duration(ageMs)} ago` : undefined;
}

export function isBehind(lag: number | undefined, { ordersPerSecond }: ShopState): boolean {
  return lag !== undefined && lag > Math.max(BEHIND_MIN, (ordersPerSecond ?? 0) * BEHIND_SECONDS);
}

export function keepsUp(name: Reader, moment: Moment): boolean {
  const { services, ordersPerSecond } = moment.state;
  const { status, lag } = services[name];
  const most = Math.max(KEEPS_UP_MIN, (ordersPerSecond ?? 0) * KEEPS_UP_SECONDS);
  return (
    status === "running" && lag !== null && lag.records <= most && ageOf(lag, moment) === undefined
  );
}

/** A current view can still have old figures, because the service that writes its topic may have fallen behind. */
export function salesFreshness(moment: Moment): string | undefined {
  const { live, state } = moment;
  if (live.today === undefined) return undefined;
  const { lag } = state.services.analytics;
  const age = live.today.age ?? live.sales?.age ?? ageOf(lag, moment);
  if (age !== undefined || lag === null) return age;
  return keepsUp("analytics", moment) ? "live" : "delayed";
}

export function driversFreshness(moment: Moment): string | undefined {
  const { live, state } = moment;
  if (live.drivers === undefined) return undefined;
  const age = live.drivers.age ?? ageOf(state.totals, moment);
  const rate = state.totals?.perSecond.locations ?? undefined;
  if (age !== undefined || rate === undefined) return age;
  return rate > 0 ? "live" : "silent";
}

export function gatewayOf({ stage, atMs }: ShopState): "normal" | "slow" | "down" | undefined {
  if (stage === null) return undefined;
  if (stage.gatewayDownUntilMs > atMs) return "down";
  return stage.isGatewaySlow ? "slow" : "normal";
}

export function isRetrying(moment: Moment): boolean {
  const { failures } = moment.state;
  return failures !== null && failures.failing.length > 0 && ageOf(failures, moment) === undefined;
}

export function isPaymentsStopped({ services }: ShopState): boolean {
  return services.payments.status === "stopped" || services.payments.status === "stopping";
}

export function areAllBrokersDown({ stage, cluster }: ShopState): boolean {
  return stage?.broker === "down" || cluster?.brokers.every(({ isUp }) => !isUp) === true;
}

/** The figures of the newest replay, once it has finished. */
export function replayResultOf({ state, live }: Moment): Sales | undefined {
  return state.replay === null ? undefined : live.sales?.rows.get(state.replay.name);
}
