import { testSeeds } from "./sample.fixture.ts";

testSeeds("programs", [4, 18, 36]);
testSeeds("changes", [11, 12, 532_256_205]);
testSeeds("retention", [7]);
testSeeds("tables", [23, 30]);
testSeeds("clocks", [7]);
