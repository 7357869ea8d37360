import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bytes, int16, int32, int64 } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const expireDelegationTokenRequest = request(ApiKey.EXPIRE_DELEGATION_TOKEN, {
  hmac: bytes("0+"),
  expiryTimePeriodMs: int64("0+", { saturates: true }),
});
export type ExpireDelegationTokenRequest = ValueOf<typeof expireDelegationTokenRequest>;

export const expireDelegationTokenResponse = response(ApiKey.EXPIRE_DELEGATION_TOKEN, {
  errorCode: int16("0+"),
  expiryTimestampMs: int64("0+"),
  throttleTimeMs: int32("0+"),
});
export type ExpireDelegationTokenResponse = ValueOf<typeof expireDelegationTokenResponse>;
