import assert from "node:assert/strict";
import { test } from "node:test";
import { apiName, apiOf } from "../protocol/apis.ts";
import { ConfigResourceType, EndpointType } from "../protocol/constants.ts";
import { errorName } from "../protocol/error-code.ts";
import { alterConfigsRequest, alterConfigsResponse } from "../protocol/messages/alter-configs.ts";
import { apiVersionsRequest, apiVersionsResponse } from "../protocol/messages/api-versions.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../protocol/messages/describe-cluster.ts";
import {
  describeConfigsRequest,
  describeConfigsResponse,
} from "../protocol/messages/describe-configs.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
} from "../protocol/messages/incremental-alter-configs.ts";
import { SimulatedCluster } from "../simulator/simulated-cluster.fixture.ts";
import type { RunningNode } from "./node.ts";

function describe(cluster: SimulatedCluster, node: RunningNode, endpointType: number) {
  const body = { includeClusterAuthorizedOperations: false, endpointType };
  return cluster.sendToController(node, describeClusterRequest, describeClusterResponse, body);
}

/** The errors of both APIs for a change of a broker's setting. */
async function alter(cluster: SimulatedCluster, node: RunningNode, id: number): Promise<string[]> {
  const configs = [{ name: "log.retention.ms", configOperation: 0, value: "9000" }];
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(id), configs };
  const body = { resources: [resource], validateOnly: false };
  const answers = [
    await cluster.sendToController(node, alterConfigsRequest, alterConfigsResponse, body),
    await cluster.sendToController(
      node,
      incrementalAlterConfigsRequest,
      incrementalAlterConfigsResponse,
      body,
    ),
  ];
  return answers.map(({ responses }) => errorName(responses[0]!.errorCode));
}

test("each controller serves all APIs of controllers, names the controllers, and changes settings of any broker", () =>
  SimulatedCluster.run({ roles: "controller" }, async (cluster) => {
    const leader = await cluster.elected();
    const follower = cluster.running.find((node) => node !== leader)!;
    const software = { clientSoftwareName: "test", clientSoftwareVersion: "1" };
    const { apiKeys } = await cluster.sendToController(
      follower,
      apiVersionsRequest,
      apiVersionsResponse,
      software,
    );
    const ofControllers = Array.from({ length: 200 }, (_, key) => key).filter((key) =>
      apiOf(key)?.listeners.includes("controller"),
    );
    assert.deepEqual(
      apiKeys.map(({ apiKey }) => apiName(apiKey)).sort(),
      ofControllers.map(apiName).sort(),
    );

    await cluster.start(4, { roles: "broker" });
    const { controllerId, brokers } = await describe(cluster, follower, EndpointType.CONTROLLER);
    assert.equal(controllerId, leader.nodeId);
    assert.deepEqual(
      brokers.map(({ brokerId, host, port }) => `${brokerId}@${host}:${port}`),
      ["1@node-1:9093", "2@node-2:9093", "3@node-3:9093"],
    );
    for (const [endpointType, error] of [
      [EndpointType.BROKER, "MISMATCHED_ENDPOINT_TYPE"],
      [9, "UNSUPPORTED_ENDPOINT_TYPE"],
    ] as const) {
      assert.equal(errorName((await describe(cluster, follower, endpointType)).errorCode), error);
    }
    assert.deepEqual(await alter(cluster, follower, 4), ["NONE", "NONE"]);
  }));

test("a controller refuses admin requests of a client without rights", () => {
  const set = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"];
  return SimulatedCluster.run({ roles: "broker,controller", voters: [1], set }, async (cluster) => {
    const node = await cluster.elected();
    const resource = { resourceType: ConfigResourceType.BROKER, resourceName: "1" };
    const { results } = await cluster.sendToController(
      node,
      describeConfigsRequest,
      describeConfigsResponse,
      {
        resources: [{ ...resource, configurationKeys: null }],
      },
    );
    const errors = [
      errorName((await describe(cluster, node, EndpointType.CONTROLLER)).errorCode),
      errorName(results[0]!.errorCode),
      ...(await alter(cluster, node, 1)),
    ];
    assert.deepEqual([...new Set(errors)], ["CLUSTER_AUTHORIZATION_FAILED"]);
  });
});
