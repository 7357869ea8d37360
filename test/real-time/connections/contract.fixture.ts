import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { openPath } from "./paths.fixture.ts";
import { checkRequests, endsDuringPauses, requestCases } from "./requests.fixture.ts";
import { checkWrites, writeCases } from "./writes.fixture.ts";

export interface ContractOptions {
  readonly hasThread: boolean;
  /** The number of generated cases, both for writes and for requests. */
  readonly caseCount: number;
}

/** Tests the promises of a connection, with plaintext and with TLS. */
export function testContract({ hasThread, caseCount }: ContractOptions): void {
  for (const isTls of [false, true]) {
    const name = `a ${isTls ? "TLS" : "plaintext"} connection on ${hasThread ? "a network" : "the main"} thread`;
    test(`${name} keeps its promises`, async (t) => {
      const path = await openPath(t, { isTls, hasThread });
      // Cases are not shrunk, because the kernel does not repeat its timing. Writes come first, because they wait for the thread.
      await fc.assert(
        fc.property(writeCases, (given) => checkWrites(path, given)),
        { numRuns: caseCount, endOnFailure: true },
      );
      await fc.assert(
        fc.property(requestCases, (given) => checkRequests(path, given)),
        {
          examples: endsDuringPauses.map((given): [typeof given] => [given]),
          numRuns: endsDuringPauses.length + caseCount,
          endOnFailure: true,
        },
      );
      assert.deepEqual(path.warnings, []);
    });
  }
}
