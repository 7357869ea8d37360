/** Starts the Stream Store as processes, and uses its HTTP API as its page does. */
import assert from "node:assert/strict";
import { spawn, type ChildProcess } from "node:child_process";
import * as http from "node:http";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { View } from "../../../examples/stream-store/measuring/summary.ts";
import type { ShopState } from "../../../examples/stream-store/shop-state.ts";
import type { Order } from "../../../examples/stream-store/topics.ts";
import { valuesOf } from "../../../src/libraries/client/calls/outcome.ts";
import { connect } from "../../../src/libraries/client/connect.ts";
import { nodeClock } from "../../../src/common/platform/node/clock.ts";
import { eventually } from "../../../src/common/platform/simulated/eventually.fixture.ts";
import { sleep } from "../../../src/common/platform/waiting.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const hooks = pathToFileURL(join(root, "scripts", "setup", "moldau-from-source.mjs")).href;
const program = join(root, "examples", "stream-store", "run.ts");
export const WAIT_MS = 90_000;

export const oneBroker = ["--port", "0", "--brokers", "1"] as const;

export interface Show {
  readonly process: ChildProcess;
  readonly address: string;
  readonly bootstrap: string;
  readonly output: () => string;
  readonly problems: () => string;
}

export const running = new Set<Show>();

export async function open(args: readonly string[], env: NodeJS.ProcessEnv = {}): Promise<Show> {
  const child = spawn(process.execPath, ["--import", hooks, program, ...args], {
    stdio: ["ignore", "pipe", "pipe"],
    env: { ...process.env, ...env },
    // A group of its own, as a terminal makes one.
    detached: true,
  });
  let output = "";
  let problems = "";
  child.stderr.on("data", (bytes: Buffer) => (problems += bytes.toString()));
  const [, address = "", bootstrap = ""] = await new Promise<readonly string[]>(
    (resolve, reject) => {
      child.stdout.on("data", (bytes: Buffer) => {
        output += bytes.toString();
        const match = /The shop is open: (\S+) +\(broker at ([^;]+);/.exec(output);
        if (match !== null) resolve(match);
      });
      child.on("close", (code) => reject(new Error(`it ended with ${code}: ${output}${problems}`)));
    },
  );
  const opened = {
    process: child,
    address,
    bootstrap,
    output: () => output,
    problems: () => problems,
  };
  running.add(opened);
  return opened;
}

/** As Ctrl-C in a terminal: to every process of the group at once. */
export async function interrupt(of: Show): Promise<number | null> {
  const ended = new Promise<number | null>((resolve) => of.process.once("exit", resolve));
  process.kill(-(of.process.pid ?? 0), "SIGINT");
  running.delete(of);
  return ended;
}

export function request(
  of: Show,
  path: string,
  options: {
    readonly method?: string;
    readonly headers?: http.OutgoingHttpHeaders;
    readonly body?: unknown;
  } = {},
): Promise<{ readonly status: number; readonly text: string }> {
  const { method = "GET", headers = {}, body } = options;
  return new Promise((resolve, reject) => {
    const sent = http.request(`${of.address}${path}`, { method, headers }, (response) => {
      let text = "";
      response.on("data", (bytes: Buffer) => (text += bytes.toString()));
      response.on("end", () => resolve({ status: response.statusCode ?? 0, text }));
    });
    sent.on("error", reject);
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

export async function act(of: Show, action: object): Promise<void> {
  const { status } = await request(of, "/api/actions", { method: "POST", body: action });
  assert.equal(status, 202);
}

/** The summary of `/api/events` once it meets the condition. */
export function viewWhen(of: Show, about: string, holds: (view: View) => boolean): Promise<View> {
  return valueWhen(of, viewsOf, about, holds);
}

/** The page's state once it meets the condition. */
export function stateWhen(
  of: Show,
  about: string,
  holds: (state: ShopState) => boolean,
): Promise<ShopState> {
  return valueWhen(of, statesOf, about, holds);
}

/** Like a page, it asks again while the shop is down. */
function valueWhen<T>(
  of: Show,
  read: (of: Show, signal: AbortSignal) => AsyncIterable<T>,
  about: string,
  holds: (value: T) => boolean,
): Promise<T> {
  const limit = AbortSignal.timeout(WAIT_MS);
  const follow = async (): Promise<T> => {
    let last = "";
    try {
      for await (const value of read(of, limit)) {
        last = JSON.stringify(value);
        if (holds(value)) return value;
      }
    } catch (thrown) {
      if (!(thrown instanceof TypeError) && !limit.aborted) throw thrown;
    }
    return assert.fail(`${of.problems()} ${last}`);
  };
  return eventually(nodeClock, about, follow, { withinMs: WAIT_MS });
}

/** The states at the page's pace. */
export async function* statesOf(of: Show, signal: AbortSignal): AsyncGenerator<ShopState> {
  for (;;) {
    const response = await fetch(`${of.address}/api/state`, { signal });
    yield (await response.json()) as ShopState;
    await sleep(nodeClock, 250, signal);
  }
}

async function* viewsOf(of: Show, signal: AbortSignal): AsyncGenerator<View> {
  for await (const { name, data } of eventsOf(of, "/api/events", signal))
    if (name === "view") yield JSON.parse(data) as View;
}

export async function* eventsOf(
  of: Show,
  path: string,
  signal: AbortSignal,
): AsyncGenerator<{ readonly name: string; readonly data: string }, void, undefined> {
  const response = await fetch(`${of.address}${path}`, { signal });
  let text = "";
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    const events = text.split("\n\n");
    text = events.pop() ?? "";
    for (const event of events) {
      const [, name = "", data = ""] = /^event: (.*)\ndata: (.*)$/s.exec(event) ?? [];
      yield { name, data };
    }
  }
}

export const isEven = ({ check: { placed, paid, shipped, counted }, repeated }: View): boolean =>
  repeated === 0 && placed > 0 && placed === paid && paid === shipped && shipped === counted;

export interface SeenOrder {
  readonly partition: number;
  readonly offset: number;
  readonly order: Order;
}

export async function ordersOf(of: Show): Promise<SeenOrder[]> {
  await using kafka = await connect(of.bootstrap, { clientId: "test" });
  const records = kafka.consume("shop.orders", { from: "earliest", until: "end" });
  const orders: SeenOrder[] = [];
  for await (const { partition, offset, value } of records)
    orders.push({ partition, offset, order: JSON.parse(String(value)) as Order });
  return orders.sort((a, b) => a.partition - b.partition || a.offset - b.offset);
}

/** Places an order through the API, and returns its id. */
export async function place(of: Show, path = "/api/orders"): Promise<string> {
  const body = { region: "EU", item: "Kettle", quantity: 1 };
  const { status, text } = await request(of, path, { method: "POST", body });
  assert.equal(status, 202);
  return (JSON.parse(text) as Order).id;
}

/**
 * Stops the traffic and `payments`, places an order, and deletes it from the log with the paid orders before it. Returns
 * its id.
 */
export async function loseOrder(of: Show): Promise<string> {
  await act(of, { kind: "traffic", perSecond: 0 });
  const { atMs } = await stateWhen(
    of,
    "the traffic has stopped",
    (state) => state.stage?.perSecond === 0,
  );
  await stateWhen(
    of,
    "no order waits",
    ({ check }) => check !== null && check.atMs > atMs && check.waiting + check.inShop === 0,
  );
  await act(of, { kind: "stop-payments" });
  await stateWhen(
    of,
    "payments has stopped",
    ({ services }) => services.payments.status === "stopped",
  );
  const id = await place(of);
  await stateWhen(of, "the order waits", ({ check }) => check?.waiting === 1);
  const { partition, offset } =
    (await ordersOf(of)).find(({ order }) => order.id === id) ?? assert.fail(`no ${id} in the log`);
  await using kafka = await connect(of.bootstrap, { clientId: "test" });
  valuesOf(
    await kafka.admin.deleteRecords([{ topic: "shop.orders", partition, before: offset + 1 }]),
  );
  return id;
}

/** The number of orders that are only in the bucket. */
export async function tieredOrdersOf(of: Show): Promise<number> {
  await using kafka = await connect(of.bootstrap, { clientId: "test" });
  const { partitions } = await kafka.admin.describeTopic("shop.orders");
  const starts = await kafka.admin.listOffsets(
    partitions.map(({ partition }) => ({ topic: "shop.orders", partition, at: "earliestLocal" })),
  );
  return starts.reduce((sum, { value }) => sum + (value?.offset ?? 0), 0);
}

/** Lets the first orders leave the disks. Later ones stay in active segments, which recovery points copy. */
export async function tierFirstOrders(of: Show): Promise<void> {
  await using kafka = await connect(of.bootstrap, { clientId: "test" });
  const orders = { type: "topic", name: "shop.orders" } as const;
  await kafka.admin.alterConfigs(orders, { "segment.ms": 1000, "local.retention.ms": 1 });
  await eventually(nodeClock, "orders are tiered", async () => (await tieredOrdersOf(of)) > 20, {
    withinMs: WAIT_MS,
    everyMs: 200,
  });
  await kafka.admin.alterConfigs(orders, { "segment.ms": null, "local.retention.ms": null });
}
