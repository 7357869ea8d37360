import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 6, last: 100 });
