import assert from "node:assert/strict";
import { test } from "node:test";
import { deleteOnAllReplicas } from "../../src/broker/partition/replicated-deletion.ts";
import { ErrorCode } from "../../src/protocol/error-code.ts";
import { batchOf } from "../../src/storage/storage.fixture.ts";
import { BROKERS, Orders } from "./orders.fixture.ts";

for (const crash of ["kill", "losePower"] as const) {
  test(`every replica keeps a confirmed log start after ${crash}, with and without synced records`, () =>
    Orders.run({}, async (orders) => {
      const { cluster } = orders;
      for (const isSynced of [false, true]) {
        orders.append(batchOf(10));
        const leader = await orders.areEqual();
        for (const id of isSynced ? BROKERS : []) {
          await orders.replicaOn(id)!.log.flush();
          await orders.node(id).broker.logManager.checkpoint();
        }
        const offset = leader.highWatermark - (isSynced ? 3 : 0);
        const wait = { clock: cluster.world.clock, timeoutMs: 200 };
        assert.equal(await deleteOnAllReplicas(leader, offset, wait), ErrorCode.NONE);
        for (const id of BROKERS) cluster[crash](orders.node(id));
        // The followers start first, so that they cannot learn the offset from the leader.
        const last = leader.state.leader;
        for (const id of [...BROKERS.filter((one) => one !== last), last]) {
          await orders.start(id);
          assert.equal(orders.replicaOn(id)!.log.logStartOffset, offset, `broker ${id}`);
        }
        await orders.areEqual();
      }
    }));
}
