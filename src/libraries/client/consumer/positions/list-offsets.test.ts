import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import { listOffsets, OffsetSpec } from "./list-offsets.ts";
import { lookupError } from "./lookup-error.ts";
import { PositionScene } from "./position-scene.fixture.ts";

const t0 = { topic: "t", partition: 0 };
const t1 = { topic: "t", partition: 1 };
const u0 = { topic: "u", partition: 0 };

for (const [code, retriable] of [
  ["NOT_LEADER_OR_FOLLOWER", true],
  ["KAFKA_STORAGE_ERROR", true],
  ["UNKNOWN_SERVER_ERROR", true],
  ["TOPIC_AUTHORIZATION_FAILED", false],
  ["INVALID_TOPIC_EXCEPTION", false],
  ["UNSUPPORTED_VERSION", false],
  ["UNSUPPORTED_FOR_MESSAGE_FORMAT", false],
] as const) {
  test(`a lookup with ${code} is ${retriable ? "" : "not "}retried`, () => {
    const error = lookupError(ErrorCode[code], t0);
    assert.deepEqual([error.code, error.retriable, error.context], [code, retriable, t0]);
  });
}

for (const [options, offset] of [
  [undefined, 50],
  [{ readCommitted: true }, 40],
] as const) {
  test(`the ends with ${JSON.stringify(options)} are ${offset}, in the order of the partitions`, () =>
    PositionScene.run({}, async ({ cluster, asked }) => {
      const found = await listOffsets(cluster, [t0, t1, u0], OffsetSpec.latest, options);
      const expected = [t0, t1, u0].map((one) => ({
        ...one,
        offset,
        timestamp: -1,
        leaderEpoch: -1,
      }));
      assert.deepEqual(found, expected);
      assert.ok(asked.every((one) => one.endsWith("at leader epoch -1")));
    }));
}

test("only refused partitions are asked again, at their new leader", () =>
  PositionScene.run({}, async ({ cluster, model, faults, asked }) => {
    Object.assign(model.log("t"), { leaderId: 2, leaderEpoch: 6 });
    faults.push("NOT_LEADER_OR_FOLLOWER");
    const found = await listOffsets(cluster, [t0, u0], OffsetSpec.earliest);
    assert.deepEqual(
      found.map(({ topic, offset }) => `${topic} ${offset}`),
      ["t 10", "u 10"],
    );
    assert.equal(asked.length, 3);
    assert.ok(model.brokers.get(2)!.asked.includes("ListOffsets"));
  }));

test("a final error of one partition rejects the call", () =>
  PositionScene.run({}, async ({ cluster, faults }) => {
    faults.push(undefined, "TOPIC_AUTHORIZATION_FAILED");
    await assert.rejects(listOffsets(cluster, [t0, u0], OffsetSpec.earliest), {
      code: "TOPIC_AUTHORIZATION_FAILED",
      context: { api: "ListOffsets", nodeId: 1, ...u0 },
    });
  }));
