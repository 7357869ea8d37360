import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, string, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { registeredFeature, registeredListener } from "../structs/registration.ts";

export const controllerRegistrationRequest = request(ApiKey.CONTROLLER_REGISTRATION, {
  controllerId: int32("0+"),
  incarnationId: uuid("0+"),
  zkMigrationReady: bool("0+"),
  listeners: array("0+", registeredListener),
  features: array("0+", registeredFeature),
});
export type ControllerRegistrationRequest = ValueOf<typeof controllerRegistrationRequest>;

export const controllerRegistrationResponse = response(ApiKey.CONTROLLER_REGISTRATION, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
});
export type ControllerRegistrationResponse = ValueOf<typeof controllerRegistrationResponse>;
