import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 26, last: 200 });
testSeeds({ nodes: 3, first: 33, last: 170 });
testSeeds({ nodes: 5, first: 6, last: 30 });
