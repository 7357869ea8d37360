/** The decisions of the Stream Store's page that need no browser: its caption, and the scale of its belts. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { BeltScale } from "../../../examples/stream-store/page/drawing/belt-scale.ts";
import { Narrator } from "../../../examples/stream-store/page/narrator.ts";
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

test("a lag that grows slowly is not called catching up", () => {
  const creeping = { ...scenes["black-friday-behind"], lagBefore: 2950 };
  assert.deepEqual(story([scenes["catching-up"], 2], [creeping, 5]), [
    "catching-up",
    "black-friday-behind",
  ]);
});

test("a short change does not replace the caption, but a loss does at once", () => {
  assert.deepEqual(story([{}, 2], [scenes["broker-killed"], 0.5], [{}, 2], [scenes.lost, 0.25]), [
    "healthy",
    "lost",
  ]);
});

test("the caption does not say that no order was lost while the check has no result", () => {
  const checking = { check: { isChecking: true } };
  assert.deepEqual(story([scenes["catching-up"], 2], [checking, 5]), ["catching-up", "checking"]);
});

test("a new dead letter is news even while payments is behind", () => {
  const poisoned = { ...scenes.behind, check: { deadLetters: 1 } };
  assert.deepEqual(story([scenes.behind, 2], [poisoned, 20]), ["behind", "poison", "behind"]);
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
