import { incrementalAlterConfigs as incrementalAlterConfigsApi } from "../../controller/decisions/incremental-alter-configs.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import {
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
  type IncrementalAlterConfigsRequest,
  type IncrementalAlterConfigsResponseInput,
} from "../../protocol/messages/incremental-alter-configs.ts";
import { alterOwnConfigs } from "../controller/own-configs.ts";
import { refusedOwnSettings } from "../controller/own-settings.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

/**
 * IncrementalAlterConfigs, versions 0 and 1 (KIP-339). Sets, deletes and extends single configs.
 *
 * v1 flexible.
 */
async function handle(
  request: IncrementalAlterConfigsRequest,
  context: RequestContext,
  broker: Uses<
    | "config"
    | "controller"
    | "listeners"
    | "metadata"
    | "nodeId"
    | "replicas"
    | "settingsWithoutEffect"
  >,
): Promise<IncrementalAlterConfigsResponseInput> {
  for (const { resourceType, configs } of request.resources) {
    if (resourceType === ConfigResourceType.TOPIC) broker.settingsWithoutEffect.changed(configs);
  }
  const response = await alterOwnConfigs(
    broker.nodeId,
    request.resources,
    (resources) =>
      broker.controller.forward(incrementalAlterConfigsApi, { ...request, resources }, context),
    (resource) => refusedOwnSettings(broker, context, resource, { replacesAll: false }),
  );
  // The response comes when the logs use the new settings.
  await broker.replicas.settled();
  return response;
}

export const incrementalAlterConfigs = route(
  incrementalAlterConfigsRequest,
  incrementalAlterConfigsResponse,
  handle,
);
