import { comparePartitions } from "../../../../common/core/topic-partition.ts";
import {
  describeLogDirs,
  type BrokerLogDirs,
} from "../../../../libraries/client/calls/log-dirs.ts";
import { valueOf } from "../../../../libraries/client/calls/outcome.ts";
import { selector, choice } from "../../command-line/option.ts";
import { freeText, printItems, sizeColumn } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import type { Column } from "../../output/table.ts";
import { matching } from "../../parsing/name-patterns.ts";
import { parseNumbers } from "../../../changes/input/partitions.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { queryCommand } from "../query-command.ts";
import { patternsArgument } from "../../command-line/command.ts";

const logDirShape = shape("LogDir", "disk usage of replicas", {
  brokerId: nullable(field.integer("null with --by topic")),
  path: nullable(field.text("log directory; null with --by topic")),
  topic: nullable(field.text("null with --by directory")),
  partition: nullable(field.integer("only with --by replica")),
  replicas: field.integer("number of replicas"),
  sizeBytes: field.integer("size of the replicas"),
  offsetLag: nullable(field.integer("lag of the replica in records, with --by replica")),
  future: nullable(field.boolean("whether the replica is being moved here, with --by replica")),
  totalBytes: nullable(field.integer("size of the volume, with --by directory")),
  usableBytes: nullable(field.integer("free space of the volume, with --by directory")),
  error: nullable(field.text("why the directory is offline")),
});

type LogDirRow = ItemOf<typeof logDirShape>;

export const logDirs = queryCommand({
  name: "log-dirs",
  about: "Show the disk usage of replicas in the data directories of brokers",
  args: [patternsArgument("[topic...]", "topics")],
  options: {
    broker: selector({ takes: "id,…", about: "only these brokers", completes: "brokers" }),
    by: choice({
      takes: "what",
      of: ["directory", "topic", "replica"],
      about: "one row per directory (default), topic or replica",
    }),
  },
  examples: [
    ["moldau log-dirs", "each directory, with its free space"],
    ["moldau log-dirs --by topic", "the largest topics first"],
    ["moldau log-dirs orders --by replica", "each replica of a topic"],
  ],
  shape: logDirShape,
  async run({ terminal, args: patterns, options, connect }): Promise<ExitCode> {
    const only = options.broker;
    const brokers = only === undefined ? undefined : parseNumbers(only);
    const asked = options.by;
    const by = asked ?? (patterns.length > 0 ? "topic" : "directory");
    const cluster = await connect();
    const outcomes = await describeLogDirs(cluster, brokers ?? null);
    const found = outcomes.map(valueOf);
    const rows = rowsBy[by](found, patterns);
    await printItems(terminal, options, {
      items: rows,
      id: ({ topic, path }) => topic ?? path ?? "",
      empty: "There are no replicas in the directories.",
      columns: columnsBy[by],
    });
    return ExitCode.ok;
  },
});

type By = "directory" | "topic" | "replica";

const nothing = {
  brokerId: null,
  path: null,
  topic: null,
  partition: null,
  offsetLag: null,
  future: null,
  totalBytes: null,
  usableBytes: null,
  error: null,
};

const rowsBy: Readonly<
  Record<By, (found: readonly BrokerLogDirs[], patterns: readonly string[]) => LogDirRow[]>
> = {
  directory: (found, patterns) =>
    found.flatMap(({ brokerId, logDirs }) =>
      logDirs.map(({ path, replicas, totalBytes, usableBytes, error }) => {
        const wanted = matching(replicas, patterns, ({ topic }) => topic);
        const sizeBytes = wanted.reduce((sum, one) => sum + one.sizeBytes, 0);
        return {
          ...nothing,
          brokerId,
          path,
          replicas: wanted.length,
          sizeBytes,
          totalBytes,
          usableBytes,
          error: error?.message ?? null,
        };
      }),
    ),
  topic: (found, patterns) => {
    const replicas = replicaRows(found, patterns);
    return [...Map.groupBy(replicas, ({ topic }) => topic)]
      .map(([topic, of]) => {
        const sizeBytes = of.reduce((sum, one) => sum + one.sizeBytes, 0);
        return { ...nothing, topic, replicas: of.length, sizeBytes };
      })
      .sort((a, b) => b.sizeBytes - a.sizeBytes);
  },
  replica: (found, patterns) => replicaRows(found, patterns),
};

function replicaRows(found: readonly BrokerLogDirs[], patterns: readonly string[]): LogDirRow[] {
  const rows = found.flatMap(({ brokerId, logDirs }) =>
    logDirs.flatMap(({ path, replicas }) =>
      replicas.map(({ topic, partition, sizeBytes, offsetLag, isFuture }) => {
        const facts = { topic, partition, sizeBytes, offsetLag, future: isFuture };
        return { ...nothing, brokerId, path, replicas: 1, ...facts };
      }),
    ),
  );
  return matching(rows, patterns, ({ topic }) => topic).sort(
    (a, b) => comparePartitions(a, b) || (a.brokerId ?? 0) - (b.brokerId ?? 0),
  );
}

const broker: Column<LogDirRow> = { field: "brokerId", title: "broker", right: true };
const path: Column<LogDirRow> = { field: "path", title: "directory" };
const topic: Column<LogDirRow> = { field: "topic" };
const replicas: Column<LogDirRow> = { field: "replicas", right: true };

const columnsBy: Readonly<Record<By, readonly Column<LogDirRow>[]>> = {
  directory: [
    broker,
    path,
    replicas,
    sizeColumn,
    { title: "free", of: freeText, right: true, peopleOnly: true },
    { field: "totalBytes", programsOnly: true },
    { field: "usableBytes", programsOnly: true },
    {
      field: "error",
      title: "state",
      text: ({ error }) => error ?? "online",
      color: ({ error }) => (error === null ? "green" : "red"),
    },
  ],
  topic: [topic, replicas, sizeColumn],
  replica: [
    topic,
    { field: "partition", right: true },
    broker,
    sizeColumn,
    { field: "offsetLag", title: "lag", right: true },
    { field: "future", title: "moves", text: ({ future }) => (future === true ? "to here" : "") },
    { ...path, wide: true },
    { ...replicas, programsOnly: true },
  ],
};
