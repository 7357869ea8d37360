import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const describeUserScramCredentialsRequest = request(ApiKey.DESCRIBE_USER_SCRAM_CREDENTIALS, {
  users: array("0+", struct("UserName", { name: string("0+") }), { nullableVersions: "0+" }),
});
export type DescribeUserScramCredentialsRequest = ValueOf<
  typeof describeUserScramCredentialsRequest
>;

export const describeUserScramCredentialsResponse = response(
  ApiKey.DESCRIBE_USER_SCRAM_CREDENTIALS,
  {
    throttleTimeMs: int32("0+"),
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullableVersions: "0+" }),
    results: array(
      "0+",
      struct("DescribeUserScramCredentialsResult", {
        user: string("0+"),
        errorCode: int16("0+"),
        errorMessage: string("0+", { nullableVersions: "0+" }),
        credentialInfos: array(
          "0+",
          struct("CredentialInfo", { mechanism: int8("0+"), iterations: int32("0+") }),
        ),
      }),
    ),
  },
);
export type DescribeUserScramCredentialsResponse = ValueOf<
  typeof describeUserScramCredentialsResponse
>;
export type DescribeUserScramCredentialsResponseInput = InputOf<
  typeof describeUserScramCredentialsResponse
>;
