import { alterPartitionReassignments as alterPartitionReassignmentsApi } from "../../controller/decisions/alter-partition-reassignments.ts";
import { apiError } from "../../controller/rules/decision.ts";
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from "../../../common/protocol/messages/alter-partition-reassignments.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/**
 * AlterPartitionReassignments, versions 0 and 1 (KIP-455).
 *
 * v1 can forbid another replication factor (KIP-860).
 */
async function handle(
  request: AlterPartitionReassignmentsRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<AlterPartitionReassignmentsResponse> {
  // A timeout of 0 is over before the request has started: nothing is reassigned.
  if (request.timeoutMs <= 0) {
    return alterPartitionReassignmentsApi.refuse(request, apiError("REQUEST_TIMED_OUT", null));
  }
  return broker.controller.forward(alterPartitionReassignmentsApi, request, context);
}

export const alterPartitionReassignments = controllerRoute(alterPartitionReassignmentsApi, handle);
