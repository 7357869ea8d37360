import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bytes, int16 } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

export const envelopeRequest = request(ApiKey.ENVELOPE, {
  requestData: bytes("0+"),
  requestPrincipal: bytes("0+", { nullableVersions: "0+" }),
  clientHostAddress: bytes("0+"),
});
export type EnvelopeRequest = ValueOf<typeof envelopeRequest>;
export type EnvelopeRequestInput = InputOf<typeof envelopeRequest>;

export const envelopeResponse = response(ApiKey.ENVELOPE, {
  responseData: bytes("0+", { nullableVersions: "0+", default: null }),
  errorCode: int16("0+"),
});
export type EnvelopeResponseInput = InputOf<typeof envelopeResponse>;
