import { compareText } from "../../../common/core/lists.ts";
import type { ClusterRecord } from "../../metadata/cluster-record.ts";
import { aclKey, type AclImage, type MetadataImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  deleteAclsRequest,
  deleteAclsResponse,
  type DeleteAclsRequest,
  type DeleteAclsResponse,
} from "../../../common/protocol/messages/delete-acls.ts";
import {
  matchesFilter,
  onlyMatch,
  unknownPart,
} from "../../../common/security/authorizer/acl-filter.ts";
import type { ControllerApi } from "../rules/controller-api.ts";
import {
  apiError,
  noError,
  RECORDS_PER_REQUEST_MAX,
  type ApiError,
  type ControllerState,
  type DecisionSteps,
} from "../rules/decision.ts";
import { remoteCall } from "../rules/remote-call.ts";
import { noAuthorizer } from "./create-acls.ts";

type FilterResult = DeleteAclsResponse["filterResults"][number];

/** Comparisons of an ACL with a filter after which other events may be handled. */
const COMPARISONS_PER_STEP = 1000;
/** ACLs in a response, which lists one again for each filter that it matches. */
const MATCHES_MAX = 10 * RECORDS_PER_REQUEST_MAX;

export const deleteAcls: ControllerApi<DeleteAclsRequest, DeleteAclsResponse> = {
  call: remoteCall(deleteAclsRequest, deleteAclsResponse),
  answer: (controller, request) =>
    controller.submit((state) => decideDeleteAcls(state, request), { inSteps: true }),
  refuse: refuseAll,
};

/** DeleteAcls: deletes the ACLs that match any of the filters, and lists them by filter. */
export function* decideDeleteAcls(
  { config, image }: ControllerState,
  request: DeleteAclsRequest,
): DecisionSteps<DeleteAclsResponse> {
  if (config.get("authorizer.class.name") === "") {
    return { records: [], reply: refuseAll(request, noAuthorizer) };
  }
  const deleted = new Set<string>();
  const filterResults: FilterResult[] = [];
  let comparisons = 0;
  let matches = 0;
  for (const filter of request.filters) {
    const unknown = unknownPart(filter);
    if (unknown !== undefined) {
      filterResults.push(resultOf(apiError("INVALID_REQUEST", `Unknown ${unknown}.`), []));
      continue;
    }
    const matching: AclImage[] = [];
    for (const acl of candidates(image, filter)) {
      if (++comparisons % COMPARISONS_PER_STEP === 0) yield;
      if (!matchesFilter(filter, acl)) continue;
      matching.push(acl);
      deleted.add(acl.id);
    }
    matches += matching.length;
    if (deleted.size > RECORDS_PER_REQUEST_MAX || matches > MATCHES_MAX) {
      const message = `Cannot remove more than ${RECORDS_PER_REQUEST_MAX} acls in a single delete operation.`;
      return { records: [], reply: refuseAll(request, apiError("INVALID_REQUEST", message)) };
    }
    matching.sort((a, b) => compareText(a.id, b.id));
    filterResults.push(resultOf(noError, matching));
  }
  const records = Array.from(deleted, (id): ClusterRecord => {
    return { kind: "RemoveAccessControlEntryRecord", version: 0, value: { id } };
  });
  return { records, reply: { throttleTimeMs: 0, filterResults } };
}

/** One ACL for a filter with all fields, so that thousands of these take no longer than they must. */
function candidates(
  { acls, aclIds }: MetadataImage,
  filter: DeleteAclsRequest["filters"][number],
): Iterable<AclImage> {
  const only = onlyMatch(filter);
  if (only === undefined) return acls.values();
  const acl = acls.get(aclIds.get(aclKey(only)) ?? "");
  return acl === undefined ? [] : [acl];
}

function resultOf({ code, message }: ApiError, matching: readonly AclImage[]): FilterResult {
  return {
    errorCode: code,
    errorMessage: message,
    matchingAcls: matching.map((acl) => {
      const { id: _, ...content } = acl;
      return { ...content, errorCode: ErrorCode.NONE, errorMessage: null };
    }),
  };
}

function refuseAll({ filters }: DeleteAclsRequest, error: ApiError): DeleteAclsResponse {
  return { throttleTimeMs: 0, filterResults: filters.map(() => resultOf(error, [])) };
}
