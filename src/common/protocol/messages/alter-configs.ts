import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { alteredResource } from "../structs/configs.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const alterConfigsRequest = request(ApiKey.ALTER_CONFIGS, {
  resources: array(
    "0+",
    struct("AlterConfigsResource", {
      resourceType: int8("0+", { mapKey: true }),
      resourceName: string("0+", { mapKey: true }),
      configs: array(
        "0+",
        struct("AlterableConfig", {
          name: string("0+", { mapKey: true }),
          value: string("0+", { nullableVersions: "0+" }),
        }),
      ),
    }),
  ),
  validateOnly: bool("0+"),
});
export type AlterConfigsRequest = ValueOf<typeof alterConfigsRequest>;

export const alterConfigsResponse = response(ApiKey.ALTER_CONFIGS, {
  throttleTimeMs: int32("0+"),
  responses: array("0+", alteredResource),
});
export type AlterConfigsResponse = ValueOf<typeof alterConfigsResponse>;
export type AlterConfigsResponseInput = InputOf<typeof alterConfigsResponse>;
