import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, float64, int16, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { quotaEntity } from "../structs/quotas.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const describeClientQuotasRequest = request(ApiKey.DESCRIBE_CLIENT_QUOTAS, {
  components: array(
    "0+",
    struct("ComponentData", {
      entityType: string("0+"),
      matchType: int8("0+"),
      match: string("0+", { nullableVersions: "0+" }),
    }),
  ),
  strict: bool("0+"),
});
export type DescribeClientQuotasRequest = ValueOf<typeof describeClientQuotasRequest>;

export const describeClientQuotasResponse = response(ApiKey.DESCRIBE_CLIENT_QUOTAS, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
  entries: array(
    "0+",
    struct("EntryData", {
      entity: array("0+", quotaEntity),
      values: array("0+", struct("ValueData", { key: string("0+"), value: float64("0+") })),
    }),
    { nullableVersions: "0+" },
  ),
});
export type DescribeClientQuotasResponseInput = InputOf<typeof describeClientQuotasResponse>;
