import assert from "node:assert/strict";
import { test } from "node:test";
import { ElectionType } from "../../../common/protocol/constants.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import { answerIn, stateWith, type Cluster } from "../cluster-state.fixture.ts";
import { directoryOf, Machine } from "../machine.fixture.ts";
import { apiError } from "../rules/decision.ts";
import { decideElectLeaders, electLeaders } from "./elect-leaders.ts";

const { PREFERRED, UNCLEAN } = ElectionType;

/** Partitions of `orders` on brokers 1 to 3, with broker 1 as the preferred leader. */
function machineWithPartitions(count: number, settings: readonly string[] = []): Machine {
  const machine = Machine.withBrokers(3, ["min.insync.replicas=1", ...settings]);
  const assignments = Array.from({ length: count }, (_, partitionIndex) => {
    return { partitionIndex, brokerIds: [1, 2, 3] };
  });
  machine.createTopics({ assignments });
  return machine;
}

/** A partition that broker 1 led last, alone. The others are back, without its records. */
function withoutLeader(settings: readonly string[] = []): Machine {
  const machine = machineWithPartitions(1, settings);
  for (const id of [3, 2, 1]) machine.heartbeat(id, { wantFence: true });
  for (const id of [3, 2]) machine.heartbeat(id);
  assert.equal(leadersOf(machine).join(), "-1");
  return machine;
}

function leadersOf({ image }: Machine): number[] {
  return image.topic("orders")!.partitions.map(({ leader }) => leader);
}

/** Elects leaders; returns the error of each partition. */
function elect(
  machine: Machine,
  electionType: number,
  topicPartitions: readonly { topic: string; partitions: readonly number[] }[] | null,
): string[] {
  const request = { electionType, topicPartitions, timeoutMs: 1000 };
  const reply = machine.run((state) => decideElectLeaders(state, request));
  return reply.replicaElectionResults.flatMap(({ partitionResult }) =>
    partitionResult.map(({ partitionId, errorCode }) => `${partitionId} ${errorName(errorCode)}`),
  );
}

test("the preferred replica leads again when it is in sync", () => {
  const machine = machineWithPartitions(2);
  const orders = [{ topic: "orders", partitions: [0] }];
  assert.deepEqual(elect(machine, PREFERRED, orders), ["0 ELECTION_NOT_NEEDED"]);
  machine.heartbeat(1, { wantFence: true });
  machine.heartbeat(1);
  assert.deepEqual(leadersOf(machine), [2, 2]);
  assert.deepEqual(elect(machine, PREFERRED, orders), ["0 PREFERRED_LEADER_NOT_AVAILABLE"]);
  machine.joinInSync(1);
  const { leaderEpoch } = machine.image.partition("orders", 0)!;
  assert.deepEqual(elect(machine, PREFERRED, orders), ["0 NONE"]);
  assert.deepEqual(leadersOf(machine), [1, 2]);
  assert.equal(machine.image.partition("orders", 0)!.leaderEpoch, leaderEpoch + 1);
});

test("without a list all partitions are elected, and those that need no election are left out", () => {
  const machine = machineWithPartitions(3);
  assert.deepEqual(elect(machine, PREFERRED, null), []);
  machine.heartbeat(1, { wantFence: true });
  machine.heartbeat(1);
  machine.joinInSync(1);
  assert.deepEqual(elect(machine, PREFERRED, null), ["0 NONE", "1 NONE", "2 NONE"]);
  assert.deepEqual(leadersOf(machine), [1, 1, 1]);
});

test("an unclean election takes a replica that is not in sync, if the partition has no leader", () => {
  const machine = withoutLeader();
  const orders = [{ topic: "orders", partitions: [0] }];
  assert.deepEqual(elect(machine, PREFERRED, orders), ["0 PREFERRED_LEADER_NOT_AVAILABLE"]);
  assert.deepEqual(elect(machine, UNCLEAN, orders), ["0 NONE"]);
  const { leader, isr, leaderRecovering } = machine.image.partition("orders", 0)!;
  assert.deepEqual([leader, isr, leaderRecovering], [2, [2], true]);
  assert.deepEqual(elect(machine, UNCLEAN, orders), ["0 ELECTION_NOT_NEEDED"]);
  machine.heartbeat(2, { wantFence: true });
  machine.heartbeat(3, { wantFence: true });
  assert.deepEqual(elect(machine, UNCLEAN, orders), ["0 ELIGIBLE_LEADERS_NOT_AVAILABLE"]);
});

test("unknown partitions and types of election are refused", () => {
  const machine = machineWithPartitions(1);
  const asked = [
    { topic: "orders", partitions: [7] },
    { topic: "none", partitions: [0] },
  ];
  const unknown = ["7 UNKNOWN_TOPIC_OR_PARTITION", "0 UNKNOWN_TOPIC_OR_PARTITION"];
  assert.deepEqual(elect(machine, PREFERRED, asked), unknown);
  assert.deepEqual(elect(machine, 2, asked), ["7 INVALID_REQUEST", "0 INVALID_REQUEST"]);
});

const fenced = { fenced: true };
const leaderless = { leader: -1, isr: [3] };
const NOT_NEEDED = [
  "ELECTION_NOT_NEEDED",
  "Leader election not needed for topic partition.",
] as const;
const NOT_PREFERRED = [
  "PREFERRED_LEADER_NOT_AVAILABLE",
  "The preferred leader was not available.",
] as const;
const NOT_ELIGIBLE = [
  "ELIGIBLE_LEADERS_NOT_AVAILABLE",
  "Eligible topic partition leaders are not available.",
] as const;
const UNKNOWN = "UNKNOWN_TOPIC_OR_PARTITION";

type Outcome = string | readonly [keyof typeof ErrorCode, message: string];

// prettier-ignore
const rows: readonly [string, number, Cluster, Outcome][] = [
  ["a preferred replica in sync is elected", PREFERRED, { orders: [{}, { leader: 2 }] }, "leader=1"],
  ["a preferred replica on broker 0 is elected", PREFERRED, { brokers: { 1: { id: 0, logDirs: [directoryOf(0)] } }, orders: [{}, { replicas: [0, 2], leader: 2 }] }, "leader=0"],
  ["a preferred leader needs no election", PREFERRED, { orders: [{}, {}] }, NOT_NEEDED],
  ["a preferred replica out of sync is not available", PREFERRED, { orders: [{}, { leader: 2, isr: [2, 3] }] }, NOT_PREFERRED],
  ["a preferred replica that shuts down is not available", PREFERRED, { brokers: { 1: { inControlledShutdown: true } }, orders: [{}, { leader: 2 }] }, NOT_PREFERRED],
  ["a change that elects nobody is not made", PREFERRED, { orders: [{}, { leader: 2, isr: [2, 3], lastKnownElr: [3] }] }, NOT_PREFERRED],
  ["a preferred election is clean, whatever the topic allows", PREFERRED, { brokers: { 3: fenced }, configs: { "unclean.leader.election.enable": "true" }, orders: [{}, leaderless] }, NOT_PREFERRED],
  ["an unclean election is held although the topic allows none", UNCLEAN, { brokers: { 3: fenced }, orders: [{}, leaderless] }, "isr=[1] leader=1 recovering=1"],
  ["an unclean election takes an in-sync replica if it can", UNCLEAN, { orders: [{}, leaderless] }, "leader=3"],
  ["any leader makes an unclean election needless", UNCLEAN, { orders: [{}, { leader: 2 }] }, NOT_NEEDED],
  ["an unclean election needs an active replica", UNCLEAN, { brokers: { 1: fenced, 2: fenced, 3: fenced }, orders: [{}, leaderless] }, NOT_ELIGIBLE],
  ["an unknown partition is named", PREFERRED, { orders: [{}] }, [UNKNOWN, "No such partition as orders-1"]],
  ["an unknown topic is named", PREFERRED, {}, [UNKNOWN, "No such topic as orders"]],
];
for (const [behaviour, electionType, cluster, outcome] of rows) {
  test(`ElectLeaders: ${behaviour}`, async () => {
    // A partition that is named twice is elected once.
    const topicPartitions = [{ topic: "orders", partitions: [1, 1] }];
    const request = { electionType, topicPartitions, timeoutMs: 0 };
    const { reply, records, options } = await answerIn(stateWith(cluster), electLeaders, request);
    const isElected = typeof outcome === "string";
    const [error, errorMessage] = isElected ? (["NONE", null] as const) : outcome;
    const partitionResult = [{ partitionId: 1, errorCode: ErrorCode[error], errorMessage }];
    const replicaElectionResults = [{ topic: "orders", partitionResult }];
    assert.deepEqual(reply, { throttleTimeMs: 0, errorCode: 0, replicaElectionResults });
    assert.deepEqual(records, isElected ? [`orders-1 ${outcome}`] : []);
    assert.deepEqual(options, { inParts: true });
  });
}

test("an unknown type of election refuses the whole request, as a controller does that is not active", () => {
  const topicPartitions = [{ topic: "orders", partitions: [0] }];
  const request = { electionType: 2, topicPartitions, timeoutMs: 0 };
  const { code: errorCode, message: errorMessage } = apiError(
    "INVALID_REQUEST",
    "Unknown election type 2",
  );
  const partitionResult = [{ partitionId: 0, errorCode, errorMessage }];
  const replicaElectionResults = [{ topic: "orders", partitionResult }];
  const reply = { throttleTimeMs: 0, errorCode, replicaElectionResults };
  assert.deepEqual(decideElectLeaders(stateWith(), request), { records: [], reply });
  const refused = electLeaders.refuse(
    { ...request, topicPartitions: null },
    apiError("NOT_CONTROLLER", null),
  );
  assert.deepEqual(
    [errorName(refused.errorCode), refused.replicaElectionResults],
    ["NOT_CONTROLLER", []],
  );
});

test("one request elects up to 10,000 partitions, and none if it would elect more", () => {
  const state = stateWith({ orders: Array(10_000).fill({ leader: 2 }), other: [{ leader: 2 }] });
  const orders = [{ topic: "orders", partitions: [...Array(10_000).keys()] }];
  const outcomes = [orders, null].map((topicPartitions) => {
    const request = { electionType: PREFERRED, topicPartitions, timeoutMs: 0 };
    const { records, reply } = decideElectLeaders(state, request);
    return `${records.length} ${errorName(reply.errorCode)}`;
  });
  assert.deepEqual(outcomes, ["10000 NONE", "0 POLICY_VIOLATION"]);
});
