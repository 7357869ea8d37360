/** A few seeds of each kind of run. `npm run fuzz -- hunt` draws new ones. */
import { testSeeds } from "./seed-tests.fixture.ts";

testSeeds({ nodes: 1, first: 1, last: 5 });
testSeeds({ nodes: 3, first: 1, last: 6 });
testSeeds({ nodes: 5, first: 1, last: 1 });
testSeeds({ nodes: 3, streams: true, first: 1, last: 1 });
testSeeds({ nodes: 3, tiering: true, first: 1, last: 2 });
testSeeds({ nodes: 1, damage: true, first: 10_007, last: 10_009 });

// These reach a foreign producer snapshot, a lost log start, a lost only replica, and a foreign `meta.properties`.
for (const [nodes, seed] of [
  [1, 267_302_233],
  [1, 882_890_276],
  [3, 8_368_483],
  [5, 362_746_053],
] as const)
  testSeeds({ nodes, first: seed, last: seed });

// A single node with default settings loses power, with requests, groups and transactions.
for (const seed of [6, 67, 128]) testSeeds({ nodes: 1, first: seed, last: seed });
