import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bytes, int16, int32, int8, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const alterUserScramCredentialsRequest = request(ApiKey.ALTER_USER_SCRAM_CREDENTIALS, {
  deletions: array(
    "0+",
    struct("ScramCredentialDeletion", { name: string("0+"), mechanism: int8("0+") }),
  ),
  upsertions: array(
    "0+",
    struct("ScramCredentialUpsertion", {
      name: string("0+"),
      mechanism: int8("0+"),
      iterations: int32("0+"),
      salt: bytes("0+"),
      saltedPassword: bytes("0+"),
    }),
  ),
});
export type AlterUserScramCredentialsRequest = ValueOf<typeof alterUserScramCredentialsRequest>;

export const alterUserScramCredentialsResponse = response(ApiKey.ALTER_USER_SCRAM_CREDENTIALS, {
  throttleTimeMs: int32("0+"),
  results: array(
    "0+",
    struct("AlterUserScramCredentialsResult", {
      user: string("0+"),
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+" }),
    }),
  ),
});
export type AlterUserScramCredentialsResponse = ValueOf<typeof alterUserScramCredentialsResponse>;
