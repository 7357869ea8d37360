import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bytes, int16, int32, int64, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 who requested the token (KIP-373). */
export const describeDelegationTokenRequest = request(ApiKey.DESCRIBE_DELEGATION_TOKEN, {
  owners: array(
    "0+",
    struct("DescribeDelegationTokenOwner", {
      principalType: string("0+"),
      principalName: string("0+"),
    }),
    { nullableVersions: "0+" },
  ),
});
export type DescribeDelegationTokenRequest = ValueOf<typeof describeDelegationTokenRequest>;

export const describeDelegationTokenResponse = response(ApiKey.DESCRIBE_DELEGATION_TOKEN, {
  errorCode: int16("0+"),
  tokens: array(
    "0+",
    struct("DescribedDelegationToken", {
      principalType: string("0+"),
      principalName: string("0+"),
      // Kafka fills them in since v3 only.
      tokenRequesterPrincipalType: string("3+", { ignorable: true }),
      tokenRequesterPrincipalName: string("3+", { ignorable: true }),
      issueTimestamp: int64("0+"),
      expiryTimestamp: int64("0+"),
      maxTimestamp: int64("0+"),
      tokenId: string("0+"),
      hmac: bytes("0+"),
      renewers: array(
        "0+",
        struct("DescribedDelegationTokenRenewer", {
          principalType: string("0+"),
          principalName: string("0+"),
        }),
      ),
    }),
  ),
  throttleTimeMs: int32("0+"),
});
export type DescribeDelegationTokenResponseInput = InputOf<typeof describeDelegationTokenResponse>;
