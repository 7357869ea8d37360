import { deleteRecords } from "../../../client/admin/offsets.ts";
import { topicPartitionName, type TopicPartition } from "../../../core/topic-partition.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { recordDelete } from "../../specs/record.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import type { ExitCode } from "../../terminal/exit-code.ts";
import { readInput } from "../../files/read-file.ts";
import { countText } from "../../../core/quantity-text.ts";
import { partitionsIn } from "../../files/partitions-json.ts";
import {
  logBounds,
  resolvePositions,
  type PositionQuery,
} from "../../../client/admin/log-positions.ts";
import { parsePosition } from "../../parsing/log-position.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { lossOf } from "../../../client/admin/names/internal-topics.ts";
import { topicOwners } from "../../../client/admin/stream-programs/topic-owners.ts";
import { carryOutWithUndo } from "../undo.ts";
import { difference, type Change } from "../../../changes/plan.ts";

interface Deletion extends Change, TopicPartition {
  readonly before: number;
}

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
    const bounds = await logBounds(cluster, queries);
    const positions = await resolvePositions(cluster, queries);
    const owners = await topicOwners(
      cluster,
      positions.map(({ topic }) => topic),
    );
    const changes = positions.map(({ topic, partition, offset }, index): Deletion => {
      const first = bounds[index]?.first ?? 0;
      const count = offset - first;
      return {
        kind: "partition",
        name: topicPartitionName(topic, partition),
        action: "delete",
        differences: [
          difference("first offset", first, offset),
          difference("records up to", `${count}`, null),
        ],
        topic,
        partition,
        before: offset,
        loss: lossOf(topic, owners.get(topic)),
        ...(count <= 0 ? { settled: { result: "unchanged" }, differences: [] } : {}),
      };
    });
    const sum = changes.reduce(
      (all, one, index) => all + one.before - (bounds[index]?.first ?? 0),
      0,
    );
    // Repeating a deletion confirms it to a leader that keeps tiered segments below its log start.
    const repeated = changes.filter((change) => change.settled !== undefined && change.before > 0);
    if (at?.kind === "offset" && options.yes && !options["dry-run"] && repeated.length > 0)
      await deleteRecords(
        cluster,
        repeated.map((change) => ({ ...change, before: Math.min(change.before, at.offset) })),
      );
    return carryOutWithUndo(terminal, options, cluster, {
      changes,
      subjectsOf: ({ topic }) => [{ kind: "topic", name: topic }],
      question: `Delete up to ${countText(sum, "record")}?`,
      apply: (open) => deleteRecords(cluster, open),
    });
  });
}

/** Parses `{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}`; -1 is the end. */
export function parseOffsetsJson(text: string, file: string): PositionQuery[] {
  const example = '{"partitions":[{"topic":"orders","partition":0,"offset":120}],"version":1}';
  return partitionsIn(text, { file, example }, (entry): Pick<PositionQuery, "at"> => {
    const offset = entry.integer("offset");
    return { at: offset < 0 ? { kind: "latest" } : { kind: "offset", offset } };
  });
}
