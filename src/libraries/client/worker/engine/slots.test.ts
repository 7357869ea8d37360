import assert from "node:assert/strict";
import { test } from "node:test";
import { SimClock } from "../../../../common/platform/simulated/clock.ts";
import { Slots } from "./slots.ts";

/** Slots, and the names of the callers that have got one. */
class Callers {
  readonly clock = new SimClock();
  readonly slots: Slots;
  #served = "";

  constructor(max: number) {
    this.slots = new Slots(this.clock, max);
  }

  ask(name: string, options?: Parameters<Slots["take"]>[1], signal?: AbortSignal): void {
    void this.slots.take(signal, options).then((isGiven) => isGiven && (this.#served += name));
  }

  async servedAfter(durationMs = 0): Promise<string> {
    await this.clock.advance(durationMs);
    return this.#served;
  }
}

const ALONE = { isExclusive: true };

test("a caller that needs all slots waits for the running ones, and later callers wait for it", async () => {
  const callers = new Callers(3);
  callers.ask("a");
  callers.ask("b", ALONE);
  callers.ask("c");
  for (const served of ["a", "ab", "abc"]) {
    assert.equal(await callers.servedAfter(), served);
    callers.slots.release();
  }
});

test("an urgent caller goes first, and a cancelled one takes no slot and holds up no other", async () => {
  const callers = new Callers(2);
  const waits = new AbortController();
  callers.ask("a");
  callers.ask("b", ALONE, waits.signal);
  callers.ask("c");
  callers.ask("d", { isUrgent: true });
  waits.abort();
  callers.ask("e", {}, waits.signal);
  assert.equal(await callers.servedAfter(), "ad");
  callers.slots.release();
  callers.slots.release();
  assert.equal(await callers.servedAfter(), "adc");
});

test("a call runs alone beside a stuck one, and no longer when it is stuck itself", async () => {
  const callers = new Callers(3);
  callers.ask("a");
  callers.ask("b", ALONE);
  callers.ask("c");
  callers.slots.setStuck(true);
  assert.equal(await callers.servedAfter(), "ab");
  callers.slots.setStuck(true);
  assert.equal(await callers.servedAfter(), "abc");
});

test("a call keeps running alone when a stuck one returns", async () => {
  const callers = new Callers(3);
  callers.ask("a");
  callers.slots.setStuck(true);
  callers.ask("b", ALONE);
  callers.ask("c");
  callers.slots.setStuck(false);
  callers.slots.release();
  assert.equal(await callers.servedAfter(), "ab");
});

for (const pauses of [
  [100, 500],
  [500, 100],
]) {
  test(`after pauses of ${pauses.join(" and ")} ms, the longer one counts`, async () => {
    const callers = new Callers(1);
    for (const durationMs of pauses) callers.slots.pause(durationMs);
    callers.ask("a");
    assert.deepEqual([await callers.servedAfter(499), await callers.servedAfter(1)], ["", "a"]);
  });
}
