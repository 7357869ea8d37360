import { addRaftVoter as addRaftVoterApi } from "../../controller/decisions/add-raft-voter.ts";
import { controllerRoute } from "./route.ts";

/**
 * AddRaftVoter, versions 0 and 1 (KIP-853).
 *
 * v1 may respond before the commit (KIP-1186).
 */
export const addRaftVoter = controllerRoute(addRaftVoterApi);
