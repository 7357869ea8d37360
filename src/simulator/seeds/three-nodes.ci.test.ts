import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, first: 3, last: 32 });
