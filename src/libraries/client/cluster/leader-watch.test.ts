import assert from "node:assert/strict";
import { test } from "node:test";
import { silentLogger } from "../../../common/logging/logger.ts";
import { SimClock } from "../../../common/platform/simulated/clock.ts";
import { SimRandom } from "../../../common/platform/simulated/random.ts";
import { clientError } from "../errors/errors.ts";
import { Deadline } from "./deadline.ts";
import { LeaderWatch } from "./leader-watch.ts";

/** Brokers with the ids from 1 on, in these racks. */
function scene(racks: readonly (string | null)[]) {
  const clock = new SimClock();
  const brokers = racks.map((rack, index) => ({ nodeId: index + 1, host: "", port: 0, rack }));
  const asked: number[] = [];
  const down = new Set<number>();
  const watch = new LeaderWatch({
    clock,
    logger: silentLogger,
    brokers: () => brokers,
    ask(nodeId) {
      asked.push(nodeId);
      return down.has(nodeId)
        ? Promise.reject(clientError("TIMED_OUT", "no answer"))
        : Promise.resolve({ topics: [] });
    },
  });
  return { clock, watch, asked, down };
}

test("any number of consumers cost one request in ten seconds, to two brokers in turn", async () => {
  const { clock, watch, asked } = scene([null, null, null, null]);
  watch.extend(clock.monotonicMs());
  for (let consumers = 0; consumers < 100; consumers++) watch.subscribe(() => undefined);
  await clock.advance(2_000);
  assert.deepEqual(asked.splice(0), [1, 2]);
  await clock.advance(60_000);
  assert.deepEqual(asked, [1, 2, 1, 2, 1, 2]);
});

test("the two brokers are in different racks", async () => {
  const { clock, watch, asked } = scene(["a", "a", "b"]);
  watch.subscribe(() => undefined);
  await clock.advance(30_000);
  assert.deepEqual(asked, [1, 3, 1, 3]);
});

test("a broker that does not answer is replaced, before the other leader becomes doubtful", async () => {
  const { clock, watch, asked, down } = scene([null, null, null]);
  watch.subscribe(() => undefined);
  await clock.advance(2_000);
  down.add(2);
  for (let second = 0; second < 120; second++) {
    await clock.advance(1_000);
    assert.ok(watch.confirms(1, 3), `after ${second} s`);
  }
  assert.deepEqual(asked.slice(2, 7), [1, 2, 3, 1, 3]);
});

test("a leader does not confirm itself, unless it is the only broker", async () => {
  const { clock, watch, down } = scene([null, null]);
  watch.subscribe(() => undefined);
  assert.deepEqual([watch.confirms(1, 2), watch.confirms(1, 1)], [false, true]);
  await clock.advance(2_000);
  assert.equal(watch.confirms(1, 2), true);
  down.add(2);
  await clock.advance(31_000);
  assert.deepEqual([watch.confirms(1, 2), watch.confirms(2, 2)], [false, true]);
});

test("in an outage the requests slow down to the usual rate", async () => {
  const { clock, watch, asked, down } = scene([null, null, null]);
  for (const id of [1, 2, 3]) down.add(id);
  watch.subscribe(() => undefined);
  await clock.advance(60_000);
  asked.length = 0;
  await clock.advance(100_000);
  assert.equal(asked.length, 10);
});

test("a client that does no work, or knows one broker, asks nothing", async () => {
  const { clock, watch, asked } = scene([null, null]);
  const stop = watch.subscribe(() => undefined);
  watch.extend(clock.monotonicMs());
  stop();
  await clock.advance(40_000);
  assert.notDeepEqual(asked, []);
  assert.equal(clock.nextAtMs, undefined);
  const single = scene([null]);
  single.watch.subscribe(() => undefined);
  await single.clock.advance(60_000);
  assert.deepEqual(single.asked, []);
});

test("catching up needs fresh answers of two brokers, and callers share them for a second", async () => {
  const { clock, watch, asked, down } = scene([null, null, null]);
  const catchUp = () =>
    clock.wait(watch.catchUp(new Deadline(clock, 30_000, undefined, new SimRandom(1))));
  await catchUp();
  await clock.advance(900);
  await catchUp();
  assert.deepEqual(asked.splice(0), [1, 2]);
  await clock.advance(200);
  down.add(1);
  await catchUp();
  assert.deepEqual(asked, [1, 3, 2]);
  down.add(2);
  await clock.advance(2_000);
  await assert.rejects(catchUp(), { code: "TIMED_OUT" });
});
