/** What the Stream Store measures for its page while things break: no loss that is false, and each one that is real. */
import assert from "node:assert/strict";
import { after, afterEach, before, test } from "node:test";
import type { ShopState } from "../../../examples/stream-store/shop-state.ts";
import { valuesOf } from "../../../src/libraries/client/calls/outcome.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import {
  act,
  statesOf,
  interrupt,
  loseOrder,
  open,
  ordersOf,
  place,
  request,
  running,
  stateWhen,
  type Show,
} from "./show.fixture.ts";

const scratch = scratchFolder();
const args = ["--port", "0", "--broker-port", "0", "--data", scratch.path];
const ended = new AbortController();
let show: Show;
/** Every state that a page would have received since the last test. */
const states: ShopState[] = [];
let recording: Promise<void>;
let lostMax = 0;

async function record(): Promise<void> {
  while (!ended.signal.aborted) {
    try {
      for await (const state of statesOf(show, ended.signal)) states.push(state);
    } catch {
      // The shop was killed or stopped.
      await sleep(nodeClock, 100);
    }
  }
}

before(async () => {
  show = await open(args);
  recording = record();
});

afterEach(() => {
  const checks = states.splice(0).flatMap(({ check }) => check ?? []);
  assert.notEqual(checks.length, 0);
  for (const check of checks) {
    const { placed, paid, waiting, inShop, deadLetters, discarded, lost } = check;
    const about = JSON.stringify(check);
    assert.ok(lost <= lostMax, about);
    assert.equal(paid + waiting + inShop + deadLetters + discarded + lost, placed, about);
  }
});

after(async () => {
  ended.abort();
  await recording;
  for (const one of running) await interrupt(one);
  scratch.remove();
});

/** Stops the traffic, and waits until no order is on its way. */
async function settle(): Promise<ShopState> {
  await act(show, { kind: "traffic", perSecond: 0 });
  const { atMs } = await stateWhen(
    show,
    "the traffic has stopped",
    ({ stage, ordersPerSecond }) => stage?.perSecond === 0 && ordersPerSecond === 0,
  );
  return stateWhen(
    show,
    "no order is on its way",
    ({ check }) => check !== null && check.atMs > atMs && check.waiting + check.inShop === 0,
  );
}

function kill({ stage }: ShopState, name: string): void {
  const { pid } = stage?.services.find((one) => one.name === name) ?? assert.fail(`no ${name}`);
  process.kill(pid, "SIGKILL");
}

test("lags count records and no markers, and the partitions are those of the log", async () => {
  await stateWhen(show, "orders are shipped", ({ totals }) => (totals?.shipped ?? 0) > 10);
  await settle();
  await stateWhen(show, "no service is behind", ({ services }) =>
    Object.entries(services).every(
      ([name, { lag, status }]) =>
        status === "running" && (["shop", "rides"].includes(name) || lag?.records === 0),
    ),
  );
  const idle = await stateWhen(
    show,
    "drivers report",
    ({ totals }) => (totals?.perSecond.locations ?? 0) > 0,
  );
  const { pid } = idle.stage!.services.find(({ name }) => name === "inventory")!;
  process.kill(pid, "SIGSTOP");
  try {
    // Each payment has a transaction of its own, and so a marker.
    for (let paid = idle.check!.paid + 1; paid <= idle.check!.paid + 3; paid++) {
      await place(show);
      await stateWhen(show, "it is paid", ({ check }) => check?.paid === paid);
    }
    const { services, log } = await settle();
    assert.equal(services.inventory.lag?.records, 3);
    const orders = await ordersOf(show);
    assert.equal(log?.partitions.length, 6);
    for (const { partition, region, first, end, marks } of log.partitions) {
      const own = orders.filter((one) => one.partition === partition);
      assert.deepEqual([first, end], [0, own.length]);
      assert.ok(own.every(({ order }) => order.region === region));
      assert.deepEqual(marks.payments, { committed: end === 0 ? null : end, lag: 0, instance: 1 });
    }
  } finally {
    process.kill(pid, "SIGCONT");
  }
});

test("poison orders are dead letters, and then discarded or paid", async () => {
  const { paid } = (await settle()).check!;
  await place(show, "/api/poison-orders");
  await stateWhen(show, "one dead letter", ({ check }) => check?.deadLetters === 1);
  await using kafka = await connect(show.bootstrap, { clientId: "test" });
  await kafka.admin.discardDeadLetters("shop.payments", { all: true });
  await stateWhen(show, "it is discarded", ({ check }) => check?.discarded === 1);
  await place(show, "/api/poison-orders");
  await stateWhen(show, "another dead letter", ({ check }) => check?.deadLetters === 1);
  await act(show, { kind: "register-vouchers" });
  await request(show, "/api/rerun", { method: "POST", body: {} });
  const { check } = await stateWhen(show, "it is paid", (state) => state.check?.paid === paid + 1);
  assert.partialDeepStrictEqual(check, { deadLetters: 0, discarded: 1 });
});

test("orders wait while the gateway is down", async () => {
  await act(show, { kind: "gateway-outage", isOn: true });
  await stateWhen(show, "it is down", ({ stage }) => (stage?.gatewayDownUntilMs ?? 0) > 0);
  await place(show);
  await stateWhen(
    show,
    "the order is retried",
    ({ check, failures }) => check?.waiting === 1 && failures?.failing.length === 1,
  );
  await act(show, { kind: "gateway-outage", isOn: false });
  await settle();
});

test("payments that is stopped after a crash does not restart", async () => {
  const statusIs = (wanted: string): Promise<ShopState> =>
    stateWhen(show, `it is ${wanted}`, ({ services }) => services.payments.status === wanted);
  const before_ = await statusIs("running");
  kill(before_, "payments-1");
  await statusIs("restarting");
  await act(show, { kind: "stop-payments" });
  const stopped = await statusIs("stopped");
  assert.ok(stopped.services.payments.sinceMs! >= before_.atMs);
  const later = await stateWhen(
    show,
    "a restart is overdue",
    ({ atMs }) => atMs > stopped.atMs + 1500,
  );
  assert.partialDeepStrictEqual(later.services.payments, { status: "stopped" });
  assert.deepEqual(later.services.payments.instances, []);
  await act(show, { kind: "start-payments" });
  await statusIs("running");
});

test("a replay's mark travels over the log", async () => {
  await act(show, { kind: "replay" });
  const started = await stateWhen(show, "the replay is on its way", ({ log }) =>
    (log?.partitions ?? []).some(({ marks }) => (marks.replay?.committed ?? 0) > 0),
  );
  assert.equal(started.replay?.name, "batch-analytics-1");
  await stateWhen(
    show,
    "it has ended",
    ({ replay, log }) =>
      replay?.isRunning === false && log?.partitions[0]?.marks.replay === undefined,
  );
});

test("kills and rebalances on Black Friday lose nothing", async () => {
  await act(show, { kind: "traffic", perSecond: 3 });
  await act(show, { kind: "black-friday", isOn: true });
  await act(show, { kind: "add-payments" });
  const shared = await stateWhen(show, "two instances share the log", ({ log }) => {
    const owners = log?.partitions.map(({ marks }) => marks.payments?.instance) ?? [];
    return owners.includes(1) && owners.includes(2);
  });
  const paysMore = ({ check: earlier }: ShopState): Promise<ShopState> =>
    stateWhen(
      show,
      "more orders are paid",
      ({ check }) => check?.isChecking === false && check.paid > earlier!.paid + 500,
    );
  kill(shared, "payments-1");
  kill(await paysMore(shared), "shop");
  const beforeKill = await paysMore(
    await stateWhen(show, "it checks", ({ check }) => check !== null),
  );

  await act(show, { kind: "kill-broker", id: 2 });
  const without = await stateWhen(
    show,
    "it is down",
    ({ cluster }) => cluster?.brokers[1]?.isUp === false,
  );
  assert.partialDeepStrictEqual(without.cluster?.brokers[1], { hasFullCopy: false });
  assert.ok(without.log?.partitions.every(({ leader }) => leader !== 2));
  await stateWhen(
    show,
    "it has a full copy",
    ({ cluster }) => cluster?.brokers[1]?.hasFullCopy === true,
  );
  await paysMore(beforeKill);

  await act(show, { kind: "kill-brokers" });
  const down = await stateWhen(
    show,
    "orders wait in the shop",
    ({ stage, unsent }) => stage?.broker === "down" && unsent > 0,
  );
  assert.equal(down.check?.isChecking, true);
  await act(show, { kind: "black-friday", isOn: false });
  const { check } = await settle();
  const ids = new Set((await ordersOf(show)).map(({ order }) => order.id));
  assert.partialDeepStrictEqual(check, { placed: ids.size, paid: ids.size - 1, discarded: 1 });
});

test("an order that is deleted from the log is lost, and a restart neither hides that nor invents more", async () => {
  lostMax = 1;
  const id = await loseOrder(show);
  const { check } = await stateWhen(show, "it is lost", (state) => state.check?.lost === 1);
  assert.partialDeepStrictEqual(check, { lostIds: [id], waiting: 0, isChecking: false });

  // As retention would do. The logs then say nothing about the paid orders or the lost one.
  {
    await using kafka = await connect(show.bootstrap, { clientId: "test" });
    for (const topic of ["shop.orders", "shop.payments"]) {
      const { partitions } = await kafka.admin.describeTopic(topic);
      const all = partitions.map(({ partition }) => ({ topic, partition, before: "end" as const }));
      valuesOf(await kafka.admin.deleteRecords(all));
    }
  }
  assert.equal(await interrupt(show), 0, show.problems());
  show = await open([...args, "--orders-per-second", "0"]);
  assert.notEqual(await place(show), id);
  assert.partialDeepStrictEqual((await settle()).check, {
    placed: check!.placed + 1,
    paid: check!.paid + 1,
    lost: 1,
    lostIds: [id],
  });
});
