import assert from "node:assert/strict";
import { test } from "node:test";
import { BINDING_SETTING } from "../../config/tiering/plugin-settings.ts";
import { ClaimWorld, OWNER } from "../../backup/claim/claims.fixture.ts";
import { silentLogger } from "../../logging/logger.ts";
import { MetadataDelta } from "../../metadata/delta.ts";
import { ConfigResourceType, MetadataImage } from "../../metadata/image.ts";
import { ErrorCode, errorName } from "../../protocol/error-code.ts";
import { REMOTE_LOG_METADATA_TOPIC } from "../metadata/internal-topics.ts";
import { BrokerCluster } from "./broker-cluster.ts";

const BINDING = { generation: 2, ownerId: OWNER, firstUse: { brokerId: 1, url: "/bucket" } };

/** Its controller stores nothing, and answers with `code`. */
function clusterWith(value: string, code: ErrorCode): BrokerCluster {
  const delta = new MetadataDelta(MetadataImage.empty);
  delta.applyRecord({
    kind: "TopicRecord",
    version: 0,
    value: { name: REMOTE_LOG_METADATA_TOPIC, topicId: OWNER },
  });
  const setting = {
    resourceType: ConfigResourceType.BROKER,
    resourceName: "",
    name: BINDING_SETTING,
    value,
  };
  delta.applyRecord({ kind: "ConfigRecord", version: 0, value: setting });
  return new BrokerCluster({
    context: {
      store: new ClaimWorld({ seed: 1 }).store,
      logger: silentLogger,
      confirmMetadata: async () => undefined,
    },
    metadata: { image: delta.apply({ offset: 1, epoch: 1, timestampMs: 0 }) },
    replicas: { partitions: () => assert.fail(), settled: () => assert.fail() },
    controller: { send: async (api, request) => api.refuse(request, { code, message: null }) },
  });
}

for (const [stored, code, outcome] of [
  [`2 ${OWNER} 3 /other`, ErrorCode.NOT_CONTROLLER, "bound"],
  [`3 ${OWNER}`, ErrorCode.NOT_CONTROLLER, "bound"],
  [`2 ${OWNER}`, ErrorCode.NOT_CONTROLLER, "retried"],
  [`1 ${OWNER} 3 /other`, ErrorCode.NOT_CONTROLLER, "retried"],
  ["2 another 3 /other", ErrorCode.NOT_CONTROLLER, "retried"],
  ["", ErrorCode.INVALID_REQUEST, "unbound"],
  ["", ErrorCode.CLUSTER_AUTHORIZATION_FAILED, "unbound"],
  ["", ErrorCode.NONE, "unbound"],
] as const) {
  test(`a binding over "${stored}" with the answer ${errorName(code)} is ${outcome}`, async () => {
    const binding = clusterWith(stored, code).bind(BINDING, new AbortController().signal);
    if (outcome === "retried") await assert.rejects(binding, { retriable: true });
    else assert.equal(await binding, outcome === "bound");
  });
}
