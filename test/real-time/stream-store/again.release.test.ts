/**
 * The Stream Store beside its page: what its events carry, ports that are taken, Ctrl-C, another show on the same
 * folder, a service that is killed, a broker that is elsewhere, and requests of other sites.
 */
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import * as net from "node:net";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { View } from "../../../examples/stream-store/measuring/summary.ts";
import type { LiveRows } from "../../../examples/stream-store/shop-state.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import { watchLive, type LiveViews } from "../../../src/libraries/live/browser.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { jsonLines, scratchFolder } from "../../cli/moldau.fixture.ts";
import { moldauOnMachine, startBroker, type Ready } from "../cli/process.fixture.ts";
import { reservePort } from "../ports.fixture.ts";
import {
  WAIT_MS,
  act,
  eventsOf,
  interrupt,
  isEven,
  oneBroker,
  open,
  ordersOf,
  place,
  request,
  running,
  tierFirstOrders,
  tieredOrdersOf,
  type SeenOrder,
  type Show,
  viewWhen,
} from "./show.fixture.ts";

const TRACEPARENT = /^00-[0-9a-f]{32}-[0-9a-f]{16}-01$/;

const scratch = scratchFolder();
let show: Show;

/** A port that another program uses. */
async function takePort(): Promise<{ readonly port: number; readonly close: () => void }> {
  const server = net.createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as net.AddressInfo;
  return { port, close: () => void server.close() };
}

/** A customer hears of the payment and of the shipment. */
function isNotifiedOnce(view: View): boolean {
  return isEven(view) && view.notified === 2 * view.check.placed;
}

before(async () => {
  show = await open([...oneBroker, "--broker-port", "0", "--data", scratch.path]);
});

after(async () => {
  for (const one of running) await interrupt(one);
  scratch.remove();
});

test("an order goes to a partition of its region, and what follows it carries its trace", async () => {
  await act(show, { kind: "traffic", perSecond: 0 });
  const catalog = (await request(show, "/api/catalog")).text;
  const { regions } = JSON.parse(catalog) as { readonly regions: readonly string[] };
  assert.deepEqual(regions, ["EU", "US", "Africa"]);
  const placed = new Map<string, string>();
  for (const region of regions) {
    for (let index = 0; index < 4; index++) {
      const body = { region, item: "Kettle", quantity: 9 };
      const { status, text } = await request(show, "/api/orders", { method: "POST", body });
      assert.equal(status, 202);
      placed.set((JSON.parse(text) as { id: string }).id, region);
    }
  }
  // So many pieces are an alert each. A customer hears of the payment and of the shipment.
  await viewWhen(show, "all is shipped, reported and looked at", (view) => {
    const { check, notified, sales } = view;
    return isEven(view) && notified >= 2 * check.placed && (sales?.alerts ?? 0) >= placed.size;
  });
  const kafka = await connect(show.bootstrap, { clientId: "test" });
  const traces = new Map<string, Map<string, string>>();
  for (const topic of ["orders", "payments", "inventory", "notifications", "fraud-alerts"]) {
    const records = kafka.consume(`shop.${topic}`, { until: "end" });
    for await (const { key, headers, partition } of records) {
      const id = key?.toString() ?? "";
      if (!placed.has(id)) continue;
      const trace = headers.text("traceparent") ?? "";
      assert.match(trace, TRACEPARENT, topic);
      traces.set(topic, (traces.get(topic) ?? new Map<string, string>()).set(id, trace));
      const source = { orders: "shop", "fraud-alerts": "fraud" }[topic] ?? topic;
      assert.equal(headers.text("source"), source);
      if (topic !== "orders") continue;
      const region = regions.findIndex((one) => one === placed.get(id));
      assert.equal(Math.floor(partition / 2), region, `${id} of ${placed.get(id)}`);
    }
  }
  await kafka.close();
  assert.equal(traces.get("orders")?.size, placed.size);
  assert.equal(new Set(traces.get("orders")?.values()).size, placed.size, "a trace for each");
  for (const [topic, of] of traces)
    assert.deepEqual([...of].sort(), [...traces.get("orders")!].sort(), topic);
});

test("services that are killed in the middle of their work lose nothing", async () => {
  await act(show, { kind: "traffic", perSecond: 50 });
  const names = ["inventory", "notifications", "payments-1", "analytics", "fraud", "unpaid"];
  const pidsIn = ({ stage }: View): (number | undefined)[] =>
    names.map((name) => stage?.services.find((service) => service.name === name)?.pid);
  const before_ = await viewWhen(
    show,
    "orders are shipped",
    ({ check }) => check.placed > 50 && check.shipped > 12,
  );
  const killed = pidsIn(before_);
  for (const pid of killed) process.kill(pid ?? 0, "SIGKILL");
  await viewWhen(show, "others run instead", (view) => {
    const pids = pidsIn(view);
    const areOthers = pids.every((pid, index) => pid !== undefined && pid !== killed[index]);
    return areOthers && view.check.shipped > before_.check.shipped + 20;
  });
  await act(show, { kind: "traffic", perSecond: 0 });
  await viewWhen(show, "the sums are even", isNotifiedOnce);
});

test("an order that the log has twice is paid, shipped and announced once", async () => {
  await act(show, { kind: "traffic", perSecond: 0 });
  const { partition, order } = (await ordersOf(show)).find((one) => one.order.region === "EU")!;
  await using kafka = await connect(show.bootstrap, { clientId: "test" });
  const again = { partition, key: order.id, value: JSON.stringify(order) };
  await kafka.producer().send("shop.orders", again);
  // One of two orders in a row follows it in its partition.
  const last = Number([await place(show), await place(show)][1]!.slice("order-".length));
  await viewWhen(show, "the next orders are paid", ({ check }) => check.paid === last);
  const payments = await Array.fromAsync(kafka.consume("shop.payments", { until: "end" }));
  assert.equal(payments.filter(({ key }) => String(key) === order.id).length, 1);
  await viewWhen(show, "the sums are even", isNotifiedOnce);
});

test("drivers are on the map, and move", async () => {
  const seen = new Map<unknown, Set<string>>();
  const watch = watchLive<LiveRows>(
    `${show.address}/api/live`,
    ({ drivers }) => {
      for (const [key, { x, y }] of drivers?.rows ?? [])
        seen.set(key, (seen.get(key) ?? new Set()).add(`${x} ${y}`));
      if ([...seen.values()].filter((places) => places.size > 2).length === 60) watch.stop();
    },
    { signal: AbortSignal.timeout(WAIT_MS) },
  );
  await watch;
  assert.equal([...seen.values()].filter((places) => places.size > 2).length, 60);
  for await (const { name, data } of eventsOf(show, "/api/events", AbortSignal.timeout(WAIT_MS))) {
    const drivers = name === "drivers" ? (JSON.parse(data) as LiveRows["drivers"][]) : [];
    for (const { driver, x, y } of drivers)
      assert.ok(x >= 0 && x <= 1000 && y >= 0 && y <= 400, `${driver} at ${x}, ${y}`);
    if (drivers.length === 60) break;
  }
});

test("the live views have the sales of the orders in the log", async () => {
  await viewWhen(show, "the sums are even", isEven);
  // An order that the log has twice counts once.
  const byId = new Map((await ordersOf(show)).map(({ order }) => [order.id, order]));
  const orders = [...byId.values()];
  let views: LiveViews<LiveRows> = {};
  const watch = watchLive<LiveRows>(`${show.address}/api/live`, (changed) => (views = changed));
  const sumOf = (some: typeof orders): number => some.reduce((sum, one) => sum + one.amount, 0);
  const agrees = (): boolean => {
    assert.equal(views.sales?.rows.get("live")?.revenue, sumOf(orders));
    const day = views.today?.rows.get("live") ?? assert.fail("no day has sales");
    const own = orders.filter(({ placedMs }) => placedMs >= day.start);
    assert.ok(own.length > 0 && own.every(({ placedMs }) => placedMs < day.end));
    assert.equal(day.revenue, sumOf(own));
    for (const [region, revenue] of Object.entries(day.byRegion))
      assert.equal(revenue, sumOf(own.filter((one) => one.region === region)), region);
    return true;
  };
  await eventually(nodeClock, "the views agree", agrees, { withinMs: WAIT_MS }).finally(watch.stop);
});

test("after Ctrl-C another show on the same folder goes on, and replays begin at the first order", async (t) => {
  const { check } = await viewWhen(show, "the sums are even", isEven);
  // The killed services of the test before said nothing; what is said now is wrong.
  const said = show.problems().length;
  await act(show, { kind: "traffic", perSecond: 100 });
  await viewWhen(show, "orders go on", (view) => view.check.placed > check.placed + 100);
  await act(show, { kind: "replay" });
  const { replays: first } = await viewWhen(
    show,
    "a replay",
    ({ replays }) => replays.length === 1,
  );
  assert.equal(first[0]?.sales.isSameAsLive, true, "though orders went on");
  assert.equal(await interrupt(show), 0, show.problems());
  assert.equal(show.problems().slice(said), "");

  const { port, close } = await takePort();
  t.after(close);
  show = await open([...oneBroker, "--broker-port", String(port), "--data", scratch.path]);
  assert.match(show.output(), new RegExp(`Port ${port} is in use`));
  await act(show, { kind: "traffic", perSecond: 0 });
  const again = await viewWhen(show, "the sums are even again", isEven);
  assert.ok(again.check.placed > check.placed + 100, "what was placed before is there");
  await act(show, { kind: "replay" });
  const { replays, sales } = await viewWhen(show, "a replay", (view) => view.replays.length === 2);
  const { name, sales: replayed } = replays.at(-1)!;
  assert.equal(name, "batch-analytics-2");
  assert.equal(replayed.isSameAsLive, true);
  assert.deepEqual(
    [replayed.orders, replayed.revenue, replayed.alerts, replayed.byRegion, replayed.bestSellers],
    [sales?.orders, sales?.revenue, sales?.alerts, sales?.byRegion, sales?.bestSellers],
  );
  assert.equal(replayed.orders, again.check.placed);
});

test("a broker that is killed in the rush comes back, and the sums are even", async () => {
  await act(show, { kind: "traffic", perSecond: 4 });
  await act(show, { kind: "black-friday", isOn: true });
  await act(show, { kind: "add-payments" });
  // So that the payments fall behind, however quick this machine is.
  await act(show, { kind: "slow-gateway", isOn: true });
  const before_ = await viewWhen(show, "the rush", ({ groups }) =>
    groups.some(({ group, lag }) => group === "payments" && lag > 200),
  );
  await act(show, { kind: "kill-brokers" });
  await act(show, { kind: "kill-brokers" });
  await viewWhen(show, "it is down", ({ stage }) => stage?.broker === "down");
  await act(show, { kind: "black-friday", isOn: false });
  await act(show, { kind: "slow-gateway", isOn: false });
  await viewWhen(show, "it is up", ({ stage }) => stage?.broker === "up");
  await act(show, { kind: "traffic", perSecond: 0 });
  const after_ = await viewWhen(show, "the sums are even", isEven);
  assert.ok(after_.check.placed > before_.check.placed);
});

test("an event that cannot be read is put aside, and everybody goes on", async () => {
  await act(show, { kind: "traffic", perSecond: 0 });
  const before_ = await viewWhen(show, "the sums are even", isEven);
  const kafka = await connect(show.bootstrap, { clientId: "test" });
  const producer = kafka.producer();
  const unreadable = [
    { key: "order-1", value: '{"hello":"world"}' },
    { key: null, value: "no JSON" },
    { key: "order-2", value: null },
  ];
  await producer.sendAll("shop.orders", unreadable);
  await producer.send("shop.payments", { value: '{"orderId":"order-1","quantity":"many"}' });
  await kafka.close();
  const body = { region: "EU", item: "Kettle", quantity: 1 };
  await request(show, "/api/orders", { method: "POST", body });
  const after_ = await viewWhen(
    show,
    "the order behind them is counted",
    (view) => view.unreadable === 4 && view.check.placed > before_.check.placed && isEven(view),
  );
  const pids = ({ stage }: View): string => JSON.stringify(stage?.services);
  assert.equal(pids(after_), pids(before_), "no service ended");
});

test("an order that was accepted without a broker survives a shop that is killed", async () => {
  await act(show, { kind: "traffic", perSecond: 0 });
  const before_ = await viewWhen(show, "the sums are even", isEven);
  await act(show, { kind: "kill-brokers" });
  await viewWhen(show, "the broker is down", ({ stage }) => stage?.broker === "down");
  const body = { region: "US", item: "Kettle", quantity: 7 };
  const { status, text } = await request(show, "/api/orders", { method: "POST", body });
  assert.equal(status, 202);
  const { id } = JSON.parse(text) as { id: string };
  const shop = before_.stage?.services.find(({ name }) => name === "shop");
  process.kill(shop?.pid ?? 0, "SIGKILL");
  await viewWhen(
    show,
    "it is counted",
    (view) => view.check.placed === before_.check.placed + 1 && isEven(view),
  );
  const kafka = await connect(show.bootstrap, { clientId: "test" });
  const keys: unknown[] = [];
  for await (const { key } of kafka.consume("shop.orders", { until: "end" }))
    keys.push(String(key));
  await kafka.close();
  assert.equal(keys.filter((key) => key === id).length, 1);
});

test("other sites neither look nor act, and nonsense is no action", async () => {
  const { host } = new URL(show.address);
  const action = { method: "POST", body: { kind: "kill-brokers" } };
  for (const headers of [
    { origin: "http://evil.example" },
    { origin: "null" },
    { host: "evil.example" },
    { host: `127.0.0.1.evil.example:${new URL(show.address).port}` },
    { "sec-fetch-site": "cross-site" },
    { "sec-fetch-site": "same-site" },
  ]) {
    const { status } = await request(show, "/api/actions", { ...action, headers });
    assert.equal(status, 403, JSON.stringify(headers));
  }
  const rebound = await request(show, "/api/events", { headers: { host: "evil.example" } });
  assert.equal(rebound.status, 403);
  for (const body of [
    {},
    { kind: "x" },
    { kind: "traffic", perSecond: "x" },
    { kind: "traffic" },
    { kind: "kill-broker" },
    [],
  ]) {
    assert.equal((await request(show, "/api/actions", { method: "POST", body })).status, 400);
  }
  const orders = [
    { region: "EU" },
    { region: "EU", item: "Kettle", quantity: 1.5 },
    { region: "x" },
  ];
  for (const body of orders) {
    assert.equal((await request(show, "/api/orders", { method: "POST", body })).status, 400);
  }
  assert.equal((await request(show, "/../run.ts")).status, 404);
  assert.equal((await request(show, "/%2e%2e/run.ts")).status, 404);
  assert.equal((await request(show, "/api/catalog", { headers: { host } })).status, 200);
});

test("with a broker elsewhere and a port that is taken it opens all the same", async (t) => {
  const folder = scratchFolder();
  const broker = await startBroker(["dev", "--port", "0"], { folder: folder.path });
  const { port, close } = await takePort();
  t.after(async () => {
    close();
    await broker.stop();
    folder.remove();
  });
  const elsewhere = await open(["--port", String(port), "--bootstrap", broker.ready.bootstrap]);
  assert.match(elsewhere.output(), new RegExp(`Port ${port} is in use`));
  await viewWhen(elsewhere, "orders are placed", ({ check }) => check.placed > 10);
  await act(elsewhere, { kind: "traffic", perSecond: 0 });
  const view = await viewWhen(elsewhere, "the sums are even", isEven);
  assert.equal(view.stage?.broker, "elsewhere");
  assert.equal(await interrupt(elsewhere), 0, elsewhere.problems());
  assert.equal(elsewhere.problems(), "");
});

/** The row of the orders in `moldau restore --dry-run`. */
async function dryRun(tier: string): Promise<{ upTo: string; endOffsets: number[] }> {
  const { stdout, stderr } = await moldauOnMachine(["restore", tier, "--dry-run"]);
  const row = jsonLines(stdout).find(({ topic }) => topic === "shop.orders") ?? assert.fail(stderr);
  return row as { upTo: string; endOffsets: number[] };
}

/** Kills the brokers and the services, and deletes all their files. */
async function destroy(of: Show, data: string): Promise<void> {
  const { pid, nodes = [] } = JSON.parse(readFileSync(join(data, "broker.json"), "utf8")) as Ready;
  const ended = new Promise((resolve) => of.process.once("close", resolve));
  const pids = [-of.process.pid!, pid, ...nodes.map((node) => node.pid)];
  // All are frozen first, so that none reacts to the end of another.
  for (const one of pids) process.kill(one, "SIGSTOP");
  for (const one of pids.toReversed()) process.kill(one, "SIGKILL");
  running.delete(of);
  await ended;
  rmSync(data, { recursive: true });
}

test("after the loss of all disks the restored shop has the totals that --dry-run named, and goes on", async (t) => {
  const folder = scratchFolder();
  t.after(() => folder.remove());
  const [data, tier] = [join(folder.path, "shop"), join(folder.path, "bucket")];
  const args = ["--port", "0", "--broker-port", "0", "--data", data, "--tier", tier];
  const lost = await open([...args, "--orders-per-second", "20"]);
  await viewWhen(
    lost,
    "orders are counted",
    ({ check }) => check.counted > 20 && check.shipped > 20,
  );
  await tierFirstOrders(lost);
  const readings: { readonly orders: SeenOrder[]; readonly atMs: number }[] = [];
  await eventually(
    nodeClock,
    "a point of the busy shop, and orders after it",
    async () => {
      const orders = await ordersOf(lost);
      readings.push({ orders, atMs: Date.now() });
      const { upTo, endOffsets } = await dryRun(tier);
      return (
        Date.parse(upTo) > readings[0]!.atMs &&
        orders.filter((one) => one.offset >= endOffsets[one.partition]!).length > 10
      );
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
  const destroyedAt = new Date().toISOString();
  await destroy(lost, data);

  const { upTo, endOffsets } = await dryRun(tier);
  const restored = await moldauOnMachine([
    "restore",
    tier,
    "--brokers",
    "3",
    "--data",
    join(data, "broker"),
  ]);
  assert.equal(restored.code, 0, restored.stderr);
  const back = await open([...args, "--orders-per-second", "0"]);
  const kept = await ordersOf(back);
  const tiered = await tieredOrdersOf(back);
  assert.ok(tiered > 20 && tiered < kept.length, `${tiered} of ${kept.length} orders are tiered`);
  assert.equal(
    kept.length,
    endOffsets.reduce((sum, end) => sum + end),
  );
  assert.partialDeepStrictEqual(
    kept,
    readings.findLast(({ atMs }) => atMs < Date.parse(upTo))!.orders,
  );
  const seen = readings.at(-1)!.orders;
  assert.partialDeepStrictEqual(
    kept,
    seen.filter((one) => one.offset < endOffsets[one.partition]!),
  );

  await viewWhen(
    back,
    "the sums are even",
    (view) => isEven(view) && view.check.counted === kept.length,
  );
  await act(back, { kind: "replay" });
  const { replays } = await viewWhen(back, "a replay", (view) => view.replays.length === 1);
  const revenue = kept.reduce((sum, { order }) => sum + order.amount, 0);
  assert.partialDeepStrictEqual(replays[0]?.sales, {
    orders: kept.length,
    revenue,
    isSameAsLive: true,
  });
  const placed = seen.filter(({ order }) => order.placedMs <= Date.parse(upTo)).length;
  t.diagnostic(
    `destroyed at ${destroyedAt} with ${seen.length} orders; --dry-run named ${upTo}, when ${placed} were placed; the replay has ${kept.length} orders, ${tiered} of them from tiered segments, and a revenue of ${revenue}`,
  );
  await request(back, "/api/orders", {
    method: "POST",
    body: { region: "EU", item: "Kettle", quantity: 9 },
  });
  await viewWhen(
    back,
    "a new order is counted",
    (view) => isEven(view) && view.check.counted === kept.length + 1,
  );
  assert.equal(await interrupt(back), 0, back.problems());
});

test("--help lists the options, and a wrong option gets a reason", async () => {
  for (const [args, said] of [
    ["--help", /^it ended with 0: Usage: .*--console-port PORT/s],
    ["--colour", /^it ended with 2: Unknown option '--colour'\n.*--help/],
    ["--brokers many", /--brokers takes a whole number/],
    ["--bootstrap 127.0.0.1:1 --console-port 1", /--console-port is for the brokers of the shop/],
  ] as const)
    await assert.rejects(open(args.split(" ")), { message: said });
});

test("where no broker answers it says so, and ends", async () => {
  const bootstrap = `127.0.0.1:${await reservePort()}`;
  await assert.rejects(open(["--port", "0", "--bootstrap", bootstrap]), (error: Error) => {
    assert.match(
      error.message,
      /^it ended with 1: moldau: \S+ warn +no broker answers: .*; trying again for \d+ s\nno broker answers/,
    );
    assert.doesNotMatch(error.message, /\n\s+at /);
    return true;
  });
});
