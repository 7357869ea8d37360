import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, float64, int16, int32, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { quotaEntity } from "../structs/quotas.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const alterClientQuotasRequest = request(ApiKey.ALTER_CLIENT_QUOTAS, {
  entries: array(
    "0+",
    struct("EntryData", {
      entity: array("0+", quotaEntity),
      ops: array(
        "0+",
        struct("OpData", { key: string("0+"), value: float64("0+"), remove: bool("0+") }),
      ),
    }),
  ),
  validateOnly: bool("0+"),
});
export type AlterClientQuotasRequest = ValueOf<typeof alterClientQuotasRequest>;

export const alterClientQuotasResponse = response(ApiKey.ALTER_CLIENT_QUOTAS, {
  throttleTimeMs: int32("0+"),
  entries: array(
    "0+",
    struct("EntryData", {
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+" }),
      entity: array("0+", quotaEntity),
    }),
  ),
});
export type AlterClientQuotasResponse = ValueOf<typeof alterClientQuotasResponse>;
