import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 3, streams: true, first: 1, last: 5 });
