/** Makes docs/reference/kafka-differences.md from the READMEs of the modules, which the package does not have. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../lib.ts";

/** The title on the page, the module, and the heading in its README. The other departures are internal. */
const SECTIONS = [
  ["Requests and logins", "node", "## Departures from Apache Kafka"],
  ["The controller", "controller", "## Departures from Apache Kafka"],
  ["Brokers", "broker", "### Lifecycle"],
  ["Groups", "coordinator", "### Groups"],
  ["The coordinator's lease", "coordinator", "### The coordinator's lease"],
] as const;

const INTRODUCTION = `# Differences from Apache Kafka

<!-- Made by "npm run docs" from the READMEs in src; do not edit. -->

A node of Moldau departs from Kafka's rules in these cases. [Compatibility](../start/compatibility.md#deliberate-differences) has the
differences in settings, batches and files. The READMEs in \`src/server\` explain why each departure is safe, and have the internal ones of the quorum,
replication, transactions and tiered storage.`;

/** The columns after the reason and the names of source files are only for contributors. */
function departuresOf(module: string, heading: string): string {
  const readme = readFileSync(join(root, "src", "server", module, "README.md"), "utf8");
  const section = readme.split(`\n${heading}\n`)[1]?.split("\n#")[0];
  if (section === undefined) throw new Error(`src/server/${module}/README.md lacks "${heading}"`);
  return section
    .replace(/^The last column .*\n/m, "")
    .replaceAll(/^((?:\|[^|\n]*){2}\|).+$/gm, "$1")
    .replaceAll(/ \(`[\w/-]+\.ts`\)/g, "")
    .replaceAll("](../../../docs/", "](../")
    .trim();
}

export function departuresDocument(): string {
  const sections = SECTIONS.map(
    ([title, module, heading]) => `## ${title}\n\n${departuresOf(module, heading)}`,
  );
  return `${[INTRODUCTION, ...sections].join("\n\n")}\n`;
}
