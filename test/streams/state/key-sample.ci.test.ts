import { readdirSync } from "node:fs";
import { testKeySample } from "./key-sample-check.fixture.ts";
import { KEY_SAMPLES } from "./key-sample.fixture.ts";

// `test/upgrade` opens the samples of releases.
for (const sample of readdirSync(KEY_SAMPLES))
  if (sample !== "format-1" && !sample.startsWith("commit-")) testKeySample(sample);
