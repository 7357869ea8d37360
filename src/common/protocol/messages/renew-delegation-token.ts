import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bytes, int16, int32, int64 } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** The same fields in all versions; the newest has compact lengths (KIP-482). */
export const renewDelegationTokenRequest = request(ApiKey.RENEW_DELEGATION_TOKEN, {
  hmac: bytes("0+"),
  renewPeriodMs: int64("0+", { saturates: true }),
});
export type RenewDelegationTokenRequest = ValueOf<typeof renewDelegationTokenRequest>;

export const renewDelegationTokenResponse = response(ApiKey.RENEW_DELEGATION_TOKEN, {
  errorCode: int16("0+"),
  expiryTimestampMs: int64("0+"),
  throttleTimeMs: int32("0+"),
});
export type RenewDelegationTokenResponse = ValueOf<typeof renewDelegationTokenResponse>;
