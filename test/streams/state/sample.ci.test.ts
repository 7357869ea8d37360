import { readdirSync } from "node:fs";
import { testStateSample } from "./sample-check.fixture.ts";
import { SAMPLES } from "./sample.fixture.ts";

// `test/upgrade` opens the samples of releases.
for (const sample of readdirSync(SAMPLES))
  if (!sample.startsWith("commit-")) testStateSample(sample);
