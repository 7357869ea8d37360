import { testSeeds } from "./sample.fixture.ts";

testSeeds("programs", [4, 18, 36]);
testSeeds("changes", [11, 12, 145_981_980, 532_256_205, 752_277_465, 967_105_353]);
testSeeds("retention", [7, 263_707_072]);
testSeeds("tables", [23, 30, 373_359_236]);
testSeeds("clocks", [7]);
