import { alterPartitionReassignments as api } from "../../controller/decisions/alter-partition-reassignments.ts";
import { controllerRoute, forwardInTime } from "./route.ts";

/** AlterPartitionReassignments, versions 0 and 1 (KIP-455). v1 can forbid another replication factor (KIP-860). */
export const alterPartitionReassignments = controllerRoute(api, forwardInTime(api));
