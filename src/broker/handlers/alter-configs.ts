import { alterConfigs as alterConfigsApi } from "../../controller/decisions/alter-configs.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import {
  alterConfigsRequest,
  alterConfigsResponse,
  type AlterConfigsRequest,
  type AlterConfigsResponseInput,
} from "../../protocol/messages/alter-configs.ts";
import { alterOwnConfigs } from "../controller/own-configs.ts";
import { refusedOwnSettings } from "../controller/own-settings.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

/**
 * AlterConfigs, versions 0 to 2. Replaces all configs of a resource.
 *
 * v2 flexible.
 */
async function handle(
  request: AlterConfigsRequest,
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
): Promise<AlterConfigsResponseInput> {
  for (const { resourceType, configs } of request.resources) {
    if (resourceType === ConfigResourceType.TOPIC) broker.settingsWithoutEffect.changed(configs);
  }
  const response = await alterOwnConfigs(
    broker.nodeId,
    request.resources,
    (resources) => broker.controller.forward(alterConfigsApi, { ...request, resources }, context),
    (resource) => refusedOwnSettings(broker, context, resource, { replacesAll: true }),
  );
  // The response comes when the logs use the new settings.
  await broker.replicas.settled();
  return response;
}

export const alterConfigs = route(alterConfigsRequest, alterConfigsResponse, handle);
