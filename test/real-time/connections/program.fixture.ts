/** Runs the whole contract on any Node. The arguments are the seed and the number of cases. */
import * as fc from "fast-check";
import { testContract } from "./contract.fixture.ts";

fc.configureGlobal({ seed: Number(process.argv[2]) });
for (const hasThread of [false, true])
  testContract({ hasThread, caseCount: Number(process.argv[3]) });
