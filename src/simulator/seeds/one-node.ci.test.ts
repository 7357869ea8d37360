import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 3, last: 25 });
