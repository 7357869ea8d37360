import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, damage: true, first: 10_007, last: 10_009 });
testSeeds({ nodes: 3, damage: true, first: 20_084, last: 20_084 });
