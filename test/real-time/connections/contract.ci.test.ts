import { testContract } from "./contract.fixture.ts";

for (const hasThread of [false, true]) testContract({ hasThread, caseCount: 30 });
