import assert from "node:assert/strict";
import { test } from "node:test";
import { readFileSync } from "node:fs";
import { resultsOf, topologies, type Result } from "./reference-topologies.fixture.ts";

type Fields = [topic: string, key: string | null, value: string | null, time: number];

/** Seeded inputs, and what the `TopologyTestDriver` of Kafka Streams made of them without a cache. */
interface Recording {
  readonly topology: string;
  readonly inputs: Fields[];
  readonly results: [after: number, ...Fields][];
}

const recordings = readFileSync(new URL("reference-sample.jsonl", import.meta.url), "utf8")
  .trim()
  .split("\n")
  .map((line) => JSON.parse(line) as Recording);
const lineOf = ([topic, key, value, time]: Fields) => ({ topic, key, value, time });

/** Leaves out what Kafka Streams does not define. */
function comparable(topology: string, results: readonly Result[]): string[] {
  const isTable = /^(table|foreign)/.test(topology);
  const rows = new Set<string | null>();
  const lines = results.flatMap(({ after, topic, key, value, time }) => {
    // It also sends tombstones for rows that do not exist.
    if (isTable && value === null) return rows.delete(key) ? [`${after} ${key} deleted`] : [];
    rows.add(key);
    // It looks for unmatched records at intervals of the wall clock, so their place is not defined.
    const isUnmatched = topology.startsWith("streams") && value?.includes("null") === true;
    return [`${isUnmatched ? "sometime" : after} ${topic} ${key} ${value} ${time}`];
  });
  // It sends some updates of sliding windows twice.
  return (topology === "sliding" ? [...new Set(lines)] : lines).sort();
}

for (const topology of Object.keys(topologies)) {
  test(`${topology} gives the results of Kafka Streams, with restarts in between`, async () => {
    const own = recordings.filter((one) => one.topology === topology);
    assert.notEqual(own.length, 0);
    for (const { inputs, results } of own) {
      const expected = results.map(([after, ...fields]) => ({ after, ...lineOf(fields) }));
      assert.deepEqual(
        comparable(topology, await resultsOf(topology, inputs.map(lineOf), 13)),
        comparable(topology, expected),
      );
    }
  });
}
