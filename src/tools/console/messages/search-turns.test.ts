import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import {
  SEARCHES_MAX,
  searchInTurn,
  SHORT_SEARCH_MS,
  SHORT_SEARCH_OFFSETS,
} from "./search-turns.ts";

const LONG_MS = 300 * SHORT_SEARCH_MS;

function searches() {
  const clock = new SimClock();
  const seen = { running: 0, most: 0, begun: 0 };
  const search = (lengthMs: number, ended = new AbortController().signal): Promise<string> =>
    searchInTurn(clock, ended, async (signal) => {
      seen.begun++;
      seen.most = Math.max(seen.most, ++seen.running);
      await sleep(clock, lengthMs, signal);
      seen.running--;
      return signal.aborted ? "stopped" : "whole";
    });
  return { clock, seen, search };
}

test("twenty long searches take turns, all get whole answers, and a short one passes them", async () => {
  const { clock, seen, search } = searches();
  const long = Array.from({ length: 20 }, () => search(LONG_MS));
  assert.equal(await clock.wait(search(1)), "whole");
  assert.ok(clock.monotonicMs() < LONG_MS);
  assert.deepEqual(new Set(await clock.wait(Promise.all(long))), new Set(["whole"]));
  assert.equal(seen.most, 2 * SEARCHES_MAX);
  assert.equal(seen.begun, 1 + 2 * long.length - SEARCHES_MAX);
});

test("a search that knows that it is large makes room at once", async () => {
  const { clock, search } = searches();
  for (let index = 0; index < 20; index++) {
    void searchInTurn(clock, new AbortController().signal, (signal, onSize) => {
      onSize(SHORT_SEARCH_OFFSETS + 1);
      return sleep(clock, LONG_MS, signal);
    });
  }
  await clock.wait(search(1));
  assert.equal(clock.monotonicMs(), 1);
});

test("a search that fails frees its place, and one that is given up while it waits never begins", async () => {
  const { clock, seen, search } = searches();
  const { signal } = new AbortController();
  for (let tries = 0; tries <= SEARCHES_MAX; tries++)
    await assert.rejects(
      searchInTurn(clock, signal, () => assert.fail("broken")),
      /broken/,
    );
  const first = Array.from({ length: SEARCHES_MAX }, () => search(100));
  const page = new AbortController();
  const waiting = search(100, page.signal);
  page.abort();
  await assert.rejects(waiting, /the request has ended/);
  assert.equal(seen.running, SEARCHES_MAX);
  await clock.wait(Promise.all([...first, search(1)]));
  assert.equal(seen.begun, SEARCHES_MAX + 1);
});
