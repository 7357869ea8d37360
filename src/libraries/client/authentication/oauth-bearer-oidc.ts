import { nodeHttp } from "../../../common/platform/node/http.ts";
import type { OAuthTokenSource } from "../../../common/security/sasl/oauth-token.ts";
import { oidcTokenSource, type OidcOptions } from "../../../common/security/sasl/oidc.ts";
import { tlsOptions } from "../cluster/cluster-options.ts";
import type { Kind } from "../options/kind.ts";
import { flag, mapOf, text, timeout } from "../options/kinds.ts";
import { checkArgument, declareOptions } from "../options/options.ts";

const oidcOptions: Kind<OidcOptions> = declareOptions({
  tokenEndpoint: text().required(),
  clientId: text().required(),
  clientSecret: text().required(),
  scope: text(),
  parameters: mapOf(text()),
  extensions: mapOf(text()),
  timeoutMs: timeout(),
  tls: tlsOptions,
  urlEncode: flag(),
  allowHttp: flag(),
});

/**
 * Gets tokens from an identity provider by client credentials (KIP-768), for
 * `sasl: { mechanism: "OAUTHBEARER", token }`. A token is requested when a connection needs one, and again after four
 * fifths of its lifetime.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for unknown options
 * @throws SaslError `SASL_OPTIONS` for an invalid endpoint or credentials
 */
export function oauthBearerOidc(options: OidcOptions): OAuthTokenSource {
  checkArgument(oidcOptions, options, "");
  return oidcTokenSource(options, nodeHttp);
}
