import { command } from "./command-spec.ts";
import { choice, duration, flag, text, texts, whole } from "./option.ts";
import {
  changeOptions,
  connectionOptions,
  dryRunOption,
  outputOptions,
  waitOptions,
} from "./common.ts";

const common = { ...outputOptions, ...connectionOptions };
const changeShape = async () => (await import("../shapes/change.ts")).changeShape;
const shapes = () => import("../shapes/cluster.ts");

const moveOptions = { ...waitOptions, ...changeOptions, ...common };

export const clusterNodes = command({
  name: "cluster",
  about: "Show the nodes, with roles, racks and the lag of their replicas",
  options: common,
  examples: [["moldau cluster", "all brokers and controllers"]],
  shape: async () => (await shapes()).clusterNodeShape,
});

export const clusterDescribe = command({
  name: "cluster describe",
  about: "Show id, controller, brokers and version, and count topics, partitions and groups",
  options: common,
  examples: [["moldau cluster describe", "the cluster at a glance"]],
  shape: async () => (await shapes()).clusterShape,
});

export const clusterHealth = command({
  name: "cluster health",
  about: "Check leaders, replicas, directories, controllers and damage",
  options: {
    wait: duration({ takes: "duration", about: "wait this long for the cluster to be healthy" }),
    strict: flag({ about: "fail on warnings too, such as an outdated backup" }),
    ...common,
  },
  examples: [
    ["moldau cluster health", "exit code 0 if healthy, 1 if not"],
    ["moldau cluster health --wait 2m", "for scripts that restart brokers"],
    ["moldau cluster health --strict --wait 5m", "for cron jobs"],
  ],
  shape: async () => (await shapes()).healthShape,
});

export const clusterScrub = command({
  name: "cluster scrub",
  about: "Verify all stored records now, so that damaged files are found and repaired",
  options: {
    broker: whole({ takes: "id", min: 0, about: "only this node", completes: "brokers" }),
    status: flag({ about: "show the running or last scrub without starting one" }),
    "no-wait": flag({ about: "do not wait for the end of the scrub" }),
    ...dryRunOption,
    ...common,
  },
  examples: [
    ["moldau cluster scrub", "all brokers; exit code 1 if damage remains"],
    ["moldau cluster scrub --status", "progress, and the age of the last complete scrub"],
  ],
  shape: async () => (await shapes()).scrubShape,
});

export const clusterMoves = command({
  name: "cluster moves",
  about: "Show the partitions that are moving to other brokers, with their progress",
  options: common,
  examples: [
    ["moldau cluster moves", "including the moves of broker add, topic move and the console"],
  ],
  shape: async () => (await shapes()).partitionMoveShape,
});

export const clusterCancel = command({
  name: "cluster cancel",
  about: "Cancel moves, and remove the throttles of moves that have ended",
  args: [{ name: "[topic...]", about: "only the moves of these topics", completes: "topics" }],
  options: { ...changeOptions, ...common },
  examples: [["moldau cluster cancel", "all moves in progress"]],
  changes: true,
  shape: changeShape,
});

export const clusterBalance = command({
  name: "cluster balance",
  about: "Even out bytes, replicas and leaders over brokers and log directories",
  options: moveOptions,
  examples: [
    ["moldau cluster balance --dry-run", "show the moves and their bytes"],
    ["moldau cluster balance --throttle 10MiB", "move slowly, and wait"],
  ],
  changes: true,
  shape: changeShape,
});

export const clusterFeatures = command({
  name: "cluster features",
  about: "Show the features of the cluster, with supported levels and the level in use",
  options: common,
  examples: [["moldau cluster features", "metadata.version and the others"]],
  shape: async () => (await shapes()).featureShape,
});

export const clusterApiVersions = command({
  name: "cluster api-versions",
  about: "Show the APIs that each broker serves, with their versions",
  options: {
    broker: whole({ takes: "id", min: 0, about: "only this broker", completes: "brokers" }),
    ...common,
  },
  examples: [
    ["moldau cluster api-versions --broker 1 -o spreadsheet", "one broker, for a spreadsheet"],
  ],
  shape: async () => (await shapes()).apiVersionsShape,
});

export const nodeAdd = command({
  name: "node add",
  about: "Give a node that has joined its vote and its share of the replicas",
  args: [
    {
      name: "<id>",
      about: "id of the node; id@host:port for a dedicated controller",
      completes: "brokers",
    },
  ],
  options: moveOptions,
  examples: [
    ["moldau node add 4", "in all roles that node 4 has"],
    ["moldau node add 5@five:9093", "a dedicated controller"],
  ],
  changes: true,
  shape: changeShape,
});

export const nodeRemove = command({
  name: "node remove",
  about: "Take the replicas and the vote from a node, and unregister it once it has stopped",
  args: [{ name: "<id>", about: "id of the node", completes: "brokers" }],
  options: moveOptions,
  examples: [["moldau node remove 4", "before it is stopped, and once more after that"]],
  changes: true,
  shape: changeShape,
});

export const nodeReplace = command({
  name: "node replace",
  about: "Give the replicas and the vote of a node to its successor",
  args: [
    { name: "<old>", about: "id of the node to replace", completes: "brokers" },
    {
      name: "[new]",
      about: "its successor, as in node add (default: the same id)",
      completes: "brokers",
    },
  ],
  options: moveOptions,
  examples: [
    ["moldau node replace 3 4", "node 4 takes over from node 3"],
    ["moldau node replace 3", "node 3 has started with a new disk"],
  ],
  changes: true,
  shape: changeShape,
});

export const brokerList = command({
  name: "broker list",
  about: "List the brokers, with address, rack, partitions and size",
  options: common,
  examples: [["moldau broker list", "all brokers"]],
  shape: async () => (await shapes()).brokerShape,
});

export const brokerDescribe = command({
  name: "broker describe",
  about: "Show a broker: address, leaders, replicas, directories, changed settings",
  args: [{ name: "<id>", about: "id of the broker", completes: "brokers" }],
  options: common,
  examples: [["moldau broker describe 1", "broker 1"]],
  shape: async () => (await shapes()).brokerDescriptionShape,
});

export const brokerAdd = command({
  name: "broker add",
  about: "Move an equal share of the replicas to brokers that have joined",
  args: [{ name: "<id...>", about: "ids of brokers", completes: "brokers" }],
  options: moveOptions,
  examples: [
    ["moldau broker add 4 --dry-run", "show what would move to a new broker"],
    ["moldau broker add 4", "move it, and wait"],
  ],
  changes: true,
  shape: changeShape,
});

export const brokerRemove = command({
  name: "broker remove",
  about: "Move all replicas to the other brokers, and unregister a broker that has stopped",
  args: [{ name: "<id...>", about: "ids of brokers", completes: "brokers" }],
  options: moveOptions,
  examples: [["moldau broker remove 4", "before it is stopped, and once more after that"]],
  changes: true,
  shape: changeShape,
});

export const brokerConfigs = command({
  name: "broker configs",
  about: "Show the settings of a broker",
  args: [
    { name: "<id>", about: "id of the broker, or default", completes: "brokers" },
    {
      name: "[setting...]",
      about: "regular expressions that match whole names",
    },
  ],
  options: {
    set: flag({ about: "only settings that differ from their defaults" }),
    doc: flag({ about: "include the documentation" }),
    ...common,
  },
  examples: [
    ["moldau broker configs 1 'log.*'", "settings of the log; change them with config set"],
  ],
  shape: async () => (await import("../shapes/config.ts")).configShape,
});

export const quorumDescribe = command({
  name: "quorum describe",
  about: "Show leader, voters and observers of the metadata quorum",
  options: common,
  examples: [["moldau quorum describe", "leader, epoch, high watermark"]],
  shape: async () => (await shapes()).quorumShape,
});

export const quorumReplication = command({
  name: "quorum replication",
  about: "Show how far each voter and observer has replicated the metadata log",
  options: common,
  examples: [["moldau quorum replication", "lag and last fetch of each replica"]],
  shape: async () => (await shapes()).replicationShape,
});

export const quorumAdd = command({
  name: "quorum add",
  about: "Make controllers that follow the metadata log voters of the quorum",
  args: [{ name: "<id@host:port...>", about: "as in controller.quorum.voters" }],
  options: { ...changeOptions, ...common },
  examples: [
    ["moldau quorum add 4@four:9093", "controller 4 votes from now on"],
    ["moldau quorum add 3@three:9093", "voter 3 has a new disk, which replaces the lost one"],
  ],
  changes: true,
  shape: changeShape,
});

export const quorumRemove = command({
  name: "quorum remove",
  about: "Remove controllers from the voters of the quorum",
  args: [{ name: "<id...>", about: "ids of the controllers" }],
  options: { ...changeOptions, ...common },
  examples: [["moldau quorum remove 3", "controller 3 only follows the log from now on"]],
  changes: true,
  shape: changeShape,
});

export const quorumRecover = command({
  name: "quorum recover",
  about: "Make a stopped controller the only voter, when the majority of the voters is gone",
  args: [{ name: "[file]", about: "its server.properties", completes: "files" }],
  options: {
    data: text({
      short: "d",
      takes: "folder",
      about: "data folder (default: ./moldau-data)",
      completes: "files",
    }),
    set: texts({ short: "s", takes: "name=value", about: "a setting, by its name in Kafka" }),
    ...changeOptions,
    ...outputOptions,
  },
  examples: [
    ["moldau quorum recover server.properties --dry-run", "what is kept, and what may be lost"],
    ["moldau quorum recover server.properties", "then start the node"],
  ],
  changes: true,
  shape: changeShape,
});

export const logDirs = command({
  name: "log-dirs",
  about: "Show the disk usage of replicas in the data directories of brokers",
  args: [
    {
      name: "[topic...]",
      about: "regular expressions that match whole names",
      completes: "topics",
    },
  ],
  options: {
    broker: text({ takes: "id,…", about: "only these brokers", completes: "brokers" }),
    by: choice({
      takes: "what",
      of: ["directory", "topic", "replica"],
      about: "one row per directory (default), topic or replica",
    }),
    ...common,
  },
  examples: [
    ["moldau log-dirs", "each directory, with its free space"],
    ["moldau log-dirs --by topic", "the largest topics first"],
    ["moldau log-dirs orders --by replica", "each replica of a topic"],
  ],
  shape: async () => (await shapes()).logDirShape,
});
