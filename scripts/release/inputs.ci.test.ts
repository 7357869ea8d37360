import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../lib.ts";
import { isAtOrBelow } from "../test-runner/suites.ts";
import { Inputs } from "./inputs.ts";
import { parts } from "./parts.ts";
import { listWorkTree } from "./progress.ts";

/** The name is put together, so that this file does not seem to use it. */
const UNUSED_HELPER = ["test/helper-without-user", "ts"].join(".");
const NEW_FILES = [UNUSED_HELPER, "test/cli/new-data.json", "new-setting.toml"];
const paths = listWorkTree(root).map(({ path }) => path);
const inputs = new Inputs([...paths, ...NEW_FILES]);
const used = new Map(Array.from(parts, ([name, part]) => [name, inputs.of(name, part)]));
const ALL = [...parts.keys()];

const repeatedBy = (path: string): string[] => ALL.filter((name) => used.get(name)?.has(path));

const CHANGES: readonly (readonly [what: string, path: string, repeated: readonly string[]])[] = [
  ["the product", "src/common/core/version.ts", ALL],
  ["a dependency", "package-lock.json", ALL],
  ["the test runner", "scripts/test-runner/run-file.ts", ALL],
  ["the build", "scripts/build/bundle.ts", ALL],
  ["the gate's own command", "scripts/release/release-check.ts", ALL],
  ["the chart", "deploy/helm/moldau/Chart.yaml", ALL],
  ...NEW_FILES.map((path) => [`the unknown file ${path}`, path, ALL] as const),
  ["a release test", "test/real-time/docker/container.release.test.ts", ["image"]],
  ["an imported helper", "test/ageing/year.ts", ["long-tests"]],
  [
    "a program that a test starts",
    "test/real-time/bad-network/service.fixture.ts",
    ["bad-network"],
  ],
  ["a program that the gate starts", "test/chaos/run.ts", ["chaos", "crashes", "repairs"]],
  ["a check of one interop group", "test/interop/tool-effects/flags.ts", ["tools"]],
  [
    "a quick test that parts run",
    "test/real-time/client/security.test.ts",
    ["own-client", "threads"],
  ],
  ["a test that interop finds in its folder", "test/client/producer.test.ts", ["own-client"]],
  ["a test that a new clone runs", "src/common/core/uuid.test.ts", ["systems"]],
  ["a quick test that no part runs", "test/console/login.test.ts", []],
  ["a tool that no part uses", "scripts/hunt/hunt.ts", []],
  ["a page that a test reads", "docs/operate/monitoring.md", ["monitoring", "site", "pack"]],
  ["the figures", "docs/reference/performance.md", ["site", "pack"]],
  ["the changelog", "CHANGELOG.md", ["upgrades", "site", "pack"]],
  ["a README that the manual does not link", "src/server/storage/damage/README.md", ["pack"]],
];

for (const [what, path, repeated] of CHANGES) {
  test(`a change of ${what} repeats ${repeated === ALL ? "all parts" : repeated.join(", ") || "nothing"}`, () => {
    assert.ok(paths.includes(path) || NEW_FILES.includes(path), `${path} must exist`);
    assert.deepEqual(repeatedBy(path), repeated);
  });
}

/** Code that puts the name of a program or a page together, or that lists or copies a folder of the clone. */
const HIDDEN_NAME =
  /[}*"]\.(?:test\.)?(?:ts|md)\b|\.fixture(?:\.js)?"|"docs"\)|docs\/\$\{|(?<!function )\b(?:filesBelow|listWorkTree|testFiles|readSources|readPages)\(|\b(?:cp|readdir|glob)(?:Sync)?\((?:[^\n]*cwd: root|join\((?:root|here|import\.meta))/;

/** Why the gate misses nothing in each such file. If it would, give the part a pattern in `reads`. */
const REVIEWED: Readonly<Record<string, string>> = {
  "scripts/docs/marked-blocks.ts": "The gate records the blocks.",
  "scripts/release/package-managers.ts": "It copies built files.",
  "scripts/release/release-check.ts": "It is the gate.",
  "scripts/site": "The part has `readsManual`.",
  "test/interop/parts/cli.ts": "It lists its tests in `files`.",
  "test/interop/parts/client.ts": "It lists its tests in `files`.",
  "test/interop/parts/pytest-fixture.ts": "It copies Python programs, which count for all parts.",
  "test/real-time/browser/shown-code.fixture.ts": "It writes those programs.",
  "test/real-time/browser/snippets.release.test.ts": "It writes those programs.",
  "test/real-time/buckets/folder.test.ts": "Its root is a temporary folder.",
  "test/real-time/kafkajs/project.fixture.ts": "It copies a dependency.",
  "test/real-time/kubernetes/control-plane.fixture.ts": "The chart counts for all parts.",
  "test/real-time/postgres/driver-programs.fixture.ts": "It writes those programs.",
  "test/real-time/postgres/driver-scenes.release.test.ts": "Its fixture writes those programs.",
  "test/real-time/postgres/drivers.release.test.ts": "Its fixture writes those programs.",
  "test/real-time/postgres/failure-model.release.test.ts": "Its fixture writes those programs.",
  "test/real-time/systems/first-start.release.test.ts":
    "The part names in `reads` what the copy runs.",
  "test/real-time/systems/installation.fixture.ts": "It copies built files and the lock file.",
  "test/real-time/systems/musl.release.test.ts": "It copies a dependency.",
  "test/real-time/systems/own-node.release.test.ts":
    "The part names in `reads` what the copy runs.",
  "test/real-time/systems/systemd/service.fixture.ts": "It copies files that count for all parts.",
  "test/real-time/systems/workflow.release.test.ts": "The workflows count for all parts.",
  "test/real-time/tools/release-progress.test.ts": "It lists a temporary clone.",
  "test/real-time/upgrades/manual.fixture.ts": "It lists the pages of a release.",
};

test("no code of a part finds programs or pages in a way that the gate does not know", () => {
  const hiding = paths
    .filter(
      (path) =>
        path.endsWith(".ts") && !/^(?:examples|scripts\/(?:build|setup|test-runner))\//.test(path),
    )
    .filter((path) => !path.startsWith("src/") || /\.(?:test|fixture)\.ts$/.test(path))
    .filter((path) => repeatedBy(path).length > 0)
    .filter((path) => HIDDEN_NAME.test(readFileSync(join(root, path), "utf8")));
  const isReviewed = (path: string): boolean =>
    Object.keys(REVIEWED).some((place) => isAtOrBelow(path, place));
  assert.ok(hiding.some(isReviewed), "the pattern must find the known cases");
  assert.deepEqual(
    hiding.filter((path) => !isReviewed(path)),
    [],
  );
});
