import { createPartitions as createPartitionsApi } from "../../controller/decisions/create-partitions.ts";
import { apiError } from "../../controller/rules/decision.ts";
import type {
  CreatePartitionsRequest,
  CreatePartitionsResponse,
} from "../../../common/protocol/messages/create-partitions.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/**
 * CreatePartitions, versions 0 to 3.
 *
 * v2 flexible.
 */
async function handle(
  request: CreatePartitionsRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<CreatePartitionsResponse> {
  // A timeout of 0 is over before the request has started: nothing is created.
  if (request.timeoutMs <= 0) {
    return createPartitionsApi.refuse(request, apiError("REQUEST_TIMED_OUT", null));
  }
  return broker.controller.forward(createPartitionsApi, request, context);
}

export const createPartitions = controllerRoute(createPartitionsApi, handle);
