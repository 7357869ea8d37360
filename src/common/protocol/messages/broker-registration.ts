import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, int64, string, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";
import { registeredFeature, registeredListener } from "../structs/registration.ts";

/**
 * v1 brokers that migrate from ZooKeeper (KIP-866). v2 log directories (KIP-858). v3 the epoch
 * before a clean shutdown (KIP-966). v4 features whose range begins at 0.
 */
export const brokerRegistrationRequest = request(ApiKey.BROKER_REGISTRATION, {
  brokerId: int32("0+", { entityType: "brokerId" }),
  clusterId: string("0+"),
  incarnationId: uuid("0+"),
  listeners: array("0+", registeredListener),
  features: array("0+", registeredFeature),
  rack: string("0+", { nullableVersions: "0+" }),
  isMigratingZkBroker: bool("1+", { default: false }),
  logDirs: array("2+", "uuid", { ignorable: true }),
  previousBrokerEpoch: int64("3+", { default: -1, ignorable: true }),
});
export type BrokerRegistrationRequest = ValueOf<typeof brokerRegistrationRequest>;

export const brokerRegistrationResponse = response(ApiKey.BROKER_REGISTRATION, {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  brokerEpoch: int64("0+", { default: -1 }),
});
export type BrokerRegistrationResponse = ValueOf<typeof brokerRegistrationResponse>;
