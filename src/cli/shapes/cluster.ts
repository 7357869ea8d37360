import {
  boolean,
  choice,
  integer,
  list,
  nullable,
  object,
  shape,
  text,
  type ItemOf,
} from "./shape.ts";

export const clusterShape = shape("Cluster", "one cluster", {
  clusterId: nullable(text("22 characters")),
  controllerId: nullable(integer("id of the active controller; null if unknown")),
  brokers: list(
    object({ id: integer(""), host: text(""), port: integer(""), rack: nullable(text("")) }, ""),
    "brokers in service",
  ),
  controllers: nullable(list(integer(""), "ids of the controllers; null if unknown")),
  version: nullable(text("Kafka release of metadata.version")),
  metadataVersion: nullable(integer("feature level of metadata.version")),
  topics: integer("without internal topics"),
  partitions: integer("including internal topics"),
  groups: nullable(integer("null without authorization")),
  sizeBytes: nullable(integer("size of all replicas")),
});

export type ClusterItem = ItemOf<typeof clusterShape>;

export const clusterNodeShape = shape("ClusterNode", "one node of the cluster", {
  id: integer("node id"),
  roles: list(choice(["broker", "controller"], ""), "process.roles"),
  host: nullable(text("null if it is not known")),
  port: nullable(integer("null if it is not known")),
  rack: nullable(text("broker.rack")),
  active: nullable(boolean("whether it is the active controller; null if unknown")),
  fenced: nullable(boolean("registered, but not in service; null for a controller")),
  leaders: integer("partitions that it leads"),
  replicas: integer("partitions that it has a replica of"),
  outOfSync: integer("those replicas that are behind their leaders"),
  behindBytes: nullable(integer("how much smaller they are than their leaders")),
  metadataLag: nullable(integer("records behind in the metadata log")),
  voter: nullable(
    choice(
      ["in-sync", "behind", "lost-disk"],
      "its state in the quorum; null if it is not a voter",
    ),
  ),
});

export type ClusterNodeRow = ItemOf<typeof clusterNodeShape>;

export const partitionMoveShape = shape("PartitionMove", "a partition that is moving", {
  topic: text(""),
  partition: integer(""),
  adding: list(integer(""), "brokers that get a replica"),
  removing: list(integer(""), "brokers that lose their replica"),
  copiedBytes: nullable(integer("size of the new replicas; null if unknown")),
  totalBytes: nullable(integer("size of the new replicas when they are complete; null if unknown")),
});

export type PartitionMoveRow = ItemOf<typeof partitionMoveShape>;

export const healthShape = shape("Health", "the result of one check", {
  check: text("such as leaders, replicas, directories"),
  status: choice(["ok", "warning", "failed", "unknown"], "unknown if brokers do not report it"),
  detail: text("the result in words"),
  items: list(text(""), "affected partitions, brokers or directories"),
  problems: list(text(""), "each problem with its reason and its remedy"),
});

export type HealthItem = ItemOf<typeof healthShape>;

export const scrubShape = shape("Scrub", "the running or last scrub of one node", {
  nodeId: integer("id of the node"),
  state: choice(
    ["running", "complete", "never run", "unknown"],
    "unknown if the node does not report it",
  ),
  scrubbedBytes: nullable(integer("bytes of partitions that the scrub has verified")),
  totalBytes: nullable(integer("bytes that it has to verify")),
  found: nullable(integer("damaged files that it has found, even if they are repaired now")),
  damaged: nullable(list(text(""), "up to 100 partitions that are damaged now")),
  repairs: nullable(integer("repairs since the start of the node")),
  completeAgeMs: nullable(integer("time since the last complete scrub ended")),
  intervalMs: nullable(integer("time between scheduled scrubs; 0 if they are off")),
  error: nullable(text("why the state is unknown")),
});

export type ScrubRow = ItemOf<typeof scrubShape>;

export const featureShape = shape("Feature", "one feature of the cluster", {
  feature: text("such as metadata.version"),
  level: nullable(integer("level in use; null if disabled")),
  minSupported: nullable(integer("lowest level that the broker supports")),
  maxSupported: nullable(integer("highest level that the broker supports")),
});

export const apiVersionsShape = shape("ApiVersion", "one API of a broker", {
  brokerId: integer("id of the broker"),
  apiKey: integer("number of the API"),
  api: text("name of the API; UNKNOWN if it is newer than this client"),
  min: integer("lowest version that the broker supports"),
  max: integer("highest version that the broker supports"),
  used: nullable(integer("version that this client uses; null if it has none in common")),
});

export const brokerShape = shape("Broker", "one broker", {
  id: integer("node id"),
  host: text("advertised host"),
  port: integer("advertised port"),
  rack: nullable(text("broker.rack")),
  controller: nullable(boolean("whether it is also the active controller; null if unknown")),
  fenced: boolean("registered, but not in service"),
  leaders: integer("partitions that it leads"),
  replicas: integer("partitions that it has a replica of"),
  sizeBytes: nullable(integer("size of its replicas")),
});

export type BrokerRow = ItemOf<typeof brokerShape>;

const directoryFields = {
  path: text(""),
  replicas: integer("number of replicas"),
  sizeBytes: integer("size of the replicas"),
  totalBytes: nullable(integer("size of the volume")),
  usableBytes: nullable(integer("free space of the volume")),
  error: nullable(text("why the directory is offline")),
};

export const brokerDescriptionShape = shape("BrokerDescription", "one broker in detail", {
  ...brokerShape.fields,
  directories: list(object(directoryFields, ""), "log directories"),
  configs: list(
    object({ setting: text(""), value: nullable(text("")), source: text("") }, ""),
    "changed settings",
  ),
});

export type BrokerDescriptionItem = ItemOf<typeof brokerDescriptionShape>;

const replicaFields = {
  id: integer("node id"),
  role: choice(["leader", "voter", "observer"], "role in the quorum"),
  directoryId: nullable(text("null for static voters")),
  endpoints: list(text(""), "as NAME://host:port"),
  logEndOffset: integer("end of its metadata log"),
  lag: integer("records behind the leader"),
  lastFetchTimestamp: nullable(integer("milliseconds since 1970")),
  lastCaughtUpTimestamp: nullable(integer("milliseconds since 1970")),
};

export const replicationShape = shape(
  "QuorumReplica",
  "one replica of the metadata log",
  replicaFields,
);

export type QuorumReplicaRow = ItemOf<typeof replicationShape>;

export const quorumShape = shape("Quorum", "the quorum of controllers", {
  clusterId: nullable(text("22 characters")),
  leaderId: integer("id of the active controller"),
  leaderEpoch: integer("epoch of the leader"),
  highWatermark: integer("high watermark of the metadata log"),
  maxFollowerLag: integer("largest lag of a follower, in records"),
  maxFollowerLagTimeMs: nullable(
    integer("largest lag of a follower, in milliseconds; null if one never caught up"),
  ),
  voters: list(object(replicaFields, ""), "controllers that vote"),
  observers: list(object(replicaFields, ""), "nodes that only replicate"),
});

export type QuorumItem = ItemOf<typeof quorumShape>;

export const logDirShape = shape("LogDir", "disk usage of replicas", {
  brokerId: nullable(integer("null with --by topic")),
  path: nullable(text("log directory; null with --by topic")),
  topic: nullable(text("null with --by directory")),
  partition: nullable(integer("only with --by replica")),
  replicas: integer("number of replicas"),
  sizeBytes: integer("size of the replicas"),
  offsetLag: nullable(integer("lag of the replica in records, with --by replica")),
  future: nullable(boolean("whether the replica is being moved here, with --by replica")),
  totalBytes: nullable(integer("size of the volume, with --by directory")),
  usableBytes: nullable(integer("free space of the volume, with --by directory")),
  error: nullable(text("why the directory is offline")),
});

export type LogDirRow = ItemOf<typeof logDirShape>;
