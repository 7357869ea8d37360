/** The dialog with everything that has no room on the first screen. It is drawn only while it is open. */
import { setBars } from "../drawing/bars.ts";
import { Chart } from "../drawing/chart.ts";
import {
  byId,
  element,
  onPress,
  setAttribute,
  setList,
  setShown,
  setText,
} from "../drawing/dom.ts";
import { ageOf, type Moment } from "../moment.ts";
import { money, plural, whole } from "../words.ts";
import { setOrders } from "./order-links.ts";

const READERS = ["payments", "fraud", "analytics", "unpaid", "inventory", "notifications"] as const;
const BEST_SELLERS = 8;

const dialog = byId<HTMLDialogElement>("details");
const charts = READERS.map(
  (name) => new Chart(byId("all-lags"), 120_000, ({ lags }) => lags[name]),
);
let newest: Moment | undefined;

onPress("open-details", () => {
  dialog.showModal();
  if (newest !== undefined) showDetails(newest);
});
dialog.addEventListener("click", ({ target }) => {
  if (target === dialog) dialog.close();
});

export function showDetails(moment: Moment): void {
  newest = moment;
  if (!dialog.open) return;
  const { state, live } = moment;
  const { recent, totals, cluster, services } = state;
  const age = ageOf(state.log, moment) ?? ageOf(totals, moment) ?? live.sales?.age;
  setText("details-age", age === undefined ? "" : `As of ${age}`);
  setAttribute(dialog, "data-stale", age !== undefined);
  for (const id of ["feed", "alerts", "overdue"]) setAttribute(id, "data-known", totals !== null);
  setAttribute("best", "data-known", live.sales !== undefined);
  setAttribute("driver-list", "data-known", live.drivers !== undefined);
  setAttribute("leaders", "data-known", cluster !== null);
  showTroubles(moment);
  const top = charts.reduce((most, chart) => Math.max(most, chart.highest(moment)), 20);
  for (const chart of charts) chart.draw(moment, top);
  setText("all-lags-top", plural(top, "record"));
  setList(
    "lag-key",
    READERS.map((name) => [name, whole(services[name].lag?.records)]),
  );
  showAllSales(moment);
  setList(
    "feed",
    recent.events.map(({ topic, text }) => [topic, text]),
  );
  setList(
    "alerts",
    recent.alerts.map(({ orderId, reason }) => [orderId, reason]),
  );
  setText("ever-overdue", whole(totals?.everOverdue));
  setList(
    "overdue",
    recent.overdue.map(({ id, amount }) => [id, money(amount)]),
  );
  setList(
    "leaders",
    (cluster?.brokers ?? []).map(({ id, isUp, leads, replicasBehind }) => {
      const behind =
        replicasBehind > 0 ? ` (${plural(replicasBehind, "replica")} catching up)` : "";
      return [`Broker ${id}`, isUp ? `${leads.join(", ") || "none"}${behind}` : "down"];
    }),
  );
  if (!byId<HTMLDetailsElement>("driver-details").open) return;
  const drivers = [...(live.drivers?.rows ?? [])]
    .map(([name, place]) => [String(name), place] as const)
    .sort(([a], [b]) => a.length - b.length || (a < b ? -1 : 1));
  setList(
    "driver-list",
    drivers.map(([name, { x, y, isBusy }]) => [name, `${x}, ${y}, ${isBusy ? "busy" : "free"}`]),
  );
}

function showTroubles({ state: { check, totals } }: Moment): void {
  const { lost = 0, lostIds = [], repeated = 0, repeatedIds = [] } = check ?? {};
  const unreadable = totals?.unreadable ?? 0;
  setShown("troubles", lost + repeated + unreadable > 0);
  setShown("lost-orders", lost > 0);
  setOrders("lost-orders", lostIds, { before: "Lost: ", count: lost });
  setShown("repeated-orders", repeated > 0);
  setOrders("repeated-orders", repeatedIds, { before: "Paid more than once: ", count: repeated });
  setShown("unreadable", unreadable > 0);
  setText(
    "unreadable",
    `${plural(unreadable, "event")} did not match the schema and went to shop.orders-unreadable or shop.payments-unreadable.`,
  );
}

function showAllSales({ live }: Moment): void {
  const sales = live.sales?.rows.get("live");
  const nothing = live.sales === undefined ? undefined : 0;
  const timeZone = live.today?.rows.get("live")?.timeZone;
  setText("revenue", money(sales?.revenue ?? nothing));
  setText("sold", `from ${plural(sales?.orders ?? nothing, "order")}`);
  setText(
    "time-zone",
    timeZone === undefined ? "" : `The shop's day begins at midnight in ${timeZone}.`,
  );
  setBars(
    "all-regions",
    Object.entries(sales?.byRegion ?? {}).map(([region, { revenue }]) => [region, revenue]),
  );
  setList(
    "best",
    (sales?.bestSellers ?? [])
      .slice(0, BEST_SELLERS)
      .map(({ item, quantity }) => [item, plural(quantity, "piece")]),
  );
  const minutes = sales?.minutes ?? [];
  const busiest = minutes.reduce((most, { orders }) => Math.max(most, orders), 1);
  const box = byId("minutes");
  while (box.children.length > minutes.length) box.lastElementChild?.remove();
  for (const [index, { startMs, orders }] of minutes.entries()) {
    const bar = box.children[index] ?? box.appendChild(element("i"));
    setAttribute(bar, "style", `height: ${(orders / busiest) * 100}%`);
    setAttribute(
      bar,
      "title",
      `${new Date(startMs).toLocaleTimeString()}: ${plural(orders, "order")}`,
    );
  }
  setAttribute(box, "aria-label", minutes.map(({ orders }) => orders).join(", ") || "none");
}
