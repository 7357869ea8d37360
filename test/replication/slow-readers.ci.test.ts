import { test } from "node:test";
import { checkMix, generateMix } from "./slow-readers.fixture.ts";

test("200 stalled readers delay only themselves, with sendfile", () =>
  checkMix(generateMix(1, "sendfile")));

test("when stalled readers of a bucket have used up the memory, followers and readers at the end go on", () =>
  checkMix({
    ...generateMix(1, "bucket"),
    batchBytes: 900_000,
    stalled: { backlog: 320, end: 40, shared: 5 },
    isOverloaded: true,
  }));
