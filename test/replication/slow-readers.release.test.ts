import { test } from "node:test";
import { checkMix, generateMix } from "./slow-readers.fixture.ts";

for (const path of ["sendfile", "copies", "bucket"] as const) {
  for (let seed = 1; seed <= 8; seed++) {
    test(`200 stalled readers delay only themselves, with ${path} and the seed ${seed}`, () =>
      checkMix(generateMix(seed, path)));
  }
}

for (const path of ["sendfile", "copies"] as const) {
  test(`stalled members of share groups have a bounded memory, with ${path}`, () =>
    checkMix({
      ...generateMix(1, path),
      batchBytes: 900_000,
      stalled: { backlog: 0, end: 0, shared: 500 },
      isOverloaded: true,
    }));
}
