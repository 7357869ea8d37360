/** Measures the layout of Flow, of the messages and of the lists. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { cluster, hurry, load, open, useConsole } from "./cluster.fixture.ts";
import { page, PHONE, useBrowser } from "./windows.fixture.ts";

/** Globals of the browser, for the functions that run there. */
declare function getComputedStyle(element: unknown): { color: string };
declare const document: {
  querySelectorAll(
    selector: string,
  ): Iterable<{ getBoundingClientRect(): Record<"top" | "bottom" | "height", number> }>;
};

const LAPTOP = { width: 1280, height: 850 };
const LONG_NAME = "warehouse.europe.stock-levels-by-region-and-product-and-week";
const ORDER = String.raw`{"id":90071992547164449,"region":"north-east","note":"<b>a\", b</b>","paid":true,"customer":"somebody@example.com","total":1.10}`;

useBrowser();
useConsole({ prepare });

async function prepare(): Promise<void> {
  const producer = cluster.kafka.producer();
  for (const name of ["orders", "payments", "mails", LONG_NAME]) {
    await cluster.kafka.admin.createTopic({ name, partitions: 1 });
  }
  for (let index = 0; index < 20; index++) {
    await producer.send(LONG_NAME, { value: ORDER, timestamp: 1000 + index });
    await producer.send("orders", { key: `order-${index}`, value: ORDER, timestamp: 1000 + index });
  }
}

/** Starts an instance of a service that copies records. It runs until the cluster closes. */
async function startService(group: string, topics: { from: string; to: string }): Promise<void> {
  const kafka = await cluster.connect(`${topics.to}-writer`);
  const producer = kafka.producer();
  const copy = async (): Promise<void> => {
    for await (const { value } of kafka.consume(topics.from, { group })) {
      await producer.send(topics.to, { value });
    }
  };
  copy().catch(() => undefined);
}

/** The texts of the matching elements that are wider than their room. */
function overflowing(selector: string): Promise<(string | null)[]> {
  return page
    .locator(selector)
    .evaluateAll((all) =>
      all
        .filter((element) => element.scrollWidth > element.clientWidth + 1)
        .map((element) => element.textContent),
    );
}

test("twelve messages fit below the histogram on a laptop, as JSON in colours that a timeline wraps between its tokens", async () => {
  await page.setViewportSize(LAPTOP);
  await open("#/topics/orders?raw=1");
  await page.getByRole("slider", { name: "Start of the range" }).waitFor();
  const values = page.locator("td.value");
  const [first, last] = [await values.first().boundingBox(), await values.nth(11).boundingBox()];
  assert.ok(
    first!.y < 460,
    `the messages must begin right below the histogram, not at ${first!.y}`,
  );
  assert.ok(last!.y + last!.height <= LAPTOP.height);
  assert.equal(await values.first().textContent(), ORDER);

  await page.setViewportSize(PHONE);
  assert.deepEqual(await overflowing("html, .table-wrap"), []);
  // A row of the list has two lines on a phone, and a timeline has room for more.
  await values.first().click();
  await page.getByRole("dialog").getByRole("link", { name: "Follow" }).click();
  const followed = page.locator(".trail .message-value", { hasText: "north-east" }).first();
  await followed.waitFor();
  const tokens = await followed.locator("[class^=syntax]").evaluateAll((all) =>
    all.map((token) => ({
      color: getComputedStyle(token).color,
      tops: Array.from(token.getClientRects(), ({ top }) => top),
    })),
  );
  assert.equal(new Set(tokens.map(({ color }) => color)).size, 4);
  assert.ok(new Set(tokens.flatMap(({ tops }) => tops)).size > 1, "the value must wrap");
  assert.ok(
    tokens.every(({ tops }) => new Set(tops).size === 1),
    "a token must stay in one line",
  );
});

test("Flow has each service once and in the order of the records, also on a phone", async () => {
  await page.setViewportSize(LAPTOP);
  await open("#/flow");
  await startService("payment", { from: "orders", to: "payments" });
  await startService("mailer", { from: "payments", to: "mails" });
  const producer = cluster.kafka.producer();
  await using _orders = cluster.repeat(500, () => producer.send("orders", { value: ORDER }));
  const chain = page.locator(".flow-picture", { hasText: /shop.*payment.*mailer.*mails/ });
  await hurry(chain.waitFor());
  assert.equal(await page.getByRole("button", { name: /^producer/ }).count(), 1);
  for (const [size, axis] of [
    [LAPTOP, "x"],
    [PHONE, "y"],
  ] as const) {
    await page.setViewportSize(size);
    await load("#/flow");
    await chain.waitFor();
    const boxes = await chain.locator("strong").evaluateAll((all) =>
      all.map((name) => {
        const { x, y, right, height } = name.getBoundingClientRect();
        return { name: name.textContent, x, y, right, height };
      }),
    );
    assert.equal(
      boxes.map(({ name }) => name).join(" "),
      "shop orders payment payments mailer mails",
    );
    assert.ok(boxes.slice(1).every((box, index) => box[axis] > boxes[index]![axis] + 50));
    assert.ok(
      boxes.every(({ right, height }) => right < size.width && height === 16),
      "each name must be in the window, in one line of full size",
    );
  }
});

test("lists on a phone have whole names and do not scroll sideways", async () => {
  await page.setViewportSize(PHONE);
  await startService(LONG_NAME, { from: LONG_NAME, to: "mails" });
  for (const [hash, title] of [
    ["#/groups", "Groups"],
    [`#/groups/${LONG_NAME}`, "1 member"],
    ["#/", "Overview"],
    [`#/topics/${LONG_NAME}/groups`, "1 group"],
    ["#/topics?by=name&desc=1", "Topics"],
  ] as const) {
    await open(hash);
    await hurry(page.getByRole("heading", { name: title }).first().waitFor());
    await hurry(page.getByRole("cell").getByRole("link", { name: LONG_NAME }).first().waitFor());
    const parts = "html, .tabs, .table-wrap, .long-list, td, [role=cell], .name-cut > span";
    assert.deepEqual(await overflowing(parts), [], hash);
    if (title === "1 member") await hurry(page.getByTitle("Stable").getByText("running").waitFor());
  }
  // The row of the long name is higher, and the next row makes room for it.
  await page.waitForFunction(() => {
    const [long, next] = Array.from(document.querySelectorAll(".list-row"), (row) =>
      row.getBoundingClientRect(),
    );
    return long!.height > next!.height && Math.abs(long!.bottom - next!.top) < 1;
  });
});

test("a setting's value and its default show 19 digits in one line", async () => {
  const longMax = "9223372036854775807";
  const settings = { "max.compaction.lag.ms": "86400000" };
  await cluster.kafka.admin.alterConfigs({ type: "topic", name: "mails" }, settings);
  await page.setViewportSize(LAPTOP);
  await open("#/topics/mails/config");
  await page.getByText(`default: ${longMax}`).waitFor();
  for (const size of [LAPTOP, { ...LAPTOP, width: 900 }, PHONE]) {
    await page.setViewportSize(size);
    const lines = await page
      .getByText(longMax)
      .filter({ visible: true })
      .evaluateAll((all) =>
        all.map(({ ownerDocument, lastChild }) => {
          const digits = ownerDocument.createRange();
          digits.selectNode(lastChild);
          return digits.getClientRects().length;
        }),
      );
    assert.deepEqual(new Set(lines), new Set([1]), `at a width of ${size.width}`);
    assert.deepEqual(await overflowing("html, .table-wrap"), []);
  }
});

test("Flow lists the services of the largest and densest sample", async () => {
  const boxes = (kind: string) =>
    Array.from({ length: 40 }, (_, index) => ({
      id: `${kind}:${index}`,
      name: `${kind}-${index}`,
      inRecords: 1,
    }));
  const [topics, groups] = [boxes("topic"), boxes("group")];
  const edges = topics.flatMap((from) =>
    groups.map((to) => ({ from: from.id, to: to.id, records: 1 })),
  );
  const sample = {
    totals: { producers: 0, topics: 1000, groups: 40 },
    producers: [],
    topics,
    groups,
    edges,
  };
  const body = `event: flow\ndata: ${JSON.stringify(sample)}\n\n`;
  await page.route("**/api/live?flow=1", (route) =>
    route.fulfill({ contentType: "text/event-stream", body }),
  );
  await open("#/flow");
  await page.getByText("Left out with their traffic: 960 topics.").waitFor();
  assert.equal(await page.getByRole("listitem").getByText("and 36 more").count(), 40);
  assert.deepEqual(await overflowing("html"), []);
  await page.getByRole("button", { name: /^group group-7 / }).click();
  await page.getByRole("cell", { name: "from topic-39" }).waitFor();
});

test("lists do not claim to be empty before the first sample", async () => {
  await page.route("**/api/live", () => undefined);
  await load("#/topics");
  await page.getByText("Loading the topics").waitFor();
  await open("#/groups");
  await page.getByText("Loading the groups").waitFor();
});
