import {
  describeCluster,
  type BrokerDescription,
} from "../../../../libraries/client/calls/brokers.ts";
import { ConfigResourceType } from "../../../../libraries/client/calls/config-values.ts";
import { describeConfigs } from "../../../../libraries/client/calls/configs.ts";
import {
  listTopics,
  type TopicDescription,
} from "../../../../libraries/client/calls/describe-topics.ts";
import {
  describeLogDirs,
  type BrokerLogDirs,
} from "../../../../libraries/client/calls/log-dirs.ts";
import { valueOf } from "../../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import {
  freeText,
  printItems,
  sizeColumn,
  addressColumns,
  type Listing,
} from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable } from "../../output/table.ts";
import { notFound } from "../../parsing/name-patterns.ts";
import { activeController, controllerText } from "../../resources/active-controller.ts";
import { sourceText } from "../../resources/configs.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { optionalResponse, usageProblem } from "../../terminal/problem.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";

/** Everything that is known about the brokers. */
interface BrokerFacts {
  readonly controllerId: number | null;
  readonly brokers: readonly BrokerDescription[];
  readonly topics: readonly TopicDescription[];
  readonly logDirs: ReadonlyMap<number, BrokerLogDirs> | undefined;
}

async function factsOf(cluster: Cluster): Promise<BrokerFacts> {
  const describing = describeCluster(cluster, { includeFencedBrokers: true });
  const [described, controllerId, topics, dirs] = await Promise.all([
    describing,
    activeController(cluster, describing),
    listTopics(cluster, { includeInternal: true }),
    optionalResponse(describeLogDirs(cluster, null)),
  ]);
  const found = dirs?.flatMap(({ value }) => (value === undefined ? [] : [value]));
  return {
    controllerId,
    brokers: described.brokers,
    topics,
    logDirs: found === undefined ? undefined : new Map(found.map((one) => [one.brokerId, one])),
  };
}

const brokerShape = shape("Broker", "one broker", {
  id: field.integer("node id"),
  host: field.text("advertised host"),
  port: field.integer("advertised port"),
  rack: nullable(field.text("broker.rack")),
  controller: nullable(field.boolean("whether it is also the active controller; null if unknown")),
  fenced: field.boolean("registered, but not in service"),
  leaders: field.integer("partitions that it leads"),
  replicas: field.integer("partitions that it has a replica of"),
  sizeBytes: nullable(field.integer("size of its replicas")),
});

type BrokerRow = ItemOf<typeof brokerShape>;

function rowOf(
  broker: BrokerDescription,
  { controllerId, topics, logDirs }: BrokerFacts,
): BrokerRow {
  const { id, host, port, rack, isFenced } = broker;
  const partitions = topics.flatMap((topic) => topic.partitions);
  const replicas = logDirs?.get(id)?.logDirs.flatMap((dir) => dir.replicas);
  return {
    id,
    host,
    port,
    rack,
    controller: controllerId === null ? null : id === controllerId,
    fenced: isFenced,
    leaders: partitions.filter(({ leader }) => leader === id).length,
    replicas: partitions.filter((partition) => partition.replicas.includes(id)).length,
    sizeBytes: replicas?.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? null,
  };
}

export const brokerList = queryCommand({
  name: "broker list",
  about: "List the brokers, with address, rack, partitions and size",
  options: {},
  examples: [["moldau broker list", "all brokers"]],
  shape: brokerShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const facts = await factsOf(cluster);
    const rows = facts.brokers.map((broker) => rowOf(broker, facts));
    await printItems(terminal, options, brokerListing(rows));
    return ExitCode.ok;
  },
});

function brokerListing(items: readonly BrokerRow[]): Listing<BrokerRow> {
  return {
    items,
    id: ({ id }) => String(id),
    empty: "There are no brokers.",
    columns: [
      { field: "id", title: "broker", right: true },
      ...addressColumns,
      { field: "rack" },
      { field: "controller", text: ({ controller }) => controllerText(controller) },
      {
        field: "fenced",
        title: "state",
        text: ({ fenced }) => (fenced ? "fenced" : "in service"),
        color: ({ fenced }) => (fenced ? "yellow" : "green"),
      },
      { field: "leaders", title: "leads", right: true },
      { field: "replicas", right: true },
      sizeColumn,
    ],
  };
}

const directoryFields = {
  path: field.text(""),
  replicas: field.integer("number of replicas"),
  sizeBytes: field.integer("size of the replicas"),
  totalBytes: nullable(field.integer("size of the volume")),
  usableBytes: nullable(field.integer("free space of the volume")),
  error: nullable(field.text("why the directory is offline")),
};

const brokerDescriptionShape = shape("BrokerDescription", "one broker in detail", {
  ...brokerShape.fields,
  directories: field.rows("log directories", directoryFields),
  configs: field.rows("changed settings", {
    setting: field.text(""),
    value: nullable(field.text("")),
    source: field.text(""),
  }),
});

type BrokerDescriptionItem = ItemOf<typeof brokerDescriptionShape>;

export const brokerDescribe = queryCommand({
  name: "broker describe",
  about: "Show a broker: address, leaders, replicas, directories, changed settings",
  args: [{ name: "<id>", about: "id of the broker", completes: "brokers" }],
  options: {},
  examples: [["moldau broker describe 1", "broker 1"]],
  shape: brokerDescriptionShape,
  async run({ terminal, args: [idText = ""], options, connect }): Promise<ExitCode> {
    if (!/^\d+$/.test(idText))
      throw usageProblem(`"${idText}" is not a broker id`, "see: moldau broker list");
    const id = Number(idText);
    const cluster = await connect();
    const facts = await factsOf(cluster);
    const broker = facts.brokers.find((one) => one.id === id);
    if (broker === undefined)
      throw notFound(
        "broker",
        idText,
        facts.brokers.map((one) => String(one.id)),
      );
    const item = await describe(cluster, broker, facts);
    const listing: Listing<BrokerDescriptionItem> = {
      ...brokerListing([]),
      items: [item],
      single: true,
      id: () => idText,
    };
    await printItems(terminal, options, listing, (wide) => inWords(terminal, item, wide));
    return ExitCode.ok;
  },
});

async function describe(
  cluster: Cluster,
  broker: BrokerDescription,
  facts: BrokerFacts,
): Promise<BrokerDescriptionItem> {
  const resource = { type: ConfigResourceType.broker, name: String(broker.id) };
  const [configs] = broker.isFenced ? [] : await describeConfigs(cluster, [resource]);
  const entries = configs === undefined ? [] : valueOf(configs);
  const logDirs = facts.logDirs?.get(broker.id)?.logDirs ?? [];
  return {
    ...rowOf(broker, facts),
    directories: logDirs.map(({ path, replicas, totalBytes, usableBytes, error }) => ({
      path,
      replicas: replicas.length,
      sizeBytes: replicas.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0),
      totalBytes,
      usableBytes,
      error: error?.message ?? null,
    })),
    configs: entries
      .filter(({ isDefault }) => !isDefault)
      .map(({ name, value, source }) => ({ setting: name, value, source: sourceText(source) }))
      .sort((a, b) => (a.setting < b.setting ? -1 : 1)),
  };
}

function inWords(terminal: Terminal, item: BrokerDescriptionItem, wide: boolean): string {
  const { bold, dim, yellow } = paintFor(terminal, terminal.stdout);
  const { id, host, port, rack, controller, fenced, leaders, replicas, directories, configs } =
    item;
  const facts = [
    `leads ${countText(leaders, "partition")}`,
    `has ${countText(replicas, "replica")}`,
    ...(rack === null ? [] : [`rack ${rack}`]),
    ...(controller === true ? ["active controller"] : []),
  ].join(", ");
  const directoryTable = renderTable(
    terminal,
    {
      items: directories,
      columns: [
        { title: "directory", of: ({ path }) => path },
        { field: "replicas", right: true },
        { title: "size", of: ({ sizeBytes }) => bytesText(sizeBytes), right: true },
        { title: "free", of: (dir) => freeText(dir), right: true },
        { title: "state", of: ({ error }) => error ?? "online" },
      ],
    },
    wide,
  );
  const configTable = renderTable(
    terminal,
    {
      items: configs,
      columns: [
        { field: "setting" },
        { field: "value", shrinks: true },
        { title: "set by", of: ({ source }) => source },
      ],
    },
    wide,
  );
  const withoutConfigs = fenced
    ? "It is not in service, so its settings and directories are unknown."
    : "All settings have their defaults.";
  return [
    `${bold(`broker ${id}`)}  ${host}:${port}  ${fenced ? yellow("fenced") : facts}\n`,
    directories.length === 0 ? "" : `\n${directoryTable}`,
    configs.length === 0 ? dim(`\n${withoutConfigs}\n`) : `\n${configTable}`,
  ].join("");
}
