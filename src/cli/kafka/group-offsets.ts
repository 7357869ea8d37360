/** What `kafka-consumer-groups` and `kafka-streams-groups` do with committed offsets. */

import { describeGroups } from "../../client/admin/describe-groups.ts";
import { alterGroupOffsets, deleteGroupOffsets } from "../../client/admin/group-offsets.ts";
import {
  planOffsetMoves,
  type OffsetMove,
  type OffsetTarget,
} from "../../changes/groups/offset-moves.ts";
import type { Cluster } from "../../client/cluster/cluster.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import { committedOf, wantedIn } from "../commands/groups/group-reset.ts";
import { noOffsets } from "../files/offsets-csv.ts";
import { readText } from "../files/read-file.ts";
import { parseIsoDuration } from "../parsing/duration.ts";
import { parseTime } from "../parsing/log-position.ts";
import type { offsetResets } from "../specs/kafka-common.ts";
import type { Values } from "../specs/option.ts";
import { partitionsOf } from "../resources/topics.ts";
import { ExitCode } from "../terminal/exit-code.ts";
import { Problem, usageProblem } from "../terminal/problem.ts";
import { write, type Terminal } from "../terminal/terminal.ts";
import { column, kafkaTable, oneAction, warn } from "./options.ts";
import { reportDryRun } from "../terminal/dry-run.ts";
import { offsetsSubject, subjectsOf } from "../../changes/undo.ts";
import { withUndo } from "../commands/undo.ts";
import { offsetRisks } from "../../changes/risks/copy-risks.ts";
import { printWarnings } from "../terminal/warnings.ts";

/** The topics that the flags of a tool name. */
export interface NamedTopics {
  /** Each is `orders` or `orders:0,1`. */
  readonly topics: readonly string[];
  /** All topics for which the group has offsets. */
  readonly all: boolean;
  /** Topics of a group that `all` leaves out. */
  readonly except?: ReadonlyMap<string, readonly string[]>;
  /** The flags, for a command line that has none of them. */
  readonly flags: string;
}

/** Deletes committed offsets of topics. */
export async function deleteOffsets(
  terminal: Terminal,
  cluster: Cluster,
  group: string,
  options: Pick<Values<typeof offsetResets>, "dry-run">,
  named: NamedTopics,
): Promise<ExitCode> {
  const committed = await committedOf(cluster, group);
  const partitions = await chosenPartitions(cluster, named, group, committed);
  if (options["dry-run"])
    return reportDryRun(
      terminal,
      partitions.map(
        ({ topic, partition }) => `delete the offset of group ${group} for ${topic}-${partition}`,
      ),
    );
  const outcomes = await withUndo(terminal, cluster, [offsetsSubject(group, partitions)], () =>
    deleteGroupOffsets(cluster, group, partitions),
  );
  const isAllDone = outcomes.every(({ error }) => error === undefined);
  const said = isAllDone
    ? `Request succeeded for deleting offsets from group ${group}.`
    : `Error: Encountered some partition-level error, see the follow-up details.`;
  const columns = [column("TOPIC"), column("PARTITION", 10), column("STATUS")];
  const rows = outcomes.map(({ topic, partition, error }) => [
    topic,
    String(partition),
    error === undefined ? "Successful" : `Error: ${error.message}`,
  ]);
  await write(terminal.stdout, `${said}\n\n${kafkaTable(columns, rows)}`);
  return isAllDone ? ExitCode.ok : ExitCode.partial;
}

const DRY_RUN_WARNING =
  "WARN: No action will be performed as the --execute option is missing. You should add the --dry-run option " +
  "explicitly if you are scripting this command.";

/** Plans new offsets of groups, and sets them with `--execute`. The caller deletes `deletedTopics` afterwards. */
export async function resetOffsets(
  terminal: Terminal,
  cluster: Cluster,
  groups: readonly string[],
  options: Values<typeof offsetResets>,
  named: NamedTopics,
  deletedTopics: readonly string[] = [],
): Promise<ExitCode> {
  if (options.execute && options["dry-run"])
    throw usageProblem("only one of --execute and --dry-run");
  if (!options.execute && !options["dry-run"]) await warn(terminal, DRY_RUN_WARNING);
  const target = targetOf(options, terminal.platform.clock.nowMs());
  const file = options["from-file"];
  const text = file === undefined ? "" : readText(file);
  const moves = new Map<string, readonly OffsetMove[]>();
  for (const group of groups) {
    const committed = await committedOf(cluster, group);
    const wanted =
      target === undefined
        ? wantedIn(text, file ?? "", group)
        : (await chosenPartitions(cluster, named, group, committed)).map((partition) => ({
            ...partition,
            target,
          }));
    moves.set(group, await planOffsetMoves(cluster, committed, wanted));
  }
  if (file !== undefined && [...moves.values()].every((of) => of.length === 0)) {
    throw noOffsets(file, groups.join(", "));
  }
  await printWarnings(terminal, [...moves.values()].flatMap(offsetRisks));
  if (options.execute) {
    const subjects = [
      ...subjectsOf("topic", deletedTopics),
      ...Array.from(moves, ([group, of]) => offsetsSubject(group, of)),
    ];
    await withUndo(terminal, cluster, subjects, async () => {
      for (const [group, of] of moves) await execute(cluster, group, of);
    });
  }
  const rows = [...moves].flatMap(([group, of]) =>
    of.map(({ topic, partition, offset }) => [group, topic, String(partition), String(offset)]),
  );
  if (options.export) {
    const lines = rows.map((row) => `${(moves.size > 1 ? row : row.slice(1)).join(",")}\n`);
    await write(terminal.stdout, `${lines.join("")}\n`);
    return ExitCode.ok;
  }
  const columns = [
    column("GROUP"),
    column("TOPIC"),
    column("PARTITION", 10),
    column("NEW-OFFSET", 0),
  ];
  await write(terminal.stdout, `\n${kafkaTable(columns, rows)}`);
  return ExitCode.ok;
}

async function execute(
  cluster: Cluster,
  group: string,
  moves: readonly OffsetMove[],
): Promise<void> {
  const [described] = await describeGroups(cluster, [group]);
  const { value } = described ?? {};
  if (value !== undefined && value.members.length > 0) {
    throw new Problem(
      "MLD3013",
      `Assignments can only be reset if the group '${group}' is inactive, but the current state is ${value.state}.`,
      { remedy: "stop all members of the group first" },
    );
  }
  for (const { error } of await alterGroupOffsets(cluster, group, moves)) {
    if (error !== undefined) throw error;
  }
}

const SPECIFICATIONS = [
  "to-datetime",
  "by-duration",
  "to-earliest",
  "to-latest",
  "shift-by",
  "from-file",
  "to-current",
  "to-offset",
] as const;

/** The target of the reset; undefined if a file has the offsets. */
function targetOf(options: Values<typeof offsetResets>, nowMs: number): OffsetTarget | undefined {
  switch (oneAction(options, SPECIFICATIONS)) {
    case "from-file":
      return undefined;
    case "to-earliest":
      return { kind: "earliest" };
    case "to-latest":
      return { kind: "latest" };
    case "to-current":
      return { kind: "current" };
    case "to-offset":
      return { kind: "offset", offset: options["to-offset"] ?? 0 };
    case "shift-by":
      return {
        kind: "shift",
        count: options["shift-by"] ?? 0,
      };
    case "by-duration": {
      const given = options["by-duration"] ?? "";
      const durationMs = parseIsoDuration(given);
      if (durationMs !== undefined)
        return { kind: "time", timestampMs: Math.round(nowMs - durationMs) };
      throw usageProblem(
        `--by-duration does not understand "${given}"`,
        "write PnDTnHnMnS, such as P1DT2H",
      );
    }
    case "to-datetime": {
      const given = options["to-datetime"] ?? "";
      // In Kafka's tool, times without a zone are UTC.
      const hasZone = /(?:Z|[+-]\d\d:?\d\d)$/.test(given);
      const timestampMs = parseTime(hasZone ? given : `${given}Z`);
      if (timestampMs !== undefined) return { kind: "time", timestampMs };
      throw usageProblem(
        `--to-datetime does not understand "${given}"`,
        "write YYYY-MM-DDThh:mm:ss.sss",
      );
    }
  }
}

/** The partitions that the flags name. */
async function chosenPartitions(
  cluster: Cluster,
  { topics, all, except, flags }: NamedTopics,
  group: string,
  committed: readonly TopicPartition[],
): Promise<readonly TopicPartition[]> {
  if (all) {
    const leftOut = except?.get(group) ?? [];
    return committed
      .filter(({ topic }) => !leftOut.includes(topic))
      .map(({ topic, partition }) => ({ topic, partition }));
  }
  if (topics.length === 0) {
    throw usageProblem(`name the topics: ${flags}`);
  }
  return partitionsOf(cluster, topics);
}
