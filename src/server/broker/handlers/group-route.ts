import type { GroupCoordinator } from "../../coordinator/group/group-coordinator.ts";
import type { AnyMessage, InputOf, ValueOf } from "../../../common/protocol/schema.ts";
import { PendingResponse } from "../request/answer.ts";
import { groupContext, type RequestContext } from "../request/request-context.ts";
import { route, type Route, type Uses } from "./route.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { groupResource } from "../stalls/stall.ts";

type Respond<R> = (response: InputOf<R>) => void;

/** Calls the method of the group coordinator that serves an API. */
type GroupCall<Q, R> = (
  groups: GroupCoordinator,
  context: ReturnType<typeof groupContext>,
  request: ValueOf<Q>,
  respond: Respond<R>,
) => void;

/** The group that a client joins with a request, if it does. */
type GroupJoined<Q> = (request: ValueOf<Q>) => string | undefined;

/** Notes the response to a member of a group, if a rule has refused it. */
export function noteRefusal(
  broker: Uses<"blockedClients">,
  context: RequestContext,
  request: object,
  response: object,
): void {
  const errorCode = "errorCode" in response ? response.errorCode : undefined;
  if (typeof errorCode !== "number" || errorCode === ErrorCode.NONE) return;
  if ("groupId" in request && typeof request.groupId === "string")
    broker.blockedClients.answered(context, groupResource(request.groupId), errorCode);
}

/** Declares an API that the group coordinator answers when its records are committed. */
export function groupRoute<Q extends AnyMessage, R extends AnyMessage>(
  request: Q,
  response: R,
  call: GroupCall<Q, R>,
  joined?: GroupJoined<Q>,
  { takesTurns = false } = {},
): Route {
  return route(request, response, (body, context, broker) => {
    const group = joined?.(body);
    if (group !== undefined) broker.observer?.joined(context, group);
    const pending = new PendingResponse<InputOf<R>>();
    call(broker.groups, groupContext(context), body, (answer) => {
      noteRefusal(broker, context, body, answer);
      if (!takesTurns) return pending.complete(answer);
      broker.responses.add(pending, () => pending.complete(answer));
      broker.responses.run();
    });
    return pending;
  });
}

/** The same for an API that all members of a group are answered at once: the responses take turns. */
export function rebalanceRoute<Q extends AnyMessage, R extends AnyMessage>(
  request: Q,
  response: R,
  call: GroupCall<Q, R>,
  joined?: GroupJoined<Q>,
): Route {
  return groupRoute(request, response, call, joined, { takesTurns: true });
}
