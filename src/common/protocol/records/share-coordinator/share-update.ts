import { array, int32, int64, message, string, uuid } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { stateBatch } from "../../structs/share-groups.ts";

export const shareUpdateKey = message(
  "ShareUpdateKey",
  { kind: "coordinator-key", apiKey: 1, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), topicId: uuid("0"), partition: int32("0") },
);

export const shareUpdateValue = message(
  "ShareUpdateValue",
  { kind: "coordinator-value", apiKey: 1, versions: "0", flexibleVersions: "0+" },
  {
    snapshotEpoch: int32("0+"),
    leaderEpoch: int32("0+"),
    startOffset: int64("0+"),
    deliveryCompleteCount: int32("0+", { taggedVersions: "0+", tag: 0, default: -1 }),
    stateBatches: array("0+", stateBatch),
  },
);
export type ShareUpdateValue = ValueOf<typeof shareUpdateValue>;
