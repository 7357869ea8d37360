import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, int8, string, struct } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v3 user resources (KIP-373). */
export const createAclsRequest = request(ApiKey.CREATE_ACLS, {
  creations: array(
    "0+",
    struct("AclCreation", {
      resourceType: int8("0+"),
      resourceName: string("0+"),
      resourcePatternType: int8("1+", { default: 3 }),
      principal: string("0+"),
      host: string("0+"),
      operation: int8("0+"),
      permissionType: int8("0+"),
    }),
  ),
});
export type CreateAclsRequest = ValueOf<typeof createAclsRequest>;
export type CreateAclsRequestInput = InputOf<typeof createAclsRequest>;

export const createAclsResponse = response(ApiKey.CREATE_ACLS, {
  throttleTimeMs: int32("0+"),
  results: array(
    "0+",
    struct("AclCreationResult", {
      errorCode: int16("0+"),
      errorMessage: string("0+", { nullableVersions: "0+" }),
    }),
  ),
});
export type CreateAclsResponse = ValueOf<typeof createAclsResponse>;
