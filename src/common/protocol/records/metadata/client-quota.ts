import { array, bool, float64, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { quotaEntity } from "../../structs/quotas.ts";

export const clientQuotaRecord = message(
  "ClientQuotaRecord",
  { kind: "metadata", apiKey: 14, versions: "0", flexibleVersions: "0+" },
  {
    entity: array("0+", quotaEntity),
    key: string("0+"),
    value: float64("0+"),
    remove: bool("0+"),
  },
);
export type ClientQuotaRecord = ValueOf<typeof clientQuotaRecord>;
