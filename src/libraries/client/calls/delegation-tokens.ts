import {
  createDelegationTokenRequest,
  createDelegationTokenResponse,
} from "../../../common/protocol/messages/create-delegation-token.ts";
import {
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
} from "../../../common/protocol/messages/describe-delegation-token.ts";
import {
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
} from "../../../common/protocol/messages/expire-delegation-token.ts";
import {
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
} from "../../../common/protocol/messages/renew-delegation-token.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { KafkaError } from "../errors/errors.ts";
import { callFields } from "../cluster/cluster-options.ts";
import type { Named, TypeOf } from "../options/kind.ts";
import { duration, listOf, text, unchecked } from "../options/kinds.ts";
import { declareOptions } from "../options/options.ts";
import { askAny, askController, errorCheck } from "./requests/routes.ts";

const createTokenCall = apiCall(createDelegationTokenRequest, createDelegationTokenResponse);
const renewTokenCall = apiCall(renewDelegationTokenRequest, renewDelegationTokenResponse);
const expireTokenCall = apiCall(expireDelegationTokenRequest, expireDelegationTokenResponse);
const describeTokensCall = apiCall(describeDelegationTokenRequest, describeDelegationTokenResponse);
const checkToken = errorCheck({ api: "DelegationToken" });

/** Makes the broker choose the time. */
const BROKER_DEFAULT_MS = -1;

/** A token with which another client can act as its owner (KIP-48). Times are milliseconds since 1970. */
export interface DelegationToken {
  /** The user name for SCRAM. */
  readonly tokenId: string;
  /** The password for SCRAM, in base64. Renewing and expiring the token requires it as well. */
  readonly hmac: Buffer;
  /** The owner of the token, such as `User:alice`. */
  readonly owner: string;
  /** The principal that requested the token (KIP-373); the owner if the broker does not send it. */
  readonly requester: string;
  readonly renewers: readonly string[];
  readonly issueTimestamp: number;
  /** The time at which the token expires, unless it is renewed. */
  readonly expiryTimestamp: number;
  /** The time beyond which the token cannot be renewed. */
  readonly maxTimestamp: number;
}

export const hmac = unchecked<Buffer>("the `hmac` of a token");

export const createDelegationTokenOptions = declareOptions({
  ...callFields,
  /** The owner of the token, such as `User:alice`. Default: this client's principal (KIP-373). */
  owner: text(),
  /** Principals that may renew the token besides the owner. */
  renewers: listOf(text()),
  /** The maximum lifetime of the token. Default: `delegation.token.max.lifetime.ms` of the broker. */
  maxLifetimeMs: duration(),
});

/** Options for creating a token. */
export interface CreateDelegationTokenOptions
  extends TypeOf<typeof createDelegationTokenOptions>, Named {}

export const renewDelegationTokenOptions = declareOptions({
  ...callFields,
  /** How long the token is valid from now on. Default: `delegation.token.expiry.time.ms` of the broker. */
  renewPeriodMs: duration(),
});

/** Options for renewing a token. */
export interface RenewDelegationTokenOptions
  extends TypeOf<typeof renewDelegationTokenOptions>, Named {}

export const expireDelegationTokenOptions = declareOptions({
  ...callFields,
  /** The time from now until the token expires. Default: at once. */
  expiryPeriodMs: duration(),
});

/** Options for expiring a token. */
export interface ExpireDelegationTokenOptions
  extends TypeOf<typeof expireDelegationTokenOptions>, Named {}

export const describeDelegationTokensOptions = declareOptions({
  ...callFields,
  /** The owners whose tokens are listed. Default: all owners whose tokens this client may see. */
  owners: listOf(text()),
});

/** Options for listing tokens. */
export interface DescribeDelegationTokensOptions
  extends TypeOf<typeof describeDelegationTokensOptions>, Named {}

interface WirePrincipal {
  readonly principalType: string;
  readonly principalName: string;
}

export async function createDelegationToken(
  cluster: Cluster,
  options: CreateDelegationTokenOptions = {},
): Promise<DelegationToken> {
  const deadline = cluster.deadline(options);
  const owner = options.owner === undefined ? undefined : principalOf(options.owner);
  const renewers = options.renewers ?? [];
  const body = {
    ownerPrincipalType: owner?.principalType ?? null,
    ownerPrincipalName: owner?.principalName ?? null,
    renewers: renewers.map(principalOf),
    maxLifetimeMs: options.maxLifetimeMs ?? BROKER_DEFAULT_MS,
  };
  const response = await askController(cluster, createTokenCall, body, deadline, checkToken);
  return {
    tokenId: response.tokenId,
    hmac: response.hmac,
    owner: textOf(response),
    requester: requesterOf(response),
    renewers,
    issueTimestamp: response.issueTimestampMs,
    expiryTimestamp: response.expiryTimestampMs,
    maxTimestamp: response.maxTimestampMs,
  };
}

export async function renewDelegationToken(
  cluster: Cluster,
  hmac: Buffer,
  options: RenewDelegationTokenOptions = {},
): Promise<number> {
  const deadline = cluster.deadline(options);
  const body = { hmac, renewPeriodMs: options.renewPeriodMs ?? BROKER_DEFAULT_MS };
  const response = await askController(cluster, renewTokenCall, body, deadline, checkToken);
  return response.expiryTimestampMs;
}

export async function expireDelegationToken(
  cluster: Cluster,
  hmac: Buffer,
  options: ExpireDelegationTokenOptions = {},
): Promise<number> {
  const deadline = cluster.deadline(options);
  const body = { hmac, expiryTimePeriodMs: options.expiryPeriodMs ?? BROKER_DEFAULT_MS };
  const response = await askController(cluster, expireTokenCall, body, deadline, checkToken);
  return response.expiryTimestampMs;
}

export async function describeDelegationTokens(
  cluster: Cluster,
  options: DescribeDelegationTokensOptions = {},
): Promise<readonly DelegationToken[]> {
  const deadline = cluster.deadline(options);
  const body = { owners: options.owners?.map(principalOf) ?? null };
  const response = await askAny(cluster, describeTokensCall, body, deadline, checkToken);
  return response.tokens.map((token) => ({
    tokenId: token.tokenId,
    hmac: token.hmac,
    owner: textOf(token),
    requester: requesterOf(token),
    renewers: token.renewers.map(textOf),
    issueTimestamp: token.issueTimestamp,
    expiryTimestamp: token.expiryTimestamp,
    maxTimestamp: token.maxTimestamp,
  }));
}

function textOf({ principalType, principalName }: WirePrincipal): string {
  return `${principalType}:${principalName}`;
}

interface WireRequester extends WirePrincipal {
  readonly tokenRequesterPrincipalType: string;
  readonly tokenRequesterPrincipalName: string;
}

function requesterOf(wire: WireRequester): string {
  const { tokenRequesterPrincipalType: principalType } = wire;
  if (principalType === "") return textOf(wire);
  return textOf({ principalType, principalName: wire.tokenRequesterPrincipalName });
}

/** A principal from its text, `User:alice`. */
function principalOf(text: string): WirePrincipal {
  const colon = text.indexOf(":");
  if (colon > 0) {
    return { principalType: text.slice(0, colon), principalName: text.slice(colon + 1) };
  }
  throw new KafkaError(`"${text}" is not a principal`, {
    code: "INVALID_PRINCIPAL_TYPE",
    remedy: "Include its type, such as User:alice.",
  });
}
