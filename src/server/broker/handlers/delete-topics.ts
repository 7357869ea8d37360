import { deleteTopics as deleteTopicsApi } from "../../controller/decisions/delete-topics.ts";
import type {
  DeleteTopicsRequest,
  DeleteTopicsResponse,
} from "../../../common/protocol/messages/delete-topics.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, forwardInTime, type Uses } from "./route.ts";

/**
 * DeleteTopics, versions 1 to 6.
 *
 * v4 flexible. v5 error messages. v6 topic ids (KIP-516).
 */
async function handle(
  request: DeleteTopicsRequest,
  context: RequestContext,
  broker: Uses<"controller" | "replicas">,
): Promise<DeleteTopicsResponse> {
  const response = await forwardInTime(deleteTopicsApi)(request, context, broker);
  // The logs are gone when the response comes, even if the process is killed right after it.
  await broker.replicas.settled();
  return response;
}

export const deleteTopics = controllerRoute(deleteTopicsApi, handle);
