import assert from "node:assert/strict";
import { test } from "node:test";
import { scratchFolder } from "../../cli/moldau.fixture.ts";
import { startSeaweedFs } from "../buckets/s3-servers.fixture.ts";
import { moldauOnMachine } from "../cli/process.fixture.ts";
import {
  act,
  interrupt,
  isEven,
  oneBroker,
  open,
  ordersOf,
  tierFirstOrders,
  viewWhen,
} from "./show.fixture.ts";

test("deleted orders return from SeaweedFS after 30 points, and their replay has the totals up to the point", async (t) => {
  await using opened = new AsyncDisposableStack();
  const store = opened.use(await startSeaweedFs());
  const { path } = opened.adopt(scratchFolder(), (folder) => folder.remove());
  const args = [...oneBroker, "--broker-port", "0", "--data", path, "--tier", "s3://moldau/shop"];
  const shop = opened.adopt(
    await open([...args, "--orders-per-second", "20"], store.env),
    async (started) => {
      await interrupt(started);
    },
  );
  const run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await moldauOnMachine([
      ...line.split(" "),
      "-b",
      shop.bootstrap,
    ]);
    assert.equal(code, 0, stderr);
    return stdout + stderr;
  };
  await viewWhen(shop, "orders are counted", ({ check }) => check.counted > 20);
  await tierFirstOrders(shop);
  // Without new orders it is known which ones the last point has.
  await act(shop, { kind: "traffic", perSecond: 0 });
  await viewWhen(shop, "the sums are even", isEven);
  const orders = await ordersOf(shop);
  await run("backup now");

  assert.match(await run("topic delete shop.orders --yes"), /you can bring shop.orders back/);
  for (let points = 0; points < 30; points++) await run("backup now");
  await run("topic restore shop.orders --yes");
  assert.deepEqual(await ordersOf(shop), orders);
  await viewWhen(shop, "the page answers", () => true);
  await act(shop, { kind: "replay" });
  const { replays } = await viewWhen(shop, "a replay", (view) => view.replays.length === 1);
  const revenue = orders.reduce((sum, { order }) => sum + order.amount, 0);
  assert.partialDeepStrictEqual(replays[0]?.sales, { orders: orders.length, revenue });
  t.diagnostic(`the replay has ${orders.length} orders and a revenue of ${revenue}`);
});
