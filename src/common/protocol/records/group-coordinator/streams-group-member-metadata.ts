import { array, int32, message, nested, string } from "../../schema.ts";
import type { ValueOf } from "../../schema.ts";
import { endpoint, keyValue } from "../../structs/streams-groups.ts";

export const streamsGroupMemberMetadataKey = message(
  "StreamsGroupMemberMetadataKey",
  { kind: "coordinator-key", apiKey: 19, versions: "0", flexibleVersions: "none" },
  { groupId: string("0"), memberId: string("0") },
);

export const streamsGroupMemberMetadataValue = message(
  "StreamsGroupMemberMetadataValue",
  { kind: "coordinator-value", apiKey: 19, versions: "0", flexibleVersions: "0+" },
  {
    instanceId: string("0+", { nullableVersions: "0+" }),
    rackId: string("0+", { nullableVersions: "0+" }),
    clientId: string("0+"),
    clientHost: string("0+"),
    rebalanceTimeoutMs: int32("0+", { default: -1 }),
    topologyEpoch: int32("0+"),
    processId: string("0+"),
    userEndpoint: nested("0+", endpoint, { nullableVersions: "0+", default: null }),
    clientTags: array("0+", keyValue),
  },
);
export type StreamsGroupMemberMetadataValue = ValueOf<typeof streamsGroupMemberMetadataValue>;
