import { electLeaders as electLeadersApi } from "../../controller/decisions/elect-leaders.ts";
import {
  electLeadersRequest,
  electLeadersResponse,
  type ElectLeadersRequest,
  type ElectLeadersResponseInput,
} from "../../../common/protocol/messages/elect-leaders.ts";
import type { RequestContext } from "../request/request-context.ts";
import { forwardInTime, route, type Uses } from "./route.ts";

/** From here the response has an error of its own, besides those of the partitions. */
const ERROR_VERSION = 1;
const elect = forwardInTime(electLeadersApi);

/**
 * ElectLeaders, versions 0 to 2.
 *
 * v1 unclean elections (KIP-460). v2 flexible.
 */
async function handle(
  request: ElectLeadersRequest,
  context: RequestContext,
  broker: Uses<"controller">,
): Promise<ElectLeadersResponseInput> {
  const response = await elect(request, context, broker);
  if (context.apiVersion >= ERROR_VERSION) return response;
  const { errorCode: _, ...results } = response;
  return results;
}

export const electLeaders = route(electLeadersRequest, electLeadersResponse, handle);
