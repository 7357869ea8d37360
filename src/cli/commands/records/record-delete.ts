import { deleteRecords } from "../../../client/admin/offsets.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { recordDelete } from "../../specs/record.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { readInput } from "../../files/read-file.ts";
import { partitionsIn } from "../../files/partitions-json.ts";
import { resolvePositions, type PositionQuery } from "../../../client/admin/log-positions.ts";
import { parsePosition } from "../../parsing/log-position.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { carryOutWithUndo } from "../undo.ts";
import { planRecordDeletion } from "../../../changes/topics/record-deletion.ts";

/** `moldau record delete`. */
export function run(
  terminal: Terminal,
  args: readonly string[],
  options: Options<typeof recordDelete>,
): Promise<ExitCode> {
  const file = options["offset-json-file"];
  const before = options.before;
  if ((file === undefined) === (before === undefined)) {
    throw usageProblem("use one of --before and --offset-json-file");
  }
  const at =
    before === undefined
      ? undefined
      : parsePosition(before, terminal.platform.clock.nowMs(), "before");
  return withCluster(terminal, options, async (cluster) => {
    const queries: readonly PositionQuery[] =
      at === undefined
        ? parseOffsetsJson(await readInput(terminal, file ?? ""), file ?? "")
        : (await partitionsOf(cluster, args)).map((partition) => ({ ...partition, at }));
    const deletions = (await resolvePositions(cluster, queries)).map(
      ({ topic, partition, offset }) => ({ topic, partition, before: offset }),
    );
    const plan = await planRecordDeletion(cluster, deletions, { skipsUnchanged: true });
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
  });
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
