import { mskIamTokenSource, type MskIamOptions } from "../../../common/security/sasl/msk-iam.ts";
import type { OAuthTokenSource } from "../../../common/security/sasl/oauth-token.ts";
import type { Kind } from "../options/kind.ts";
import { text, unchecked } from "../options/kinds.ts";
import { checkArgument, declareOptions } from "../options/options.ts";

const mskIamOptions: Kind<MskIamOptions> = declareOptions({
  region: text().required(),
  credentials: unchecked<NonNullable<MskIamOptions["credentials"]>>("credentials, or a function"),
  profile: text(),
  roleArn: text(),
  roleSessionName: text(),
});

/**
 * Gets tokens for the IAM login of Amazon MSK, for `sasl: { mechanism: "OAUTHBEARER", token }`. It needs AWS's package
 * `aws-msk-iam-sasl-signer-js`, which you install yourself. A token is renewed after four fifths of its lifetime.
 *
 * @throws KafkaError `INVALID_ARGUMENT` for unknown options
 * @throws SaslError `SASL_OPTIONS` for an invalid region, or more than one identity
 */
export function mskIam(options: MskIamOptions): OAuthTokenSource {
  checkArgument(mskIamOptions, options, "");
  return mskIamTokenSource(options);
}
