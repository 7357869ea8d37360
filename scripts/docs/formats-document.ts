/** Makes `docs/internals/formats.md` from the schemas in `src/common/protocol`, and from the pages about formats in this folder. */
import { readFileSync } from "node:fs";
import { backupSchemas } from "../../src/server/backup/format/schemas.ts";
import { apis, type Api } from "../../src/common/protocol/apis.ts";
import { DIFFERENCE_KINDS } from "../../src/common/protocol/restore-difference.ts";
import { type AnyField, type AnyMessage, type Fields } from "../../src/common/protocol/schema.ts";
import { privateOperationsSection } from "./private-operations-section.ts";

const INTRODUCTION = `# Formats

<!-- Made by "npm run docs" from the schemas in src/common/protocol and scripts/docs/*-formats.md; do not edit. -->

## Kafka's requests and records

Requests, responses and stored records have the formats of Apache Kafka 4.4. \`src/common/protocol\` declares their fields, and
[\`moldau/protocol\`](../reference/api/protocol.md) exports these schemas. \`moldau log dump\` prints the files in which a node stores records.

The table has the versions for which Moldau has a schema. A node announces only the requests that it implements, and
\`moldau cluster api-versions\` lists them.
`;

export function formatsDocument(): string {
  const heads = ["Key", "Name", "Versions", "Served by"];
  const rows = apis.filter(({ maxVersion }) => maxVersion >= 0).map(apiRow);
  const lines = [heads, heads.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  const parts = [INTRODUCTION, `${lines.join("\n")}\n`, privateOperationsSection()];
  for (const name of [
    "damage-formats.md",
    "throttle-formats.md",
    "worker-formats.md",
    "stream-formats.md",
    "live-formats.md",
    "tiering-formats.md",
    "backup-formats.md",
  ]) {
    parts.push(readFileSync(new URL(name, import.meta.url), "utf8"));
  }
  parts.push(`${backupSchemas.map(recordLine).join("\n")}\n`);
  parts.push(
    "## Differences of a restore\n",
    "Each difference in the plan of a restore has a kind, a subject and a message, and may be bounded by offsets or times.\n",
    "| Kind | Meaning |\n| --- | --- |",
    ...Object.entries(DIFFERENCE_KINDS).map(([kind, meaning]) => `| \`${kind}\` | ${meaning} |`),
    "",
  );
  return parts.join("\n");
}

function apiRow({ key, name, minVersion, maxVersion, listeners }: Api): string[] {
  return [String(key), name, `${minVersion}–${maxVersion}`, listeners.join(", ")];
}

function structOf(field: AnyField): Fields | undefined {
  if (field.struct !== undefined) return field.struct.fields;
  return typeof field.element === "object" ? field.element.fields : undefined;
}

function recordLine(message: AnyMessage): string {
  const { versions, apiKey, flexibleVersions } = message.traits;
  const type = apiKey === undefined ? "" : ` type ${apiKey},`;
  const flexible = flexibleVersions === "none" ? "" : `, flexible ${flexibleVersions}`;
  const fields = fieldsInWords(message.fields, versions);
  return `- **${message.name}**,${type} versions ${versions}${flexible}: ${fields}`;
}

function fieldsInWords(fields: Fields, versions: string): string {
  const words = Object.entries(fields).map(([name, field]) => {
    const since =
      field.versions === "0+" || field.versions === versions ? "" : ` ${field.versions}`;
    const nullable = field.options.nullableVersions === undefined ? "" : "?";
    const tag = field.options.tag === undefined ? "" : ` #${field.options.tag}`;
    return `\`${name}\` ${typeInWords(field)}${nullable}${tag}${since}`;
  });
  return words.length === 0 ? "no fields" : words.join(", ");
}

function typeInWords(field: AnyField): string {
  const inner = structOf(field);
  if (inner !== undefined) {
    const text = fieldsInWords(inner, "0+");
    return field.kind === "array" ? `[${text}]` : `{${text}}`;
  }
  return typeof field.element === "string" ? `[${field.element}]` : field.kind;
}
