import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiKey } from "../../../../common/protocol/apis.ts";
import { KafkaError } from "../../errors/errors.ts";
import { PRODUCER_ID, ScriptedCoordinator, type Reply } from "../scripted-coordinator.fixture.ts";
import { anonymous, IdempotentIdentity, type IdentitySource } from "./identity.ts";

interface Scene {
  readonly coordinator: ScriptedCoordinator;
  readonly identity: IdempotentIdentity;
  /** How often the sender was told of a change. */
  readonly changes: () => number;
}

function identityTest(
  name: string,
  { mayDoWithout = false, isServed = true },
  work: (scene: Scene) => Promise<void>,
): void {
  test(name, () =>
    ScriptedCoordinator.run(async (coordinator) => {
      if (!isServed) coordinator.broker.limit(ApiKey.INIT_PRODUCER_ID, undefined);
      let changes = 0;
      const options = { mayDoWithout, retryBackoff: { firstMs: 100, maxMs: 10_000 } };
      const cluster = await coordinator.connect();
      const identity = new IdempotentIdentity(cluster, options, () => changes++);
      await work({ coordinator, identity, changes: () => changes });
      identity.close();
    }),
  );
}

function traitsOf(source: IdentitySource): unknown[] {
  const { isIdempotent, isTransactional, transactionalId, addsImplicitly } = source;
  return [isIdempotent, isTransactional, transactionalId, addsImplicitly, source.mayWrite("t", 0)];
}

test("a producer without idempotence writes without an identity", () => {
  assert.deepEqual(traitsOf(anonymous), [false, false, null, true, true]);
});

identityTest("one request gets the identity, however often it is wanted", {}, async (scene) => {
  const { coordinator, identity, changes } = scene;
  assert.deepEqual(traitsOf(identity), [true, false, null, true, true]);
  identity.want();
  identity.want();
  await coordinator.pass();
  identity.want();
  await coordinator.pass();
  assert.deepEqual(identity.current, { producerId: PRODUCER_ID, producerEpoch: 0 });
  assert.deepEqual(coordinator.last("transactionalId", "producerId", "producerEpoch"), {
    transactionalId: null,
    producerId: -1,
    producerEpoch: -1,
  });
  assert.deepEqual([coordinator.requests.length, changes()], [1, 1]);
});

for (const [replies, mayDoWithout, outcome] of [
  [["COORDINATOR_LOAD_IN_PROGRESS"], false, "identity"],
  [["close", "REQUEST_TIMED_OUT"], true, "identity"],
  [["CLUSTER_AUTHORIZATION_FAILED"], false, "CLUSTER_AUTHORIZATION_FAILED"],
  [["CLUSTER_AUTHORIZATION_FAILED"], true, "CLUSTER_AUTHORIZATION_FAILED"],
  [["UNSUPPORTED_VERSION"], false, "UNSUPPORTED_VERSION"],
  [["UNSUPPORTED_VERSION"], true, "no idempotence"],
  [[], false, "UNSUPPORTED_API"],
  [[], true, "no idempotence"],
] satisfies [Reply[], boolean, string][]) {
  const isServed = replies.length > 0;
  const answer = isServed ? replies.join(", ") : "not served";
  const name = `InitProducerId ${answer}, idempotence ${mayDoWithout ? "by default" : "required"}: ${outcome}`;
  identityTest(name, { mayDoWithout, isServed }, async ({ coordinator, identity, changes }) => {
    coordinator.plan({ InitProducerId: replies });
    identity.want();
    await coordinator.pass(5_000);
    const { current, fatal, isIdempotent } = identity;
    const without = isIdempotent ? "nothing" : "no idempotence";
    const failure = fatal instanceof KafkaError ? fatal.code : without;
    assert.equal(current === undefined ? failure : "identity", outcome);
    assert.equal(identity.unwritableReason, fatal);
    if (fatal instanceof KafkaError) assert.equal(fatal.context.api, "InitProducerId");
    const warning = "the broker does not support idempotent producers: retries may write twice";
    assert.equal(coordinator.warnings.includes(warning), !isIdempotent);
    coordinator.takeAsked();
    identity.want();
    await coordinator.pass(5_000);
    assert.deepEqual([coordinator.takeAsked(), changes()], [[], 1], "the outcome is final");
  });
}

for (const [epoch, expected, requests] of [
  [0, { producerId: 3, producerEpoch: 1 }, 0],
  [32_765, { producerId: 3, producerEpoch: 32_766 }, 0],
  [32_766, { producerId: PRODUCER_ID, producerEpoch: 0 }, 1],
] as const) {
  const name = `after lost sequences epoch ${epoch} is followed by ${requests === 0 ? "the next one" : "a new producer id"}`;
  identityTest(name, {}, async ({ coordinator, identity }) => {
    const lost = { producerId: 3, producerEpoch: epoch };
    identity.current = lost;
    identity.renew(lost);
    await coordinator.pass();
    const renewed = identity.current;
    assert.deepEqual([renewed, coordinator.requests.length], [expected, requests]);
    identity.renew(lost);
    assert.equal(identity.current, renewed, "a second partition with a gap takes the same one");
  });
}

identityTest("pauses between attempts grow, and start again after a success", {}, async (scene) => {
  const { coordinator, identity } = scene;
  const busy = "COORDINATOR_LOAD_IN_PROGRESS";
  for (let round = 0; round < 2; round++) {
    coordinator.takeAsked();
    coordinator.plan({ InitProducerId: [busy, busy, busy] });
    identity.current = undefined;
    identity.want();
    await coordinator.pass(10);
    identity.want();
    await coordinator.pass(5_000);
    const doublings = coordinator.pausesMs.map((ms) => Math.round(Math.log2(ms / 100)) + 1);
    assert.deepEqual(doublings, [1, 2, 3]);
  }
});

identityTest("a closed producer does not ask again", {}, async ({ coordinator, identity }) => {
  coordinator.plan({ InitProducerId: ["COORDINATOR_LOAD_IN_PROGRESS"] });
  identity.want();
  await coordinator.pass();
  identity.close();
  await coordinator.pass(5_000);
  assert.equal(coordinator.requests.length, 1);
});
