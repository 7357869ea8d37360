import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, string, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const removeRaftVoterRequest = request(ApiKey.REMOVE_RAFT_VOTER, {
  clusterId: string("0+", { nullableVersions: "0+" }),
  voterId: int32("0+"),
  voterDirectoryId: uuid("0+"),
});
export type RemoveRaftVoterRequest = ValueOf<typeof removeRaftVoterRequest>;

export const removeRaftVoterResponse = response(ApiKey.REMOVE_RAFT_VOTER, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+", ignorable: true }),
});
export type RemoveRaftVoterResponse = ValueOf<typeof removeRaftVoterResponse>;
