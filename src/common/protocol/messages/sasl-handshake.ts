import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, string } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** v1 the tokens follow in SaslAuthenticate (KIP-152). */
export const saslHandshakeRequest = request(ApiKey.SASL_HANDSHAKE, { mechanism: string("0+") });

export const saslHandshakeResponse = response(ApiKey.SASL_HANDSHAKE, {
  errorCode: int16("0+"),
  mechanisms: array("0+", "string"),
});
export type SaslHandshakeResponse = ValueOf<typeof saslHandshakeResponse>;
