/** The status of each service, the cards without controls, and the small logs between them. */
import type { LogName, Reader, ServiceName, Totals } from "../../shop-state.ts";
import { OTHER_READERS } from "../drawing/belt.ts";
import { setAttribute, setText } from "../drawing/dom.ts";
import { ageOf, keepsUp, type Moment, type Tone } from "../moment.ts";
import { duration, nounFor, plural, whole } from "../words.ts";

export type Status = readonly [text: string, tone: Tone];

const inputs: Readonly<Partial<Record<ServiceName, LogName>>> = {
  payments: "orders",
  fraud: "orders",
  analytics: "orders",
  unpaid: "orders",
  inventory: "payments",
  notifications: "inventory",
};

/** @param ifRunning replaces "running" and "idle" */
export function showStatus(name: ServiceName, moment: Moment, ifRunning?: Status): void {
  const [text, tone] = statusOf(name, moment, ifRunning);
  setText(`${name}-status`, text);
  setAttribute(`${name}-status`, "data-tone", tone);
  setAttribute(name, "data-tone", tone);
}

function statusOf(name: ServiceName, moment: Moment, ifRunning: Status | undefined): Status {
  const { state, nowMs, isConnected } = moment;
  const { status, sinceMs, lag } = state.services[name];
  if (status === null || !isConnected) return ["…", "plain"];
  if (status === "stopped") {
    const isTimed = name === "payments" && sinceMs !== null;
    return [isTimed ? `stopped for ${duration(nowMs - sinceMs)}` : "stopped", "bad"];
  }
  if (status !== "running") return [status, status === "starting" ? "warn" : "bad"];
  const input = inputs[name];
  const isIdle = input !== undefined && lag?.records === 0 && state.totals?.perSecond[input] === 0;
  return ifRunning ?? (isIdle ? ["idle", "plain"] : ["running", "good"]);
}

function showReader(
  name: Reader,
  moment: Moment,
  total?: { readonly count: number | undefined; readonly unit: string },
): void {
  const { instances, lag, status } = moment.state.services[name];
  const age = ageOf(lag, moment) ?? (total && ageOf(moment.state.totals, moment));
  const count = plural(status === null ? undefined : instances.length, "instance");
  showStatus(name, moment);
  setText(
    `${name}-lag`,
    age === undefined ? `${count} · ${whole(lag?.records)} behind` : `as of ${age}`,
  );
  if (total === undefined) return;
  setAttribute(name, "data-stale", age !== undefined);
  setText(`${name}-total`, whole(total.count));
  setText(`${name}-unit`, total.unit);
}

export function showServices(moment: Moment): void {
  const totals: Partial<Totals> = moment.state.totals ?? {};
  const { alerts, overdue, shipped, notified, perSecond } = totals;
  showReader("fraud", moment, { count: alerts, unit: nounFor(alerts, "alert") });
  showReader("unpaid", moment, { count: overdue, unit: `${nounFor(overdue, "order")} overdue` });
  showReader("inventory", moment, { count: shipped, unit: "shipped" });
  showReader("notifications", moment, { count: notified, unit: "sent" });
  showReader("analytics", moment);
  showStatus("rides", moment);
  setAttribute("unpaid-total", "data-tone", (overdue ?? 0) > 0 ? "warn" : "plain");
  const isCurrent = ageOf(moment.state.totals, moment) === undefined;
  for (const name of ["payments", "inventory", "locations"] as const) {
    const rate = isCurrent ? perSecond?.[name] : undefined;
    setText(`${name}-rate`, `${whole(rate)}/s`);
    setAttribute(`${name}-log`, "data-moves", (rate ?? 0) > 0);
  }
  setText("readers-text", `Three other services read the same orders${paceOf(moment)}.`);
}

function paceOf(moment: Moment): string {
  const keepUp = OTHER_READERS.every((name) => keepsUp(name, moment));
  return keepUp ? ", and keep up" : ", each at its own pace";
}
