/** The shop's card: its rate of orders, Black Friday and the usual traffic. */
import { act } from "../actions.ts";
import { Chart } from "../drawing/chart.ts";
import { byId, onPress, setAttribute, setText } from "../drawing/dom.ts";
import { ageOf, areAllBrokersDown, isBehind, type Moment } from "../moment.ts";
import { showStatus } from "./services.ts";
import { whole } from "../words.ts";

/** After the user has moved a control, it stays there for this long while the shop's answer is on its way. */
const CONTROL_STAYS_MS = 3000;

const chart = new Chart(byId("rate-chart"), 60_000, ({ ordersPerSecond }) => ordersPerSecond);
const slider = byId<HTMLInputElement>("traffic");
let movedMs = -Infinity;
let switchedMs = -Infinity;

onPress("black-friday", (button) => {
  const isOn = button.ariaChecked !== "true";
  switchedMs = performance.now();
  setAttribute(button, "aria-checked", isOn);
  act({ kind: "black-friday", isOn });
});
slider.addEventListener("input", () => {
  movedMs = performance.now();
  showTraffic(slider.valueAsNumber);
});
slider.addEventListener("change", () => act({ kind: "traffic", perSecond: slider.valueAsNumber }));

function showTraffic(perSecond: number): void {
  if (perSecond > Number(slider.max)) slider.max = String(perSecond);
  slider.valueAsNumber = perSecond;
  setAttribute(slider, "style", `--share: ${(perSecond / Number(slider.max)) * 100}%`);
  setText("traffic-text", `${perSecond} a second`);
}

export function showShop(moment: Moment): void {
  const { state } = moment;
  const { stage, ordersPerSecond } = state;
  const age = ageOf(state, moment);
  const isCutOff = areAllBrokersDown(state);
  showStatus("shop", moment, ordersPerSecond === 0 ? ["open", "plain"] : ["selling", "good"]);
  setAttribute("shop", "data-stale", age !== undefined);
  setAttribute("flow", "data-writes", !isCutOff);
  const isHolding = isCutOff || isBehind(state.unsent, state);
  const job = isHolding
    ? `${whole(state.unsent)} wait in its database.`
    : "Writes each order to the log.";
  setText("shop-note", age === undefined ? job : `As of ${age}.`);
  setAttribute("shop-note", "data-tone", isHolding ? "warn" : "plain");
  setText("rate", whole(ordersPerSecond));
  chart.draw(moment, Math.max(20, chart.highest(moment)));
  if (stage === null) return;
  if (performance.now() - switchedMs >= CONTROL_STAYS_MS)
    setAttribute("black-friday", "aria-checked", stage.isBlackFriday);
  const isHeld = slider.matches(":active") || performance.now() - movedMs < CONTROL_STAYS_MS;
  if (!isHeld) showTraffic(stage.perSecond);
}
