import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchRequest, fetchResponse } from "../../src/protocol/messages/fetch.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../src/protocol/messages/init-producer-id.ts";
import { joinGroupRequest, joinGroupResponse } from "../../src/protocol/messages/join-group.ts";
import { produceRequest, produceResponse } from "../../src/protocol/messages/produce.ts";
import { voteRequest, voteResponse } from "../../src/protocol/messages/vote.ts";
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../src/protocol/messages/share-group-heartbeat.ts";
import { buildBatch } from "../../src/records/build.ts";
import { Kafka } from "../../src/client/kafka.ts";
import { BOTH } from "./monitored-cluster.fixture.ts";
import { StallScene } from "./stall-scene.fixture.ts";

type Step = (scene: StallScene) => Promise<unknown>;

function produce({ bytes = 1, timestamp = 0, name = "orders", node = 1 } = {}): Step {
  return async (scene) => {
    const records = buildBatch([{ timestamp, key: null, value: Buffer.alloc(bytes) }]);
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    const body = { transactionalId: null, acks: -1, timeoutMs: 1000, topicData };
    return (await scene.connectRaw(node)).send(produceRequest, produceResponse, 9, body);
  };
}

const fetch: Step = async (scene) => {
  const topics = [
    { topic: "orders", partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }] },
  ];
  return (await scene.connectRaw()).send(fetchRequest, fetchResponse, 9, { topics });
};

function commit(metadata: string): Step {
  return ({ kafka }) =>
    kafka.admin.alterGroupOffsets("billing", [
      { topic: "orders", partition: 0, offset: 0, metadata },
    ]);
}

function joinShareGroup(memberId: string): Step {
  const body = { groupId: "workers", memberId, memberEpoch: 0, subscribedTopicNames: ["orders"] };
  return async (scene) =>
    (await scene.connectRaw()).send(
      shareGroupHeartbeatRequest,
      shareGroupHeartbeatResponse,
      1,
      body,
    );
}

function setQuota(name: string, rate: number): Step {
  return ({ kafka }) =>
    kafka.admin.alterClientQuotas([{ entity: { user: "ANONYMOUS" }, quotas: { [name]: rate } }]);
}

async function keepTrying(scene: StallScene, attempt: Step): Promise<void> {
  for (let round = 0; round < 4; round++) {
    await attempt(scene);
    await scene.passMinutes(0.4);
  }
}

interface Case {
  readonly roles?: readonly string[];
  readonly set?: readonly string[];
  readonly prepare?: Step;
  readonly attempt: Step;
  readonly warning: RegExp;
}

const cases: Readonly<Record<string, Case>> = {
  "the size of a batch": {
    set: ["message.max.bytes=100"],
    attempt: produce({ bytes: 200 }),
    warning:
      /\(size\).* of user ANONYMOUS at .* \(topic orders\).*MESSAGE_TOO_LARGE.*max\.message\.bytes/,
  },
  "the size of a request": {
    set: ["socket.request.max.bytes=5000"],
    attempt: (scene) => assert.rejects(produce({ bytes: 6000 })(scene)),
    warning: /\(size\).*socket\.request\.max\.bytes=5000/,
  },
  "the size of a commit": { attempt: commit("x".repeat(5000)), warning: /\(size\).*group billing/ },
  "a timestamp": { attempt: produce({ timestamp: 2 ** 50 }), warning: /\(timestamp\)/ },
  "a missing key": {
    set: ["log.cleanup.policy=compact"],
    attempt: produce(),
    warning: /\(invalid-record\)/,
  },
  "min.insync.replicas": {
    roles: ["broker", BOTH],
    async prepare(scene) {
      await scene.kafka.admin.createTopic({
        name: "both",
        assignments: [[2, 1]],
        configs: { "min.insync.replicas": 2 },
      });
      scene.cluster.kill(1);
      await scene.passMinutes(0.3);
    },
    attempt: produce({ name: "both", node: 2 }),
    warning: /\(in-sync-replicas\).*topic both/,
  },
  "a producer's quota": {
    prepare: setQuota("producer_byte_rate", 100),
    attempt: produce({ bytes: 5000 }),
    warning: /\(quota\).*delays it by \d+ seconds/,
  },
  "a consumer's quota that is below one batch": {
    prepare: (scene) =>
      Promise.all([scene.writeSegments(1), setQuota("consumer_byte_rate", 40_000)(scene)]),
    attempt: fetch,
    warning: /\(quota\).*next batch of 600073 bytes/,
  },
  "a codec that the consumer lacks": {
    set: ["compression.type=zstd"],
    attempt: fetch,
    warning: /\(version\).*topic orders/,
  },
  "an API of another listener": {
    attempt: async (scene) =>
      assert.rejects((await scene.connectRaw()).send(voteRequest, voteResponse, 0, {})),
    warning: /\(version\).*Vote v0/,
  },
  "a session timeout": {
    attempt: async (scene) =>
      (await scene.connectRaw()).send(joinGroupRequest, joinGroupResponse, 5, {
        groupId: "billing",
        sessionTimeoutMs: 1,
      }),
    warning: /\(timeout\).*group billing/,
  },
  "a transaction timeout": {
    attempt: async (scene) =>
      (await scene.connectRaw()).send(initProducerIdRequest, initProducerIdResponse, 4, {
        transactionalId: "shop",
        transactionTimeoutMs: 1e9,
      }),
    warning: /\(timeout\).*transactional id shop/,
  },
  "the size of a group": {
    set: ["group.share.max.size=1"],
    prepare: commit(""),
    attempt: (scene) => joinShareGroup("first")(scene).then(() => joinShareGroup("second")(scene)),
    warning: /\(group-size\).*group workers/,
  },
  "a limit of connections": {
    set: ["max.connections.per.ip=10"],
    async attempt(scene) {
      const clients = await Promise.all(Array.from({ length: 11 }, () => scene.connectRaw()));
      await scene.passMinutes(0.01);
      for (const client of clients) client.close();
    },
    warning: /\(connections\).*max\.connections\.per\.ip is reached/,
  },
  "a wrong password": {
    set: [
      "listeners=PLAINTEXT://node-1:9092,CONTROLLER://node-1:9093,SASL_PLAINTEXT://node-1:9094",
      "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
      "sasl.enabled.mechanisms=SCRAM-SHA-256",
    ],
    attempt: ({ kafka }) =>
      assert.rejects(
        Kafka.connect({
          platform: kafka.cluster.platform,
          bootstrap: ["node-1:9094"],
          sasl: { mechanism: "SCRAM-SHA-256", username: "ada", password: "wrong" },
        }),
      ),
    warning: /\(login\).*its logins fail/,
  },
};

for (const [name, { prepare, attempt, warning, ...options }] of Object.entries(cases)) {
  test(`a client that is blocked by ${name} is reported until its refusals end`, () =>
    StallScene.run(options, async (scene) => {
      await prepare?.(scene);
      await keepTrying(scene, attempt);
      await scene.assertWarnings(warning);
      assert.equal(await scene.metric("moldau_clients_blocked"), 1);
      await scene.passMinutes(1.5);
      await scene.assertWarnings();
    }));
}

test("a quota that only slows a client down is no warning", () =>
  StallScene.run({}, async (scene) => {
    await setQuota("producer_byte_rate", 100)(scene);
    await keepTrying(scene, produce({ bytes: 2000 }));
    await scene.assertWarnings();
  }));

test("a client without a permission is named only to users who may see the client and the topic", () => {
  const set = [
    "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "allow.everyone.if.no.acl.found=true",
  ];
  return StallScene.run({ set }, async (scene) => {
    const { admin } = scene.kafka;
    const principal = "User:ANONYMOUS";
    const topic = { resourceType: "topic", resourceName: "orders", operation: "read" } as const;
    const cluster = { resourceType: "cluster", resourceName: "kafka-cluster", principal } as const;
    const hidden =
      /^(?!.*(orders|ANONYMOUS)).*\(permission\)\. You may not see the details of 1 case/;
    await admin.createAcls([{ ...topic, principal: "User:ada" }]);
    await keepTrying(scene, produce());
    await scene.assertWarnings(hidden);
    await admin.createAcls([{ ...topic, principal }]);
    await scene.assertWarnings(/ANONYMOUS.*topic orders.*lacks the permission WRITE/);
    await admin.createAcls([{ ...cluster, operation: "describe" }]);
    await scene.assertWarnings(hidden);
  });
});
