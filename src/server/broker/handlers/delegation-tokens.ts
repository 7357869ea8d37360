/** CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken (KIP-48). */
import { valuesByKey } from "../../../common/core/persistent-map.ts";
import { protocolOfListener } from "../../config/listeners.ts";
import {
  createDelegationToken as createApi,
  expireDelegationToken as expireApi,
  renewDelegationToken as renewApi,
} from "../../controller/decisions/delegation-tokens.ts";
import { apiError } from "../../controller/rules/decision.ts";
import type { DelegationTokenImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from "../../../common/protocol/messages/create-delegation-token.ts";
import {
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
  type DescribeDelegationTokenRequest,
  type DescribeDelegationTokenResponseInput,
} from "../../../common/protocol/messages/describe-delegation-token.ts";
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from "../../../common/protocol/messages/expire-delegation-token.ts";
import {
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
} from "../../../common/protocol/messages/renew-delegation-token.ts";
import { delegationTokenHmac } from "../../../common/security/delegation-token.ts";
import { ANONYMOUS, type RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

const notAllowed = apiError("DELEGATION_TOKEN_REQUEST_NOT_ALLOWED", null);
const NO_TIMESTAMP = -1;

/** A client needs a login of its own: with a token alone it could renew itself for ever. */
function mayAsk({ listenerName, principal }: RequestContext, { config }: Uses<"config">): boolean {
  if (principal.tokenAuthenticated === true) return false;
  const protocol = protocolOfListener(config, listenerName);
  return protocol !== "PLAINTEXT" && (protocol !== "SSL" || principal.name !== ANONYMOUS.name);
}

/** Versions 1 to 3. v2 flexible. v3 tokens for another owner (KIP-373). */
export const createDelegationToken = route(
  createDelegationTokenRequest,
  createDelegationTokenResponse,
  (request, context, broker) => {
    if (mayAsk(context, broker)) return broker.controller.forward(createApi, request, context);
    const { type, name } = context.principal;
    return {
      ...createApi.refuse(request, notAllowed),
      principalType: request.ownerPrincipalName ? (request.ownerPrincipalType ?? "") : type,
      principalName: request.ownerPrincipalName || name,
      tokenRequesterPrincipalType: type,
      tokenRequesterPrincipalName: name,
      issueTimestampMs: NO_TIMESTAMP,
      expiryTimestampMs: NO_TIMESTAMP,
      maxTimestampMs: NO_TIMESTAMP,
    };
  },
);

/** Versions 1 and 2. v2 flexible. */
export const renewDelegationToken = route(
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
  (request, context, broker) => {
    // The memory of the request is used again when this returns.
    const kept = { ...request, hmac: Buffer.from(request.hmac) };
    if (mayAsk(context, broker)) return broker.controller.forward(renewApi, kept, context);
    return { ...renewApi.refuse(request, notAllowed), expiryTimestampMs: NO_TIMESTAMP };
  },
);

/** Versions 1 and 2. v2 flexible. */
export const expireDelegationToken = route(
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
  (request, context, broker) => {
    const kept = { ...request, hmac: Buffer.from(request.hmac) };
    if (mayAsk(context, broker)) return broker.controller.forward(expireApi, kept, context);
    return { ...expireApi.refuse(request, notAllowed), expiryTimestampMs: NO_TIMESTAMP };
  },
);

/** Versions 1 to 3. v2 flexible. v3 who requested the token (KIP-373). */
function describe(
  { owners }: DescribeDelegationTokenRequest,
  context: RequestContext,
  broker: Uses<"config" | "metadata">,
): DescribeDelegationTokenResponseInput {
  if (!mayAsk(context, broker)) {
    return { errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, tokens: [] };
  }
  const secret = broker.config.get("delegation.token.secret.key");
  if (secret === null) return { errorCode: ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED, tokens: [] };
  const wanted = owners?.map(
    ({ principalType, principalName }) => `${principalType}:${principalName}`,
  );
  const tokens = [];
  for (const token of valuesByKey(broker.metadata.image.delegationTokens)) {
    const isWanted = ({ owner, requester, renewers }: DelegationTokenImage): boolean =>
      wanted === undefined || wanted.some((one) => [owner, requester, ...renewers].includes(one));
    if (isWanted(token)) tokens.push(describedToken(token, secret));
  }
  return { errorCode: ErrorCode.NONE, tokens };
}

function describedToken(token: DelegationTokenImage, secret: string) {
  const { principalType, principalName } = principalOf(token.owner);
  const requester = principalOf(token.requester);
  return {
    principalType,
    principalName,
    tokenRequesterPrincipalType: requester.principalType,
    tokenRequesterPrincipalName: requester.principalName,
    issueTimestamp: token.issueTimestampMs,
    expiryTimestamp: token.expirationTimestampMs,
    maxTimestamp: token.maxTimestampMs,
    tokenId: token.tokenId,
    hmac: delegationTokenHmac(secret, token.tokenId),
    renewers: token.renewers.map(principalOf),
  };
}

function principalOf(text: string): { principalType: string; principalName: string } {
  const colon = text.indexOf(":");
  return { principalType: text.slice(0, colon), principalName: text.slice(colon + 1) };
}

export const describeDelegationToken = route(
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
  describe,
);
