import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { temporaryFolder } from "../../../src/streams/state/state.fixture.ts";
import { MOVE_SAMPLES, runMoveSample } from "./move-sample.fixture.ts";
import { unpack } from "./sample-files.fixture.ts";

test("a program with a moved source and calendar windows continues with the topics of format-1", async (t) => {
  const folder = temporaryFolder(t);
  unpack(join(MOVE_SAMPLES, "format-1"), folder, /./);
  const [start, end] = [15, 16].map((day) => Date.parse(`2027-01-${day}T00:00+01:00`));
  assert.deepEqual(await runMoveSample(folder, 1), [{ start, end, value: 20 }]);
});
