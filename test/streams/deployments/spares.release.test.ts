import assert from "node:assert/strict";
import { test } from "node:test";
import { counting, rolesOf, Scene } from "../runtime/scene.fixture.ts";

test("spare copies are closed after ten minutes, and later probes do not load them again", async () => {
  await using scene = await Scene.open(1);
  await scene.start("a", counting());
  const added = await scene.start("b", counting());
  await added.ready();
  await scene.kit.pause(590_000);
  assert.deepEqual(rolesOf(added), ["standby"]);
  await scene.kit.pause(75_000);
  assert.equal(added.isReady(), true);
  await scene.kit.pause(1_000);
  assert.deepEqual(rolesOf(added), []);
});
