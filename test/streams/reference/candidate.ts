/**
 * `node test/streams/reference/candidate.ts [--restart-every N] < cases.jsonl` prints results to compare with Kafka Streams.
 *
 * A line `{"topology":"tumbling"}` begins a case, and records such as `{"topic":"a","key":"k","value":"x","time":3}`
 * follow. The output repeats the first line, and then has a line for each result.
 */
import { text } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { resultsOf, topologies, type Line } from "./reference-topologies.fixture.ts";

const { values } = parseArgs({
  options: { "restart-every": { type: "string", default: "Infinity" } },
});

const cases: { head: { topology: string }; inputs: Line[] }[] = [];
for (const line of (await text(process.stdin)).split("\n")) {
  if (line.trim() === "") continue;
  const parsed = JSON.parse(line) as Line | { topology: string };
  if ("topology" in parsed) cases.push({ head: parsed, inputs: [] });
  else cases.at(-1)?.inputs.push(parsed);
}
for (const { head, inputs } of cases) {
  if (!Object.hasOwn(topologies, head.topology)) continue;
  const results = await resultsOf(head.topology, inputs, Number(values["restart-every"]));
  console.log([head, ...results].map((line) => JSON.stringify(line)).join("\n"));
}
