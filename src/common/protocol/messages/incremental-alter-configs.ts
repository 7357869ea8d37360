import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { alteredResource } from "../structs/configs.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const incrementalAlterConfigsRequest = request(ApiKey.INCREMENTAL_ALTER_CONFIGS, {
  resources: array(
    "0+",
    struct("AlterConfigsResource", {
      resourceType: int8("0+", { mapKey: true }),
      resourceName: string("0+", { mapKey: true }),
      configs: array(
        "0+",
        struct("AlterableConfig", {
          name: string("0+", { mapKey: true }),
          configOperation: int8("0+", { mapKey: true }),
          value: string("0+", { nullableVersions: "0+" }),
        }),
      ),
    }),
  ),
  validateOnly: bool("0+"),
});
export type IncrementalAlterConfigsRequest = ValueOf<typeof incrementalAlterConfigsRequest>;

export const incrementalAlterConfigsResponse = response(ApiKey.INCREMENTAL_ALTER_CONFIGS, {
  throttleTimeMs: int32("0+"),
  responses: array("0+", alteredResource),
});
export type IncrementalAlterConfigsResponse = ValueOf<typeof incrementalAlterConfigsResponse>;
export type IncrementalAlterConfigsResponseInput = InputOf<typeof incrementalAlterConfigsResponse>;
