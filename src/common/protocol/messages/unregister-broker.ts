import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, string } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const unregisterBrokerRequest = request(ApiKey.UNREGISTER_BROKER, {
  brokerId: int32("0+", { entityType: "brokerId" }),
});
export type UnregisterBrokerRequest = ValueOf<typeof unregisterBrokerRequest>;

export const unregisterBrokerResponse = response(ApiKey.UNREGISTER_BROKER, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
});
export type UnregisterBrokerResponse = ValueOf<typeof unregisterBrokerResponse>;
