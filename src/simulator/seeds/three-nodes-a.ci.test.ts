import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, first: 6, last: 60 });
