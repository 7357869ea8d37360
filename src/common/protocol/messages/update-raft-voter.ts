import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, nested, string, struct, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { kraftVersionFeature, voterListener } from "../structs/quorum.ts";

export const updateRaftVoterRequest = request(ApiKey.UPDATE_RAFT_VOTER, {
  clusterId: string("0+", { nullableVersions: "0+" }),
  currentLeaderEpoch: int32("0+"),
  voterId: int32("0+"),
  voterDirectoryId: uuid("0+"),
  listeners: array("0+", voterListener),
  kRaftVersionFeature: nested("0+", kraftVersionFeature),
});
export type UpdateRaftVoterRequest = ValueOf<typeof updateRaftVoterRequest>;

export const updateRaftVoterResponse = response(ApiKey.UPDATE_RAFT_VOTER, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  currentLeader: nested(
    "0+",
    struct("CurrentLeader", {
      leaderId: int32("0+", { default: -1, entityType: "brokerId" }),
      leaderEpoch: int32("0+", { default: -1 }),
      host: string("0+"),
      port: int32("0+"),
    }),
    { taggedVersions: "0+", tag: 0 },
  ),
});
export type UpdateRaftVoterResponse = ValueOf<typeof updateRaftVoterResponse>;
