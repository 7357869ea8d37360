/** The card of payments: its lag, its instances and its gateway. */
import { act } from "../actions.ts";
import { Chart } from "../drawing/chart.ts";
import { byId, onPress, setAttribute, setEnabled, setText } from "../drawing/dom.ts";
import {
  ageOf,
  gatewayOf,
  isBehind,
  isPaymentsStopped,
  isRetrying,
  type Moment,
} from "../moment.ts";
import { duration, nounFor, plural, whole } from "../words.ts";
import { showStatus, type Status } from "./services.ts";

const chart = new Chart(byId("lag-chart"), 60_000, ({ lags }) => lags.payments);
const slots = [...byId("slots").children];

onPress("payments-switch", (button) =>
  act({ kind: button.getAttribute("data-starts") === "true" ? "start-payments" : "stop-payments" }),
);
onPress("add-payments", () => act({ kind: "add-payments" }));
onPress("remove-payments", () => act({ kind: "remove-payments" }));
onPress("gateway-normal", () =>
  act({ kind: "slow-gateway", isOn: false }, { kind: "gateway-outage", isOn: false }),
);
onPress("gateway-slow", () =>
  act({ kind: "slow-gateway", isOn: true }, { kind: "gateway-outage", isOn: false }),
);
onPress("gateway-down", () =>
  act({ kind: "gateway-outage", isOn: true }, { kind: "slow-gateway", isOn: false }),
);

export function showPayments(moment: Moment): void {
  const { state } = moment;
  const { status } = state.services.payments;
  const waiting = state.check?.waiting;
  const age = ageOf(state.check, moment);
  const tone = isBehind(waiting, state) ? "warn" : "plain";
  showStatus("payments", moment, troubleOf(moment));
  setAttribute("payments", "data-stale", age !== undefined);
  setText("payments-note", noteOf(moment));
  setText("payments-lag", whole(waiting));
  setText(
    "payments-unit",
    age === undefined ? `${nounFor(waiting, "order")} waiting` : `waiting ${age}`,
  );
  setAttribute("payments-lag", "data-tone", tone);
  setAttribute("lag-chart", "data-tone", tone);
  chart.draw(moment, Math.max(50, chart.highest(moment)));
  const isStopped = isPaymentsStopped(state);
  setAttribute("payments-switch", "data-starts", isStopped);
  setText("payments-switch-text", isStopped ? "Start payments" : "Stop payments");
  setEnabled("payments-switch", status !== null && status !== "stopping");
  for (const name of ["normal", "slow", "down"]) {
    setAttribute(`gateway-${name}`, "aria-pressed", gatewayOf(state) === name);
  }
  showInstances(moment);
}

function troubleOf(moment: Moment): Status | undefined {
  if (isRetrying(moment)) return ["retrying", "warn"];
  return gatewayOf(moment.state) === "slow" ? ["slow", "warn"] : undefined;
}

function noteOf({ state }: Moment): string {
  if (isPaymentsStopped(state)) return "Will continue at its mark in the log.";
  const gateway = gatewayOf(state);
  const leftMs = (state.stage?.gatewayDownUntilMs ?? 0) - state.atMs;
  if (gateway === "down") return `The gateway is back in ${duration(leftMs + 999)}.`;
  return gateway === "slow"
    ? "Each payment takes five seconds."
    : "Reads each order, and charges for it.";
}

/** A slot is outlined while its instance has a process, and filled once it has a partition. */
function showInstances({ state }: Moment): void {
  const { instances, status } = state.services.payments;
  const readers = new Set(state.log?.partitions.map(({ marks }) => marks.payments?.instance));
  for (const [index, slot] of slots.entries()) {
    const isRunning = instances.includes(index + 1);
    setText(slot, isRunning ? String(index + 1) : "");
    setAttribute(slot, "data-reads", isRunning && readers.has(index + 1));
  }
  setAttribute(
    "slots",
    "aria-label",
    status === null ? "unknown" : plural(instances.length, "instance"),
  );
  setEnabled("add-payments", instances.length < slots.length);
  setEnabled("remove-payments", instances.length > 0);
}
