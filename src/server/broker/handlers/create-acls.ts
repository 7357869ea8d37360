import { createAcls as createAclsApi } from "../../controller/decisions/create-acls.ts";
import type {
  CreateAclsRequest,
  CreateAclsResponse,
} from "../../../common/protocol/messages/create-acls.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/**
 * CreateAcls, versions 1 to 3. As in Kafka, a request with an UNKNOWN field is not read, and closes the connection.
 *
 * v2 flexible. v3 user resources (KIP-373).
 */
function handle(
  request: CreateAclsRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<CreateAclsResponse> | "close" {
  const hasUnknown = request.creations.some(
    ({ resourceType, resourcePatternType, operation, permissionType }) =>
      [resourceType, resourcePatternType, operation, permissionType].includes(0),
  );
  return hasUnknown ? "close" : broker.controller.forward(createAclsApi, request, context);
}

export const createAcls = controllerRoute(createAclsApi, handle);
