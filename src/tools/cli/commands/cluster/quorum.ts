import {
  describeMetadataQuorum,
  type QuorumDescription,
  type QuorumReplica,
} from "../../../../libraries/client/calls/quorum.ts";
import { countText } from "../../../../common/core/quantity-text.ts";
import { printItems, type Listing } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { renderTable, type Column } from "../../output/table.ts";
import { durationText } from "../../parsing/duration.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { paintFor } from "../../terminal/terminal.ts";
import { queryCommand } from "../query-command.ts";
import { largest } from "../../../../common/core/lists.ts";

const replicaFields = {
  id: field.integer("node id"),
  role: field.choice(["leader", "voter", "observer"], "role in the quorum"),
  directoryId: nullable(field.text("null for static voters")),
  endpoints: field.list(field.text(""), "as NAME://host:port"),
  logEndOffset: field.integer("end of its metadata log"),
  lag: field.integer("records behind the leader"),
  lastFetchTimestamp: nullable(field.integer("milliseconds since 1970")),
  lastCaughtUpTimestamp: nullable(field.integer("milliseconds since 1970")),
};

const replicationShape = shape("QuorumReplica", "one replica of the metadata log", replicaFields);

export type QuorumReplicaRow = ItemOf<typeof replicationShape>;

function rowsOf(quorum: QuorumDescription): QuorumReplicaRow[] {
  const row = (replica: QuorumReplica, role: QuorumReplicaRow["role"]): QuorumReplicaRow => ({
    id: replica.replicaId,
    role,
    directoryId: replica.directoryId,
    endpoints: replica.endpoints.map(({ name, host, port }) => `${name}://${host}:${port}`),
    logEndOffset: replica.logEndOffset,
    lag: replica.lag,
    lastFetchTimestamp: replica.lastFetchTimestamp,
    lastCaughtUpTimestamp: replica.lastCaughtUpTimestamp,
  });
  return [
    ...quorum.voters.map((one) => row(one, one.replicaId === quorum.leaderId ? "leader" : "voter")),
    ...quorum.observers.map((one) => row(one, "observer")),
  ].sort((a, b) => (a.role === "leader" ? -1 : b.role === "leader" ? 1 : a.id - b.id));
}

const quorumShape = shape("Quorum", "the quorum of controllers", {
  clusterId: nullable(field.text("22 characters")),
  leaderId: field.integer("id of the active controller"),
  leaderEpoch: field.integer("epoch of the leader"),
  highWatermark: field.integer("high watermark of the metadata log"),
  maxFollowerLag: field.integer("largest lag of a follower, in records"),
  maxFollowerLagTimeMs: nullable(
    field.integer("largest lag of a follower, in milliseconds; null if one never caught up"),
  ),
  voters: field.rows("controllers that vote", replicaFields),
  observers: field.rows("nodes that only replicate", replicaFields),
});

type QuorumItem = ItemOf<typeof quorumShape>;

/** The quorum as an item of the output; also for kafka-metadata-quorum. */
export function quorumItem(quorum: QuorumDescription, clusterId: string | null): QuorumItem {
  const rows = rowsOf(quorum);
  const followers = rows.filter(({ role }) => role === "voter");
  const leader = rows.find(({ role }) => role === "leader");
  const times = followers.map(({ lastCaughtUpTimestamp }) =>
    leader?.lastCaughtUpTimestamp === null || lastCaughtUpTimestamp === null
      ? null
      : Math.max(0, (leader?.lastCaughtUpTimestamp ?? 0) - lastCaughtUpTimestamp),
  );
  const isUnknown = times.includes(null);
  return {
    clusterId,
    leaderId: quorum.leaderId,
    leaderEpoch: quorum.leaderEpoch,
    highWatermark: quorum.highWatermark,
    maxFollowerLag: largest(
      followers.map(({ lag }) => lag),
      0,
    ),
    maxFollowerLagTimeMs: isUnknown
      ? null
      : largest(
          times.map((time) => time ?? 0),
          0,
        ),
    voters: rows.filter(({ role }) => role !== "observer"),
    observers: rows.filter(({ role }) => role === "observer"),
  };
}

export const quorumDescribe = queryCommand({
  name: "quorum describe",
  about: "Show leader, voters and observers of the metadata quorum",
  options: {},
  examples: [["moldau quorum describe", "leader, epoch, high watermark"]],
  shape: quorumShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const item = quorumItem(await describeMetadataQuorum(cluster), cluster.clusterId);
    const listing: Listing<QuorumItem> = {
      items: [item],
      single: true,
      id: ({ leaderId }) => String(leaderId),
      columns: [
        { field: "clusterId" },
        { field: "leaderId" },
        { field: "leaderEpoch" },
        { field: "highWatermark" },
        { field: "maxFollowerLag" },
        { field: "maxFollowerLagTimeMs" },
      ],
    };
    await printItems(terminal, options, listing, (wide) => {
      const { bold, dim } = paintFor(terminal, terminal.stdout);
      const facts = [
        `epoch ${item.leaderEpoch}`,
        `high watermark ${item.highWatermark}`,
        countText(item.voters.length, "voter"),
        countText(item.observers.length, "observer"),
      ].join(", ");
      const rows = [...item.voters, ...item.observers];
      const head = `${bold(`leader ${item.leaderId}`)}  ${facts}  ${dim(item.clusterId ?? "")}`;
      return `${head}\n\n${renderTable(terminal, { items: rows, columns: replicaColumns(terminal.platform.clock.nowMs()) }, wide)}`;
    });
    return ExitCode.ok;
  },
});

export const quorumReplication = queryCommand({
  name: "quorum replication",
  about: "Show how far each voter and observer has replicated the metadata log",
  options: {},
  examples: [["moldau quorum replication", "lag and last fetch of each replica"]],
  shape: replicationShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const items = rowsOf(await describeMetadataQuorum(cluster));
    await printItems(terminal, options, {
      items,
      id: ({ id }) => String(id),
      columns: replicaColumns(terminal.platform.clock.nowMs()),
    });
    return ExitCode.ok;
  },
});

function replicaColumns(nowMs: number): readonly Column<QuorumReplicaRow>[] {
  const ago = (time: number | null): string | null =>
    time === null ? null : `${durationText(Math.max(0, nowMs - time))} ago`;
  return [
    { field: "id", title: "node", right: true },
    { field: "role", color: ({ role }) => (role === "leader" ? "green" : undefined) },
    { field: "logEndOffset", title: "log end", right: true },
    { field: "lag", color: ({ lag }) => (lag > 0 ? "yellow" : undefined), right: true },
    {
      field: "lastFetchTimestamp",
      title: "last fetch",
      text: ({ lastFetchTimestamp }) => ago(lastFetchTimestamp),
    },
    {
      field: "lastCaughtUpTimestamp",
      title: "last caught up",
      text: ({ lastCaughtUpTimestamp }) => ago(lastCaughtUpTimestamp),
    },
    { field: "directoryId", title: "directory", wide: true },
    { title: "endpoints", of: ({ endpoints }) => endpoints.join(" "), wide: true },
  ];
}
