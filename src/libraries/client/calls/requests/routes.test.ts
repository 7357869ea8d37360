import assert from "node:assert/strict";
import { test } from "node:test";
import { ZERO_UUID } from "../../../../common/core/uuid.ts";
import { ApiKey } from "../../../../common/protocol/apis.ts";
import { ErrorCode } from "../../../../common/protocol/error-code.ts";
import {
  createTopicsRequest,
  createTopicsResponse,
} from "../../../../common/protocol/messages/create-topics.ts";
import {
  deleteGroupsRequest,
  deleteGroupsResponse,
} from "../../../../common/protocol/messages/delete-groups.ts";
import {
  describeLogDirsRequest,
  describeLogDirsResponse,
} from "../../../../common/protocol/messages/describe-log-dirs.ts";
import {
  getTelemetrySubscriptionsRequest,
  getTelemetrySubscriptionsResponse,
} from "../../../../common/protocol/messages/get-telemetry-subscriptions.ts";
import {
  listGroupsRequest,
  listGroupsResponse,
} from "../../../../common/protocol/messages/list-groups.ts";
import {
  listOffsetsRequest,
  listOffsetsResponse,
} from "../../../../common/protocol/messages/list-offsets.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../../../common/protocol/messages/offset-fetch.ts";
import { KafkaError } from "../../errors/errors.ts";
import { SimWorld } from "../../../../common/platform/simulated/platform.ts";
import { FakeCluster } from "../../admin/fake-cluster.fixture.ts";
import { deleteGroups } from "../groups.ts";

function deleteGroupsAt(fake: FakeCluster, id: number, errorCodeOf: (group: string) => number) {
  fake.broker(id).serve(deleteGroupsRequest, deleteGroupsResponse, ({ groupsNames }) => ({
    results: groupsNames.map((groupId) => ({ groupId, errorCode: errorCodeOf(groupId) })),
  }));
}

function offsetsAt(fake: FakeCluster, id: number, errorCodeOf: () => number = () => 0) {
  fake.broker(id).serve(listOffsetsRequest, listOffsetsResponse, ({ topics }) => ({
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({
        partitionIndex,
        errorCode: errorCodeOf(),
        offset: id * 100 + partitionIndex,
      })),
    })),
  }));
}

const ends = (topic: string, count: number) =>
  Array.from({ length: count }, (_, partition) => ({ topic, partition, at: "latest" as const }));

test("a moved coordinator is looked up again, and only unfinished groups are retried", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.coordinators.set("b", 1);
  deleteGroupsAt(fake, 1, (group) => {
    if (group !== "b") return ErrorCode.NONE;
    fake.coordinators.set("b", 2);
    return ErrorCode.NOT_COORDINATOR;
  });
  const seen: string[] = [];
  deleteGroupsAt(fake, 2, (group) => {
    seen.push(group);
    return ErrorCode.NONE;
  });
  const outcomes = await fake.run(admin.deleteGroups(["a", "b", "c"]));
  assert.deepEqual(
    outcomes.map(({ error }) => error),
    [undefined, undefined, undefined],
  );
  assert.deepEqual(seen, ["b"]);
});

test("an error of one group is the result of that group alone", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  deleteGroupsAt(fake, 1, (group) => (group === "b" ? ErrorCode.NON_EMPTY_GROUP : ErrorCode.NONE));
  const [a, b] = await fake.run(admin.deleteGroups(["a", "b"]));
  assert.equal(a?.error, undefined);
  assert.equal(b?.name, "b");
  assert.equal(b.error?.code, "NON_EMPTY_GROUP");
  await assert.rejects(fake.run(admin.deleteGroup("b")), /group b: it still has members/);
});

test("brokers before KIP-699 get one FindCoordinator request for each group", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  for (const broker of fake.brokers) broker.limit(ApiKey.FIND_COORDINATOR, [0, 3]);
  await fake.admin();
  fake.coordinators.set("b", 2);
  for (const id of [1, 2]) deleteGroupsAt(fake, id, () => ErrorCode.NONE);
  await fake.run(deleteGroups(fake.cluster, ["a", "b"]));
  assert.deepEqual(fake.asked("FindCoordinator"), [2, 0]);
  assert.deepEqual(fake.asked("DeleteGroups"), [1, 1]);
});

test("partitions go to their leaders, one request for each leader", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1, 2, 1, 2]);
  for (const id of [1, 2]) offsetsAt(fake, id);
  const outcomes = await fake.run(admin.listOffsets(ends("orders", 4)));
  assert.deepEqual(
    outcomes.map(({ value }) => value?.offset),
    [100, 201, 102, 203],
  );
  assert.deepEqual(fake.asked("ListOffsets"), [1, 1]);
});

test("a moved leader is looked up again", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1]);
  offsetsAt(fake, 1, () => {
    fake.leaders.set("orders", [2]);
    return ErrorCode.NOT_LEADER_OR_FOLLOWER;
  });
  offsetsAt(fake, 2);
  const [outcome] = await fake.run(admin.listOffsets(ends("orders", 1)));
  assert.equal(outcome?.value?.offset, 200);
});

test("a partition without a leader is retried until one is elected", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.leaders.set("orders", [-1]);
  fake.world.clock.setTimer(700, () => fake.leaders.set("orders", [1]));
  offsetsAt(fake, 1);
  const [outcome] = await fake.run(admin.listOffsets(ends("orders", 1)));
  assert.equal(outcome?.value?.offset, 100);
});

test("a missing topic fails at once, and the others are settled", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1]);
  offsetsAt(fake, 1);
  const before = fake.world.clock.monotonicMs();
  const queries = [...ends("orders", 2), ...ends("nothing", 1)];
  const outcomes = await fake.run(admin.listOffsets(queries));
  assert.deepEqual(
    outcomes.map(({ name, value, error }) => [name, value?.offset, error?.code]),
    [
      ["orders-0", 100, undefined],
      ["orders-1", undefined, "UNKNOWN_TOPIC_OR_PARTITION"],
      ["nothing-0", undefined, "UNKNOWN_TOPIC_OR_PARTITION"],
    ],
  );
  assert.ok(fake.world.clock.monotonicMs() - before < 100, "without waiting");
});

test("partitions added after the topic was cached are found", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1]);
  offsetsAt(fake, 1);
  await fake.run(admin.listOffsets(ends("orders", 1)));
  fake.leaders.set("orders", [1, 1]);
  const outcomes = await fake.run(admin.listOffsets(ends("orders", 2)));
  assert.equal(outcomes[1]?.value?.offset, 101);
});

test("a leader that does not respond fails only its own partitions", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1, 2]);
  offsetsAt(fake, 1);
  fake.broker(2).serve(listOffsetsRequest, listOffsetsResponse, () => "silent");
  const outcomes = await fake.run(admin.listOffsets(ends("orders", 2), { timeoutMs: 3_000 }));
  assert.equal(outcomes[0]?.value?.offset, 100);
  assert.equal(outcomes[1]?.error?.code, "TIMED_OUT");
});

test("several offsets of one partition are looked up in separate requests", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1]);
  offsetsAt(fake, 1);
  const places = ["earliest", "latest", { timestamp: 5 }] as const;
  const queries = places.map((at) => ({ topic: "orders", partition: 0, at }));
  const outcomes = await fake.run(admin.listOffsets(queries));
  assert.equal(outcomes.filter(({ value }) => value?.offset === 100).length, 3);
  assert.deepEqual(fake.asked("ListOffsets"), [3]);
});

test("an offset spec that the leader's version lacks is an error without a request", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  fake.broker(1).limit(ApiKey.LIST_OFFSETS, [1, 6]);
  const admin = await fake.admin();
  fake.leaders.set("orders", [1, 1]);
  offsetsAt(fake, 1);
  const outcomes = await fake.run(
    admin.listOffsets([
      { topic: "orders", partition: 0, at: "maxTimestamp" },
      { topic: "orders", partition: 1, at: "latest" },
    ]),
  );
  assert.equal(outcomes[0]?.error?.code, "UNSUPPORTED_API");
  assert.equal(outcomes[1]?.value?.offset, 101);
});

test("a broker that left the cluster gets no ListGroups request", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.broker(1).serve(listGroupsRequest, listGroupsResponse, () => ({
    groups: [
      { groupId: "a", protocolType: "consumer", groupState: "Stable", groupType: "classic" },
    ],
  }));
  fake.broker(2).serve(listGroupsRequest, listGroupsResponse, () => {
    fake.alive.delete(2);
    return "close";
  });
  const groups = await fake.run(admin.listGroups());
  assert.deepEqual(groups, [
    { group: "a", type: "Classic", state: "Stable", protocolType: "consumer", coordinatorId: 1 },
  ]);
});

test("an unknown broker id fails at once", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.broker(1).serve(describeLogDirsRequest, describeLogDirsResponse, () => ({ results: [] }));
  const outcomes = await fake.run(admin.describeLogDirs([1, 9]));
  assert.deepEqual(
    outcomes.map(({ name, error }) => [name, error?.code]),
    [
      ["broker 1", undefined],
      ["broker 9", "BROKER_NOT_AVAILABLE"],
    ],
  );
});

test("a moved controller is looked up again, and topics are created once", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  fake.broker(1).serve(createTopicsRequest, createTopicsResponse, ({ topics }) => {
    fake.controllerId = 2;
    return {
      topics: topics.map(({ name }) => ({
        name,
        errorCode: name === "a" ? ErrorCode.NONE : ErrorCode.NOT_CONTROLLER,
      })),
    };
  });
  const seen: string[] = [];
  fake.broker(2).serve(createTopicsRequest, createTopicsResponse, ({ topics }) => {
    seen.push(...topics.map(({ name }) => name));
    return { topics: topics.map(({ name }) => ({ name })) };
  });
  const options = { waitForLeaders: false };
  const outcomes = await fake.run(admin.createTopics([{ name: "a" }, { name: "b" }], options));
  assert.deepEqual(
    outcomes.map(({ error }) => error),
    [undefined, undefined],
  );
  assert.deepEqual(seen, ["b"]);
});

test("an aborted call throws without waiting", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake.broker(1).serve(deleteGroupsRequest, deleteGroupsResponse, () => "silent");
  const abort = new AbortController();
  fake.world.clock.setTimer(50, () => abort.abort());
  await assert.rejects(
    fake.run(admin.deleteGroups(["a"], { signal: abort.signal })),
    (thrown) => thrown instanceof KafkaError && thrown.code === "CANCELLED",
  );
  assert.ok(fake.world.clock.monotonicMs() < 5_000);
});

test("offsets of a thousand groups take a few requests", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 2);
  const admin = await fake.admin();
  const groups = Array.from({ length: 1_000 }, (_, i) => `group-${i}`);
  for (const [i, group] of groups.entries()) fake.coordinators.set(group, (i % 2) + 1);
  for (const broker of fake.brokers) {
    broker.serve(offsetFetchRequest, offsetFetchResponse, (request) => ({
      groups: request.groups.map(({ groupId }) => ({
        groupId,
        topics: [
          {
            name: "orders",
            partitions: [{ partitionIndex: 0, committedOffset: Number(groupId.slice(6)) }],
          },
        ],
      })),
    }));
  }
  fake.leaders.set("orders", [1]);
  fake.broker(1).serve(listOffsetsRequest, listOffsetsResponse, ({ topics }) => {
    const offset = topics[0]?.partitions[0]?.timestamp === -1 ? 100 : 0;
    return { topics: [{ name: "orders", partitions: [{ partitionIndex: 0, offset }] }] };
  });
  const lags = await fake.run(admin.groupLagOf(groups, { withMembers: false }));
  assert.equal(lags.length, 1_000);
  assert.equal(lags[99]?.value?.lag, 1);
  assert.equal(lags[100]?.value?.lag, 0);
  assert.deepEqual(fake.asked("FindCoordinator"), [1, 0]);
  assert.deepEqual(fake.asked("OffsetFetch"), [5, 5]);
  assert.deepEqual(fake.asked("ListOffsets"), [2, 0]);
});

test("brokers before KIP-709 get one OffsetFetch request for each group", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  fake.broker(1).limit(ApiKey.OFFSET_FETCH, [1, 7]);
  const admin = await fake.admin();
  fake.broker(1).serve(offsetFetchRequest, offsetFetchResponse, ({ groupId }) => ({
    topics: [
      { name: groupId, partitions: [{ partitionIndex: 0, committedOffset: 5, metadata: "m" }] },
    ],
  }));
  const outcomes = await fake.run(admin.groupOffsetsOf(["a", "b"]));
  assert.deepEqual(
    outcomes.map(({ value }) => value),
    ["a", "b"].map((topic) => [
      { topic, partition: 0, offset: 5, leaderEpoch: null, metadata: "m" },
    ]),
  );
  assert.deepEqual(fake.asked("OffsetFetch"), [2]);
});

test("clientInstanceId works without metrics", async () => {
  const fake = await FakeCluster.start(new SimWorld({ seed: 1 }), 1);
  const admin = await fake.admin();
  fake
    .broker(1)
    .serve(
      getTelemetrySubscriptionsRequest,
      getTelemetrySubscriptionsResponse,
      ({ clientInstanceId }) => {
        assert.equal(clientInstanceId, ZERO_UUID);
        return { clientInstanceId: "AAAAAAAAAAAAAAAAAAAAAw" };
      },
    );
  assert.equal(await fake.run(admin.clientInstanceId()), "AAAAAAAAAAAAAAAAAAAAAw");
});
