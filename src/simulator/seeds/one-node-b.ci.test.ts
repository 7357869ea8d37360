import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 101, last: 200 });
