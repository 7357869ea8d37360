import assert from "node:assert/strict";
import { test } from "node:test";
import { testBroker } from "../../src/testing/test-broker.ts";
import { StreamsMember } from "./streams-member.fixture.ts";

test("a member of a streams group keeps its tasks when the coordinator is killed", async () => {
  await using broker = await testBroker({ brokers: 3, clock: "virtual" });
  const kafka = await broker.connect();
  await kafka.admin.createTopic({ name: "orders", partitions: 3 });
  const member = await StreamsMember.join(kafka, "app", "orders", 1000);
  const { epoch } = member;
  const group = () => kafka.admin.describeGroup({ group: "app", type: "Streams" });
  const { coordinatorId } = await group();
  await broker.faults.kill({ broker: coordinatorId });
  await broker.clock.advance(10_000);
  assert.equal(await member.beat(), 0, "it gets no other tasks");
  assert.equal(member.epoch, epoch);
  const after = await group();
  assert.notEqual(after.coordinatorId, coordinatorId);
  assert.deepEqual([after.state, after.members[0]?.assignment.length], ["Stable", 3]);
  await member.leave();
  assert.equal((await group()).state, "Empty");
});
