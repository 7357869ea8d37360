import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName } from "../../../common/protocol/error-code.ts";
import {
  ELIGIBLE_LEADER_REPLICAS_VERSION,
  METADATA_VERSION_LATEST,
} from "../../metadata/features.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import { featureRecords } from "../decisions/bootstrap.ts";
import { directoryOf, Machine, type TopicChange } from "../machine.fixture.ts";

const NAME = "min.insync.replicas";

/** Creates a topic, and returns its number of replicas and its own `min.insync.replicas`. */
function created(machine: Machine, topic: TopicChange = {}): [number, string | undefined] {
  const [result] = machine.createTopics(topic).reply.topics;
  assert.equal(errorName(result!.errorCode), "NONE", result!.errorMessage ?? "");
  const own = machine.image.configsOf(ConfigResourceType.TOPIC, result!.name).get(NAME);
  const answered = result!.configs?.find(({ name }) => name === NAME);
  assert.equal(answered?.configSource === 1 ? answered.value : undefined, own);
  return [machine.image.topic(result!.name)!.partitions[0]!.replicas.length, own];
}

test("a new topic has up to three replicas, and two in sync with three, unless a value is set", () => {
  const choices = [undefined, 1, 2, 3];
  for (const brokers of [1, 2, 3, 5])
    for (const requested of [...choices, 4].filter((count = 0) => count <= brokers))
      for (const factor of choices.filter((count = 0) => count <= brokers))
        for (const inSync of choices) {
          const machine = Machine.withBrokers(brokers, [
            ...(factor === undefined ? [] : [`default.replication.factor=${factor}`]),
            ...(inSync === undefined ? [] : [`${NAME}=${inSync}`]),
          ]);
          const replicas = requested ?? factor ?? Math.min(3, brokers);
          assert.deepEqual(
            created(machine, { replicationFactor: requested ?? -1 }),
            [replicas, inSync === undefined && replicas >= 3 ? "2" : undefined],
            JSON.stringify({ brokers, requested, factor, inSync }),
          );
        }
});

test("a value of the topic and a higher one of the cluster apply, and replicas assigned by hand count", () => {
  const machine = Machine.withBrokers(3);
  const configs = [{ name: NAME, value: "1" }];
  assert.deepEqual(created(machine, { name: "own", configs }), [3, "1"]);
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2, 3] }];
  assert.deepEqual(created(machine, { name: "assigned", assignments }), [3, "2"]);
  const value = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: "",
    name: NAME,
    value: "3",
  };
  machine.apply([{ kind: "ConfigRecord", version: 0, value }]);
  assert.deepEqual(created(machine), [3, undefined]);
});

test("without eligible leader replicas only a controller that is a broker knows that no value is set", () => {
  const levels = new Map([[ELIGIBLE_LEADER_REPLICAS_VERSION, 0]]);
  const bootstrap = featureRecords(METADATA_VERSION_LATEST, levels);
  const dedicated = [
    "process.roles=controller",
    "node.id=9",
    "listeners=CONTROLLER://nine:9093",
    "controller.listener.names=CONTROLLER",
    "controller.quorum.voters=9@nine:9093",
  ];
  for (const [settings, own] of [
    [[], "2"],
    [[`${NAME}=1`], undefined],
    [dedicated, undefined],
  ] as const) {
    const machine = new Machine({ settings, bootstrap });
    for (const id of [1, 2, 3]) machine.addBroker(id);
    assert.deepEqual(created(machine), [3, own]);
  }
});

test("a broker that is down or stopping gets a replica, and a cordoned one does not count", () => {
  for (const [state, expected] of [
    [{ wantFence: true }, [3, "2"]],
    [{ wantShutDown: true }, [3, "2"]],
    [{ cordonedLogDirs: [directoryOf(3)] }, [2, undefined]],
  ] as const) {
    const machine = Machine.withBrokers(3);
    // A broker that leads nothing is fenced as soon as it asks to stop.
    machine.createTopics({ name: "led", numPartitions: 3 });
    machine.heartbeat(3, state);
    assert.deepEqual(created(machine), expected);
    assert.deepEqual(
      machine.image.topic("orders")!.partitions[0]!.isr.toSorted((a, b) => a - b),
      [1, 2],
    );
  }
});

test("a new cluster of three voters waits for its third broker, and a cluster in use does not", () => {
  const withTwoBrokers = (settings: string[] = []): Machine => {
    const machine = Machine.withBrokers(2, settings);
    machine.quorum = { kraftVersion: 0, voterIds: () => [1, 2, 3] };
    return machine;
  };
  const starting = withTwoBrokers();
  const { records, reply } = starting.createTopics({});
  assert.deepEqual(records, []);
  assert.match(
    reply.topics[0]!.errorMessage!,
    /Start the other brokers, or set default\.replication\.factor/,
  );
  starting.addBroker(3);
  assert.deepEqual(created(starting), [3, "2"]);
  assert.deepEqual(created(withTwoBrokers(["default.replication.factor=2"])), [2, undefined]);
  const inUse = withTwoBrokers();
  created(inUse, { name: "older", replicationFactor: 1 });
  assert.deepEqual(created(inUse), [2, undefined]);
});

test("the stored default does not count for the limit of records in a request", () => {
  const topics = Array.from({ length: 100 }, (_, i) => ({ name: `t${i}`, numPartitions: 99 }));
  const { reply } = Machine.withBrokers(3).createTopics(...topics);
  assert.deepEqual(
    [...new Set(reply.topics.map(({ errorCode }) => errorName(errorCode)))],
    ["NONE"],
  );
});
