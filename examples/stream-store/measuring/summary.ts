/**
 * `GET /api/events`: the state and the live views in one summary, twice a second, for scripts. The page does not use it,
 * because each event repeats the whole history.
 */
import type { LiveViews } from "moldau/browser";
import type { DeadLetterList } from "moldau/client";
import type { Stage } from "../messages.ts";
import type { Broker, FeedEntry, LiveRows, Reader, ShopState } from "../shop-state.ts";
import {
  failedOrders,
  shortName,
  TIME_ZONE,
  type FraudAlert,
  type Order,
  type Sales,
} from "../topics.ts";
import { readers } from "./positions.ts";
import type { ShopWindow } from "./shop-window.ts";

export interface View {
  readonly atMs: number;
  readonly stage: Stage | undefined;
  /** The four numbers must be equal once all orders are processed. */
  readonly check: Readonly<Record<"placed" | "paid" | "shipped" | "counted", number>>;
  /** Orders with more than one payment. */
  readonly repeated: number;
  readonly notified: number;
  readonly unreadable: number;
  readonly failures: Pick<DeadLetterList, "failing" | "causes">;
  readonly discarded: number;
  readonly groups: readonly {
    readonly group: string;
    readonly lag: number;
    readonly members: readonly { readonly client: string; readonly partitions: number[] }[];
  }[];
  readonly brokers: readonly Broker[];
  readonly lagHistory: readonly {
    readonly atMs: number;
    readonly lags: Readonly<Record<string, number>>;
  }[];
  readonly sales: Sales | undefined;
  /** The revenue since midnight, in cents. */
  readonly today: { readonly revenue: number; readonly timeZone: string };
  readonly replays: readonly { readonly name: string; readonly sales: Sales }[];
  readonly feed: readonly FeedEntry[];
  readonly alerts: readonly FraudAlert[];
  /** Orders that were not paid in time. */
  readonly unpaid: { readonly count: number; readonly newest: readonly Order[] };
}

/** Undefined until the topics have been read. */
export function summaryOf(window: ShopWindow, views: LiveViews<LiveRows>): View | undefined {
  const state = window.state();
  const { atMs, check, totals, failures, recent } = state;
  if (check === null || totals === null || !views.sales || !views.today) return undefined;
  const [sales, today] = [views.sales.rows, views.today.rows.get("live")];
  const isToday = today !== undefined && today.start <= atMs && atMs < today.end;
  const [placed, counted] = [window.logs.placedNow(), sales.get("live")?.orders ?? 0];
  return {
    atMs,
    stage: state.stage ?? undefined,
    check: { placed, paid: check.paid, shipped: totals.shipped, counted },
    repeated: check.repeated,
    notified: totals.notified,
    unreadable: totals.unreadable,
    failures: { failing: failures?.failing ?? [], causes: failures?.causes ?? [] },
    discarded: check.discarded,
    groups: groupsOf(window, state),
    brokers: state.cluster?.brokers ?? [],
    lagHistory: window.history
      .map((sample) => ({
        atMs: sample.atMs,
        lags: Object.fromEntries(
          Object.entries(sample.lags).map(([name, lag]) => [groupOf(name as Reader), lag]),
        ),
      }))
      .filter(({ lags }) => Object.keys(lags).length > 0),
    sales: sales.get("live"),
    today: { revenue: isToday ? today.revenue : 0, timeZone: TIME_ZONE },
    replays: [...sales]
      .filter(([key]) => key !== "live")
      .map(([name, of]) => ({ name: String(name), sales: of })),
    feed: recent.events,
    alerts: recent.alerts,
    unpaid: { count: totals.everOverdue, newest: recent.overdue },
  };
}

function groupOf(service: Reader): string {
  return shortName(readers[service].group);
}

function groupsOf(window: ShopWindow, { services }: ShopState): View["groups"] {
  return (Object.keys(readers) as Reader[]).map((service) => ({
    group: groupOf(service),
    lag: services[service].lag?.records ?? 0,
    members: (window.logs.reading?.groups.get(readers[service].group)?.members ?? []).map(
      ({ clientId, assignment }) => ({
        client: clientId,
        partitions: assignment
          .filter(({ topic }) => topic !== failedOrders.name)
          .map(({ partition }) => partition)
          .sort((a, b) => a - b),
      }),
    ),
  }));
}
