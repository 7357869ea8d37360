import assert from "node:assert/strict";
import { test } from "node:test";
import { errorName, ErrorCode } from "../protocol/error-code.ts";
import type { ConsumerGroupHeartbeatResponseInput } from "../protocol/messages/consumer-group-heartbeat.ts";
import { SimulatedCluster } from "../simulator/simulated-cluster.fixture.ts";
import type { RunningNode } from "./node.ts";

/** Sends a heartbeat of the consumer protocol to the coordinator of the group `g`. */
function beat(
  node: RunningNode,
  memberEpoch: number,
): Promise<ConsumerGroupHeartbeatResponseInput> {
  const isJoin = memberEpoch === 0;
  return new Promise((resolve) => {
    node.broker.groups.consumerGroupHeartbeat(
      { apiVersion: 1, clientId: "c", clientHost: "h" },
      {
        groupId: "g",
        memberId: "a",
        memberEpoch,
        instanceId: null,
        rackId: null,
        rebalanceTimeoutMs: isJoin ? 60_000 : -1,
        subscribedTopicNames: isJoin ? ["orders"] : null,
        subscribedTopicRegex: null,
        serverAssignor: null,
        topicPartitions: isJoin ? [] : null,
      },
      resolve,
    );
  });
}

test("a consumer group goes on at another broker when its coordinator is lost", () =>
  SimulatedCluster.run({ roles: "broker,controller" }, async (cluster) => {
    const controller = await cluster.elected();
    assert.equal(await cluster.createTopic(controller, "orders"), "NONE");
    assert.ok(await controller.broker.topicCreator.ensure("__consumer_offsets"));
    const coordinator = async (): Promise<RunningNode> => {
      let found: RunningNode | undefined;
      await cluster.until("the group has a coordinator", () => {
        found = cluster.running.find(
          ({ broker }) => broker.groups.availability("g") === ErrorCode.NONE,
        );
        return found !== undefined;
      });
      return found!;
    };
    const first = await coordinator();
    await cluster.until("the coordinator knows the topic", () =>
      first.broker.metadata.image.topicsByName.has("orders"),
    );
    const joined = await beat(first, 0);
    assert.equal(errorName(joined.errorCode ?? 0), "NONE");
    assert.equal(joined.assignment?.topicPartitions?.[0]?.partitions?.length, 3);
    const other = cluster.running.find((node) => node !== first)!;
    assert.equal(errorName((await beat(other, 0)).errorCode ?? 0), "NOT_COORDINATOR");

    cluster.kill(first);
    const second = await coordinator();
    assert.notEqual(second, first);
    const { errorCode, memberEpoch, assignment } = await beat(second, joined.memberEpoch ?? 0);
    assert.equal(errorName(errorCode ?? 0), "NONE");
    assert.equal(memberEpoch, joined.memberEpoch);
    assert.equal(assignment ?? null, null, "it keeps its partitions");
    const { groups } = second.broker.groups.consumerGroupDescribe({
      groupIds: ["g"],
      includeAuthorizedOperations: false,
    });
    assert.equal(groups?.[0]?.groupState, "Stable");
  }));

test("the state of a share group is written and read at any broker, and survives its coordinator", () =>
  SimulatedCluster.run({ roles: "broker,controller" }, async (cluster) => {
    const controller = await cluster.elected();
    assert.equal(await cluster.createTopic(controller, "orders"), "NONE");
    assert.ok(await controller.broker.topicCreator.ensure("__share_group_state"));
    const keys = [0, 1, 2].map((partition) => {
      return { groupId: "s", topicId: controller.broker.image.topic("orders")!.id, partition };
    });
    const startOffsets = async (node: RunningNode): Promise<number[]> => {
      const { shareState } = node.broker;
      return Promise.all(keys.map(async (key) => (await shareState.summary(key)).startOffset));
    };
    const expected = [10, 11, 12];
    for (const [i, key] of keys.entries()) {
      const { shareState } = cluster.running[i]!.broker;
      await cluster.until("the broker knows the topic of the state", () =>
        cluster.running[i]!.broker.image.topicsByName.has("__share_group_state"),
      );
      const state = { stateEpoch: 1, startOffset: expected[i]! };
      assert.equal(errorName(await shareState.initialize(key, state)), "NONE");
    }
    for (const node of cluster.running) assert.deepEqual(await startOffsets(node), expected);
    cluster.kill(cluster.running.find((node) => node !== controller)!);
    await cluster.pause(1000);
    for (const node of cluster.running) assert.deepEqual(await startOffsets(node), expected);
  }));
