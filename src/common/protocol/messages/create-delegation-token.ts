import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bytes, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 tokens for another owner (KIP-373). */
export const createDelegationTokenRequest = request(ApiKey.CREATE_DELEGATION_TOKEN, {
  ownerPrincipalType: string("3+", { nullableVersions: "3+" }),
  ownerPrincipalName: string("3+", { nullableVersions: "3+" }),
  renewers: array(
    "0+",
    struct("CreatableRenewers", { principalType: string("0+"), principalName: string("0+") }),
  ),
  maxLifetimeMs: int64("0+", { saturates: true }),
});
export type CreateDelegationTokenRequest = ValueOf<typeof createDelegationTokenRequest>;
export type CreateDelegationTokenRequestInput = InputOf<typeof createDelegationTokenRequest>;

export const createDelegationTokenResponse = response(ApiKey.CREATE_DELEGATION_TOKEN, {
  errorCode: int16("0+"),
  principalType: string("0+"),
  principalName: string("0+"),
  // Kafka fills them in since v3 only.
  tokenRequesterPrincipalType: string("3+", { ignorable: true }),
  tokenRequesterPrincipalName: string("3+", { ignorable: true }),
  issueTimestampMs: int64("0+"),
  expiryTimestampMs: int64("0+"),
  maxTimestampMs: int64("0+"),
  tokenId: string("0+"),
  hmac: bytes("0+"),
  throttleTimeMs: int32("0+"),
});
export type CreateDelegationTokenResponse = ValueOf<typeof createDelegationTokenResponse>;
