import { apiOf } from "../../../src/common/protocol/apis.ts";
import * as all from "../../../src/common/protocol/index.ts";
import { parseVersions } from "../../../src/common/protocol/layout.ts";
import type { AnyMessage } from "../../../src/common/protocol/schema.ts";

/** A request and its response, and the versions of them that are compared. */
export interface Exchange<Q extends AnyMessage = AnyMessage, R extends AnyMessage = AnyMessage> {
  readonly name: string;
  readonly apiKey: number;
  readonly request: Q;
  readonly response: R;
  /** Every version that Apache Kafka 4.4 answers, the lowest first. */
  readonly versions: readonly number[];
}

function exchange<Q extends AnyMessage, R extends AnyMessage>(
  request: Q,
  response: R,
): Exchange<Q, R> {
  const apiKey = request.traits.apiKey ?? -1;
  const api = apiOf(apiKey);
  if (api === undefined) throw new Error(`${request.name} has no API`);
  const { min } = parseVersions(request.traits.versions);
  const versions: number[] = [];
  for (let v = Math.max(min, api.advertised[0]); v <= api.advertised[1]; v++) versions.push(v);
  return { name: api.name, apiKey, request, response, versions };
}

export const produce = exchange(all.produceRequest, all.produceResponse);
export const fetch = exchange(all.fetchRequest, all.fetchResponse);
export const listOffsets = exchange(all.listOffsetsRequest, all.listOffsetsResponse);
export const metadata = exchange(all.metadataRequest, all.metadataResponse);
export const findCoordinator = exchange(all.findCoordinatorRequest, all.findCoordinatorResponse);
export const apiVersions = exchange(all.apiVersionsRequest, all.apiVersionsResponse);
export const createTopics = exchange(all.createTopicsRequest, all.createTopicsResponse);
export const deleteTopics = exchange(all.deleteTopicsRequest, all.deleteTopicsResponse);
export const deleteRecords = exchange(all.deleteRecordsRequest, all.deleteRecordsResponse);
export const initProducerId = exchange(all.initProducerIdRequest, all.initProducerIdResponse);
export const offsetForLeaderEpoch = exchange(
  all.offsetForLeaderEpochRequest,
  all.offsetForLeaderEpochResponse,
);
export const describeConfigs = exchange(all.describeConfigsRequest, all.describeConfigsResponse);
export const alterConfigs = exchange(all.alterConfigsRequest, all.alterConfigsResponse);
export const createPartitions = exchange(all.createPartitionsRequest, all.createPartitionsResponse);
export const incrementalAlterConfigs = exchange(
  all.incrementalAlterConfigsRequest,
  all.incrementalAlterConfigsResponse,
);
export const describeCluster = exchange(all.describeClusterRequest, all.describeClusterResponse);
export const describeProducers = exchange(
  all.describeProducersRequest,
  all.describeProducersResponse,
);
export const listConfigResources = exchange(
  all.listConfigResourcesRequest,
  all.listConfigResourcesResponse,
);
export const describeTopicPartitions = exchange(
  all.describeTopicPartitionsRequest,
  all.describeTopicPartitionsResponse,
);
