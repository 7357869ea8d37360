import { array, int32, int64, message, string, uuid } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { stateBatch } from "../../structs/share-groups.ts";

export const shareSnapshotKey = message(
  "ShareSnapshotKey",
  { kind: "coordinator-key", apiKey: 0, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), topicId: uuid("0"), partition: int32("0") },
);

export const shareSnapshotValue = message(
  "ShareSnapshotValue",
  { kind: "coordinator-value", apiKey: 0, versions: "0", flexibleVersions: "0+" },
  {
    snapshotEpoch: int32("0+"),
    stateEpoch: int32("0+"),
    leaderEpoch: int32("0+"),
    startOffset: int64("0+"),
    deliveryCompleteCount: int32("0+", { taggedVersions: "0+", tag: 0, default: -1 }),
    createTimestamp: int64("0+"),
    writeTimestamp: int64("0+"),
    stateBatches: array("0+", stateBatch),
  },
);
export type ShareSnapshotValue = ValueOf<typeof shareSnapshotValue>;
