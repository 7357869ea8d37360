/** Topics that are created while the brokers of a new cluster are starting. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { Machines, STATIC } from "./machines.fixture.ts";

test("a topic with the default replication factor waits for the last broker, until its timeout", async () => {
  using machines = new Machines();
  await machines.startAll([1, 2], STATIC);
  const tooFew = /only 2 broker\(s\) are registered/;
  const startMs = machines.time.nowMs();
  assert.match((await machines.run("topic create three --replicas 3")).stderr, tooFew);
  assert.ok(machines.time.nowMs() - startMs < 2_000);
  assert.match((await machines.run("topic create early --timeout 3s")).stderr, tooFew);
  const creating = machines.ok("topic create orders --timeout 30s");
  await Promise.all([creating, machines.pause(3_000).then(() => machines.start(3, STATIC))]);
});
