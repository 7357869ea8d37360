import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, nested, string } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";
import { topologyDescription } from "../structs/streams-groups.ts";

export const streamsGroupTopologyDescriptionUpdateRequest = request(
  ApiKey.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
  {
    groupId: string("0+", { entityType: "groupId" }),
    memberId: string("0+"),
    topologyEpoch: int32("0+"),
    topologyDescription: nested("0+", topologyDescription),
  },
);
export type StreamsGroupTopologyDescriptionUpdateRequest = ValueOf<
  typeof streamsGroupTopologyDescriptionUpdateRequest
>;
export type StreamsGroupTopologyDescriptionUpdateRequestInput = InputOf<
  typeof streamsGroupTopologyDescriptionUpdateRequest
>;

export const streamsGroupTopologyDescriptionUpdateResponse = response(
  ApiKey.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
  {
    throttleTimeMs: int32("0+"),
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullableVersions: "0+", default: null }),
  },
);
export type StreamsGroupTopologyDescriptionUpdateResponseInput = InputOf<
  typeof streamsGroupTopologyDescriptionUpdateResponse
>;
