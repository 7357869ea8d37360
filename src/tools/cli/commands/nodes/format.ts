import type { BrokerConfig } from "../../../../server/config/broker-config.ts";
import { logDirsOf, metadataLogDirOf } from "../../../../server/config/config-checks.ts";
import { nodeListeners } from "../../../../server/config/listeners.ts";
import {
  formatStorage,
  parseInitialControllers,
  type FormatResult,
  type InitialQuorum,
} from "../../../../server/controller/format.ts";
import { parseScramArgument } from "../../../../server/controller/scram-argument.ts";
import { isReservedUuid, uuidBytes } from "../../../../common/core/uuid.ts";
import type { Platform } from "../../../../common/platform/platform.ts";
import { randomUuid } from "../../../../common/platform/random.ts";
import { command, type Options } from "../../command-line/command.ts";
import { dryRunOption } from "../../command-line/common-options.ts";
import { choice, flag, pairs, text, texts, fileName } from "../../command-line/option.ts";
import { warnAlways, warnWith } from "../../command-line/flag-rules.ts";
import { isForPeople, outputFormat, stringifyJson } from "../../output/listing.ts";
import { OUTPUT_FORMATS } from "../../parsing/choices.ts";
import { missingClusterId } from "../../start/cluster-id.ts";
import { readNodeConfiguration } from "../../start/node-configuration.ts";
import { reportDryRun } from "../../terminal/dry-run.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { usageProblem } from "../../terminal/problem.ts";
import { write } from "../../terminal/terminal.ts";

/** `moldau format` has only some of the options of Kafka's tool. */
type FormatOptions = Partial<Options<typeof kafkaStorageFormat>>;

export const format = command({
  name: "format",
  about: "Format empty data folders for a node, as kafka-storage format does",
  args: [{ name: "[file]", about: "a server.properties", completes: "files" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder (default: ./moldau-data)",
      completes: "files",
    }),
    "cluster-id": text({
      short: "t",
      takes: "id",
      about: "22 characters (default: $CLUSTER_ID, or a new id)",
    }),
    "ignore-formatted": flag({ about: "skip folders that are already formatted" }),
    set: texts({ short: "s", takes: "name=value", about: "a setting, by its name in Kafka" }),
    "dry-run": flag({ about: "show the folders without formatting them" }),
    output: choice({
      short: "o",
      takes: "format",
      of: OUTPUT_FORMATS,
      completes: ["table", "ndjson"],
      about: "table or ndjson (default: table; ndjson in a pipe)",
      section: "output",
    }),
  },
  examples: [["moldau format --data /var/lib/moldau", "the data folder of a new node"]],
  rules: [
    warnAlways("--output=yaml --output=csv --output=spreadsheet --output=id", "it prints ndjson"),
  ],
  async run({ terminal, args: [file], options }): Promise<ExitCode> {
    const { loaded, environment } = readNodeConfiguration(terminal, file, options);
    const { config } = loaded;
    const givenId = options["cluster-id"] ?? environment.clusterId;
    const problem =
      givenId === undefined ? missingClusterId(config, terminal.platform.random) : undefined;
    if (problem !== undefined) throw problem;
    const clusterId = givenId ?? randomUuid(terminal.platform.random);
    if (options["dry-run"]) {
      await write(
        terminal.stdout,
        `would format ${foldersOf(config).join(", ")} as ${clusterId}\n`,
      );
      return ExitCode.ok;
    }
    const result = formatNode(terminal.platform, config, clusterId, options);
    const forPeople = isForPeople(outputFormat(terminal, options));
    await write(
      terminal.stdout,
      forPeople ? inWords(result, clusterId) : asLines(result, clusterId),
    );
    return ExitCode.ok;
  },
});

/** The same with Kafka's flags and messages. */
export const kafkaStorageFormat = command({
  name: "kafka-storage format",
  about: "Format the data folders of a node",
  options: {
    config: fileName({ short: "c", about: "a server.properties" }),
    "cluster-id": text({ short: "t", takes: "id", about: "22 characters" }),
    "ignore-formatted": flag({ short: "g", about: "skip folders that are already formatted" }),
    standalone: flag({ short: "s", about: "make this node the only voter of the quorum" }),
    "no-initial-controllers": flag({ short: "N", about: "the node will join an existing quorum" }),
    "initial-controllers": text({
      short: "I",
      takes: "list",
      about: "id@host:port:directory-id, …",
    }),
    "release-version": text({
      short: "r",
      takes: "version",
      about: "use the feature levels of a release",
    }),
    feature: pairs({ short: "f", takes: "name=level", about: "the level of one feature" }),
    "add-scram": texts({
      short: "S",
      takes: "credential",
      about: "SCRAM-SHA-256=[name=…,password=…]",
    }),
    ...dryRunOption,
  },
  rules: [warnWith("--standalone --no-initial-controllers", "--initial-controllers --standalone")],
  async run({ terminal, options }): Promise<ExitCode> {
    const file = options.config;
    const clusterId = options["cluster-id"];
    if (file === undefined)
      throw usageProblem("kafka-storage format needs --config, a properties file");
    if (clusterId === undefined) {
      throw usageProblem(
        "kafka-storage format needs --cluster-id",
        "create one: moldau kafka-storage random-uuid",
      );
    }
    const { loaded } = readNodeConfiguration(terminal, file, { ignoresVariables: true });
    const result = formatNode(terminal.platform, loaded.config, clusterId, options);
    if (options["dry-run"])
      return reportDryRun(
        terminal,
        [...result.formatted.keys()].map((path) => `format ${path}`),
      );
    const lines = [
      ...(result.alreadyFormatted.length > 0 && result.formatted.size === 0
        ? ["All of the log directories are already formatted."]
        : []),
      ...[...result.formatted.keys()].map(
        (path) =>
          `Formatting data directory ${path} with metadata.version ${result.metadataVersion}.`,
      ),
    ];
    await write(terminal.stdout, lines.map((line) => `${line}\n`).join(""));
    return ExitCode.ok;
  },
});

export const kafkaStorageRandomUuid = command({
  name: "kafka-storage random-uuid",
  about: "Generate a cluster id",
  options: {},
  async run({ terminal }): Promise<ExitCode> {
    await write(terminal.stdout, `${randomUuid(terminal.platform.random)}\n`);
    return ExitCode.ok;
  },
});

function foldersOf(config: BrokerConfig): string[] {
  return [...new Set([metadataLogDirOf(config), ...logDirsOf(config)])];
}

function formatNode(
  platform: Platform,
  config: BrokerConfig,
  clusterId: string,
  options: FormatOptions,
): FormatResult {
  if (uuidBytes(clusterId) === undefined || isReservedUuid(clusterId)) {
    throw usageProblem(
      `"${clusterId}" is not a cluster id`,
      "it has 22 characters; create one with: moldau kafka-storage random-uuid",
    );
  }
  const isController = config.get("process.roles").includes("controller");
  const featureLevels = new Map<string, number>();
  for (const [name, level] of options.feature ?? []) featureLevels.set(name, Number(level));
  const releaseVersion = options["release-version"];
  return formatStorage({
    platform,
    logDirs: logDirsOf(config),
    metadataLogDir: metadataLogDirOf(config),
    nodeId: config.nodeId,
    clusterId,
    isController,
    quorum: quorumOf(config, options),
    ignoreFormatted: options["ignore-formatted"] === true,
    isDryRun: options["dry-run"] === true,
    featureLevels,
    scramRecords: (options["add-scram"] ?? []).map((argument) =>
      parseScramArgument(argument, platform.random),
    ),
    ...(releaseVersion === undefined ? {} : { releaseVersion }),
  });
}

export function quorumOf(config: BrokerConfig, options: FormatOptions): InitialQuorum {
  const initial = options["initial-controllers"];
  const { advertisedControllers: controllers } = nodeListeners(config);
  const [listener] = controllers;
  if (initial !== undefined) {
    const parsed = parseInitialControllers(initial, listener?.name ?? "CONTROLLER");
    return { kind: "initial-controllers", controllers: parsed };
  }
  if (options.standalone) {
    const endpoints = controllers.map(({ name, host, port }) => ({
      name,
      host: host === "" ? "localhost" : host,
      port,
    }));
    return { kind: "standalone", endpoints };
  }
  return { kind: options["no-initial-controllers"] ? "none" : "static" };
}

function inWords(
  { formatted, alreadyFormatted, metadataVersion }: FormatResult,
  clusterId: string,
) {
  const lines = [
    ...[...formatted].map(([path, id]) => `formatted ${path} with directory id ${id}`),
    ...alreadyFormatted.map((path) => `${path} is already formatted`),
    `cluster ${clusterId}, metadata.version ${metadataVersion}`,
  ];
  return lines.map((line) => `${line}\n`).join("");
}

function asLines(
  { formatted, alreadyFormatted, metadataVersion }: FormatResult,
  clusterId: string,
) {
  const items = [
    ...[...formatted].map(([path, directoryId]) => ({ path, directoryId, result: "formatted" })),
    ...alreadyFormatted.map((path) => ({ path, result: "already formatted" })),
  ];
  return items
    .map((item) => `${stringifyJson({ ...item, clusterId, metadataVersion })}\n`)
    .join("");
}
