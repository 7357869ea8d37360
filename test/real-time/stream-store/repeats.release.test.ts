/** The Stream Store's check finds payments that the log has twice. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { moldauOnMachine } from "../cli/process.fixture.ts";
import {
  act,
  interrupt,
  isEven,
  oneBroker,
  open,
  place,
  stateWhen,
  viewWhen,
} from "./show.fixture.ts";

test("after a reset of payments, the check names the order that is paid again", async (t) => {
  const show = await open([
    ...oneBroker,
    "--broker-port",
    "0",
    "--console-port",
    "0",
    "--orders-per-second",
    "0",
  ]);
  t.after(() => interrupt(show));
  const id = await place(show);
  await viewWhen(
    show,
    "it is shipped and announced",
    (view) => isEven(view) && view.notified === 2,
  );
  await act(show, { kind: "stop-payments" });
  await stateWhen(
    show,
    "payments has stopped",
    ({ services }) => services.payments.status === "stopped",
  );
  const reset = "group reset shop.payments --to earliest --yes -b".split(" ");
  const { code, stderr } = await moldauOnMachine([...reset, show.bootstrap]);
  assert.equal(code, 0, stderr);
  await act(show, { kind: "start-payments" });
  const { check } = await stateWhen(show, "it is repeated", (state) => state.check?.repeated === 1);
  assert.partialDeepStrictEqual(check, { paid: 1, lost: 0, repeatedIds: [id] });
});
