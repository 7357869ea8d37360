import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { captureGauges } from "../../../src/libraries/postgres/capture/capture-status.ts";
import { clusterFamilies } from "../../../src/tools/console/metrics/metrics.ts";
import { nodeFamilies } from "../../../src/tools/host/monitor/metrics/node-metrics.ts";
import { RULES_FOLDER } from "./prometheus.fixture.ts";

function namesIn(file: string, pattern: RegExp): Set<string> {
  return new Set(readFileSync(join(RULES_FOLDER, file), "utf8").match(pattern));
}

test("promtool accepts the rules, and their tests pass", () => {
  execFileSync("promtool", ["check", "rules", "alerts.yaml"], { cwd: RULES_FOLDER });
  execFileSync("promtool", ["test", "rules", "alerts.test.yaml"], { cwd: RULES_FOLDER });
});

test("each alert has a test and an entry in the manual, and uses only metrics that exist", () => {
  const alert = /Moldau[A-Z]\w+/g;
  for (const file of ["alerts.test.yaml", "../../docs/operate/monitoring.md"]) {
    assert.deepEqual(namesIn(file, alert), namesIn("alerts.yaml", alert), file);
  }
  const known = new Set([...nodeFamilies, clusterFamilies.programLastDrop].map(({ name }) => name));
  // outbox-metric.release.test.ts compares these with the output of an exporter.
  known.add("moldau_outbox_oldest_age").add("moldau_outbox_name");
  for (const name of [...captureGauges.map((gauge) => gauge.name), "moldau.capture.name"])
    known.add(name.replaceAll(".", "_"));
  for (const name of namesIn("alerts.yaml", /\b(?:moldau|kafka|process)_\w+/g))
    assert.ok(known.has(name), name);
});
