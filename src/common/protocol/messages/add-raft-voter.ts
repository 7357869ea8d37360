import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, string, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { voterListener } from "../structs/quorum.ts";

/** v1 may respond before the commit (KIP-1186). */
export const addRaftVoterRequest = request(ApiKey.ADD_RAFT_VOTER, {
  clusterId: string("0+", { nullableVersions: "0+" }),
  timeoutMs: int32("0+"),
  voterId: int32("0+"),
  voterDirectoryId: uuid("0+"),
  listeners: array("0+", voterListener),
  ackWhenCommitted: bool("1+", { default: true }),
});
export type AddRaftVoterRequest = ValueOf<typeof addRaftVoterRequest>;

export const addRaftVoterResponse = response(ApiKey.ADD_RAFT_VOTER, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+", ignorable: true }),
});
export type AddRaftVoterResponse = ValueOf<typeof addRaftVoterResponse>;
