import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { HeldFlushes } from "./held-flushes.ts";

const RETRY_MS = 1000;

/** Flushes that end when the test says so. */
class Setting {
  readonly clock = new SimClock();
  readonly events: string[] = [];
  canFlush = true;
  readonly #begun: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = [];
  readonly held = new HeldFlushes(this.clock, {
    onFlushed: () => void this.events.push("flushed"),
    onFailed: (toOffset) => void this.events.push(`failed below ${toOffset}`),
    canFlush: () => this.canFlush,
    flush: () => {
      this.events.push("repeated");
      return this.begin();
    },
  });

  /** Records from each of these offsets on wait for a flush of their own. */
  constructor(...offsets: number[]) {
    for (const from of offsets) this.held.add(from, this.begin());
  }

  begin(): Promise<void> {
    return new Promise((resolve, reject) => void this.#begun.push({ resolve, reject }));
  }

  /** Ends the oldest flush. */
  async end(outcome: "succeeds" | "fails"): Promise<void> {
    const flush = this.#begun.shift()!;
    if (outcome === "succeeds") flush.resolve();
    else flush.reject(new Error("the disk is full"));
    await this.clock.advance(0);
  }
}

// Records wait from offset 3 on for the first flush, and from 7 on for the second.
for (const [outcomes, from, needsFlush, events] of [
  [[], 3, false, []],
  [["succeeds"], 7, false, ["flushed"]],
  [["succeeds", "succeeds"], undefined, false, ["flushed", "flushed"]],
  [["fails"], 3, false, ["failed below 7"]],
  [["fails", "succeeds"], undefined, false, ["failed below 7", "flushed"]],
  [["succeeds", "fails"], 7, true, ["flushed", "failed below Infinity"]],
  [["fails", "fails"], 3, true, ["failed below 7", "failed below Infinity"]],
] as const) {
  const waiting = from === undefined ? "no record waits" : `records wait from ${from} on`;
  test(`of two flushes ${outcomes.join(", then one ") || "none ends"}: ${waiting}`, async () => {
    const setting = new Setting(3, 7);
    for (const outcome of outcomes) await setting.end(outcome);
    assert.deepEqual([setting.held.from, setting.held.needsFlush], [from, needsFlush]);
    assert.deepEqual(setting.events, events);
    assert.equal(setting.clock.nextAtMs, needsFlush ? RETRY_MS : undefined);
  });
}

test("appends that share a flush end together", async () => {
  const setting = new Setting(1);
  const shared = setting.begin();
  for (const from of [3, 4]) setting.held.add(from, shared);
  await setting.end("succeeds");
  await setting.end("succeeds");
  assert.deepEqual(setting.events, ["flushed", "flushed"]);
});

test("the flush of the next append is for the records of a failed one too, and replaces the repetition", async () => {
  const setting = new Setting(3);
  await setting.end("fails");
  setting.held.add(9, setting.begin());
  assert.deepEqual([setting.held.from, setting.held.needsFlush], [3, false]);
  await setting.clock.advance(RETRY_MS);
  assert.deepEqual(setting.events, ["failed below Infinity"]);
});

test("a failed flush is repeated once a second until it succeeds, however many fail meanwhile", async () => {
  const setting = new Setting(3);
  const { clock, held, events } = setting;
  const repeated = (): number => events.filter((event) => event === "repeated").length;
  await setting.end("fails");
  await clock.advance(RETRY_MS - 1);
  held.add(9, setting.begin());
  await setting.end("fails");
  assert.deepEqual([repeated(), clock.waiting], [0, 1]);
  await clock.advance(1);
  assert.equal(repeated(), 1);
  await setting.end("fails");
  await clock.advance(RETRY_MS);
  assert.deepEqual([repeated(), held.from], [2, 3]);
  await setting.end("succeeds");
  assert.equal(held.from, undefined);
});

test("the flush of a log that is closed, before or after the failure, is not repeated", async () => {
  const before = new Setting(3);
  before.canFlush = false;
  await before.end("fails");
  assert.equal(before.clock.nextAtMs, undefined);
  const after = new Setting(3);
  await after.end("fails");
  after.canFlush = false;
  await after.clock.advance(RETRY_MS);
  assert.deepEqual([after.events, after.held.from], [["failed below Infinity"], 3]);
});

test("a flush takes over the delayed records, and later ones get a whole delay of their own", async () => {
  const setting = new Setting();
  const { clock, held, events } = setting;
  held.delay(3);
  await clock.advance(30);
  held.add(5, setting.begin());
  assert.equal(held.from, 3);
  held.delay(7);
  await setting.end("succeeds");
  await clock.advance(49);
  assert.deepEqual([held.from, events], [7, ["flushed"]]);
  await clock.advance(1);
  assert.deepEqual([held.from, events], [7, ["flushed", "repeated"]]);
});

test("records whose flush has failed keep waiting while a later flush is delayed", async () => {
  const setting = new Setting(3);
  setting.held.delay(7);
  await setting.end("fails");
  assert.equal(setting.held.from, 3);
  setting.held.beginDelayed();
  assert.equal(setting.held.from, 3);
});

test("a reader waits for the last flush, and continues if that fails", async () => {
  const setting = new Setting(3, 7);
  let hasEnded = false;
  void setting.held.ended()!.then(() => (hasEnded = true));
  await setting.end("succeeds");
  assert.equal(hasEnded, false);
  await setting.end("fails");
  assert.equal(hasEnded, true);
});
