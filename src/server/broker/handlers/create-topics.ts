import { createTopics as createTopicsApi } from "../../controller/decisions/create-topics.ts";
import { apiError } from "../../controller/rules/decision.ts";
import type {
  CreateTopicsRequest,
  CreateTopicsResponse,
} from "../../../common/protocol/messages/create-topics.ts";
import type { RequestContext } from "../request/request-context.ts";
import { controllerRoute, type Uses } from "./route.ts";

/**
 * CreateTopics, versions 2 to 7.
 *
 * v5 flexible, configs in the response (KIP-525). v7 topic ids (KIP-516).
 */
async function handle(
  request: CreateTopicsRequest,
  context: RequestContext,
  broker: Uses<"controller" | "replicas" | "settingsWithoutEffect">,
): Promise<CreateTopicsResponse> {
  // A timeout of 0 is over before the request has started: nothing is created.
  if (request.timeoutMs <= 0) {
    return createTopicsApi.refuse(request, apiError("REQUEST_TIMED_OUT", null));
  }
  const response = await broker.controller.forward(createTopicsApi, request, context);
  for (const { configs } of request.topics) broker.settingsWithoutEffect.changed(configs);
  await broker.replicas.checkpointsWritten();
  return response;
}

export const createTopics = controllerRoute(createTopicsApi, handle);
