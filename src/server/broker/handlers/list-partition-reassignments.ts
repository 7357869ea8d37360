import { listPartitionReassignments as listPartitionReassignmentsApi } from "../../controller/decisions/list-partition-reassignments.ts";
import { controllerRoute } from "./route.ts";

/** ListPartitionReassignments, version 0 (KIP-455). */
export const listPartitionReassignments = controllerRoute(listPartitionReassignmentsApi);
