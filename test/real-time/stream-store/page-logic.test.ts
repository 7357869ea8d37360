/** The decisions of the Stream Store's page that need no browser: its caption, its sum, what it calls live, and the scale of its belts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { BeltScale } from "../../../examples/stream-store/page/drawing/belt-scale.ts";
import {
  driversFreshness,
  salesFreshness,
  type Moment,
} from "../../../examples/stream-store/page/moment.ts";
import { Narrator } from "../../../examples/stream-store/page/narrator.ts";
import { SteadyCheck } from "../../../examples/stream-store/page/steady-check.ts";
import { scenes, stagedMoment, type Staging } from "./staged-states.fixture.ts";

/** The scenes that the caption passes through, if each staging lasts for the given seconds. */
function story(...steps: readonly (readonly [Staging, seconds: number])[]): string[] {
  const narrator = new Narrator();
  const told: string[] = [];
  let nowMs = 1_000_000;
  for (const [staging, seconds] of steps) {
    for (const endMs = nowMs + seconds * 1000; nowMs < endMs; nowMs += 250) {
      const { scene } = narrator.captionAt(stagedMoment(nowMs, staging));
      if (scene !== told.at(-1)) told.push(scene);
    }
  }
  return told;
}

test("each state has its caption", () => {
  for (const [name, staging] of Object.entries(scenes))
    assert.deepEqual(story([staging, 2]), [name]);
});

test("the caption follows payments from its stop until it has caught up", () => {
  assert.deepEqual(
    story(
      [scenes.healthy, 2],
      [scenes.stopped, 5],
      [scenes["catching-up"], 5],
      [scenes.healthy, 20],
    ),
    ["healthy", "stopped", "catching-up", "caught-up", "healthy"],
  );
});

test("payments has caught up even if the last step of its lag is small", () => {
  const steps = [500, 21, 19].map((lag) => [{ lag, lagBefore: 600 }, 2] as const);
  assert.deepEqual(story(...steps), ["catching-up", "caught-up"]);
});

test("a lag that grows slowly is not called catching up", () => {
  const creeping = { ...scenes["black-friday-behind"], lagBefore: 2950 };
  assert.deepEqual(story([scenes["catching-up"], 2], [creeping, 5]), [
    "catching-up",
    "black-friday-behind",
  ]);
});

test("a short change does not replace the caption, but a loss does at once", () => {
  assert.deepEqual(story([{}, 2], [scenes["black-friday"], 0.5], [{}, 2], [scenes.lost, 0.25]), [
    "healthy",
    "lost",
  ]);
});

test("a killed broker is news even if it is back at once", () => {
  assert.deepEqual(story([{}, 2], [scenes["broker-killed"], 0.25], [{}, 20]), [
    "healthy",
    "broker-back",
    "healthy",
  ]);
});

test("the last broker to return from an outage is not said to have been replaced by the others", () => {
  const last = scenes["broker-killed"];
  assert.deepEqual(
    story([scenes["all-killed"], 3], [scenes["no-answer"], 10], [last, 10], [{}, 10], [last, 2]),
    ["all-killed", "no-answer", "recovering", "healthy", "broker-killed"],
  );
});

test("the caption does not say that no order was lost while the check has no result", () => {
  const checking = { check: { isChecking: true } };
  assert.deepEqual(story([scenes["catching-up"], 2], [checking, 5]), ["catching-up", "checking"]);
});

test("a new dead letter is news even while payments is behind", () => {
  const poisoned = { ...scenes.behind, check: { deadLetters: 1 } };
  assert.deepEqual(story([scenes.behind, 2], [poisoned, 20]), ["behind", "poison", "behind"]);
});

test("more traffic is not called catching up", () => {
  const rush = { ...scenes["black-friday"], lag: 159 };
  assert.deepEqual(story([{ lag: 37 }, 2], [rush, 5]), ["behind", "black-friday"]);
});

test("no news hides the control that is pressed after it", () => {
  const news = { replay: scenes.replay, poison: scenes.poison, lost: { check: { lost: 15 } } };
  for (const [name, staging] of Object.entries(news)) {
    for (const next of [
      "stopped",
      "gateway-slow",
      "gateway-down",
      "black-friday-behind",
      "broker-killed",
    ] as const) {
      const told = story([{}, 1], [staging, 2], [{ ...staging, ...scenes[next] }, 2]);
      assert.deepEqual(told, ["healthy", name, next]);
    }
  }
  assert.deepEqual(story([scenes.replay, 2], [{ ...scenes.replay, ...scenes.poison }, 2]), [
    "replay",
    "poison",
  ]);
  assert.deepEqual(story([news.lost, 20], [{ ...news.lost, ...scenes.replay }, 2]), [
    "lost",
    "replay",
  ]);
});

test("after a loss, catching up does not deny it", () => {
  const narrator = new Narrator();
  const check = { lost: 15 };
  narrator.captionAt(stagedMoment(0, { ...scenes.stopped, check }));
  narrator.captionAt(stagedMoment(1000, { check }));
  assert.partialDeepStrictEqual(narrator.captionAt(stagedMoment(2000, { check })), {
    scene: "caught-up",
    effect: "The lost orders stay unpaid.",
  });
});

test("the sum skips an order that passes through the shop, but never keeps an old check for that", () => {
  const paidAfter = (ageMs: number): number | undefined => {
    const steady = new SteadyCheck();
    steady.apply(stagedMoment(100_000, { ageMs, check: { paid: 1 } }));
    return steady.apply(stagedMoment(100_250, { check: { paid: 2, inShop: 1 } })).state.check?.paid;
  };
  assert.deepEqual([0, 2000, 14_000].map(paidAfter), [1, 2, 2]);
});

test("a current view is live only while its service is known to keep up", () => {
  const view = { rows: new Map<string, never>(), age: undefined };
  const of = (staging: Staging): Moment => ({
    ...stagedMoment(100_000, staging),
    live: { today: view, sales: view, drivers: view },
  });
  const { state } = of({});
  const { services, totals } = state;
  const analytics = { ...services.analytics, lag: { atMs: state.atMs, records: 136 } };
  const hanging = {
    ...state,
    services: { ...services, analytics },
    totals: { ...totals!, perSecond: { ...totals!.perSecond, locations: 0 } },
  };
  const moments = [of({}), of({ ageMs: 5000 }), { ...of({}), state: hanging }];
  assert.deepEqual(moments.map(salesFreshness), ["live", "5 s ago", "delayed"]);
  assert.deepEqual(moments.map(driversFreshness), ["live", "5 s ago", "silent"]);
});

test("every lag fits on its belt, and a lag that wavers does not change the scale back and forth", () => {
  const scale = new BeltScale();
  let nowMs = 0;
  const perBlock = (orders: number): number =>
    scale.perBlock({ blocks: 40, orders, perSecond: 1, nowMs: (nowMs += 250) });
  for (let orders = 1; orders < 1e9; orders *= 1.3) assert.ok(orders / perBlock(orders) < 40);
  const wavering = Array.from({ length: 200 }, (_, index) => perBlock(index % 40 < 20 ? 370 : 350));
  assert.deepEqual(new Set(wavering.slice(20)), new Set([20]));
  assert.equal(Array.from({ length: 20 }, () => perBlock(0)).at(-1), 1);
});
