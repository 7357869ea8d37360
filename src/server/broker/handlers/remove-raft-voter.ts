import { removeRaftVoter as removeRaftVoterApi } from "../../controller/decisions/remove-raft-voter.ts";
import { controllerRoute } from "./route.ts";

/**
 * RemoveRaftVoter, version 0 (KIP-853).
 */
export const removeRaftVoter = controllerRoute(removeRaftVoterApi);
