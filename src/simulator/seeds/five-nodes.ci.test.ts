import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 5, first: 1, last: 5 });
