import { test } from "node:test";
import { openPath } from "./paths.fixture.ts";
import { checkWrites } from "./writes.fixture.ts";
import { testContract } from "./contract.fixture.ts";

testContract({ hasThread: false, caseCount: 2 });

for (const isTls of [false, true])
  test(`two ${isTls ? "TLS" : "plaintext"} writes in one turn are done in order, whichever way each of them takes`, async (t) => {
    const path = await openPath(t, { isTls, hasThread: false });
    const bytes = { isFile: false, position: 0, length: 10 };
    const kinds = [
      [],
      [{ ...bytes, length: 0 }],
      [bytes],
      [bytes, bytes],
      [{ ...bytes, isFile: true }],
    ];
    for (const pair of kinds.flatMap((first) => kinds.map((second) => [first, second]))) {
      const writes = pair.map((parts) => ({ parts, pauseTurns: 0 }));
      await checkWrites(path, { writes, readerPauseTurns: 0, readsLate: false, ending: "end" });
    }
  });
