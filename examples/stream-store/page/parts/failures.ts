/** The orders that payments retries, and its dead letters with their buttons. */
import { post } from "../actions.ts";
import { onPress, setAttribute, setEnabled, setList, setShown, setText } from "../drawing/dom.ts";
import { ageOf, type Moment } from "../moment.ts";
import { plural, whole } from "../words.ts";
import { setOrders } from "./order-links.ts";

function report(result: Promise<string>): void {
  result.then(
    (text) => setText("rerun-result", text),
    (thrown: Error) => setText("rerun-result", thrown.message),
  );
}

onPress("register-vouchers", () =>
  report(
    post("/api/actions", { kind: "register-vouchers" }).then(
      () => "The gateway knows the vouchers now. Run the dead letters again.",
    ),
  ),
);
onPress("rerun", () =>
  report(
    post<{ readonly letters: number }>("/api/rerun", {}).then(
      ({ letters }) =>
        `${plural(letters, "letter")} queued, for payments alone. A letter whose voucher is still unknown comes back.`,
    ),
  ),
);

export function showFailures(moment: Moment): void {
  const { failures, stage, check } = moment.state;
  const causes = failures?.causes.filter(({ dead }) => dead > 0) ?? [];
  const dead = failures === null ? undefined : causes.reduce((sum, cause) => sum + cause.dead, 0);
  const retrying = failures?.failing.length;
  const age = ageOf(failures, moment);
  const letters = plural(dead, "dead letter");
  const hasFailures = age === undefined && (dead ?? 0) + (retrying ?? 0) > 0;
  setText(
    "open-failures",
    age === undefined ? `${whole(retrying)} retrying · ${letters}` : `${letters} ${age}`,
  );
  setAttribute("open-failures", "data-tone", hasFailures ? "bad" : "plain");
  showRetries(moment, age === undefined ? "" : `As of ${age}: `, causes.length > 0);
  const { deadIds = [], deadLetters: count = 0 } = check ?? {};
  setShown("dead-orders", count > 0);
  setOrders("dead-orders", deadIds, { before: "Set aside: ", count });
  setList(
    "causes",
    causes.map(({ name, message, dead: count }) => [
      plural(count, "dead letter"),
      `${name}: ${message}`,
    ]),
  );
  setEnabled("register-vouchers", causes.length > 0);
  setEnabled("rerun", causes.length > 0);
  setShown("console-group", stage?.console !== undefined);
  if (stage?.console === undefined) return;
  setAttribute("console-group", "href", new URL("#/groups/shop.payments", stage.console).href);
}

function showRetries({ state: { failures } }: Moment, asOf: string, hasDeadLetters: boolean): void {
  if (failures === null) return setText("failing", "…");
  const [oldest] = failures.failing.toSorted((a, b) => a.sinceMs - b.sinceMs);
  if (oldest === undefined) {
    const hint = hasDeadLetters
      ? "A dead letter is an order that payments has set aside. Fix its cause, and run it again."
      : "No order fails. Send a poison order, or set the gateway to Down.";
    return setText("failing", asOf + hint);
  }
  const { topic, partition, offset, sinceMs, name, orderId } = oldest;
  const place = orderId === undefined ? `${topic}-${partition}@${offset}` : "";
  setOrders("failing", orderId === undefined ? [] : [orderId], {
    before: `${asOf}Payments retries ${plural(failures.failing.length, "order")}, and gives up none. ${place}`,
    after: ` has been failing since ${new Date(sinceMs).toLocaleTimeString()}, with the error ${name}.`,
  });
}
