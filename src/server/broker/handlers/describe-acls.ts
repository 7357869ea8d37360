import { compareText } from "../../../common/core/lists.ts";
import type { AclImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeAclsRequest,
  describeAclsResponse,
  type DescribeAclsRequest,
  type DescribeAclsResponseInput,
} from "../../../common/protocol/messages/describe-acls.ts";
import type { ElementOf } from "../../../common/protocol/schema.ts";
import { hasUnknown, matchesFilter } from "../../../common/security/authorizer/acl-filter.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { inTurns, type Steps } from "../turns/turns.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"clock" | "config" | "metadata">;
type ResourceAnswer = ElementOf<DescribeAclsResponseInput["resources"]>;
type AclAnswer = ElementOf<ResourceAnswer["acls"]>;

/** ACLs after which other requests may have their turn. */
const STEP_ACLS = 1000;

/**
 * DescribeAcls, versions 1 to 3. As in Kafka, a request with an UNKNOWN field is not read, and closes the connection.
 *
 * v2 flexible. v3 user resources (KIP-373).
 */
function handle(
  request: DescribeAclsRequest,
  context: RequestContext,
  broker: Parts,
): Answer<DescribeAclsResponseInput | "close"> {
  if (hasUnknown(request)) return "close";
  if (broker.config.get("authorizer.class.name") === "") {
    return {
      errorCode: ErrorCode.SECURITY_DISABLED,
      errorMessage: "No Authorizer is configured on the broker",
    };
  }
  return inTurns(broker.clock, describeInSteps(request, broker), () => {
    context.holdsNext = true;
  });
}

/** The ACLs that match, grouped by their patterns. */
function* describeInSteps(
  request: DescribeAclsRequest,
  { metadata }: Parts,
): Steps<DescribeAclsResponseInput> {
  const patterns = new Map<string, ResourceAnswer & { readonly acls: AclAnswer[] }>();
  const matching: AclImage[] = [];
  let seen = 0;
  for (const acl of metadata.image.acls.values()) {
    if (++seen % STEP_ACLS === 0) yield;
    if (matchesFilter(request, acl)) matching.push(acl);
  }
  for (const acl of matching.sort((a, b) => compareText(a.id, b.id))) {
    if (++seen % STEP_ACLS === 0) yield;
    const { resourceType, patternType, resourceName } = acl;
    const { principal, host, operation, permissionType } = acl;
    const key = `${resourceType}:${patternType}:${resourceName}`;
    const pattern = patterns.get(key) ?? { resourceType, patternType, resourceName, acls: [] };
    patterns.set(key, pattern);
    pattern.acls.push({ principal, host, operation, permissionType });
  }
  return { errorCode: ErrorCode.NONE, errorMessage: "", resources: [...patterns.values()] };
}

export const describeAcls = route(describeAclsRequest, describeAclsResponse, handle);
