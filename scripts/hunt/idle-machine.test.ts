import assert from "node:assert/strict";
import { test } from "node:test";
import { isMachineIdle } from "./idle-machine.ts";

test("a machine is idle as soon as the search's own batch has ended", async () => {
  const samples = [
    { idleMs: 0, busyMs: 60_000 },
    { idleMs: 480, busyMs: 60_020 },
  ];
  assert.equal(await isMachineIdle(() => samples.shift()!), true);
});

test("a machine is busy as soon as other work takes one of two cores", async () => {
  const samples = [
    { idleMs: 60_000, busyMs: 0 },
    { idleMs: 60_250, busyMs: 250 },
  ];
  assert.equal(await isMachineIdle(() => samples.shift()!), false);
});
