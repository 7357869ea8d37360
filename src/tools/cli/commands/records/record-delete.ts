import { planRecordDeletion } from "../../../changes/topics/record-deletion.ts";
import type { PositionQuery } from "../../../../libraries/client/calls/log-positions.ts";
import { deleteRecords } from "../../../../libraries/client/calls/offsets.ts";
import { resolvePositions } from "../../../selection/log-offsets.ts";
import { text, fileName } from "../../command-line/option.ts";
import { partitionsIn } from "../../files/partitions-json.ts";
import { readInput } from "../../files/read-file.ts";
import { parsePosition } from "../../../changes/input/position.ts";
import { partitionsOf } from "../../resources/topics.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { printWarnings } from "../../terminal/warnings.ts";
import type { Cluster } from "../../../../libraries/client/cluster/cluster.ts";
import type { TopicPartition } from "../../../../common/core/topic-partition.ts";
import { changeCommand } from "../change-command.ts";
import { carryOutWithUndo } from "../undo.ts";
import { undoOption } from "../../command-line/common-options.ts";
import { replannable } from "../../../changes/confirmation.ts";
import { BadRequest } from "../../../changes/input/checks.ts";

export const recordDelete = changeCommand({
  name: "record delete",
  about: "Delete the records of partitions up to an offset",
  args: [
    {
      name: "<topic:partition...>",
      about: "orders:0, orders:0,1,2 or orders for all its partitions",
      completes: "topics",
    },
  ],
  options: {
    before: text({
      takes: "position",
      about:
        "the first offset to keep: a number, latest (delete all), -10 (keep ten), a time, 7d (ago)",
    }),
    "offset-json-file": fileName({ about: "offsets, in the format of kafka-delete-records" }),
    ...undoOption,
  },
  examples: [
    ["moldau record delete orders:0 --before 120 --dry-run", "count the records to be deleted"],
    ["moldau record delete orders --before 7d", "delete records older than a week"],
  ],
  async run({ terminal, args, options, connect }): Promise<ExitCode> {
    const file = options["offset-json-file"];
    const before = options.before;
    if ((file === undefined) === (before === undefined)) {
      throw usageProblem("use one of --before and --offset-json-file");
    }
    const at =
      before === undefined
        ? undefined
        : parsePosition(before, terminal.platform.clock.nowMs(), "before");
    const cluster = await connect();
    const queries: readonly PositionQuery[] =
      at === undefined
        ? parseOffsetsJson(await readInput(terminal, file ?? ""), file ?? "")
        : (await partitionsOf(cluster, args)).map((partition) => ({ ...partition, at }));
    if (file !== undefined) await refuseOtherPartitions(terminal, cluster, args, queries);
    const deletions = (await resolvePositions(cluster, queries)).map(
      ({ topic, partition, offset }) => ({ topic, partition, before: offset }),
    );
    const plan = await replannable(() =>
      planRecordDeletion(cluster, deletions, { skipsUnchanged: true }),
    );
    // Repeating a deletion confirms it to a leader that keeps tiered segments below its log start.
    const repeated = deletions.filter(
      (deletion, index) => plan.changes[index]?.settled !== undefined && deletion.before > 0,
    );
    if (at?.kind === "offset" && options.yes && !options["dry-run"] && repeated.length > 0)
      await deleteRecords(
        cluster,
        repeated.map((change) => ({ ...change, before: Math.min(change.before, at.offset) })),
      );
    return carryOutWithUndo(terminal, options, cluster, plan);
  },
});

/** The file must stay within the partitions of the arguments. Scripts may give any word there, because one is required. */
async function refuseOtherPartitions(
  terminal: Terminal,
  cluster: Cluster,
  args: readonly string[],
  inFile: readonly PositionQuery[],
): Promise<void> {
  const named = await partitionsOf(cluster, args).catch((thrown: unknown) => {
    if (thrown instanceof Problem || thrown instanceof BadRequest) return undefined;
    throw thrown;
  });
  if (named === undefined)
    return printWarnings(terminal, [`${args.join(" ")} has no effect with --offset-json-file`]);
  const nameOf = ({ topic, partition }: TopicPartition): string => `${topic}:${partition}`;
  const allowed = new Set(named.map(nameOf));
  const other = inFile.map(nameOf).find((name) => !allowed.has(name));
  if (other === undefined) return;
  throw usageProblem(
    `the file of --offset-json-file has ${other}, which the arguments do not name`,
    "name all its topics or partitions, or remove that one from the file",
  );
}

/** Parses `{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}`; -1 is the end. */
export function parseOffsetsJson(text: string, file: string): PositionQuery[] {
  const example = '{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}';
  return partitionsIn(text, { file, example }, (entry): Pick<PositionQuery, "at"> => {
    const offset = entry.integer("offset");
    // Elsewhere in Kafka, -2 means the first offset, so it must not delete all records.
    if (offset < -1)
      throw usageProblem(
        `${file} has the offset ${offset}`,
        "write an offset, or -1 to delete all records",
      );
    return { at: offset < 0 ? { kind: "latest" } : { kind: "offset", offset } };
  });
}
