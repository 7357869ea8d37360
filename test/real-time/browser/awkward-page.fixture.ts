/** The topic page as a front end of the table of awkward topics, once with the mouse and once with the keyboard alone. */
import assert from "node:assert/strict";
import { after, before } from "node:test";
import type { Locator } from "playwright-core";
import { AwkwardCluster } from "../../awkward-topics/awkward-cluster.fixture.ts";
import {
  spell,
  type Answer,
  type FrontEnd,
  type Position,
  type Question,
} from "../../awkward-topics/question.fixture.ts";
import { rowsOf } from "../../awkward-topics/table.fixture.ts";
import { hurry, startCluster } from "./cluster.fixture.ts";
import {
  addCondition,
  bar,
  chooseRange,
  listedPlaces,
  searched,
  showView,
  type RangeEnd,
} from "./search-bar.fixture.ts";
import { page, useBrowser } from "./windows.fixture.ts";

/** The first answer of a search has fewer than 100 rows, each with one stop. */
const TABS_MAX = 130;
const CONDITIONS = "partition uncommitted key text where from.offset until.offset";

export let awkward: AwkwardCluster;

export function useAwkwardPage(): void {
  useBrowser({ timezoneId: "UTC" });
  before(async () => {
    awkward = await hurry(AwkwardCluster.start({ startKit: startCluster }));
  });
  after(() => awkward?.[Symbol.asyncDispose]());
}

/** Opens the page of a topic, and waits for its first answer. */
export async function openTopic(address: string, origin = awkward.console.address): Promise<void> {
  await page.goto(`${origin}/#/nowhere`);
  await page.getByRole("heading", { name: "No page here" }).waitFor();
  await page.goto(`${origin}/#/topics/${address}`);
  await searched();
}

/** Presses Tab until the control has the focus. */
export async function tabTo(control: Locator, key = "Tab"): Promise<void> {
  await control.waitFor();
  for (let tabs = 0; tabs < TABS_MAX; tabs++) {
    if (await control.evaluate((element) => element.matches(":focus"))) return;
    await page.keyboard.press(key);
  }
  assert.fail(`the keyboard does not reach ${String(control)}`);
}

export async function press(...keys: readonly string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

function typedFor({ partition, uncommitted, key, text, where }: Question): string[] {
  const keyText = /^[^\s]+$|^\{/.test(key ?? "") ? key : JSON.stringify(key);
  return [
    partition === undefined ? "" : `partition = ${partition}`,
    uncommitted && "uncommitted",
    key && `key = ${keyText}`,
    text,
    where,
  ].filter((typed): typed is string => Boolean(typed));
}

function endOf(position: Position | undefined): RangeEnd | undefined {
  // A browser writes a time without the zeros at its end.
  const timeText = (ms: number): string =>
    new Date(ms).toISOString().replace(/(?::00)?\.000Z|0*Z/, "");
  return (
    position &&
    spell<RangeEnd>(position, {
      offset: (offset) => ({ offset }),
      time: (ms) => ({ time: timeText(ms) }),
    })
  );
}

/** What the page says, with the rows of all its pages if it lists records. */
async function answerOnPage(turn?: (older: Locator) => Promise<void>): Promise<Answer> {
  const alerts = page.getByRole("alert");
  const refusal = async (): Promise<Answer> => ({
    said: (await alerts.allInnerTexts()).join(" "),
    isRefused: true,
  });
  if ((await alerts.count()) > 0) return refusal();
  const said = await searched();
  if ((await alerts.count()) > 0) return refusal();
  const [, count] = /^([\d,]+) records? match(?:es)?\./.exec(said) ?? [];
  const counted = {
    said,
    count: count === undefined ? undefined : Number(count.replaceAll(",", "")),
  };
  if (turn === undefined) return counted;
  // A search keeps its earlier rows, and a plain list replaces them.
  const records: string[] = [];
  const older = page.getByRole("button", { name: "Older", disabled: false });
  for (;;) {
    if (count !== undefined) records.length = 0;
    for (const place of await listedPlaces()) records.push(place);
    if ((await older.count()) === 0) return { ...counted, records };
    await turn(older);
    await searched();
  }
}

async function chooseWithMouse(question: Question): Promise<void> {
  await openTopic(question.topic);
  const range = { from: endOf(question.from), to: endOf(question.until) };
  if (range.from ?? range.to) await chooseRange(range);
  for (const typed of typedFor(question)) await addCondition(typed);
}

async function chooseWithKeys(question: Question): Promise<void> {
  await openTopic(question.topic);
  await press("/");
  for (const typed of typedFor(question)) {
    await page.keyboard.insertText(typed);
    await press("Enter");
  }
  if ((question.from ?? question.until) === undefined) return;
  await press("Tab", "Enter");
  for (const [name, end] of [
    ["Start", endOf(question.from)],
    ["End", endOf(question.until)],
  ] as const) {
    if (end === undefined || !("offset" in end)) continue;
    await tabTo(page.getByLabel(`${name} position`));
    await press("End", "Tab");
    await page.keyboard.type(String(end.offset));
  }
  await press("Enter");
}

const common = {
  covers: [],
  meaning: "selects",
  takes: `${CONDITIONS} from.minute until.minute`,
} as const;

export const WITH_MOUSE: FrontEnd = {
  ...common,
  name: "the list with the mouse",
  ask: (_cluster, question) =>
    chooseWithMouse(question).then(() => answerOnPage((older) => older.click())),
};

export const COUNT: FrontEnd = {
  ...common,
  name: "the count",
  async ask(_cluster, question) {
    await chooseWithMouse(question);
    await showView("Count");
    return answerOnPage();
  },
};

export const WITH_KEYS: FrontEnd = {
  ...common,
  takes: CONDITIONS,
  name: "the list with the keyboard",
  async ask(_cluster, question) {
    await chooseWithKeys(question);
    return answerOnPage(async (older) => {
      await tabTo(older);
      await press("Enter");
    });
  },
};

export async function assertTrueAnswers(
  frontEnd: FrontEnd,
  questions: readonly Question[],
): Promise<void> {
  const rows = rowsOf(questions, [frontEnd]).flatMap((table) => table.rows);
  assert.notEqual(rows.length, 0);
  const faults: string[] = [];
  for (const { name, check } of rows) {
    const fault = await check(awkward);
    if (fault !== undefined) faults.push(`${name} | ${fault}`);
  }
  awkward.usesRegistry = false;
  assert.deepEqual(faults, []);
}

/** The texts of the completions for what is typed. */
export async function completionsFor(typed: string): Promise<string[]> {
  await bar().fill(typed);
  await press("ArrowDown");
  return page.getByRole("listbox").locator(".mono").allTextContents();
}
