import { oauthBearerCases } from "./cases/oauth-bearer.ts";
import { otherBytesCases } from "./cases/other-bytes.ts";
import { plainCases } from "./cases/plain.ts";
import type { RefusedLogin } from "./cases/refused-login.ts";
import { renewalCases } from "./cases/renewals.ts";
import { scramCases } from "./cases/scram.ts";
import { tooEarlyCases } from "./cases/too-early.ts";

/** The cases without TLS. Those with it are in `test/real-time/security`. */
export const cases: readonly RefusedLogin[] = [
  ...plainCases,
  ...scramCases,
  ...oauthBearerCases,
  ...tooEarlyCases,
  ...otherBytesCases,
  ...renewalCases,
];
