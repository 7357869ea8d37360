import { valuesByKey } from "../../../common/core/persistent-map.ts";
import { apiError, type ApiError } from "../../controller/rules/decision.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  describeClientQuotasRequest,
  describeClientQuotasResponse,
  type DescribeClientQuotasRequest,
  type DescribeClientQuotasResponseInput,
} from "../../../common/protocol/messages/describe-client-quotas.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

type Component = DescribeClientQuotasRequest["components"][number];

const MatchType = { EXACT: 0, DEFAULT: 1, ANY: 2 } as const;
const ENTITY_TYPES: ReadonlySet<string> = new Set(["user", "client-id", "ip"]);

/** DescribeClientQuotas, versions 0 and 1 (KIP-546). v1 flexible. */
function handle(
  { components, strict }: DescribeClientQuotasRequest,
  _context: RequestContext,
  { metadata }: Uses<"metadata">,
): DescribeClientQuotasResponseInput {
  const refused = refusedFilter(components);
  if (refused !== undefined) {
    return { errorCode: refused.code, errorMessage: refused.message, entries: null };
  }
  const entries = [];
  for (const { entity, values } of valuesByKey(metadata.image.clientQuotas)) {
    if (strict && entity.size !== components.length) continue;
    if (!components.every((component) => matches(entity, component))) continue;
    entries.push({
      entity: Array.from(entity, ([entityType, entityName]) => ({ entityType, entityName })),
      values: Array.from(values, ([key, value]) => ({ key, value })),
    });
  }
  return { errorCode: ErrorCode.NONE, errorMessage: "", entries };
}

function matches(
  entity: ReadonlyMap<string, string | null>,
  { entityType, matchType, match }: Component,
): boolean {
  const name = entity.get(entityType);
  return matchType === MatchType.ANY ? name !== undefined : name === match;
}

function refusedFilter(components: readonly Component[]): ApiError | undefined {
  const types = new Set<string>();
  for (const component of components) {
    const { entityType } = component;
    if (entityType === "") return apiError("INVALID_REQUEST", "Invalid empty entity type.");
    if (types.has(entityType)) {
      const message = `Entity type ${entityType} cannot appear more than once in the filter.`;
      return apiError("INVALID_REQUEST", message);
    }
    types.add(entityType);
    if (!ENTITY_TYPES.has(entityType)) {
      return apiError("UNSUPPORTED_VERSION", `Unsupported entity type ${entityType}`);
    }
    const reason = refusedMatch(component);
    if (reason !== undefined) return apiError("INVALID_REQUEST", reason);
  }
  if (!types.has("ip") || types.size === 1) return undefined;
  const message =
    "Invalid entity filter component combination. IP filter component should not be used with user or " +
    "clientId filter component.";
  return apiError("INVALID_REQUEST", message);
}

function refusedMatch({ matchType, match }: Component): string | undefined {
  switch (matchType) {
    case MatchType.EXACT:
      return match === null
        ? "Request specified MATCH_TYPE_EXACT, but set match string to null."
        : undefined;
    case MatchType.DEFAULT:
    case MatchType.ANY: {
      const name = matchType === MatchType.DEFAULT ? "DEFAULT" : "SPECIFIED";
      return match === null
        ? undefined
        : `Request specified MATCH_TYPE_${name}, but also specified a match string.`;
    }
    default:
      return `Unknown match type ${matchType}`;
  }
}

export const describeClientQuotas = route(
  describeClientQuotasRequest,
  describeClientQuotasResponse,
  handle,
);
