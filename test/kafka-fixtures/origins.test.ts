import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { basename, join, matchesGlob, relative } from "node:path";
import { test } from "node:test";
import { root } from "../interop/cache.ts";
import { KAFKA_VERSION } from "../interop/kafka-version.ts";
import { kafkaFixtures, otherOrigins } from "./origins.ts";

const SOURCE = /\.(tsx?|[cm]?js|java|pyc?|go|sh|wat|prisma|patch|md|html|css|svg)$/;
const TOOL_FILE =
  /^(\..*|(package|package-lock|tsconfig)\.json|pom\.xml|log4j2\.properties|go\.(mod|sum)|requirements\.txt)$/;

const dataFiles = ["src", "test"]
  .flatMap((folder) => readdirSync(join(root, folder), { recursive: true, withFileTypes: true }))
  .filter((entry) => entry.isFile() && !SOURCE.test(entry.name) && !TOOL_FILE.test(entry.name))
  .map((entry) => relative(root, join(entry.parentPath, entry.name)))
  .filter((file) => !file.includes("node_modules"));
const fromKafka = Object.values(kafkaFixtures).map(({ files }) => files);
const patterns = [...fromKafka, ...Object.values(otherOrigins).flat()];

function filesOf(pattern: string): string[] {
  return dataFiles.filter((file) => matchesGlob(file, pattern));
}

test("every data file has a command that makes it from Kafka, or another origin", () => {
  const known = new Set(patterns.flatMap(filesOf));
  const unknown = dataFiles.filter((file) => !known.has(file));
  assert.deepEqual(unknown, [], `add ${unknown.join(", ")} to test/kafka-fixtures/origins.ts`);
});

test("every pattern of an origin matches a file", () => {
  assert.deepEqual(
    patterns.filter((pattern) => filesOf(pattern).length === 0),
    [],
  );
});

test("the fixtures that name a release of Kafka name the one that the tests run", () => {
  const versions = fromKafka
    .flatMap(filesOf)
    .filter((file) => file.endsWith(".json"))
    .map((file) => [
      basename(file),
      JSON.parse(readFileSync(join(root, file), "utf8")).kafkaVersion,
    ])
    .filter(([, version]) => version !== undefined);
  assert.notEqual(versions.length, 0);
  assert.deepEqual(
    versions.filter(([, version]) => version !== KAFKA_VERSION),
    [],
  );
});
