import { planQuotaChange } from "../../changes/security/quota-change.ts";
import { planUserChange } from "../../changes/security/user-change.ts";
import { ownSource } from "../../changes/settings/present-settings.ts";
import { planSettings } from "../../changes/settings/setting-change.ts";
import {
  ConfigResourceType,
  type ConfigEntry,
  type ConfigSource,
} from "../../../libraries/client/calls/config-values.ts";
import {
  describeConfigs,
  listConfigResources,
  type ConfigChange,
  type ConfigResource,
} from "../../../libraries/client/calls/configs.ts";
import { valueOf } from "../../../libraries/client/calls/outcome.ts";
import {
  describeClientQuotas,
  type ClientQuotas,
  type QuotaEntity,
} from "../../../libraries/client/calls/quotas.ts";
import {
  describeUserScramCredentials,
  type ScramAlteration,
  type ScramMechanism,
} from "../../../libraries/client/calls/scram-users.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import type { Options } from "../command-line/command.ts";
import { dryRunOption } from "../command-line/common-options.ts";
import { flag, text, texts, fileName } from "../command-line/option.ts";
import { warnWith, warnWithout } from "../command-line/flag-rules.ts";
import { readProperties } from "../files/read-file.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { usageProblem } from "../terminal/problem.ts";
import { write } from "../terminal/terminal.ts";
import { printWarnings } from "../terminal/warnings.ts";
import { kafkaCommand, kafkaOptions, oneAction, type ToolCall } from "./options.ts";
import { runPlan, throwFirstError } from "./plans.ts";

/** Types of entities with settings, by their names in this tool. */
const RESOURCE_TYPES: Readonly<Record<string, ConfigResourceType>> = {
  topics: ConfigResourceType.topic,
  brokers: ConfigResourceType.broker,
  "broker-loggers": ConfigResourceType.brokerLogger,
  groups: ConfigResourceType.group,
  "client-metrics": ConfigResourceType.clientMetrics,
};

/** Types of entities with quotas, and their names in requests. */
const QUOTA_TYPES: Readonly<Record<string, keyof QuotaEntity>> = {
  users: "user",
  clients: "client-id",
  ips: "ip",
};

const ENTITY_TYPES = Object.keys({ ...RESOURCE_TYPES, ...QUOTA_TYPES });

/** Sources of a setting, in Kafka's words. */
const SOURCES: Readonly<Record<ConfigSource, string>> = {
  topic: "DYNAMIC_TOPIC_CONFIG",
  broker: "DYNAMIC_BROKER_CONFIG",
  brokerDefault: "DYNAMIC_DEFAULT_BROKER_CONFIG",
  static: "STATIC_BROKER_CONFIG",
  default: "DEFAULT_CONFIG",
  brokerLogger: "DYNAMIC_BROKER_LOGGER_CONFIG",
  clientMetrics: "DYNAMIC_CLIENT_METRICS_CONFIG",
  group: "DYNAMIC_GROUP_CONFIG",
  unknown: "UNKNOWN",
};

/** An entity named by the flags. `name` is undefined for all entities of the type, and null for the default. */
interface Entity {
  readonly type: string;
  readonly name: string | null | undefined;
}

function namedEntity(type: string) {
  return text({ takes: "name", about: `short for --entity-type ${type} --entity-name` });
}

function defaultEntity(type: string) {
  return flag({ about: `short for --entity-type ${type} --entity-default` });
}

/** Prints the same text as Kafka's tool. */
export const kafkaConfigs = kafkaCommand({
  name: "kafka-configs",
  options: {
    ...kafkaOptions,
    describe: flag({ about: "show changed settings" }),
    alter: flag({ about: "change settings" }),
    all: flag({ about: "also show the defaults" }),
    "entity-type": texts({
      takes: "type",
      about: "topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips",
      completes: ENTITY_TYPES,
    }),
    "entity-name": texts({ takes: "name", about: "name of the topic, broker, user …" }),
    // Its place among the names decides to which type it belongs.
    "entity-default": flag({ about: "the default for all", sameAs: "entity-name", implies: "" }),
    topic: namedEntity("topics"),
    broker: namedEntity("brokers"),
    "broker-logger": namedEntity("broker-loggers"),
    group: namedEntity("groups"),
    "client-metrics": namedEntity("client-metrics"),
    user: namedEntity("users"),
    client: namedEntity("clients"),
    ip: namedEntity("ips"),
    "broker-defaults": defaultEntity("brokers"),
    "user-defaults": defaultEntity("users"),
    "client-defaults": defaultEntity("clients"),
    "ip-defaults": defaultEntity("ips"),
    "add-config": texts({ takes: "name=value,…", about: "set settings; lists go in [brackets]" }),
    "add-config-file": fileName({ about: "set the settings of a properties file" }),
    "delete-config": texts({ takes: "name,…", about: "reset settings to their defaults" }),
    ...dryRunOption,
  },
  rules: [
    warnWithout("--add-config --add-config-file --delete-config", "--alter"),
    warnWithout("--all", "--describe"),
    warnWithout("--entity-name", "--entity-type"),
    warnWith("--client", "--client-defaults"),
    warnWith("--user", "--user-defaults"),
  ],
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const action = oneAction(options, ["describe", "alter"]);
    const entities = entitiesOf(options);
    const [first] = entities;
    if (first === undefined) throw usageProblem("--entity-type is missing");
    if (options["entity-name"].length > Math.max(1, options["entity-type"].length))
      await printWarnings(terminal, ["--entity-name has no effect without its own --entity-type"]);
    if (options.all && action === "describe" && QUOTA_TYPES[first.type] !== undefined)
      await printWarnings(terminal, [`--all has no effect on ${first.type}`]);
    const cluster = await connect();
    const call = { terminal, cluster, options };
    const type = RESOURCE_TYPES[first.type];
    if (type === undefined) {
      if (action === "describe") await describeQuotas(call, entities);
      else await alterQuotas(call, entities);
    } else if (action === "describe") {
      await describeResources(call, type, first);
    } else {
      await alterResource(call, type, first);
    }
    return ExitCode.ok;
  },
});

type Call = ToolCall<typeof kafkaConfigs>;

/** Short flags, with their types. */
const SHORTHANDS = [
  ["topic", "topics"],
  ["broker", "brokers"],
  ["broker-logger", "broker-loggers"],
  ["group", "groups"],
  ["client-metrics", "client-metrics"],
  ["user", "users"],
  ["client", "clients"],
  ["ip", "ips"],
] as const;
const DEFAULT_SHORTHANDS = [
  ["broker-defaults", "brokers"],
  ["user-defaults", "users"],
  ["client-defaults", "clients"],
  ["ip-defaults", "ips"],
] as const;

function entitiesOf(options: Options<typeof kafkaConfigs>): Entity[] {
  const names = [...options["entity-name"]];
  const entities = options["entity-type"].map((type): Entity => {
    if (RESOURCE_TYPES[type] === undefined && QUOTA_TYPES[type] === undefined) {
      const all = ENTITY_TYPES.join(", ");
      throw usageProblem(`there is no --entity-type "${type}"`, `use one of ${all}`);
    }
    return entityOf(type, names.shift());
  });
  for (const [flag, type] of SHORTHANDS) {
    if (options[flag] !== undefined) entities.push(entityOf(type, options[flag]));
  }
  for (const [flag, type] of DEFAULT_SHORTHANDS) {
    if (options[flag]) entities.push({ type, name: null });
  }
  const isUserAndClient = entities.every(({ type }) => type === "users" || type === "clients");
  if (entities.length > 1 && !isUserAndClient) {
    throw usageProblem("only a user and a client can be combined");
  }
  const isAmbiguous = [
    ...entities,
    ...names.map((name) =>
      entityOf(options["entity-type"].at(-1) ?? entities[0]?.type ?? "", name),
    ),
  ].some(({ type, name }) => name !== entities.find((entity) => entity.type === type)?.name);
  if (options.alter && entities.length > 0 && isAmbiguous) {
    throw usageProblem(
      "--alter takes one name or default for each type of entity",
      "run the command once for each entity",
    );
  }
  return entities;
}

/** `--entity-default` is an empty name, as in Kafka's tool. */
function entityOf(type: string, name: string | undefined): Entity {
  return { type, name: name === "" ? null : name };
}

async function describeResources(
  { terminal, cluster, options }: Call,
  type: ConfigResourceType,
  { name }: Entity,
): Promise<void> {
  const resources =
    name === undefined ? await everyResource(cluster, type) : [{ type, name: name ?? "" }];
  for (const resource of resources) {
    const [described] = await describeConfigs(cluster, [resource]);
    const entries = described === undefined ? [] : valueOf(described);
    await write(terminal.stdout, describedText(resource, entries, options, name !== undefined));
  }
}

async function everyResource(
  cluster: Cluster,
  type: ConfigResourceType,
): Promise<readonly ConfigResource[]> {
  const isOfBroker = type === ConfigResourceType.broker || type === ConfigResourceType.brokerLogger;
  if (!isOfBroker) return listConfigResources(cluster, [type]);
  const brokers = [...cluster.brokers.keys()].sort((a, b) => a - b);
  const named = brokers.map((id) => ({ type, name: String(id) }));
  return type === ConfigResourceType.broker ? [...named, { type, name: "" }] : named;
}

function describedText(
  resource: ConfigResource,
  entries: readonly ConfigEntry[],
  options: Options<typeof kafkaConfigs>,
  isNamed: boolean,
): string {
  const all = options.all;
  const own = ownSource(resource);
  const shown = entries
    .filter(({ source }) => all || source === own)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const { type, name } = resource;
  const mayBeMissing =
    type === ConfigResourceType.group || type === ConfigResourceType.clientMetrics;
  if (mayBeMissing && isNamed && shown.length === 0) {
    const word = type === ConfigResourceType.group ? "group" : "client-metric";
    return `The ${word} '${name}' doesn't exist and doesn't have dynamic config.\n`;
  }
  const title =
    name === ""
      ? "Default configs for brokers in the cluster are:"
      : `${all ? "All" : "Dynamic"} configs for ${inWords(resource)} are:`;
  return `${[title, ...shown.map(entryText)].join("\n")}\n`;
}

function inWords({ type, name }: ConfigResource): string {
  const word = ENTITY_TYPES.find((one) => RESOURCE_TYPES[one] === type)?.slice(0, -1) ?? "entity";
  return name === "" ? `default ${word}s in the cluster` : `${word} ${name}`;
}

function entryText({ name, value, isSensitive, synonyms }: ConfigEntry): string {
  const from = synonyms.map(
    (synonym) => `${SOURCES[synonym.source]}:${synonym.name}=${synonym.value ?? "null"}`,
  );
  return `  ${name}=${value ?? "null"} sensitive=${isSensitive} synonyms={${from.join(", ")}}`;
}

async function alterResource(
  { terminal, cluster, options }: Call,
  type: ConfigResourceType,
  { name }: Entity,
): Promise<void> {
  if (name === undefined) throw usageProblem("--alter needs --entity-name or --entity-default");
  const resource = { type, name: name ?? "" };
  const alteration = { resource, changes: changesOf(options) };
  const plan = await planSettings(cluster, [alteration], { validates: options["dry-run"] });
  throwFirstError(await runPlan(terminal, cluster, plan, options));
  if (options["dry-run"]) await reportDryRun(terminal, [`update config for ${inWords(resource)}`]);
  else await write(terminal.stdout, `Completed updating config for ${inWords(resource)}.\n`);
}

function changesOf(options: Options<typeof kafkaConfigs>): ConfigChange[] {
  const changes: ConfigChange[] = additionsOf(options).map(([name, value]) => ({ name, value }));
  for (const name of deletionsOf(options)) changes.push({ name, value: null });
  if (changes.length === 0) throw usageProblem("--alter needs --add-config or --delete-config");
  return changes;
}

function additionsOf(
  options: Options<typeof kafkaConfigs>,
): (readonly [name: string, value: string])[] {
  const file = options["add-config-file"];
  const inFile = file === undefined ? [] : readProperties(file);
  // The last value of a name counts.
  return [...new Map([...inFile, ...options["add-config"].flatMap(parseAdditions)])];
}

function deletionsOf(options: Options<typeof kafkaConfigs>): string[] {
  const names = options["delete-config"]
    .flatMap((list) => list.split(","))
    .map((name) => name.trim());
  return names.filter((name) => name !== "");
}

/** Parses `a=1,b=[x,y]`: commas in brackets are part of the value, the brackets are not. */
export function parseAdditions(text: string): [name: string, value: string][] {
  const pairs: [string, string][] = [];
  const pattern = /\s*([^=,\s]+)\s*=\s*(?:\[([^\]]*)\]|([^,]*))\s*(?:,|$)/gy;
  let end = 0;
  for (const match of text.matchAll(pattern)) {
    pairs.push([match[1] ?? "", (match[2] ?? match[3] ?? "").trim()]);
    end = match.index + match[0].length;
  }
  if (text.slice(end).trim() !== "") {
    throw usageProblem(
      `--add-config does not understand "${text.slice(end)}"`,
      "write name=value,name=[a,b]",
    );
  }
  return pairs;
}

const quotaWords: Readonly<Record<keyof QuotaEntity, string>> = {
  user: "user-principal",
  "client-id": "client-id",
  ip: "ip",
};

/** Describes quotas of users, clients and addresses, and SCRAM credentials of users. */
async function describeQuotas(
  { terminal, cluster }: Call,
  entities: readonly Entity[],
): Promise<void> {
  const filter = Object.fromEntries(
    entities.map(({ type, name }) => [
      QUOTA_TYPES[type] ?? type,
      name === undefined ? { any: true } : name,
    ]),
  );
  const found = await describeClientQuotas(cluster, filter, { strict: true });
  await write(terminal.stdout, found.map(quotaText).join(""));
  const [user] = entities;
  if (entities.length > 1 || user?.type !== "users" || user.name === null) return;
  const names = user.name === undefined ? null : [user.name];
  const lines: string[] = [];
  for (const { name, value, error } of await describeUserScramCredentials(cluster, names)) {
    if (error?.code === "RESOURCE_NOT_FOUND") continue;
    if (error !== undefined) throw error;
    const texts = value.map(({ mechanism, iterations }) => `${mechanism}=iterations=${iterations}`);
    lines.push(`SCRAM credential configs for user-principal '${name}' are ${texts.join(", ")}\n`);
  }
  await write(terminal.stdout, lines.join(""));
}

function quotaText({ entity, quotas }: ClientQuotas): string {
  const order = ["user", "client-id", "ip"] as const;
  const names = order.flatMap((type) => {
    const name = entity[type];
    if (name === undefined) return [];
    return [name === null ? `the default ${quotaWords[type]}` : `${quotaWords[type]} '${name}'`];
  });
  const values = Object.entries(quotas)
    .map(([name, value]) => `${name}=${Number.isInteger(value) ? value.toFixed(1) : value}`)
    .join(", ");
  return `Quota configs for ${names.join(", ")} are ${values}\n`;
}

const SCRAM_NAME = /^SCRAM-SHA-(?:256|512)$/;

async function alterQuotas(
  { terminal, cluster, options }: Call,
  entities: readonly Entity[],
): Promise<void> {
  const unnamed = entities.find(({ name }) => name === undefined);
  if (unnamed !== undefined) throw usageProblem("--alter needs --entity-name or --entity-default");
  const additions = additionsOf(options);
  const deletions = deletionsOf(options);
  const [first] = entities;
  const credentials = [
    ...additions
      .filter(([name]) => SCRAM_NAME.test(name))
      .map(([name, value]) => scramOf(first?.name ?? "", name, value)),
    ...deletions
      .filter((name) => SCRAM_NAME.test(name))
      .map((name): ScramAlteration => ({
        user: first?.name ?? "",
        mechanism: name as ScramMechanism,
        password: null,
      })),
  ];
  const quotas = Object.fromEntries([
    ...additions
      .filter(([name]) => !SCRAM_NAME.test(name))
      .map(([name, value]) => [name, numberOf(name, value)] as const),
    ...deletions.filter((name) => !SCRAM_NAME.test(name)).map((name) => [name, null] as const),
  ]);
  if (credentials.length + Object.keys(quotas).length === 0) {
    throw usageProblem("--alter needs --add-config or --delete-config");
  }
  if (credentials.length > 0 && (first?.type !== "users" || first.name === null))
    throw usageProblem("SCRAM credentials need a user name");
  const hasClient = entities.some(({ type }) => type === "clients");
  if (hasClient && deletions.some((name) => SCRAM_NAME.test(name)))
    throw usageProblem("SCRAM credentials cannot be deleted for one client", "name only the user");
  if (Object.keys(quotas).length > 0) {
    const entity = Object.fromEntries(
      entities.map(({ type, name }) => [QUOTA_TYPES[type] ?? type, name]),
    );
    const validates = options["dry-run"];
    const plan = await planQuotaChange(cluster, { entity, quotas }, { validates });
    throwFirstError(await runPlan(terminal, cluster, plan, options));
  }
  if (credentials.length > 0) {
    const plan = await planUserChange(cluster, credentials);
    throwFirstError(await runPlan(terminal, cluster, plan, options));
  }
  const last = entities.at(-1);
  const word = (last?.type ?? "").replace(/s$/, "");
  const name = last?.name === null ? `default ${word}s in the cluster` : `${word} ${last?.name}`;
  if (options["dry-run"]) await reportDryRun(terminal, [`update config for ${name}`]);
  else await write(terminal.stdout, `Completed updating config for ${name}.\n`);
}

function numberOf(name: string, value: string): number {
  const number = Number(value);
  if (value !== "" && !Number.isNaN(number)) return number;
  throw usageProblem(`${name} must be a number, not "${value}"`);
}

/** Parses `iterations=8192,password=secret`. As in Kafka, everything after `password=` is the password. */
function scramOf(user: string, mechanism: string, text: string): ScramAlteration {
  const password = /(?:^|,)password=(.*)$/s.exec(text)?.[1];
  const iterations = /(?:^|,)iterations=(\d+),(?:.*,)?password=/s.exec(text)?.[1];
  if (password === undefined) {
    throw usageProblem(`${mechanism} needs a password`, `write ${mechanism}=[password=…]`);
  }
  return {
    user,
    mechanism: mechanism as ScramMechanism,
    password,
    ...(iterations === undefined ? {} : { iterations: Number(iterations) }),
  };
}
