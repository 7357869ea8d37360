/** The search bar of the topic page, on the awkward topics. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Masks } from "../../../src/tools/console/messages/masks.ts";
import { query } from "../../awkward-topics/expected.fixture.ts";
import { allViolationsIn } from "./accessibility.fixture.ts";
import {
  assertTrueAnswers,
  awkward,
  completionsFor,
  openTopic,
  press,
  tabTo,
  useAwkwardPage,
  WITH_KEYS,
  WITH_MOUSE,
} from "./awkward-page.fixture.ts";
import {
  addCondition,
  bar,
  chips,
  listedPlaces,
  menuItem,
  removeCondition,
  searched,
  showView,
} from "./search-bar.fixture.ts";
import { DESKTOP, page, PHONE } from "./windows.fixture.ts";

useAwkwardPage();

const SOUTH = "value ->> 'region' = 'south'";

function placesWhere(topic: string, sql: string): string[] {
  const select = `SELECT partition || '@' || offset AS place FROM records WHERE topic = ? AND state = 'committed' AND ${sql}`;
  return query<{ place: string }>(select, topic)
    .map(({ place }) => place)
    .sort();
}

async function listed(): Promise<string[]> {
  await searched();
  return (await listedPlaces()).sort();
}

function parameter(name: string): string | null {
  return new URLSearchParams(page.url().split("?")[1]).get(name);
}

test("the bar gives true answers with the mouse and with the keyboard alone", async () => {
  const order = { key: "order-7", sql: "key = 'order-7'" };
  await assertTrueAnswers(WITH_MOUSE, [{ topic: "clocks", ...order, until: { minute: 12 } }]);
  await assertTrueAnswers(WITH_KEYS, [{ topic: "pending", ...order, from: { offset: 3 } }]);
});

test("Tab completes a field and its value, Backspace edits the chip, and Back restores it", async () => {
  await openTopic("clocks");
  await press("/", "r", "e", "g");
  await page.getByRole("option", { name: "value.region" }).waitFor();
  await press("Tab", "s", "ArrowDown", "ArrowDown", "Tab");
  assert.deepEqual(await chips(), ["value.region = south"]);
  assert.deepEqual(await listed(), placesWhere("clocks", SOUTH));
  await page.getByRole("columnheader", { name: "value.region" }).waitFor();
  await press("Backspace");
  assert.deepEqual([await chips(), await bar().inputValue()], [[], "value.region = south"]);
  await press("Escape");
  assert.deepEqual(await chips(), ["value.region = south"]);
  await press("Backspace", "x", "Enter");
  await page.getByText("No record matches").waitFor();
  await page.goBack();
  await page.getByRole("button", { name: "Edit value.region = south", exact: true }).waitFor();
  assert.deepEqual(await listed(), placesWhere("clocks", SOUTH));
  await press("Escape", "j", "ArrowRight", "Enter");
  await page.getByRole("list", { name: "Timeline" }).waitFor();
});

test("Tab keeps a typed value, and a number or a field may be written in short", async () => {
  await openTopic("clocks");
  const [, longer = ""] = await completionsFor("value.total > 1");
  assert.match(longer, /^value.total > \d.+/);
  await press("Backspace", "1", "Tab");
  assert.deepEqual(await chips(), ["value.total > 1"]);
  await removeCondition("value.total > 1");
  await addCondition("value.total > .5");
  const matches = placesWhere("clocks", "value ->> 'total' > 0.5").length;
  assert.match(await searched(), new RegExp(`^${matches} records match`));
  await addCondition("region = north");
  await page.getByRole("alert").getByText("as in value.region").waitFor();
});

test("an invalid condition blocks the search, and text that is only typed is never ignored", async () => {
  await openTopic("clocks");
  await bar().fill("value.total >> 3");
  await page.getByRole("button", { name: "Search again" }).click();
  await page.getByRole("alert").getByText("is not a comparison").waitFor();
  assert.equal(await page.locator(".search-line, table, .view-tools").count(), 0);
  assert.equal(await page.getByRole("button", { name: "As code" }).isDisabled(), true);
  assert.deepEqual(await allViolationsIn(page), []);
  await removeCondition("value.total >> 3");

  await addCondition("js: value.(");
  await page.getByRole("alert").getByText("Invalid condition: The filter failed").waitFor();
  await removeCondition("js: value.(");
  await bar().fill("value.region = south");
  await page.getByRole("button", { name: "As code" }).focus();
  await press("Enter");
  assert.match(
    await page.getByLabel("commands", { exact: true }).innerText(),
    /'value.region = south'/,
  );
});

test("a row of a count leads to its records, and the download has the same ones", async () => {
  await openTopic("outbox?count=1&by=value.region&where=offset+>+3+and+partition+=+0");
  assert.deepEqual(await chips(), ["offset > 3", "partition = 0"]);
  await page.getByRole("link", { name: "south" }).click();
  await page.getByRole("region", { name: "Records" }).waitFor();
  const right = placesWhere("outbox", `${SOUTH} AND offset > 3`);
  assert.deepEqual(await listed(), right);
  const link = await menuItem("Download or replay", "all matches as JSON");
  const file = await awkward.console.text(`/${await link.getAttribute("href")}`);
  const places = file.matchAll(/"partition":(\d+),"offset":(\d+)/g);
  assert.deepEqual(
    Array.from(places, ([, partition, offset]) => `${partition}@${offset}`).sort(),
    right,
  );
});

test("a sum over a compacted topic says that it has the current rows, and leads to them", async () => {
  await openTopic("compacted?count=1&by=value.region&sum=value.n");
  assert.match(await searched(), /^\d+ current rows match[^]*has the current rows of compacted/);
  await page.getByRole("link", { name: "south" }).click();
  await page.getByRole("button", { name: "Edit current rows" }).waitFor();
  const isNewest = `offset = (SELECT max(offset) FROM records AS other
    WHERE (topic, partition, key, state) = (records.topic, records.partition, records.key, 'committed'))`;
  assert.deepEqual(await listed(), placesWhere("compacted", `${SOUTH} AND ${isNewest}`));
});

test("the histogram narrows the range by dragging and with the arrow keys", async () => {
  const inRange = (): string[] => {
    const [from, to] = ["from", "to"].map((name) => parameter(name)?.replace("time:", ""));
    return placesWhere("outbox", `timestamp >= ${from} AND timestamp < ${to}`);
  };
  await openTopic("outbox");
  const { x, y, width } = (await page.locator(".plot").boundingBox()) ?? assert.fail();
  await page.mouse.move(x + width * 0.7, y + 20);
  await page.mouse.down();
  await page.mouse.move(x + width * 0.2, y + 20);
  await page.mouse.up();
  const [dragged, end] = [await listed(), parameter("to")];
  assert.deepEqual(dragged, inRange());
  await tabTo(page.getByRole("slider", { name: "Start of the range" }));
  await press("PageUp", "ArrowRight");
  const moved = await listed();
  assert.deepEqual([moved, parameter("to")], [inRange(), end]);
  assert.ok(moved.length > 0 && moved.length < dragged.length);
  await press("Home", "Tab", "End");
  assert.deepEqual([parameter("from"), parameter("to")], [null, null]);
});

test("completion offers no hidden field, and a comparison of one turns red", async () => {
  const masks = new Masks(["value.region"]);
  const { address } = await awkward.kit.startConsole({ hidden: { masks, exceptUsers: new Set() } });
  await openTopic("outbox", address);
  assert.ok((await completionsFor("value.")).includes("value.total"));
  assert.deepEqual(
    [await completionsFor("regio"), await completionsFor("value.region = ")],
    [[], []],
  );
  await addCondition("value.region = south");
  await page.getByRole("alert").getByText("value.region is hidden").waitFor();
  assert.equal(await page.locator(".condition.invalid").count(), 1);
  assert.deepEqual(await listed(), []);
});

test("chips alone decide the selection, and a guess is never searched as text without a word", async () => {
  await openTopic("clocks");
  await addCondition("key:order-7 and value is not null");
  await addCondition("key = order-8");
  assert.deepEqual(await listed(), placesWhere("clocks", "key IN ('order-7', 'order-8')"));
  await addCondition("region:south");
  await page.getByText("To compare a field, write it like").waitFor();
  await addCondition("value.total between 1 and 2");
  await page.getByRole("alert").getByText('After value.total, you can write = "text"').waitFor();
  await addCondition("value.region != sou*");
  await page.getByRole("alert").getByText("sou* is taken literally only in quotes").waitFor();
  await openTopic("clocks?where=value.region!=sou*");
  assert.match(await searched(), /records match.*sou\* was taken literally/s);
});

test("JavaScript counts the records that it cannot decide, and refuses code that decides nothing", async () => {
  const open = (code: string, topic = "clocks") =>
    openTopic(`${topic}?filter=${encodeURIComponent(code)}`);
  await open('value.region == "south";');
  assert.deepEqual(await listed(), placesWhere("clocks", SOUTH));
  await open('value.region.contains("s")');
  const note = `could not decide ${placesWhere("clocks", "1").length} records: value.region.contains is not a function`;
  assert.ok((await searched()).includes(note));
  await (await menuItem("Download or replay", "all matches as CSV")).click();
  await page.locator(".toast", { hasText: note }).waitFor();
  await open("key.id > 1");
  assert.match(await searched(), /could not decide \d+ records: the key is not JSON/);
  for (const code of ["r => false", "[].filter(Boolean)", "(async () => false)()"]) {
    await open(code);
    assert.match(await searched(), /could not decide \d+ records: its result is an? /);
  }
  await open("value.region.match(/south/gi)");
  assert.deepEqual(await listed(), placesWhere("clocks", SOUTH));
  for (const [code, reason] of [
    ["[1].some((n) => n = 2)", "= assigns a value"],
    ["offset < 0 ? false : value.total = 1", "= assigns a value"],
    ['value.region in ["south"]', "in looks at the indexes"],
    ['value.region = "south"', "= assigns a value"],
    ["const n = value.total; n > 1", "it returns nothing"],
  ] as const) {
    await open(code);
    await page.getByRole("alert").getByText(reason).waitFor();
  }
});

test("after a search, only the bars outside its range are not searched", async () => {
  await openTopic("clocks?where=offset>=0");
  assert.equal(await page.locator(".plot rect:not(.column, .searched, .match)").count(), 0);
  assert.doesNotMatch(await page.locator(".histogram").innerText(), /not searched/);
  const [{ ms } = assert.fail()] = query<{ ms: number }>(
    "SELECT CAST(avg(timestamp) AS INTEGER) AS ms FROM records WHERE topic = 'clocks'",
  );
  await openTopic(`clocks?where=offset>=0&from=time:${ms}`);
  assert.match(await page.locator(".histogram").innerText(), /not searched/);
  const answer = await awkward.console.text(`/api/topics/clocks/search?bars=${ms},1,1`);
  assert.ok(answer.includes(`"matches":[${placesWhere("clocks", "1").length}]`));
});

test("code that would select other records than the page is not offered", async () => {
  for (const conditions of ["search=a&search=b", "key=a&key=b", "leftOut=type", "filter=true"]) {
    await openTopic(`clocks?${conditions}`);
    await page.getByRole("button", { name: "As code" }).click();
    assert.doesNotMatch(await page.getByLabel("commands", { exact: true }).innerText(), /^[^#\n]/m);
    await press("Escape");
    await (await menuItem("Download or replay", "Replay")).click();
    await page.getByRole("button", { name: "As CLI" }).click();
    assert.doesNotMatch(await page.getByLabel("commands", { exact: true }).innerText(), /^[^#\n]/m);
  }
});

test("seconds and a misspelt sum are named, and the last hour moves with a repeated search", async () => {
  await openTopic("clocks?where=timestamp>1799080000&sum=value.totl");
  assert.match(await searched(), /If these are seconds, write 1799080000000/);
  await showView("Count");
  await page.getByText("has the field value.totl").waitFor();
  assert.doesNotMatch(await searched(), /The sum of/);
  await page.getByRole("button", { name: "Range:" }).click();
  await page.getByRole("button", { name: "Last hour" }).click();
  const start = parameter("from");
  await searched();
  await page.getByRole("button", { name: "Search again" }).click();
  await page.waitForURL(() => parameter("from") !== start);
});

test("the shares of a count add up to the whole, and a phone has its tools in one line", async (t) => {
  await openTopic("clocks?count=1&by=value.region");
  const shares = await page
    .locator(".share .meter span")
    .evaluateAll((bars) => bars.map(({ style }) => Number.parseFloat(style.width)));
  assert.equal(Math.round(shares.reduce((sum, share) => sum + share)), 100);
  t.after(() => page.setViewportSize(DESKTOP));
  await page.setViewportSize(PHONE);
  await openTopic("clocks");
  const boxOf = async (name: string) =>
    (await page.getByRole("button", { name, exact: true }).boundingBox()) ?? assert.fail();
  const [live, first, last] = [
    await boxOf("Live"),
    await boxOf("Histogram"),
    await boxOf("Download or replay"),
  ];
  assert.ok(live.x + live.width <= first.x && last.y < first.y + first.height);
});

test("a short JSON key and the field of a count are shown whole", async () => {
  const { kafka } = awkward.kit;
  await kafka.admin.createTopic({ name: "json-keys-shown", partitions: 1 });
  await kafka.producer().send("json-keys-shown", { key: '{"id":138,"n":1}', value: "a" });
  const isCut = (selector: string): Promise<boolean> =>
    page
      .locator(selector)
      .evaluateAll((all) => all.some((one) => one.scrollWidth > one.clientWidth));
  await openTopic("json-keys-shown");
  await page.locator("td.key").waitFor();
  assert.equal(await isCut("td.key, td.key > *"), false);
  await openTopic("json-keys-shown?count=1&by=value.after.customer.status");
  await page.getByLabel("Count by").waitFor();
  assert.equal(await isCut(".count-form input"), false);
});

test("after Stop, a bar shows the share that was searched", async (t) => {
  await openTopic("clocks");
  await page.locator(".plot rect.searched").first().waitFor();
  t.after(() => page.reload());
  // The search reads one record of each bar, and then stalls.
  await page.evaluate(() => {
    const real = fetch;
    let hasAnswered = false;
    globalThis.fetch = async (path, options) => {
      if (typeof path !== "string" || !path.includes("/search?")) return real(path, options);
      if (hasAnswered) return new Promise(() => undefined);
      hasAnswered = true;
      const ones = Array.from({ length: 100 }, () => 1);
      const bars = { matches: [], searched: ones };
      const progress = {
        count: 0,
        searched: 100,
        share: 0.1,
        tookMs: 1,
        bars,
        leftOut: [],
        notes: [],
      };
      const event = `event: progress\ndata: ${JSON.stringify(progress)}\n\n`;
      return new Response(event, { headers: { "moldau-poll": "more" } });
    };
  });
  const top = await page.locator(".amounts span").first().innerText();
  await addCondition("south");
  await page
    .locator(".plot title", { hasText: "1 searched" })
    .first()
    .waitFor({ state: "attached" });
  await page.getByRole("button", { name: "Stop" }).click();
  assert.notEqual(top, "1");
  assert.equal(await page.locator(".amounts span").first().innerText(), top);
});
