import { EndpointType } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeClusterRequest,
  describeClusterResponse,
} from "../../../common/protocol/messages/describe-cluster.ts";
import type { MetadataResponse } from "../../../common/protocol/messages/metadata.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { BrokerConnection, RequestOptions } from "../../../common/wire/connection.ts";
import { clientError, throwOnError, type KafkaError } from "../errors/errors.ts";

export const describeClusterCall = apiCall(describeClusterRequest, describeClusterResponse);

/** Asks a controller for the controllers, which then take the place of the brokers in the metadata (KIP-919). */
export async function requestControllers(
  connection: BrokerConnection,
  names: readonly string[] | null,
  bounds: RequestOptions,
): Promise<MetadataResponse> {
  if (names === null || names.length > 0) throw withoutTopics();
  const body = { includeClusterAuthorizedOperations: false, endpointType: EndpointType.CONTROLLER };
  const response = await connection.request(describeClusterCall, body, bounds);
  if (response.errorCode === ErrorCode.MISMATCHED_ENDPOINT_TYPE) {
    throw clientError("INVALID_ADDRESS", `${connection.where} is a listener of a broker`, {
      remedy: "Give the address of a listener in controller.listener.names.",
    });
  }
  const context = { api: describeClusterCall.api.name, broker: connection.where };
  throwOnError(response.errorCode, context, response.errorMessage);
  return {
    throttleTimeMs: 0,
    errorCode: ErrorCode.NONE,
    clusterId: response.clusterId,
    controllerId: response.controllerId,
    brokers: response.brokers.map(({ brokerId: nodeId, host, port, rack }) => {
      return { nodeId, host, port, rack };
    }),
    topics: [],
    clusterAuthorizedOperations: response.clusterAuthorizedOperations,
  };
}

function withoutTopics(): KafkaError {
  return clientError("UNSUPPORTED_API", "controllers do not describe topics", {
    remedy: "Connect to a broker for this.",
  });
}
