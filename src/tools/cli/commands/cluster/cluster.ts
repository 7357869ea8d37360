import { describeCluster } from "../../../../libraries/client/calls/brokers.ts";
import { listTopics } from "../../../../libraries/client/calls/describe-topics.ts";
import { describeFeatures } from "../../../../libraries/client/calls/features.ts";
import { listGroups } from "../../../../libraries/client/calls/groups.ts";
import { replicaSizes } from "../../../../libraries/client/calls/log-dirs.ts";
import { bytesText, countText } from "../../../../common/core/quantity-text.ts";
import { metadataVersionOfLevel } from "../../../../server/metadata/features.ts";
import { apiOf } from "../../../../common/protocol/apis.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { activeController, controllerText } from "../../resources/active-controller.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { optionalResponse, usageProblem } from "../../terminal/problem.ts";
import { paintFor, type Terminal } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { brokerOption } from "../../command-line/common-options.ts";

/** The release of a level of metadata.version, such as `4.4-IV2`; null if it is newer than this program. */
function releaseOf(level: number): string | null {
  return metadataVersionOfLevel(level)?.version ?? null;
}

const clusterShape = shape("Cluster", "one cluster", {
  clusterId: nullable(field.text("22 characters")),
  controllerId: nullable(field.integer("id of the active controller; null if unknown")),
  brokers: field.rows("brokers in service", {
    id: field.integer(""),
    host: field.text(""),
    port: field.integer(""),
    rack: nullable(field.text("")),
  }),
  controllers: nullable(field.list(field.integer(""), "ids of the controllers; null if unknown")),
  version: nullable(field.text("Kafka release of metadata.version")),
  metadataVersion: nullable(field.integer("feature level of metadata.version")),
  topics: field.integer("without internal topics"),
  partitions: field.integer("including internal topics"),
  groups: nullable(field.integer("null without authorization")),
  sizeBytes: nullable(field.integer("size of all replicas")),
});

type ClusterItem = ItemOf<typeof clusterShape>;

export const clusterDescribe = queryCommand({
  name: "cluster describe",
  about: "Show id, controller, brokers and version, and count topics, partitions and groups",
  options: {},
  examples: [["moldau cluster describe", "the cluster at a glance"]],
  shape: clusterShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    if (cluster.isOfControllers) {
      throw usageProblem(
        "cluster describe counts topics and groups, which only brokers describe",
        "use: moldau cluster, or moldau quorum describe",
      );
    }
    const describing = describeCluster(cluster);
    const [described, controllerId, topics, groups, sizes] = await Promise.all([
      describing,
      activeController(cluster, describing),
      listTopics(cluster, { includeInternal: true }),
      optionalResponse(listGroups(cluster)),
      optionalResponse(replicaSizes(cluster)),
    ]);
    const { clusterId, brokers, controllers, features } = described;
    const metadataVersion = features.find(({ name }) => name === "metadata.version")?.level ?? null;
    const item: ClusterItem = {
      clusterId,
      controllerId,
      brokers: brokers.map(({ id, host, port, rack }) => ({ id, host, port, rack })),
      controllers: controllers?.map(({ id }) => id) ?? null,
      version: metadataVersion === null ? null : releaseOf(metadataVersion),
      metadataVersion,
      topics: topics.filter(({ isInternal }) => !isInternal).length,
      partitions: topics.reduce((sum, { partitions }) => sum + partitions.length, 0),
      groups: groups?.length ?? null,
      sizeBytes: sizes?.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? null,
    };
    const listing = {
      items: [item],
      single: true,
      id: () => clusterId ?? "",
      columns: factColumns,
    };
    await printItems(terminal, options, listing, (wide) => inWords(terminal, item, wide));
    return ExitCode.ok;
  },
});

const factColumns: readonly Column<ClusterItem>[] = [
  { field: "clusterId" },
  { field: "controllerId" },
  { title: "brokers", of: ({ brokers }) => brokers.length },
  { field: "version" },
  { field: "topics" },
  { field: "partitions" },
  { field: "groups" },
  { field: "sizeBytes" },
  { field: "metadataVersion" },
];

function inWords(terminal: Terminal, item: ClusterItem, wide: boolean): string {
  const { bold, dim } = paintFor(terminal, terminal.stdout);
  const { clusterId, controllerId, controllers, version, metadataVersion } = item;
  const facts = [
    countText(item.topics, "topic"),
    countText(item.partitions, "partition"),
    ...(item.groups === null ? [] : [countText(item.groups, "group")]),
    ...(item.sizeBytes === null ? [] : [bytesText(item.sizeBytes)]),
  ].join(", ");
  const level = version === null ? `level ${metadataVersion}` : `Kafka ${version}`;
  const table = renderTable(
    terminal,
    {
      items: item.brokers,
      columns: [
        { title: "broker", of: ({ id }) => id, right: true },
        { title: "address", of: ({ host, port }) => `${host}:${port}` },
        { field: "rack" },
        {
          title: "controller",
          of: ({ id }) => controllerText(controllerId === null ? null : id === controllerId),
        },
      ],
    },
    wide,
  );
  const named = controllers?.map((id) => (id === controllerId ? `${id} (active)` : id));
  const quorum = named === undefined ? "" : dim(`controllers ${named.join(", ")}\n`);
  const metadata = metadataVersion === null ? "" : dim(`metadata.version ${level}`);
  return `${bold(`cluster ${clusterId ?? "without an id"}`)}  ${facts}  ${metadata}\n${quorum}\n${table}`;
}

const featureShape = shape("Feature", "one feature of the cluster", {
  feature: field.text("such as metadata.version"),
  level: nullable(field.integer("level in use; null if disabled")),
  minSupported: nullable(field.integer("lowest level that the broker supports")),
  maxSupported: nullable(field.integer("highest level that the broker supports")),
});

export const clusterFeatures = queryCommand({
  name: "cluster features",
  about: "Show the features of the cluster, with supported levels and the level in use",
  options: {},
  examples: [["moldau cluster features", "metadata.version and the others"]],
  shape: featureShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const { features } = await describeFeatures(cluster);
    const items = features.map(({ name, level, minSupported, maxSupported }) => ({
      feature: name,
      level,
      minSupported,
      maxSupported,
    }));
    type Row = (typeof items)[number];
    const supported = ({ minSupported, maxSupported }: Row): string | null =>
      minSupported === null ? null : `${minSupported} to ${maxSupported}`;
    await printItems<Row>(terminal, options, {
      items,
      id: ({ feature }) => feature,
      empty: "The cluster has no features.",
      columns: [
        { field: "feature" },
        { field: "level", text: ({ level }) => level ?? "off", right: true },
        { title: "supported", of: supported, peopleOnly: true },
        { title: "release", of: featureRelease, peopleOnly: true },
        { field: "minSupported", programsOnly: true },
        { field: "maxSupported", programsOnly: true },
      ],
    });
    return ExitCode.ok;
  },
});

function featureRelease({ feature, level }: ItemOf<typeof featureShape>) {
  return feature === "metadata.version" && level !== null ? releaseOf(level) : "";
}

const apiVersionsShape = shape("ApiVersion", "one API of a broker", {
  brokerId: field.integer("id of the broker"),
  apiKey: field.integer("number of the API"),
  api: field.text("name of the API; UNKNOWN if it is newer than this client"),
  min: field.integer("lowest version that the broker supports"),
  max: field.integer("highest version that the broker supports"),
  used: nullable(field.integer("version that this client uses; null if it has none in common")),
});

export const clusterApiVersions = queryCommand({
  name: "cluster api-versions",
  about: "Show the APIs that each broker serves, with their versions",
  options: {
    broker: brokerOption("only this broker"),
  },
  examples: [
    ["moldau cluster api-versions --broker 1 -o spreadsheet", "one broker, for a spreadsheet"],
  ],
  shape: apiVersionsShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const only = options.broker;
    const cluster = await connect();
    const ids = only === undefined ? [...cluster.brokers.keys()].sort((a, b) => a - b) : [only];
    const items: ItemOf<typeof apiVersionsShape>[] = [];
    for (const brokerId of ids) {
      const connection = await cluster.connectionTo(brokerId, cluster.deadline());
      for (const [apiKey, [min, max]] of connection.versions) {
        const api = apiOf(apiKey);
        const used = api === undefined ? -1 : Math.min(max, api.maxStableVersion);
        const isUsable = api !== undefined && used >= Math.max(min, api.minVersion);
        items.push({
          brokerId,
          apiKey,
          api: api?.name ?? "UNKNOWN",
          min,
          max,
          used: isUsable ? used : null,
        });
      }
    }
    await printItems(terminal, options, {
      items,
      id: ({ api }) => api,
      columns: [
        { field: "brokerId", title: "broker", right: true },
        { field: "apiKey", title: "key", right: true },
        { field: "api" },
        {
          title: "versions",
          of: ({ min, max }) => (min === max ? `${min}` : `${min} to ${max}`),
          peopleOnly: true,
        },
        { field: "min", programsOnly: true },
        { field: "max", programsOnly: true },
        { field: "used", right: true },
      ],
    });
    return ExitCode.ok;
  },
});
