/** Makes `docs/internals/formats.md` from the schemas in `src/common/protocol`, and from the pages about formats in this folder. */
import { readFileSync } from "node:fs";
import { backupSchemas } from "../../src/server/backup/format/schemas.ts";
import { storedRecords } from "../../src/common/protocol/all-records.ts";
import { apiMessages } from "../../src/common/protocol/all-messages.ts";
import { apis, type Api } from "../../src/common/protocol/apis.ts";
import { DIFFERENCE_KINDS } from "../../src/common/protocol/restore-difference.ts";
import { type AnyField, type AnyMessage, type Fields } from "../../src/common/protocol/schema.ts";
import { privateOperationsSection } from "./private-operations-section.ts";

const INTRODUCTION = `# Formats

<!-- Made by "npm run docs" from the schemas in src/common/protocol and scripts/docs/*-formats.md; do not edit. -->

## Requests

*Versions* are those for which Moldau has a schema. *Announced* is the range in the ApiVersions response of Apache Kafka 4.4. *Flexible* is
the first version with compact lengths and tagged fields. A broker passes the *forwarded* requests on to the controller. Moldau announces
only the requests that it implements, and \`moldau cluster api-versions\` lists them.
`;

const RECORDS = `## Stored records

Each record with its versions and fields. A field has its type, and its versions if it is not in all. \`[…]\` is an array, \`?\` may be
null, \`#n\` is a tagged field. \`moldau log dump\` prints the files in which a node stores such records.
`;

export function formatsDocument(): string {
  const heads = ["Key", "Name", "Versions", "Announced", "Flexible", "Served by", ""];
  const rows = apis.map(apiRow);
  const lines = [heads, heads.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  const parts = [
    INTRODUCTION,
    `${lines.join("\n")}\n`,
    fieldCount(),
    privateOperationsSection(),
    RECORDS,
  ];
  for (const [module, messages] of Object.entries(storedRecords)) {
    parts.push(`### ${module}\n`);
    parts.push(`${messages.map(recordLine).join("\n")}\n`);
  }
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

function apiRow(api: Api): string[] {
  const range = (min: number, max: number): string => (max < 0 ? "retired" : `${min}–${max}`);
  const marks = [
    api.forwardable ? "forwarded" : "",
    api.clusterAction ? "between nodes" : "",
    api.maxStableVersion < api.maxVersion ? `${api.maxVersion} unstable` : "",
  ];
  return [
    String(api.key),
    api.name,
    range(api.minVersion, api.maxVersion),
    range(...api.advertised),
    api.flexibleFrom < 0 ? "" : String(api.flexibleFrom),
    api.listeners.join(", "),
    marks.filter((mark) => mark !== "").join(", "),
  ];
}

function fieldCount(): string {
  let count = 0;
  const walk = (fields: Fields): void => {
    for (const field of Object.values(fields)) {
      count++;
      const inner = structOf(field);
      if (inner !== undefined) walk(inner);
    }
  };
  for (const { request, response } of apiMessages) {
    walk(request.fields);
    walk(response.fields);
  }
  return `${apiMessages.length} APIs, ${count} fields.\n`;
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
