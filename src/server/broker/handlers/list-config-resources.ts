import { valuesByKey } from "../../../common/core/persistent-map.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  listConfigResourcesRequest,
  listConfigResourcesResponse,
  type ListConfigResourcesRequest,
  type ListConfigResourcesResponseInput,
} from "../../../common/protocol/messages/list-config-resources.ts";
import { ConfigResourceType } from "../../metadata/image.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

type ResourceAnswer = NonNullable<ListConfigResourcesResponseInput["configResources"]>[number];

const supportedTypes: ReadonlySet<number> = new Set(Object.values(ConfigResourceType));

/**
 * ListConfigResources, versions 0 and 1. Version 0 lists client metrics only.
 *
 * v1 other types of resources (KIP-1142).
 */
function handle(
  request: ListConfigResourcesRequest,
  context: RequestContext,
  broker: Uses<"metadata">,
): ListConfigResourcesResponseInput {
  const asked =
    context.apiVersion === 0
      ? [ConfigResourceType.CLIENT_METRICS]
      : request.resourceTypes.length === 0
        ? [...supportedTypes]
        : request.resourceTypes;
  if (asked.some((type) => !supportedTypes.has(type))) {
    return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
  }
  const types = new Set(asked);
  const configResources: ResourceAnswer[] = [];
  const add = (resourceType: number, resourceName: string): void => {
    if (types.has(resourceType)) configResources.push({ resourceType, resourceName });
  };
  for (const { type, name } of valuesByKey(broker.metadata.image.configs)) {
    if (type === ConfigResourceType.GROUP || type === ConfigResourceType.CLIENT_METRICS) {
      add(type, name);
    }
  }
  for (const id of broker.metadata.image.brokers.keys()) {
    add(ConfigResourceType.BROKER, String(id));
    add(ConfigResourceType.BROKER_LOGGER, String(id));
  }
  for (const { name } of broker.metadata.topics()) add(ConfigResourceType.TOPIC, name);
  return { errorCode: ErrorCode.NONE, configResources };
}

export const listConfigResources = route(
  listConfigResourcesRequest,
  listConfigResourcesResponse,
  handle,
);
