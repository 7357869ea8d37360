import { bigint64, int32, message, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";

export const shareGroupMetadataKey = message(
  "ShareGroupMetadataKey",
  { kind: "coordinator-key", apiKey: 11, versions: "0", flexibleVersions: "none" },
  { groupId: string("0") },
);

export const shareGroupMetadataValue = message(
  "ShareGroupMetadataValue",
  { kind: "coordinator-value", apiKey: 11, versions: "0", flexibleVersions: "0+" },
  { epoch: int32("0+"), metadataHash: bigint64("0+") },
);
export type ShareGroupMetadataValue = ValueOf<typeof shareGroupMetadataValue>;
