/** Makes `docs/reference/settings.md` from the declarations in `src/server/config`. */
import { groupsSettings } from "../../src/server/config/settings/broker-settings-groups.ts";
import { logSettings } from "../../src/server/config/settings/broker-settings-log.ts";
import { networkSettings } from "../../src/server/config/settings/broker-settings-network.ts";
import { operationsSettings } from "../../src/server/config/settings/broker-settings-operations.ts";
import { quorumSettings } from "../../src/server/config/settings/broker-settings-quorum.ts";
import { remoteSettings } from "../../src/server/config/settings/broker-settings-remote.ts";
import { replicationSettings } from "../../src/server/config/settings/broker-settings-replication.ts";
import { saslSettings } from "../../src/server/config/settings/broker-settings-sasl.ts";
import { shareGroupsSettings } from "../../src/server/config/settings/broker-settings-share-groups.ts";
import { streamsGroupsSettings } from "../../src/server/config/settings/broker-settings-streams-groups.ts";
import { tlsSettings } from "../../src/server/config/settings/broker-settings-tls.ts";
import { transactionsSettings } from "../../src/server/config/settings/broker-settings-transactions.ts";
import {
  clientMetricsSettings,
  clientQuotaSettings,
  ipQuotaSettings,
} from "../../src/server/config/settings/client-settings.ts";
import { groupSettings } from "../../src/server/config/settings/group-settings.ts";
import { type Setting } from "../../src/server/config/setting.ts";
import { topicSettings } from "../../src/server/config/settings/topic-settings.ts";

const BROKER: readonly (readonly [string, readonly Setting[]])[] = [
  ["Node, quorum, metadata log", quorumSettings],
  ["Listeners and connections", networkSettings],
  ["Topics and logs", logSettings],
  ["Replication and fetching", replicationSettings],
  ["Groups and offsets", groupsSettings],
  ["Share groups", shareGroupsSettings],
  ["Streams groups", streamsGroupsSettings],
  ["Transactions and producer ids", transactionsSettings],
  ["TLS", tlsSettings],
  ["SASL, tokens, authorizer", saslSettings],
  ["Tiered storage", remoteSettings],
  ["Metrics, quotas, extension points", operationsSettings],
];

const OTHERS: readonly (readonly [string, readonly Setting[]])[] = [
  ["Topics", topicSettings],
  ["Groups", groupSettings],
  ["Client metrics subscriptions", clientMetricsSettings],
  ["Quotas of users and client ids", clientQuotaSettings],
  ["Quotas of addresses", ipQuotaSettings],
];

type Column = readonly [head: string, cellOf: (declared: Setting) => string];

const DEFAULT: Column = ["Default", defaultOf];
const VALUE: Column = ["Value", allowedValues];
const CHANGES: Column = ["Changes", changesOf];
const INHERITS: Column = ["Inherits from", inheritsOf];

const INTRODUCTION = `# Settings

<!-- Made by "npm run docs" from the declarations in src/server/config; do not edit. -->

Names, types, defaults and bounds are those of Apache Kafka 4.4. [Running a broker](../operate/broker.md#settings) says where a node reads them.
The items of a list are separated by commas.

The column **Changes** says how you can change a setting. *Restart* means that the node has to start again. *Broker* means that
\`moldau config set\` can change it on one running broker, and *cluster* that it can also change it for all brokers at once.
**Inherits from** names the broker setting that applies if a topic or group has no value of its own.

Settings marked [*not implemented*](#broker-settings-that-are-not-implemented) have no effect in Moldau. If such a setting would protect, limit or move data, as Java
policies and quota callbacks do, a node refuses every value but the default. It accepts the other unimplemented settings in files,
environment variables and flags, and names them in one warning at startup. A running cluster refuses to change them.

[The rules of buckets](backup-rules.md#apache-kafka-and-aivens-plugin) have the settings that start with \`rsm.config.\` and \`rlmm.config.\`.
\`moldau.scrub.interval.ms\` sets how often a node [verifies its records](../operate/damage.md#scrubbing).
`;

export function settingsDocument(): string {
  const parts = [INTRODUCTION];

  parts.push("## Brokers and controllers\n");
  for (const [title, list] of BROKER) {
    const implemented = list.filter((declared) => declared.implemented);
    parts.push(section(`### ${title}`, implemented, [DEFAULT, VALUE, CHANGES]));
  }
  for (const [title, list] of OTHERS)
    parts.push(section(`## ${title}`, list, [DEFAULT, VALUE, INHERITS]));
  const others = BROKER.flatMap(([, list]) => list).filter((declared) => !declared.implemented);
  parts.push(section("## Broker settings that are not implemented", others, [DEFAULT, VALUE]));
  return parts.join("\n");
}

function section(heading: string, list: readonly Setting[], columns: readonly Column[]): string {
  const heads = ["Setting", ...columns.map(([head]) => head), "Meaning"];
  const rows = [...list]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((declared) => [
      `\`${declared.name}\``,
      ...columns.map(([, cellOf]) => cellOf(declared)),
      declared.implemented ? declared.about : `*Not implemented.* ${declared.about}`,
    ]);
  const lines = [heads, heads.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`);
  return `${heading}\n\n${lines.join("\n")}\n`;
}

/** The type of a setting, and its bounds if it has any. */
function allowedValues({ type: { kind, bounds } }: Setting): string {
  const { rule, oneOf, min, max, nonEmpty } = bounds;
  if (rule !== undefined) return `${kind}: ${rule}`;
  if (oneOf !== undefined) return `${kind === "list" ? "list" : "one"} of ${oneOf.join(", ")}`;
  if (min !== undefined && max !== undefined) return `${kind}, ${min} to ${max}`;
  if (min !== undefined) return `${kind}, at least ${min}`;
  if (max !== undefined) return `${kind}, at most ${max}`;
  return nonEmpty === true ? `${kind}, not empty` : kind;
}

function defaultOf(declared: Setting): string {
  const { defaultText } = declared.type;
  if (defaultText === undefined) return "*must be set*";
  if (defaultText === null) return "*none*";
  return defaultText === "" ? "*empty*" : `\`${defaultText}\``;
}

function changesOf(declared: Setting): string {
  if (declared.dynamicOnly) return "cluster, only while running";
  return { "read-only": "restart", "per-broker": "broker", "cluster-wide": "cluster" }[
    declared.changes
  ];
}

function inheritsOf(declared: Setting): string {
  const names = declared.inherits.map(({ name, multiplyBy }) =>
    multiplyBy === 1 ? `\`${name}\`` : `\`${name}\` × ${multiplyBy}`,
  );
  return names.join(", ");
}
