import assert from "node:assert/strict";
import { test } from "node:test";
import { fetchRequest, fetchResponse } from "../../src/common/protocol/messages/fetch.ts";
import {
  initProducerIdRequest,
  initProducerIdResponse,
} from "../../src/common/protocol/messages/init-producer-id.ts";
import {
  joinGroupRequest,
  joinGroupResponse,
} from "../../src/common/protocol/messages/join-group.ts";
import { produceRequest, produceResponse } from "../../src/common/protocol/messages/produce.ts";
import { voteRequest, voteResponse } from "../../src/common/protocol/messages/vote.ts";
import {
  shareGroupHeartbeatRequest,
  shareGroupHeartbeatResponse,
} from "../../src/common/protocol/messages/share-group-heartbeat.ts";
import { buildBatch } from "../../src/common/records/build.ts";
import { OTHER_OWNER } from "../../src/server/backup/claim/claims.fixture.ts";
import { writeClaim } from "../../src/server/backup/format/claims.ts";
import { RULE_REMEDIES, type ClientRule } from "../../src/server/broker/stalls/remedies.ts";
import { parseBucketLocation } from "../../src/common/core/bucket-location.ts";
import {
  consumerGroupHeartbeatRequest,
  consumerGroupHeartbeatResponse,
} from "../../src/common/protocol/messages/consumer-group-heartbeat.ts";
import { Kafka } from "../../src/libraries/client/kafka.ts";
import { BOTH } from "./monitored-cluster.fixture.ts";
import {
  BUCKET,
  StallScene,
  WITH_BUCKET,
  type SceneOptions,
  type Step,
} from "./stall-scene.fixture.ts";

const WITH_AUTHORIZER = [
  "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
  "allow.everyone.if.no.acl.found=true",
];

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

function setQuota(name: string, rate: number | null): Step {
  return ({ kafka }) =>
    kafka.admin.alterClientQuotas([{ entity: { user: "ANONYMOUS" }, quotas: { [name]: rate } }]);
}

async function keepTrying(scene: StallScene, attempt: Step): Promise<void> {
  for (let round = 0; round < 4; round++) {
    await attempt(scene);
    await scene.passMinutes(0.4);
  }
}

function rejected(attempt: Step): Step {
  return (scene) => assert.rejects(async () => attempt(scene));
}

function joinClassicGroup(sessionTimeoutMs: number): Step {
  const protocols = [{ name: "range", metadata: Buffer.alloc(0) }];
  const body = { groupId: "billing", sessionTimeoutMs, protocolType: "consumer", protocols };
  return async (scene) =>
    (await scene.connectRaw()).send(joinGroupRequest, joinGroupResponse, 5, body);
}

function joinConsumerGroup(serverAssignor: string): Step {
  const member = { groupId: "billing", memberId: "first", rebalanceTimeoutMs: 1000 };
  const body = { ...member, subscribedTopicNames: ["orders"], topicPartitions: [], serverAssignor };
  return async (scene) =>
    (await scene.connectRaw()).send(
      consumerGroupHeartbeatRequest,
      consumerGroupHeartbeatResponse,
      1,
      body,
    );
}

function initProducer(transactionTimeoutMs: number): Step {
  const body = { transactionalId: "shop", transactionTimeoutMs };
  return async (scene) =>
    (await scene.connectRaw()).send(initProducerIdRequest, initProducerIdResponse, 4, body);
}

function allow(operation: "describe" | "write"): Step {
  const topic = { resourceType: "topic", resourceName: "orders" } as const;
  return ({ kafka }) =>
    kafka.admin.createAcls([{ ...topic, principal: "User:ANONYMOUS", operation }]);
}

function logIn(password: string): Step {
  const sasl = { mechanism: "SCRAM-SHA-256", username: "ada", password } as const;
  return async ({ kafka }) => {
    const client = await Kafka.connect({
      platform: kafka.cluster.platform,
      bootstrap: ["node-1:9094"],
      sasl,
    });
    await client.close();
  };
}

const connectOften: Step = async (scene) => {
  const clients = await Promise.all(Array.from({ length: 11 }, () => scene.connectRaw()));
  await scene.passMinutes(0.05);
  for (const client of clients) client.close();
};

function setConnectionRate(rate: number | null): Step {
  return ({ kafka }) =>
    kafka.admin.alterClientQuotas([
      { entity: { ip: null }, quotas: { connection_creation_rate: rate } },
    ]);
}

/** Either the operator removes the cause and the client repeats its attempt, or the client is corrected. */
type Row = SceneOptions & {
  readonly name: string;
  readonly prepare?: Step;
  readonly attempt: Step;
  readonly warning: RegExp;
} & ({ readonly remove: Step } | { readonly corrected: Step });

const ROWS: Readonly<Record<ClientRule, readonly [Row, ...Row[]]>> = {
  size: [
    {
      name: "the size of a batch",
      set: ["message.max.bytes=100"],
      attempt: produce({ bytes: 200 }),
      warning: / of user ANONYMOUS at .* \(topic orders\).*MESSAGE_TOO_LARGE.*max\.message\.bytes/,
      remove: (scene) => scene.alter({ "max.message.bytes": 1000 }),
    },
    {
      name: "the size of a request",
      set: ["socket.request.max.bytes=5000"],
      attempt: rejected(produce({ bytes: 6000 })),
      warning: /socket\.request\.max\.bytes=5000/,
      corrected: produce(),
    },
    {
      name: "the size of a commit",
      attempt: commit("x".repeat(5000)),
      warning: /group billing/,
      corrected: commit(""),
    },
  ],
  timestamp: [
    {
      name: "a timestamp",
      attempt: produce({ timestamp: 2 ** 50 }),
      warning: /INVALID_TIMESTAMP/,
      corrected: produce(),
    },
  ],
  "invalid-record": [
    {
      name: "a missing key",
      set: ["log.cleanup.policy=compact"],
      attempt: produce(),
      warning: /topic orders/,
      remove: (scene) => scene.alter({ "cleanup.policy": "delete" }),
    },
  ],
  "in-sync-replicas": [
    {
      name: "min.insync.replicas",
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
      warning: /topic both/,
      remove: ({ cluster }) => cluster.start(1),
    },
  ],
  storage: [
    {
      name: "a full disk",
      prepare: ({ disk }) =>
        disk.faults.plan({ operation: "write", path: "orders-0", kind: "full", times: Infinity }),
      attempt: produce(),
      warning: /topic orders.*KAFKA_STORAGE_ERROR/,
      remove: ({ disk }) => disk.faults.clear(),
    },
  ],
  policy: [
    {
      name: "the claim of a restored cluster",
      set: WITH_BUCKET,
      async prepare(scene) {
        await scene.passMinutes(1);
        const { objectStores } = scene.cluster.world.host("restored").start().platform;
        const claim = {
          generation: 2,
          ownerId: OTHER_OWNER,
          clusterId: "new",
          timeMs: 0,
          restoredFrom: "point",
        };
        await writeClaim(objectStores!.open(parseBucketLocation(BUCKET)), claim);
        await scene.passMinutes(1);
      },
      attempt: produce(),
      warning: /this cluster was replaced/,
      async remove(scene) {
        const { objects } = scene.cluster.world.objectStore;
        for (const url of objects.keys()) if (url.includes(OTHER_OWNER)) objects.delete(url);
        await scene.passMinutes(1);
      },
    },
  ],
  quota: [
    {
      name: "a producer's quota",
      prepare: setQuota("producer_byte_rate", 100),
      attempt: produce({ bytes: 5000 }),
      warning: /delays it by \d+ seconds/,
      remove: setQuota("producer_byte_rate", null),
    },
    {
      name: "a consumer's quota that is below one batch",
      prepare: (scene) =>
        Promise.all([scene.writeSegments(1), setQuota("consumer_byte_rate", 40_000)(scene)]),
      attempt: fetch,
      warning: /next batch of 600073 bytes/,
      remove: setQuota("consumer_byte_rate", 70_000),
    },
  ],
  permission: [
    {
      name: "a missing ACL",
      set: WITH_AUTHORIZER,
      prepare: allow("describe"),
      attempt: produce(),
      warning: /lacks the permission WRITE/,
      remove: allow("write"),
    },
  ],
  version: [
    {
      name: "a codec that the consumer lacks",
      set: ["compression.type=zstd"],
      attempt: fetch,
      warning: /topic orders/,
      remove: (scene) => scene.alter({ "compression.type": "producer" }),
    },
    {
      name: "an API of another listener",
      attempt: rejected(async (scene) =>
        (await scene.connectRaw()).send(voteRequest, voteResponse, 0, {}),
      ),
      warning: /Vote v0/,
      corrected: fetch,
    },
  ],
  timeout: [
    {
      name: "a session timeout",
      attempt: joinClassicGroup(1),
      warning: /group billing/,
      corrected: joinClassicGroup(10_000),
    },
    {
      name: "a transaction timeout",
      attempt: initProducer(1e9),
      warning: /transactional id shop/,
      corrected: initProducer(1000),
    },
  ],
  "group-size": [
    {
      name: "the size of a group",
      set: ["group.share.max.size=1"],
      prepare: commit(""),
      async attempt(scene) {
        for (const member of ["first", "second"]) await joinShareGroup(member)(scene);
      },
      warning: /group workers/,
      corrected: joinShareGroup("first"),
    },
  ],
  "group-protocol": [
    {
      name: "an unknown assignor",
      prepare: commit(""),
      attempt: joinConsumerGroup("fair"),
      warning: /group billing.*UNSUPPORTED_ASSIGNOR/,
      corrected: joinConsumerGroup("range"),
    },
  ],
  connections: [
    {
      name: "a limit of connections",
      set: ["max.connections.per.ip=10"],
      attempt: connectOften,
      warning: /max\.connections\.per\.ip is reached/,
      remove: (scene) => scene.alterBrokers({ "max.connections.per.ip": 20 }),
    },
    {
      name: "a rate of connections",
      prepare: setConnectionRate(1),
      attempt: connectOften,
      warning: /connection_creation_rate/,
      remove: setConnectionRate(null),
    },
  ],
  login: [
    {
      name: "a wrong password",
      set: [
        "listeners=PLAINTEXT://node-1:9092,CONTROLLER://node-1:9093,SASL_PLAINTEXT://node-1:9094",
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "sasl.enabled.mechanisms=SCRAM-SHA-256",
      ],
      prepare: ({ kafka }) =>
        kafka.admin.alterUserScramCredentials([
          { user: "ada", mechanism: "SCRAM-SHA-256", password: "right" },
        ]),
      attempt: rejected(logIn("wrong")),
      warning: /its logins fail/,
      corrected: logIn("right"),
    },
  ],
  // The simulated network has no TLS, so test/real-time/security/renewal.test.ts has the refused certificate.
  tls: [
    {
      name: "a listener without TLS",
      attempt: async (scene) =>
        (await scene.connectRaw()).sendBytes(Buffer.from("1603010200", "hex")),
      warning: /the peer speaks TLS/,
      corrected: fetch,
    },
  ],
};

test("every rule has a row", () =>
  assert.deepEqual(Object.keys(ROWS).sort(), Object.keys(RULE_REMEDIES).sort()));

for (const [rule, rows] of Object.entries(ROWS)) {
  for (const row of rows) {
    test(`a client that is blocked by ${row.name} is reported until the cause is removed`, () =>
      StallScene.run(row, async (scene) => {
        await row.prepare?.(scene);
        await keepTrying(scene, row.attempt);
        await scene.assertWarnings(new RegExp(`\\(${rule}\\).*${row.warning.source}`));
        assert.equal(await scene.metric("moldau_clients_blocked", `cause="${rule}"`), 1);
        if ("remove" in row) await row.remove(scene);
        await keepTrying(scene, "remove" in row ? row.attempt : row.corrected);
        await scene.assertWarnings();
        assert.equal(await scene.metric("moldau_clients_blocked"), undefined);
      }));
  }
}

test("a quota that only slows a client down is no warning", () =>
  StallScene.run({}, async (scene) => {
    await setQuota("producer_byte_rate", 100)(scene);
    await keepTrying(scene, produce({ bytes: 2000 }));
    await scene.assertWarnings();
  }));

test("a client without a permission is named only to users who may see the client and the topic", () => {
  return StallScene.run({ set: WITH_AUTHORIZER }, async (scene) => {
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

test("dead letters that wait for their topic are reported until they are written", () =>
  StallScene.run(
    {
      roles: ["broker", "broker,controller"],
      set: [
        "share.coordinator.state.topic.num.partitions=1",
        "share.coordinator.state.topic.min.isr=1",
      ],
    },
    async (scene) => {
      const { kafka, cluster } = scene;
      const configs = { "errors.deadletterqueue.group.enable": "true" };
      await kafka.admin.createTopic({ name: "dlq.mail", assignments: [[1]], configs });
      await kafka.admin.alterConfigs(
        { type: "group", name: "mail" },
        { "errors.deadletterqueue.topic.name": "dlq.mail", "share.auto.offset.reset": "earliest" },
      );
      await kafka.producer().send("orders", { value: "job" });
      cluster.kill(1);
      await scene.passMinutes(0.3);
      await using worker = kafka.share("orders", {
        group: "mail",
        deadLetter: false,
        fetchWaitMs: 20_000,
      });
      void worker.forEach((job) => job.reject());
      await scene.passMinutes(6);
      await scene.assertWarnings(/dead letters for dlq.mail, .*has no leader.*Start the brokers/);
      await cluster.start(1);
      await scene.passMinutes(1);
      await scene.assertWarnings();
      assert.equal((await kafka.admin.topicOffsets("dlq.mail"))[0]?.latest, 1);
    },
  ));

test("short outages of a partition with commits between them do not add up to a blocked client", () =>
  StallScene.run({ roles: [BOTH, "broker"] }, async (scene) => {
    await scene.kafka.admin.createTopic({ name: "pair", assignments: [[1, 2]] });
    scene.cluster.kill(2);
    await scene.passMinutes(0.3);
    const writeWith = async (replicas: number): Promise<void> => {
      await scene.kafka.admin.alterConfigs(
        { type: "topic", name: "pair" },
        { "min.insync.replicas": replicas },
      );
      await produce({ name: "pair" })(scene);
    };
    await keepTrying(scene, async () => {
      await writeWith(1);
      await writeWith(2);
    });
    await scene.assertWarnings();
    await keepTrying(scene, () => writeWith(2));
    await scene.assertWarnings(/in-sync-replicas/);
    await writeWith(1);
    await scene.assertWarnings();
  }));
