import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { openStateFolder } from "../../../src/libraries/streams/state/sqlite-folder.ts";
import { temporaryFolder } from "../../../src/libraries/streams/state/state.fixture.ts";
import { continueSample, SAMPLES } from "./sample.fixture.ts";
import { unpack } from "./sample-files.fixture.ts";

export function testStateSample(sample: string): void {
  const expected = readFileSync(join(SAMPLES, sample, "results.txt"), "utf8")
    .trimEnd()
    .split(/\r?\n/);

  test(`a program goes on with the manifest, offsets, changelogs and repartition records of ${sample}`, async (t) => {
    const folder = temporaryFolder(t);
    unpack(join(SAMPLES, sample), folder, /^broker/);
    const { results, firstRows } = await continueSample(folder);
    assert.deepEqual(results, expected);
    assert.equal(firstRows.after, firstRows.before, "the lookup must keep its orFirstRow");
  });

  test(`a program goes on with the SQLite files of ${sample}`, async (t) => {
    const folder = temporaryFolder(t);
    // The folder gets its identity first, because the rows of a copied folder are discarded.
    (await openStateFolder({ path: join(folder, "state"), program: "sample" })).close();
    unpack(join(SAMPLES, sample), folder, /./);
    const files = readdirSync(join(folder, "state", "sample"));
    const { results, warnings } = await continueSample(folder);
    assert.deepEqual(results, expected);
    assert.doesNotMatch(warnings.join("\n"), /discard/);
    assert.deepEqual(readdirSync(join(folder, "state", "sample")), files);
  });
}
