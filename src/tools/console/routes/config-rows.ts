import type { ConfigEntry } from "../../../libraries/client/calls/config-values.ts";
import type { ConfigResource } from "../../../libraries/client/calls/configs.ts";
import type { Kafka } from "../../../libraries/client/kafka.ts";
import type { ConfigRow } from "../shared/api.ts";

const CALL_MAX_MS = 10_000;

/** The settings of a resource, each with the value that applies without the resource's own setting. */
export async function configRows(
  { admin }: Kafka,
  resource: ConfigResource,
): Promise<readonly ConfigRow[]> {
  const entries = await admin.describeConfigs(resource, {
    includeSynonyms: true,
    includeDocumentation: true,
    timeoutMs: CALL_MAX_MS,
  });
  return entries
    .map((entry): ConfigRow => {
      const own = resource.type;
      return {
        name: entry.name,
        value: entry.value,
        source: sourceName(entry.source),
        isDefault: entry.isDefault || entry.source !== own,
        isSensitive: entry.isSensitive,
        isReadOnly: entry.isReadOnly,
        defaultValue: entry.source === own ? fallbackOf(entry, own) : entry.value,
        type: entry.type,
        doc: plainText(entry.documentation ?? ""),
      };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

const entities: Readonly<Record<string, string>> = {
  "&lt;": "<",
  "&gt;": ">",
  "&quot;": '"',
  "&nbsp;": " ",
  "&amp;": "&",
};

/** Apache Kafka documents its settings in HTML. Converts that to plain text. */
export function plainText(doc: string): string {
  return doc
    .replaceAll(/<(?:br|p|li|ul|ol|div)\b[^>]*>/gi, " ")
    .replaceAll(/<\/?(?:a|b|i|p|li|ul|ol|em|strong|code|pre|div|span|h\d)\b[^>]*>/gi, "")
    .replaceAll(/&(?:lt|gt|quot|nbsp|amp);/g, (entity) => entities[entity] ?? entity)
    .replaceAll(/\s+/g, " ")
    .trim();
}

/** The value that applies without the resource's own setting: the first synonym that has one. */
function fallbackOf(entry: ConfigEntry, own: string): string | null {
  const found = entry.synonyms.find(({ source, value }) => source !== own && value !== null);
  if (found === undefined || found.value === null) return null;
  const unit = units.find(
    ([ending]) => found.name.endsWith(ending) && !entry.name.endsWith(ending),
  );
  return unit === undefined ? found.value : String(Number(found.value) * unit[1]);
}

/** Units of broker settings that are synonyms of a setting in milliseconds. */
const units = [
  [".hours", 3_600_000],
  [".minutes", 60_000],
] as const;

function sourceName(source: string): ConfigRow["source"] {
  switch (source) {
    case "topic":
    case "group":
    case "broker":
      return source;
    case "brokerDefault":
      return "cluster";
    case "static":
      return "file";
    default:
      return "default";
  }
}
