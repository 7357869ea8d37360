import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { test } from "node:test";
import type { RequestTrace } from "../../src/libraries/client/diagnostics/channels.ts";
import { isKafkaError, valuesOf, type Admin, type Kafka } from "../../src/index.ts";
import { eventually } from "../../src/common/platform/simulated/eventually.fixture.ts";
import { rackOf } from "./cluster-target.fixture.ts";
import type { Target } from "./target.fixture.ts";
import { withThreeBrokers, type ThreeNodes } from "./three-brokers.fixture.ts";

const REQUEST_ENDS = "tracing:moldau:client:request:asyncEnd";
/** For calls while brokers are away: each silent broker that a call tries takes half of the default timeout. */
const PATIENT = { timeoutMs: 120_000 };

interface Scene {
  readonly target: Target;
  readonly clock: Target["clock"];
  readonly nodes: ThreeNodes;
  readonly kafka: Kafka;
  readonly admin: Admin;
}

/** All tests share the brokers of Apache Kafka, so the one that stops a broker is the last. */
function clusterTest(
  name: string,
  work: (scene: Scene) => Promise<void>,
  expectedError?: RegExp,
): void {
  test(name, () =>
    withThreeBrokers(async (target, nodes) => {
      const kafka = await target.connect();
      await work({ target, clock: target.clock, nodes, kafka, admin: kafka.admin });
    }, expectedError),
  );
}

clusterTest(
  "every broker describes itself, its configs and its log directories",
  async ({ clock, nodes, admin }) => {
    const ids = nodes.map(({ id }) => id);
    await eventually(
      clock,
      "all brokers are known",
      async () => (await admin.describeCluster()).brokers.length === ids.length,
    );
    const { brokers, controllers } = await admin.describeCluster();
    assert.deepEqual(
      brokers.map(({ id }) => id),
      ids,
    );
    assert.deepEqual(
      controllers?.map(({ id }) => id),
      [ids[0]],
    );
    const logDirs = await admin.describeLogDirs();
    assert.deepEqual(
      valuesOf(logDirs).map((one) => [one.brokerId, one.logDirs.map(({ path }) => path).sort()]),
      nodes.map(({ id, logDirs: paths }) => [id, [...paths].sort()]),
    );
    const configs = await admin.describeConfigsOf(
      ids.map((id) => ({ type: "broker", name: String(id) })),
    );
    const own = configs.map(({ value }) => value?.find(({ name }) => name === "node.id")?.value);
    assert.deepEqual(own, ids.map(String));
    const quorum = await admin.describeMetadataQuorum();
    assert.deepEqual(
      quorum.observers.map(({ replicaId }) => replicaId),
      ids.slice(1),
    );
  },
);

clusterTest("partition requests go to the leaders", async ({ nodes, kafka, admin }) => {
  const [first, second, third] = nodes;
  const name = "led";
  const assignments = [[first.id], [second.id], [third.id], [first.id]];
  await admin.createTopic({ name, assignments });
  const producer = kafka.producer();
  for (const [partition] of assignments.entries()) {
    for (let i = 0; i <= partition; i++) await producer.send(name, { value: `${i}`, partition });
  }
  await producer.close();
  const offsets = await admin.topicOffsets(name);
  assert.deepEqual(
    offsets.map(({ latest }) => latest),
    [1, 2, 3, 4],
  );
  const deleted = await admin.deleteRecords(
    assignments.map((_, partition) => ({ topic: name, partition, before: "end" })),
  );
  assert.deepEqual(
    valuesOf(deleted).map(({ lowWatermark }) => lowWatermark),
    [1, 2, 3, 4],
  );
  const sizes = await admin.replicaSizes({
    partitions: assignments.map((_, partition) => ({ topic: name, partition })),
  });
  assert.deepEqual(sizes.map(({ brokerId }) => brokerId).sort(), [
    first.id,
    first.id,
    second.id,
    third.id,
  ]);
  await admin.deleteTopic(name);
});

clusterTest(
  "groups are listed on all brokers, and described in one request to each coordinator",
  async ({ nodes, admin }) => {
    const name = "listed";
    // A coordinator refuses offsets of a topic that it does not know yet. Once each broker answers as a leader, all know it.
    await admin.createTopic({ name, assignments: nodes.map(({ id }) => [id]) });
    await admin.topicOffsets(name);
    const groups = Array.from({ length: 30 }, (_, i) => `${name}-${i}`);
    for (const group of groups) {
      const [set] = await admin.alterGroupOffsets(group, [
        { topic: name, partition: 0, offset: 0 },
      ]);
      assert.equal(set?.error, undefined);
    }
    const listed = (await admin.listGroups()).filter(({ group }) => groups.includes(group));
    assert.equal(listed.length, groups.length);
    const coordinators = new Set(listed.map(({ coordinatorId }) => coordinatorId));
    assert.equal(coordinators.size, nodes.length);
    const described = valuesOf(await admin.describeGroups(listed));
    assert.deepEqual(
      described.map(({ coordinatorId }) => coordinatorId),
      listed.map(({ coordinatorId }) => coordinatorId),
    );
    const lags = valuesOf(await admin.groupLagOf(groups));
    assert.ok(lags.every(({ partitions }) => partitions.length === 1));
    valuesOf(await admin.deleteGroups(groups));
    await admin.deleteTopic(name);
  },
);

clusterTest(
  "replicas move to another broker, and the preferred leader is elected",
  async ({ clock, nodes, admin }) => {
    const [first, second, third] = nodes;
    const name = "moved";
    await admin.createTopic({ name, assignments: [[first.id, second.id]] });
    const partition = { topic: name, partition: 0 };
    const replicas = [third.id, second.id];
    const [begun] = await admin.alterPartitionReassignments([{ ...partition, replicas }]);
    assert.equal(begun?.error, undefined);
    await eventually(
      clock,
      "the move has ended",
      async () => (await admin.listPartitionReassignments([partition])).length === 0,
    );
    // Another broker may learn of the stop a moment later.
    await eventually(clock, "the partition has its new replicas", async () => {
      const [moved] = (await admin.describeTopic(name)).partitions;
      return String(moved?.replicas) === String(replicas);
    });
    const other = [second.id, third.id];
    valuesOf(await admin.alterPartitionReassignments([{ ...partition, replicas: other }]));
    await eventually(clock, "the replicas are reordered and in sync", async () => {
      const [found] = (await admin.describeTopic(name)).partitions;
      return String(found?.replicas) === String(other) && found?.isr.length === 2;
    });
    const [leads] = (await admin.describeTopic(name)).partitions;
    const [elected] = await admin.electLeaders("preferred", [partition]);
    assert.equal(elected?.value?.elected, leads?.leader !== second.id);
    await eventually(
      clock,
      "the preferred replica leads",
      async () => (await admin.describeTopic(name)).partitions[0]?.leader === second.id,
    );
    const refused = await admin.alterPartitionReassignments(
      [{ ...partition, replicas: [second.id] }],
      { allowReplicationFactorChange: false },
    );
    assert.equal(refused[0]?.error?.code, "INVALID_REPLICATION_FACTOR");
    await admin.deleteTopic(name);
  },
);

clusterTest(
  "a replica moves to another directory of its broker",
  async ({ clock, nodes, admin }) => {
    const { id: brokerId, logDirs } = nodes[2];
    const name = "directory";
    await admin.createTopic({ name, assignments: [[brokerId]] });
    const replica = { topic: name, partition: 0, brokerId };
    const place = async () => {
      const [found] = valuesOf(await admin.describeReplicaLogDirs([replica]));
      return found?.current?.path;
    };
    await eventually(
      clock,
      "the replica has a directory",
      async () => (await place()) !== undefined,
    );
    const before = await place();
    const path = logDirs.find((one) => one !== before) ?? "";
    const [moved] = await admin.alterReplicaLogDirs([{ ...replica, path }]);
    assert.equal(moved?.error, undefined);
    await eventually(
      clock,
      "the replica is in the other directory",
      async () => (await place()) === path,
    );
    await admin.deleteTopic(name);
  },
);

clusterTest(
  "cordoned directories and brokers get no new replicas",
  async ({ clock, nodes, admin }) => {
    const { id: brokerId, logDirs } = nodes[2];
    const path = logDirs[0]!;
    const name = "cordoned";
    const cordon = (value: string | null): Promise<void> =>
      admin.alterConfigs(
        { type: "broker", name: String(brokerId) },
        { "cordoned.log.dirs": value },
      );
    const directory = async () =>
      valuesOf(await admin.describeLogDirs([brokerId]))[0]?.logDirs.find(
        (found) => found.path === path,
      );
    const takesReplicas = async (): Promise<boolean> => {
      const [outcome] = await admin.createTopics([{ name: "tried", assignments: [[brokerId]] }], {
        validateOnly: true,
      });
      return outcome?.error === undefined;
    };
    await assert.rejects(cordon("/no-such-directory"), { code: "INVALID_REQUEST" });
    await cordon(path);
    await eventually(clock, "it is cordoned", async () => (await directory())?.isCordoned === true);
    await admin.createTopic({ name, assignments: [[brokerId], [brokerId]] });
    assert.deepEqual(
      (await directory())?.replicas.filter(({ topic }) => topic === name),
      [],
    );
    const [moved] = await admin.alterReplicaLogDirs([
      { topic: name, partition: 0, brokerId, path },
    ]);
    assert.equal(moved?.error?.code, "INVALID_REPLICA_ASSIGNMENT");

    await cordon("*");
    await eventually(clock, "the broker is cordoned", async () => !(await takesReplicas()));
    await assert.rejects(admin.createTopic({ name: "tried", replicationFactor: 3 }), /cordoned/);
    await cordon(null);
    await eventually(clock, "the cordon has ended", takesReplicas);
    await admin.deleteTopic(name);
  },
);

clusterTest(
  "a consumer reads all records from the replica in its rack",
  async ({ target, clock, nodes, kafka, admin }) => {
    const [first, second] = nodes;
    const name = "near";
    await admin.createTopic({ name, assignments: [[first.id, second.id]] });
    const clientId = "reader";
    const fetched = new Map<number, number>();
    const listener = (message: unknown): void => {
      const trace = message as RequestTrace;
      if (trace.clientId !== clientId || trace.api !== "Fetch") return;
      fetched.set(trace.nodeId, (fetched.get(trace.nodeId) ?? 0) + 1);
    };
    subscribe(REQUEST_ENDS, listener);
    using _subscription = { [Symbol.dispose]: () => unsubscribe(REQUEST_ENDS, listener) };
    const near = await target.connect({ clientId, rack: rackOf(second.id) });
    const producer = kafka.producer();
    const consumer = near.consume(name);
    const seen: number[] = [];
    const reading = consumer.forEach(({ value }) => void seen.push(Number(value)));
    let sent = 0;
    const sendAndSee = async (): Promise<void> => {
      await producer.send(name, { value: String(sent++) });
      await eventually(clock, "the record is read", async () => seen.length === sent);
    };
    await eventually(clock, "the consumer fetches from the follower", async () => {
      await sendAndSee();
      return (fetched.get(second.id) ?? 0) > 0;
    });
    const fromLeader = fetched.get(first.id) ?? 0;
    for (let i = 0; i < 10; i++) await sendAndSee();
    assert.equal(fetched.get(first.id) ?? 0, fromLeader);
    assert.deepEqual(
      seen,
      Array.from({ length: sent }, (_, i) => i),
    );
    await consumer.close();
    await reading;
    await producer.close();
    await near.close();
    await admin.deleteTopic(name);
  },
);

clusterTest(
  "a controller is added to the voters and removed again",
  async ({ clock, nodes, admin }) => {
    const [first, second] = nodes;
    const directoryId = await eventually(clock, "the second node observes the quorum", async () => {
      const { observers } = await admin.describeMetadataQuorum();
      return observers.find(({ replicaId }) => replicaId === second.id)?.directoryId;
    });
    const voter = { voterId: second.id, directoryId };
    const endpoint = { name: "CONTROLLER", host: second.host, port: second.controllerPort };
    const voters = async () => {
      const quorum = await admin.describeMetadataQuorum();
      return quorum.voters.map(({ replicaId }) => replicaId);
    };
    assert.deepEqual(await voters(), [first.id]);
    const clusterId = (await admin.describeCluster()).clusterId ?? undefined;
    const adding = { ...voter, endpoints: [endpoint] };
    const elsewhere = { clusterId: "AAAAAAAAAAAAAAAAAAAAAA" };
    await assert.rejects(admin.addRaftVoter(adding, elsewhere), {
      code: "INCONSISTENT_CLUSTER_ID",
    });
    await admin.addRaftVoter(adding, { clusterId });
    await eventually(clock, "the quorum has two voters", async () => (await voters()).length === 2);
    const quorum = await admin.describeMetadataQuorum();
    assert.deepEqual(await voters(), [first.id, second.id]);
    const described = quorum.voters.find(({ replicaId }) => replicaId === second.id);
    assert.equal(described?.directoryId, voter.directoryId);
    assert.deepEqual(described.endpoints, [endpoint]);
    await assert.rejects(admin.addRaftVoter(adding), { code: "DUPLICATE_VOTER" });
    await admin.removeRaftVoter(voter, { clusterId });
    await eventually(clock, "the quorum has one voter", async () => (await voters()).length === 1);
    assert.deepEqual(await voters(), [first.id]);
    await assert.rejects(admin.removeRaftVoter(voter), { code: "VOTER_NOT_FOUND" });
  },
);

clusterTest(
  "a feature is downgraded and upgraded; validateOnly changes nothing",
  async ({ clock, admin }) => {
    const feature = "streams.version";
    const level = async () => {
      const { features } = await admin.describeFeatures();
      return features.find(({ name }) => name === feature)?.level ?? null;
    };
    assert.equal(await level(), 1);
    const down = { feature, level: 0 };
    const [refused] = await admin.updateFeatures([down]);
    assert.equal(refused?.error?.code, "INVALID_UPDATE_VERSION");
    const change = "safeDowngrade";
    valuesOf(await admin.updateFeatures([{ ...down, change }], { validateOnly: true }));
    assert.equal(await level(), 1);
    valuesOf(await admin.updateFeatures([{ ...down, change }]));
    await eventually(clock, "the feature is off", async () => (await level()) === null);
    valuesOf(await admin.updateFeatures([{ feature, level: 1 }]));
    await eventually(clock, "the feature is on", async () => (await level()) === 1);
  },
);

clusterTest(
  "an unclean election makes an out-of-sync replica the leader",
  async ({ clock, nodes, kafka, admin }) => {
    const [, second, third] = nodes;
    const name = "unclean";
    await admin.createTopic({ name, assignments: [[second.id, third.id]] });
    const partition = { topic: name, partition: 0 };
    const found = async () => (await admin.describeTopic(name, PATIENT)).partitions[0];
    const brokers = async () => (await admin.describeCluster(PATIENT)).brokers.length;
    await eventually(
      clock,
      "both replicas are in sync",
      async () => (await found())?.isr.length === 2,
    );
    const producer = kafka.producer();
    await producer.send(name, { value: "both have it" });
    const consumer = kafka.consume(name, { onOutOfRange: "fail" });
    let read = 0;
    const reading = consumer.forEach(() => {
      read++;
    });
    // It is awaited below, unless the test fails earlier.
    reading.catch(() => undefined);
    third.freeze();
    try {
      await eventually(
        clock,
        "the follower is out of sync",
        async () => (await found())?.isr.length === 1,
      );
      // The first record may already be in the response to a waiting fetch.
      for (const value of ["perhaps both", "one alone", "one alone"]) {
        await producer.send(name, { value });
      }
      await eventually(clock, "all records are read", async () => read === 4);
      second.freeze();
      await eventually(clock, "one broker is in service", async () => (await brokers()) === 1);
      third.thaw();
      await eventually(clock, "two brokers are in service", async () => (await brokers()) === 2);
      // Admin calls go to a broker that responds.
      await kafka.cluster.metadataOf([], PATIENT);
      // A clean election waits for the replica that has all records.
      const [clean] = await admin.electLeaders("preferred", [partition], PATIENT);
      assert.equal(clean?.error?.code, "PREFERRED_LEADER_NOT_AVAILABLE");
      assert.equal((await found())?.leader, null);
      const [elected] = await admin.electLeaders("unclean", [partition], PATIENT);
      assert.equal(elected?.value?.elected, true);
      await eventually(
        clock,
        "the former follower leads",
        async () => (await found())?.leader === third.id,
      );
      // Until the new leader knows that it leads, it would still fetch the missing records from the old one.
      await admin.topicOffsets(name, PATIENT);
    } finally {
      third.thaw();
      second.thaw();
    }
    // The restarted broker accepts records until it learns that it is no longer the leader: let it become a follower
    // first.
    await eventually(
      clock,
      "both replicas are in sync again",
      async () => (await found())?.isr.length === 2,
    );
    // Records that only the other replica had are lost, and a producer continues with the new leader.
    const { offset } = await producer.send(name, { value: "after" });
    assert.ok(offset === 1 || offset === 2, `${offset}`);
    await producer.close();
    // A consumer that has read lost records gets an error (KIP-320).
    await assert.rejects(reading, { code: "LOG_TRUNCATED" });
    await consumer.close();
    const [again] = await admin.electLeaders("unclean", [partition], PATIENT);
    assert.equal(again?.value?.elected, false);
    await admin.deleteTopic(name);
    // Both brokers lead their earlier partitions again after catching up.
    const isAllElected = async () =>
      (await admin.electLeaders("preferred", null)).every(({ error }) => error === undefined);
    await eventually(clock, "every preferred replica leads", isAllElected);
  },
  /the leader lacks the offsets [12] to 3, and those below 4 were committed/,
);

clusterTest(
  "after a broker stops, its groups and partitions are served by others",
  async ({ clock, nodes, admin }) => {
    const [, second, third] = nodes;
    const name = "survives";
    await admin.createTopic({ name, assignments: [[third.id, second.id]] });
    const groups = Array.from({ length: 12 }, (_, i) => `${name}-${i}`);
    // A new coordinator of Kafka's responds as of its high watermark, which may lag behind its log: the second commit
    // tells the followers that the first one is committed.
    for (const group of [...groups, ...groups]) {
      await admin.alterGroupOffsets(group, [{ topic: name, partition: 0, offset: 0 }]);
    }
    const listed = (await admin.listGroups()).filter(({ group }) => groups.includes(group));
    assert.ok(listed.some(({ coordinatorId }) => coordinatorId === third.id));
    third.stop();
    // During the change no record is lost and no request fails.
    for (let round = 0; round < 20; round++) {
      const lags = valuesOf(await admin.groupLagOf(groups, PATIENT));
      assert.ok(lags.every(({ partitions }) => partitions[0]?.end === 0));
    }
    await eventually(
      clock,
      "two brokers are in service",
      async () => (await admin.describeCluster()).brokers.length === 2,
    );
    const again = valuesOf(await admin.describeGroups(groups, PATIENT));
    assert.ok(again.every(({ coordinatorId }) => coordinatorId !== third.id));
    assert.equal((await admin.describeTopic(name)).partitions[0]?.leader, second.id);
    const [gone] = await admin.describeLogDirs([third.id]);
    assert.equal(gone?.error?.code, "BROKER_NOT_AVAILABLE");
    const { brokers } = await admin.describeCluster({ includeFencedBrokers: true });
    assert.equal(brokers.find(({ id }) => id === third.id)?.isFenced, true);
    await admin.unregisterBroker(third.id);
    await eventually(clock, "two brokers are registered", async () => {
      const registered = await admin.describeCluster({ includeFencedBrokers: true });
      return registered.brokers.length === 2;
    });
    // It registers again as long as it is stopping.
    const unregister = (): Promise<unknown> =>
      admin.unregisterController(third.id).catch((thrown: unknown) => thrown);
    assert.equal(await unregister(), undefined);
    await eventually(clock, "the controller is unregistered", async () => {
      const thrown = await unregister();
      return isKafkaError(thrown) && thrown.code === "CONTROLLER_ID_NOT_REGISTERED";
    });
    valuesOf(await admin.deleteGroups(groups, PATIENT));
  },
);
