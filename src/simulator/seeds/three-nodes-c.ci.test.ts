import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, first: 116, last: 170 });
