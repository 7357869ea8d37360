import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v0 lists client metrics alone. v1 all types (KIP-1142). */
export const listConfigResourcesRequest = request(ApiKey.LIST_CONFIG_RESOURCES, {
  resourceTypes: array("1+", "int8"),
});
export type ListConfigResourcesRequest = ValueOf<typeof listConfigResourcesRequest>;

export const listConfigResourcesResponse = response(ApiKey.LIST_CONFIG_RESOURCES, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  configResources: array(
    "0+",
    struct("ConfigResource", {
      resourceName: string("0+"),
      resourceType: int8("1+", { default: 16, ignorable: true }),
    }),
  ),
});
export type ListConfigResourcesResponse = ValueOf<typeof listConfigResourcesResponse>;
export type ListConfigResourcesResponseInput = InputOf<typeof listConfigResourcesResponse>;
