/** The whole table of awkward topics through the search bar, its completions, and axe in each state of the page. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Request } from "playwright-core";
import { ALL_RANGES, CHOSEN, CONDITIONS } from "../../awkward-topics/questions.fixture.ts";
import { rowsOf } from "../../awkward-topics/table.fixture.ts";
import { allViolationsIn } from "./accessibility.fixture.ts";
import {
  assertTrueAnswers,
  awkward,
  completionsFor,
  COUNT,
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
  searchLine,
  showView,
} from "./search-bar.fixture.ts";
import { DESKTOP, page, PHONE } from "./windows.fixture.ts";

useAwkwardPage();

for (const [frontEnd, questions] of [
  [WITH_MOUSE, [...ALL_RANGES, ...CONDITIONS]],
  [WITH_KEYS, CHOSEN],
  [COUNT, CHOSEN],
] as const) {
  for (const [topic, asked] of Map.groupBy(questions, (question) => question.topic)) {
    if (rowsOf(asked, [frontEnd]).every(({ rows }) => rows.length === 0)) continue;
    test(`${frontEnd.name} gives the true answer for ${topic}, or says what it lacks`, () =>
      assertTrueAnswers(frontEnd, asked));
  }
}

test("each completed value finds a record, whatever its type", async () => {
  for (const topic of ["long-keys", "double-keys", "avro", "amounts"]) {
    awkward.usesRegistry = topic === "avro";
    await openTopic(topic);
    for (const field of new Set([
      ...(await completionsFor("value.")),
      ...(await completionsFor("key")),
    ])) {
      const offered = await completionsFor(`${field} = `);
      assert.notEqual(offered.length, 0, field);
      for (const text of offered) {
        await bar().fill(`${field} = `);
        await page.getByRole("option", { name: text, exact: true }).click();
        assert.match(await searched(), /^[1-9]\d* records? match/, `${topic}: ${text}`);
        await removeCondition(text);
        await searched();
      }
    }
  }
  awkward.usesRegistry = false;
});

test("a completion finds its own record, with odd names and values", async () => {
  const texts = [
    "two words",
    " edge ",
    'say "hi"',
    "it's",
    "a\\b",
    "line\nbreak",
    "007",
    "1e3",
    "null",
    "True",
    "missing",
    "now",
    "value.a",
    "",
    "a and b",
    "x=1",
    "[1",
    "\u{1F375}",
  ];
  const numbers = [
    "9007199254740993",
    "9007199254740992",
    "0.10000000000000001",
    "-1E+400",
    "false",
  ];
  const names = [
    "first name",
    "a.b",
    "größe",
    "this is",
    "0",
    "a=b",
    "a[0]",
    "(x)",
    " pad ",
    "__proto__",
  ];
  const records = [
    ...texts.map((text, at) => ({
      key: text,
      value: JSON.stringify({ [`t${at}`]: text }),
      headers: { [`h${at}`]: text },
    })),
    ...numbers.map((number) => ({ value: `{"id":${number}}` })),
    ...names.map((name, at) => ({ value: `{${JSON.stringify(name)}:"odd${at}"}` })),
  ];
  await awkward.kit.kafka.admin.createTopic({ name: "odd", partitions: 1 });
  await awkward.kit.kafka.producer().sendAll("odd", records);
  await openTopic("odd");
  const assertFinds = async (typed: string, offset: number): Promise<void> => {
    await bar().fill(typed);
    await press("Tab");
    assert.deepEqual(
      await searched().then(() => listedPlaces()),
      [`0@${offset}`],
      `${typed} became ${String(await chips())}`,
    );
    await press("Backspace", "Control+a", "Delete", "Enter");
    await searched();
  };
  for (const [at, text] of texts.entries()) {
    for (const name of [`t${at}`, `h${at}`]) await assertFinds(`${name} = `, at);
    await assertFinds(`key = ${JSON.stringify(text).slice(0, -1)}`, at);
  }
  for (const [at, number] of numbers.entries())
    await assertFinds(`id = ${number}`, texts.length + at);
  for (const [at, name] of names.entries()) {
    // A comparison cannot name such a field.
    if (/^ |[=[(]/.test(name))
      assert.ok(
        !(await completionsFor(`value.${name.slice(0, 1)}`)).includes(`value.${name}`),
        name,
      );
    else await assertFinds(`value.${name} = `, texts.length + numbers.length + at);
  }
});

test("Backspace goes from chip to chip, and typed text does not follow to another page", async () => {
  await openTopic("clocks?search=south&search=o");
  await press("/", "Backspace", "Backspace", "Backspace");
  assert.deepEqual([await chips(), await bar().inputValue()], [[], "south"]);
  await press("x");
  await page.evaluate('location.hash = "#/nowhere"');
  await page.getByRole("heading", { name: "No page here" }).waitFor();
  assert.match(page.url(), /#\/nowhere$/);
});

test("the line counts the records that were left out, and Show them lists them", async () => {
  await awkward.kit.kafka.admin.createTopic({ name: "mixed" });
  const values = ['{"<b>n</b>":1,"n":1}', "<img src=x>", '{"n":2}'];
  await awkward.kit.kafka.producer().sendAll(
    "mixed",
    values.map((value) => ({ value })),
  );
  await openTopic("mixed");
  assert.equal(await page.locator("table :is(b, img)").count(), 0);
  await addCondition("value.n > 0");
  assert.match(await searched(), /^2 records match\.[^]*Left out 1 record/);
  await page.getByRole("link", { name: "Show them" }).click();
  await searchLine().getByText("1 record matches").waitFor();
  assert.deepEqual(await searched().then(() => listedPlaces()), ["0@1"]);
});

test("a replay copies the matches of the selection, and names the condition that it cannot apply", async () => {
  await openTopic("outbox?where=value.region+=+south&from=offset:4&first=newest");
  const matches = (await listedPlaces()).sort();
  await addCondition("uncommitted");
  await tabTo(page.getByRole("button", { name: "Download or replay" }));
  await press("Enter", "ArrowUp", "Enter");
  await page.getByRole("dialog").getByText("A replay cannot apply uncommitted").waitFor();
  await page.getByRole("button", { name: "Replay", exact: true }).click();
  await page.getByText(`${matches.length} records copied`).waitFor();
  assert.deepEqual((await awkward.copiesIn("outbox-replay", "outbox")).sort(), matches);
});

test("Records, Count and Live keep the selection, and As code names what it lacks", async () => {
  await openTopic("clocks?search=south&search=order&key=order-7&filter=offset+>+2&from=offset:1");
  const all = ["south", "order", "key = order-7", "js: offset > 2"];
  for (const view of ["Count", "Live", "Records"] as const) {
    await showView(view);
    assert.deepEqual(await chips(), all);
    assert.deepEqual(
      await page.locator(".condition.ignored").allTextContents(),
      view === "Count" ? all.slice(-1) : [],
    );
  }
  await page.getByRole("button", { name: "As code" }).click();
  const command = await page.getByLabel("commands", { exact: true }).innerText();
  assert.deepEqual(command.match(/(?<=^# This cannot apply the condition ).*/gm), [
    "order",
    "'js: offset > 2'",
  ]);
});

test("a topic without a condition is not scanned, and Stop and leaving end a search whose rows are shown", async () => {
  const searches: Request[] = [];
  // The count never answers.
  await page.route(/\/search\?/, (held) => void searches.push(held.request()));
  await openTopic("clocks?partition=0&from=offset:1");
  assert.equal(searches.length, 0);
  for (const end of [
    () => page.getByRole("button", { name: "Stop" }).click(),
    () => page.getByRole("link", { name: "Partitions" }).click(),
  ]) {
    await Promise.all([
      page.waitForRequest(/\/search\?/),
      page.waitForResponse(/\/messages\?.*search=/),
      addCondition("south"),
    ]);
    await page.locator("[aria-busy=false] table").waitFor();
    await searchLine().getByText("… records match").waitFor();
    await Promise.all([
      page.waitForEvent("requestfailed", (one) => one.url().includes("/search?")),
      end(),
    ]);
  }
  await page.unrouteAll();
});

for (const [size, viewport] of Object.entries({ desktop: DESKTOP, phone: PHONE }))
  test(`axe finds no violation in any state on a ${size}, and each fits the window`, async () => {
    await page.setViewportSize(viewport);
    await openTopic("pending");
    const states: Readonly<Record<string, () => Promise<unknown>>> = {
      "a list": () => press("j"),
      completion: () => completionsFor("value."),
      "a search": () => addCondition("value.region = south").then(() => searched()),
      "the range": () =>
        page
          .getByRole("button", { name: "Range:" })
          .click()
          .then(() => page.getByLabel("Start position").selectOption("time")),
      "a chosen range": () =>
        page
          .getByRole("button", { name: "Last 7 days" })
          .click()
          .then(() => searched()),
      "the actions": () => menuItem("More actions", ""),
      "the downloads": () => menuItem("Download or replay", ""),
      "a replay": () => page.getByRole("menuitem", { name: "Replay" }).click(),
      "the columns": () =>
        press("Escape").then(() => page.getByRole("button", { name: "Columns" }).click()),
      "the code": () =>
        press("Escape").then(() => page.getByRole("button", { name: "As code" }).click()),
      "a count": () => openTopic("pending?count=1&by=value.region&sum=value.total&filter=true"),
      "the live list": () => showView("Live"),
      "an empty result": () => openTopic("pending?search=nothing&from=offset:2"),
      "an invalid condition": () => addCondition("total > 1"),
    };
    const faults: string[] = [];
    for (const [name, enter] of Object.entries(states)) {
      await enter();
      for (const violation of await allViolationsIn(page)) faults.push(`${name}: ${violation}`);
      const width = await page.evaluate<number>("document.documentElement.scrollWidth");
      if (width > viewport.width) faults.push(`${name}: ${width} pixels wide`);
    }
    assert.deepEqual(faults, []);
  });
