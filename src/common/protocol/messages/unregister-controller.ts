import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { int16, int32, string } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

export const unregisterControllerRequest = request(ApiKey.UNREGISTER_CONTROLLER, {
  controllerId: int32("0+"),
});
export type UnregisterControllerRequest = ValueOf<typeof unregisterControllerRequest>;

export const unregisterControllerResponse = response(ApiKey.UNREGISTER_CONTROLLER, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
});
export type UnregisterControllerResponse = ValueOf<typeof unregisterControllerResponse>;
