/** `npm run task -- kafka-fixtures [NAME…]` makes the fixtures that come from Apache Kafka again. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KAFKA_VERSION } from "../interop/kafka-version.ts";
import { kafkaFixtures } from "./origins.ts";

const fixtures = Object.entries(kafkaFixtures);
const usage = `Usage: npm run task -- kafka-fixtures [NAME...]

Make the named fixtures, or all, again with Apache Kafka ${KAFKA_VERSION}. This needs a JDK and Maven.

${fixtures.map(([name, { files }]) => `  ${name.padEnd(20)}${files}`).join("\n")}`;

const names = process.argv.slice(2);
if (names.includes("--help") || names.includes("-h")) {
  console.log(usage);
  process.exit(0);
}
const unknown = names.find((name) => !Object.hasOwn(kafkaFixtures, name));
if (unknown !== undefined) {
  console.error(`there is no fixture "${unknown}"\n\n${usage}`);
  process.exit(2);
}

const failed: string[] = [];
for (const [name, { files, make }] of fixtures) {
  if (names.length > 0 && !names.includes(name)) continue;
  console.log(`${name}: making ${files}`);
  const scratch = mkdtempSync(join(tmpdir(), `moldau-${name}-`));
  try {
    await make(scratch);
    rmSync(scratch, { recursive: true });
  } catch (error) {
    failed.push(name);
    console.error(`${name}: ${String(error)}\nIts temporary files are kept in ${scratch}.`);
  }
}
console.log(
  failed.length === 0 ? "Done. See the changes with git diff." : `Failed: ${failed.join(", ")}`,
);
// The exit also ends a broker that a failed generator has left running.
process.exit(failed.length === 0 ? 0 : 1);
