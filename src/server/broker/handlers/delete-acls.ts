import { deleteAcls as deleteAclsApi } from "../../controller/decisions/delete-acls.ts";
import type {
  DeleteAclsRequest,
  DeleteAclsResponse,
} from "../../../common/protocol/messages/delete-acls.ts";
import { hasUnknown } from "../../../common/security/authorizer/acl-filter.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/**
 * DeleteAcls, versions 1 to 3. As in Kafka, a request with an UNKNOWN field is not read, and closes the connection.
 *
 * v2 flexible. v3 user resources (KIP-373).
 */
function handle(
  request: DeleteAclsRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<DeleteAclsResponse> | "close" {
  if (request.filters.some(hasUnknown)) return "close";
  return broker.controller.forward(deleteAclsApi, request, context);
}

export const deleteAcls = controllerRoute(deleteAclsApi, handle);
