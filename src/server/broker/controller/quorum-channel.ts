import type { Controller } from "../../controller/controller.ts";
import type { ControllerApi } from "../../controller/rules/controller-api.ts";
import { apiError, type ApiError } from "../../controller/rules/decision.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Clock } from "../../../common/platform/clock.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { ErrorCode, errorName } from "../../../common/protocol/error-code.ts";
import { envelopeRequest, envelopeResponse } from "../../../common/protocol/messages/envelope.ts";
import type { PeerConnections } from "../../raft/peers/peer-connections.ts";
import type { BrokerAddress } from "../../../common/wire/address.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import type { ApiRanges, ControllerChannel, ForwardedContext } from "./controller-channel.ts";
import { enclose } from "./envelope.ts";

const envelope = apiCall(envelopeRequest, envelopeResponse);
/** Above the versions of every API. */
const NEWEST_VERSION = 0x7fff;
/** How long a client's request waits for an active controller. */
const FORWARD_WAIT_MS = 15_000;
const RETRY_MS = 50;

export interface QuorumChannelOptions {
  /** The controller of this process. */
  readonly controller: Controller;
  /** The address of the quorum's leader, if this node knows another one. */
  readonly leaderAddress: () => BrokerAddress | undefined;
  /** For requests of this broker, which must not wait behind those of clients. */
  readonly ownConnections: PeerConnections;
  readonly clientConnections: PeerConnections;
  readonly clock: Clock;
}

/** What came of one attempt: a response, or why no controller has handled the request. */
type Attempt<Response> = { readonly response: Response } | { readonly refusal: ApiError };

/**
 * The way to the active controller of several: the one of this process, or a connection to the leader of the
 * quorum. Requests of clients wait for the next controller if there is none; those of the broker are refused.
 */
export class QuorumChannel implements ControllerChannel {
  readonly #options: QuorumChannelOptions;
  #versions: ApiRanges | undefined;
  #isClosed = false;

  constructor(options: QuorumChannelOptions) {
    this.#options = options;
  }

  get versions(): ApiRanges | undefined {
    const { controller, leaderAddress, ownConnections } = this.#options;
    if (controller.isActive) return undefined;
    const address = leaderAddress();
    if (address !== undefined)
      this.#versions = ownConnections.versionsAt(address) ?? this.#versions;
    return this.#versions;
  }

  async forward<Request, Response>(
    api: ControllerApi<Request, Response>,
    request: Request,
    context: ForwardedContext,
  ): Promise<Response> {
    const { clock } = this.#options;
    const untilMs = clock.monotonicMs() + FORWARD_WAIT_MS;
    for (;;) {
      const attempt = await this.#tryForward(api, request, context);
      if ("response" in attempt) return attempt.response;
      if (this.#isClosed || clock.monotonicMs() >= untilMs) {
        return api.refuse(request, attempt.refusal);
      }
      await sleep(clock, RETRY_MS);
    }
  }

  async send<Request, Response>(
    api: ControllerApi<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const { controller, leaderAddress, ownConnections, clientConnections } = this.#options;
    if (controller.isActive) return controller.answer(api, request, NEWEST_VERSION);
    const address = leaderAddress();
    if (address === undefined) return api.refuse(request, noController());
    // What clients may ask for too can take long, as creating the topic of a coordinator.
    const isForClients = api.call.api.listeners.includes("broker");
    try {
      return await api.call.send(
        isForClients ? clientConnections : ownConnections,
        address,
        request,
      );
    } catch (thrown) {
      return api.refuse(request, unreachable(thrown));
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#options.ownConnections.close();
    this.#options.clientConnections.close();
  }

  async #tryForward<Request, Response>(
    api: ControllerApi<Request, Response>,
    request: Request,
    context: ForwardedContext,
  ): Promise<Attempt<Response>> {
    const { controller, leaderAddress, clientConnections } = this.#options;
    const { apiVersion } = context;
    if (controller.isActive) {
      return { response: await controller.answerClient(api, request, context) };
    }
    const address = leaderAddress();
    if (address === undefined) return { refusal: noController() };
    try {
      const enclosed = enclose(api, request, context);
      const answer = await clientConnections.request(address, envelope, enclosed);
      if (answer.errorCode === ErrorCode.NOT_CONTROLLER) return { refusal: noController() };
      if (answer.errorCode === ErrorCode.UNSUPPORTED_VERSION) {
        // The client has asked for this broker's versions while another controller was active.
        const message = `the active controller does not have version ${apiVersion} of ${api.call.api.name}; connect again`;
        return { response: api.refuse(request, apiError("UNSUPPORTED_VERSION", message)) };
      }
      if (answer.errorCode !== ErrorCode.NONE || answer.responseData === null) {
        const message = `the controller refused the forwarded request: ${errorName(answer.errorCode)}`;
        return { response: api.refuse(request, apiError("UNKNOWN_SERVER_ERROR", message)) };
      }
      return { response: api.call.decode(answer.responseData, apiVersion) };
    } catch (thrown) {
      return { refusal: unreachable(thrown) };
    }
  }
}

function noController(): ApiError {
  return apiError("NOT_CONTROLLER", "the quorum has no leader now");
}

function unreachable(thrown: unknown): ApiError {
  if (!(thrown instanceof WireError)) throw thrown;
  return apiError("NOT_CONTROLLER", `the controller does not answer: ${messageOf(thrown)}`);
}
