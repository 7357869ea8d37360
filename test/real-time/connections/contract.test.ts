import { testContract } from "./contract.fixture.ts";

testContract({ hasThread: false, caseCount: 2 });
