import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { bytes, int16, int64, string } from "../schema.ts";
import type { InputOf, ValueOf } from "../schema.ts";

/** v1 lifetime of the session (KIP-368). */
export const saslAuthenticateRequest = request(ApiKey.SASL_AUTHENTICATE, {
  authBytes: bytes("0+"),
});

export const saslAuthenticateResponse = response(ApiKey.SASL_AUTHENTICATE, {
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullableVersions: "0+" }),
  authBytes: bytes("0+"),
  sessionLifetimeMs: int64("1+", { default: 0, ignorable: true, saturates: true }),
});
export type SaslAuthenticateResponse = ValueOf<typeof saslAuthenticateResponse>;
export type SaslAuthenticateResponseInput = InputOf<typeof saslAuthenticateResponse>;
