import assert from "node:assert/strict";
import { test } from "node:test";
import { ApiKey } from "../../../../common/protocol/apis.ts";
import type { Deadline } from "../../cluster/deadline.ts";
import type { KafkaError } from "../../errors/errors.ts";
import { PRODUCER_ID, ScriptedCoordinator, type Reply } from "../scripted-coordinator.fixture.ts";
import { TransactionCoordinator } from "./transaction-coordinator.ts";

const identity = { producerId: 3, producerEpoch: 4 };
const member = { group: "g", memberId: "m", generationId: 9, instanceId: "i" };
const offsets = [
  { topic: "t", partition: 0, offset: 10, leaderEpoch: 2, metadata: "note" },
  { topic: "u", partition: 1, offset: 20, leaderEpoch: -1 },
];

interface Scene {
  readonly broker: ScriptedCoordinator;
  readonly own: TransactionCoordinator;
  readonly deadline: Deadline;
}

function coordinatorTest(
  name: string,
  work: (scene: Scene) => Promise<void>,
  prepare?: (broker: ScriptedCoordinator) => void,
): void {
  test(name, () =>
    ScriptedCoordinator.run(async (broker) => {
      prepare?.(broker);
      const cluster = await broker.connect();
      const options = { timeoutMs: 1_234, backoff: { firstMs: 100, maxMs: 10_000 } };
      const own = new TransactionCoordinator(cluster, "id", options);
      await work({ broker, own, deadline: cluster.deadline({ timeoutMs: 5_000 }) });
    }),
  );
}

const calls = {
  InitProducerId: ({ own, deadline }: Scene) => own.initProducerId(undefined, deadline),
  AddPartitionsToTxn: ({ own, deadline }: Scene) => own.addPartitions(identity, offsets, deadline),
  AddOffsetsToTxn: ({ own, deadline }: Scene) => own.addOffsets(identity, "g", deadline),
  TxnOffsetCommit: ({ own, deadline }: Scene) =>
    own.commitOffsets(identity, 2, member, offsets, deadline),
  EndTxn: ({ own, deadline }: Scene) => own.end(identity, 2, true, deadline),
};

for (const [api, call] of Object.entries(calls)) {
  const lookup = api === "TxnOffsetCommit" ? "group g" : "transaction id";
  for (const [reply, lookups] of [
    ["COORDINATOR_LOAD_IN_PROGRESS", 1],
    ["CONCURRENT_TRANSACTIONS", 1],
    ["NOT_COORDINATOR", 2],
    ["COORDINATOR_NOT_AVAILABLE", 2],
    ["close", 2],
  ] as const) {
    const name = `${api} is sent again after ${reply}${lookups > 1 ? ", to a coordinator that is looked up again" : ""}`;
    coordinatorTest(name, async (scene) => {
      scene.broker.plan({ [api]: [reply] });
      await call(scene);
      assert.deepEqual(scene.broker.takeAsked(), [api, api]);
      assert.deepEqual(scene.broker.lookups, [lookup, lookup].slice(0, lookups));
    });
  }

  for (const [reply, code] of [
    ["TRANSACTIONAL_ID_AUTHORIZATION_FAILED", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"],
    ["INVALID_PRODUCER_EPOCH", "PRODUCER_FENCED"],
  ] as const) {
    coordinatorTest(`${api} fails with ${code} after ${reply}`, async (scene) => {
      scene.broker.plan({ [api]: [reply] });
      await assert.rejects(call(scene), ({ code: said, context }: KafkaError) => {
        assert.deepEqual([said, context.api, context.transactionalId], [code, api, "id"]);
        assert.equal(context.group, api.includes("Offset") ? "g" : undefined);
        return true;
      });
      assert.deepEqual(scene.broker.takeAsked(), [api]);
    });
  }
}

for (const reply of ["STALE_MEMBER_EPOCH", "GROUP_ID_NOT_FOUND"] as const) {
  coordinatorTest(`TxnOffsetCommit fails with ILLEGAL_GENERATION after ${reply}`, async (scene) => {
    scene.broker.plan({ TxnOffsetCommit: [reply] });
    await assert.rejects(calls.TxnOffsetCommit(scene), { code: "ILLEGAL_GENERATION" });
  });
}

for (const api of ["AddPartitionsToTxn", "TxnOffsetCommit"] as const) {
  for (const [reply, failure] of [
    [["NONE", "UNKNOWN_TOPIC_OR_PARTITION"], undefined],
    [["OPERATION_NOT_ATTEMPTED", "UNKNOWN_TOPIC_OR_PARTITION"], undefined],
    [["UNKNOWN_TOPIC_OR_PARTITION", "OPERATION_NOT_ATTEMPTED"], undefined],
    [["OPERATION_NOT_ATTEMPTED", "TOPIC_AUTHORIZATION_FAILED"], "TOPIC_AUTHORIZATION_FAILED"],
    [["UNKNOWN_TOPIC_OR_PARTITION", "TOPIC_AUTHORIZATION_FAILED"], "TOPIC_AUTHORIZATION_FAILED"],
    [["NONE", "OPERATION_NOT_ATTEMPTED"], "OPERATION_NOT_ATTEMPTED"],
  ] satisfies [Reply, string | undefined][]) {
    coordinatorTest(
      `${api} with ${reply.join(" and ")}: ${failure ?? "sent again"}`,
      async (scene) => {
        scene.broker.plan({ [api]: [reply] });
        const outcome = await calls[api](scene).catch(
          ({ code, context }: KafkaError) => `${code} of ${context.topic}-${context.partition}`,
        );
        assert.equal(outcome, failure && `${failure} of u-1`);
        assert.equal(scene.broker.requests.length, failure === undefined ? 2 : 1);
      },
    );
  }
}

coordinatorTest(
  "pauses double, but are short while the last transaction is completed",
  async (scene) => {
    const [busy, concurrent] = ["COORDINATOR_LOAD_IN_PROGRESS", "CONCURRENT_TRANSACTIONS"] as const;
    scene.broker.plan({ EndTxn: [busy, busy, concurrent] });
    await calls.EndTxn(scene);
    const [first, second, third] = scene.broker.pausesMs as [number, number, number];
    assert.ok(first >= 80 && first <= 120 && second >= 160 && second <= 240, `${first}, ${second}`);
    assert.equal(Math.round(third), 20);
  },
);

coordinatorTest("retries end at the deadline, with the last error as the cause", async (scene) => {
  scene.broker.plan({ EndTxn: Array.from({ length: 9 }, () => "COORDINATOR_LOAD_IN_PROGRESS") });
  await assert.rejects(calls.EndTxn(scene), {
    code: "TIMED_OUT",
    message: /^not done within 5 s: .*COORDINATOR_LOAD_IN_PROGRESS/,
  });
  assert.ok(scene.broker.requests.every(({ atMs }) => atMs < 5_000));
});

for (const [level, endVersion, version] of [
  [2, 5, 2],
  [3, 5, 2],
  [1, 5, 1],
  [2, 4, 1],
] as const) {
  coordinatorTest(
    `transaction.version ${level} and EndTxn v${endVersion} mean version ${version} of the protocol`,
    async (scene) => {
      const given = { producerId: PRODUCER_ID, producerEpoch: 0 };
      assert.deepEqual(await calls.InitProducerId(scene), { identity: given, version });
    },
    (broker) => {
      broker.level = level;
      broker.broker.limit(ApiKey.END_TXN, [0, endVersion]);
    },
  );
}

const noIdentity = { producerId: -1, producerEpoch: -1 };
for (const [version, current, sent] of [
  [3, undefined, noIdentity],
  [3, identity, identity],
  [2, identity, noIdentity],
] as const) {
  coordinatorTest(
    `InitProducerId v${version} ${current === undefined ? "without" : "with"} an identity sends producer id ${sent.producerId}`,
    async ({ broker, own, deadline }) => {
      await own.initProducerId(current, deadline);
      const expected = { transactionalId: "id", transactionTimeoutMs: 1_234, ...sent };
      assert.deepEqual(broker.last(...Object.keys(expected)), expected);
    },
    ({ broker }) => broker.limit(ApiKey.INIT_PRODUCER_ID, [0, version]),
  );
}

coordinatorTest("partitions and the group are added with the identity", async (scene) => {
  await calls.AddPartitionsToTxn(scene);
  const partitions = {
    v3AndBelowTransactionalId: "id",
    v3AndBelowProducerId: 3,
    v3AndBelowProducerEpoch: 4,
    v3AndBelowTopics: [
      { name: "t", partitions: [0] },
      { name: "u", partitions: [1] },
    ],
  };
  assert.partialDeepStrictEqual(scene.broker.last(...Object.keys(partitions)), partitions);
  await calls.AddOffsetsToTxn(scene);
  const group = { transactionalId: "id", ...identity, groupId: "g" };
  assert.deepEqual(scene.broker.last(...Object.keys(group)), group);
});

for (const [version, apiVersion] of [
  [1, 4],
  [2, 5],
] as const) {
  coordinatorTest(
    `version ${version} commits offsets as a member, with v${apiVersion}`,
    async ({ broker, own, deadline }) => {
      await own.commitOffsets(identity, version, member, offsets, deadline);
      const first = {
        partitionIndex: 0,
        committedOffset: 10,
        committedLeaderEpoch: 2,
        committedMetadata: "note",
      };
      const second = {
        partitionIndex: 1,
        committedOffset: 20,
        committedLeaderEpoch: -1,
        committedMetadata: "",
      };
      const expected = {
        transactionalId: "id",
        groupId: "g",
        ...identity,
        generationIdOrMemberEpoch: 9,
        memberId: "m",
        groupInstanceId: "i",
        topics: [
          { name: "t", partitions: [first] },
          { name: "u", partitions: [second] },
        ],
      };
      assert.partialDeepStrictEqual(broker.last(...Object.keys(expected)), expected);
      assert.equal(broker.requests[0]?.version, apiVersion);
    },
  );

  coordinatorTest(
    `version ${version} ends a transaction with v${apiVersion}`,
    async ({ broker, own, deadline }) => {
      broker.producerId = 0;
      const next = await own.end(identity, version, false, deadline);
      assert.deepEqual(next, version === 1 ? undefined : { producerId: 0, producerEpoch: 0 });
      const expected = { transactionalId: "id", ...identity, committed: false };
      assert.deepEqual(broker.last(...Object.keys(expected)), expected);
      assert.equal(broker.requests[0]?.version, apiVersion);
    },
  );
}

coordinatorTest("closing ends its own connections, and no others", async (scene) => {
  const { broker, own } = scene;
  const shared = broker.broker.connections.length;
  await calls.EndTxn(scene);
  await calls.TxnOffsetCommit(scene);
  assert.ok(broker.broker.connections.length > shared);
  const all = broker.broker.connections.length;
  own.close();
  await broker.pass();
  assert.equal(broker.broker.connections.length, all - 1);
});

for (const [api, group] of [
  ["EndTxn", undefined],
  ["TxnOffsetCommit", "g"],
] as const) {
  coordinatorTest(
    `the error of a lost connection for ${api} names its coordinator`,
    async (scene) => {
      scene.broker.plan({ [api]: Array.from({ length: 9 }, () => "close") });
      await assert.rejects(calls[api](scene), ({ cause }: KafkaError) => {
        const { context } = cause as KafkaError;
        assert.deepEqual([context.transactionalId, context.group], ["id", group]);
        return true;
      });
    },
  );
}
