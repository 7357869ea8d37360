import { oauthBearerCases } from "./cases/oauth-bearer.fixture.ts";
import { otherBytesCases } from "./cases/other-bytes.fixture.ts";
import { plainCases } from "./cases/plain.fixture.ts";
import type { RefusedLogin } from "./cases/refused-login.fixture.ts";
import { renewalCases } from "./cases/renewals.fixture.ts";
import { scramCases } from "./cases/scram.fixture.ts";
import { tooEarlyCases } from "./cases/too-early.fixture.ts";

/** The cases without TLS. Those with it are in `test/real-time/security`. */
export const cases: readonly RefusedLogin[] = [
  ...plainCases,
  ...scramCases,
  ...oauthBearerCases,
  ...tooEarlyCases,
  ...otherBytesCases,
  ...renewalCases,
];
