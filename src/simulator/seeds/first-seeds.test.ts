import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 1, last: 2 });
testSeeds({ nodes: 3, first: 1, last: 2 });
