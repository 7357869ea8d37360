import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { writeUuid } from "./uuid.ts";

test("a uuid is written or refused as by Node, and no byte around it changes", async () => {
  const texts = fc.oneof(fc.stringMatching(/^[\w-]{22}$/), fc.stringMatching(/^[\w+/=ä!-]{22}$/));
  const property = fc.property(texts, (text) => {
    const [ours, nodes] = [Buffer.alloc(20, 7), Buffer.alloc(20, 7)];
    const isValid = nodes.write(text, 2, 16, "base64url") === 16;
    assert.equal(writeUuid(text, ours, 2), isValid);
    if (isValid) assert.deepEqual(ours, nodes);
  });
  await fc.assert(property, { numRuns: 500 });
});
