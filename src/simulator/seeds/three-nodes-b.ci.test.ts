import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, first: 61, last: 115 });
