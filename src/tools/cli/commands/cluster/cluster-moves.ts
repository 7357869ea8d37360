import { planCancellation } from "../../../changes/placement/cancellation.ts";
import { leftoversOf } from "../../../changes/placement/leftovers.ts";
import {
  runningLogDirMoves,
  type Observation,
} from "../../../changes/placement/loop/observation.ts";
import { Observer } from "../../../changes/placement/loop/observer.ts";
import { movesUnderWay } from "../../../changes/placement/partition-moves.ts";
import { MoveThrottles } from "../../../changes/placement/throttles/move-throttles.ts";
import { brokersText, named } from "../../../admin/health/health-check.ts";
import { bytesText } from "../../../../common/core/quantity-text.ts";
import { nameOfPartition, topicPartitionName } from "../../../../common/core/topic-partition.ts";
import { printItems } from "../../output/listing.ts";
import { field, nullable, shape, type ItemOf } from "../../output/shape.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { changeCommand } from "../change-command.ts";
import { carryOut } from "../change-plan.ts";
import { queryCommand } from "../query-command.ts";

const partitionMoveShape = shape("PartitionMove", "a partition that is moving", {
  topic: field.text(""),
  partition: field.integer(""),
  adding: field.list(field.integer(""), "brokers that get a replica"),
  removing: field.list(field.integer(""), "brokers that lose their replica"),
  copiedBytes: nullable(field.integer("size of the new replicas; null if unknown")),
  totalBytes: nullable(
    field.integer("size of the new replicas when they are complete; null if unknown"),
  ),
});

type PartitionMoveRow = ItemOf<typeof partitionMoveShape>;

export const clusterMoves = queryCommand({
  name: "cluster moves",
  about: "Show the partitions that are moving to other brokers, with their progress",
  options: {},
  examples: [
    ["moldau cluster moves", "including the moves of node add, topic move and the console"],
  ],
  shape: partitionMoveShape,
  async run({ terminal, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    const items = (await movesUnderWay(cluster)).map((move): PartitionMoveRow => ({
      topic: move.topic,
      partition: move.partition,
      adding: [...move.addingReplicas],
      removing: [...move.removingReplicas],
      copiedBytes: move.copiedBytes,
      totalBytes: move.totalBytes,
    }));
    await printItems(terminal, options, {
      items,
      id: ({ topic, partition }) => topicPartitionName(topic, partition),
      empty: "No partition is moving.",
      columns: [
        { field: "topic", shrinks: true },
        { field: "partition", right: true },
        { title: "to", field: "adding", of: ({ adding }) => adding.join(",") },
        { title: "from", field: "removing", of: ({ removing }) => removing.join(",") },
        {
          title: "copied",
          of: ({ copiedBytes, totalBytes }) =>
            copiedBytes === null || totalBytes === null
              ? null
              : `${bytesText(copiedBytes)} of ${bytesText(totalBytes)}`,
          peopleOnly: true,
        },
        { field: "copiedBytes", programsOnly: true },
        { field: "totalBytes", programsOnly: true },
      ],
    });
    if (!cluster.isOfControllers) await printRest(terminal, await new Observer(cluster).observe());
    return ExitCode.ok;
  },
});

/** Prints the moves between log directories, and the throttles and cordons that no move needs. */
async function printRest(terminal: Terminal, observed: Observation): Promise<void> {
  for (const move of observed.partitions.flatMap(runningLogDirMoves)) {
    await write(
      terminal.stderr,
      `Broker ${move.brokerId} is moving ${nameOfPartition(move)} from ${move.from} to ${move.to}.\n`,
    );
  }
  const silent = observed.brokers.filter(({ isAnswering }) => !isAnswering).map(({ id }) => id);
  if (silent.length > 0) {
    await write(
      terminal.stderr,
      `note: There is no answer from ${brokersText(silent)}. Moves between log directories there can be neither listed nor cancelled, and continue after a restart.\n`,
    );
  }
  for (const { title, why, remedy } of leftoversOf(observed)) {
    await write(terminal.stderr, `note: ${title}. ${why} ${remedy}\n`);
  }
}

/** Partitions that are moving keep their old replicas and directories. */
export const clusterCancel = changeCommand({
  name: "cluster cancel",
  about: "Cancel moves, and remove the throttles of moves that have ended",
  args: [{ name: "[topic...]", about: "only the moves of these topics", completes: "topics" }],
  options: {},
  examples: [["moldau cluster cancel", "all moves in progress"]],
  async run({ terminal, args: topics, options, connect }): Promise<ExitCode> {
    const cluster = await connect();
    // Controllers list neither topics nor log directories.
    const observer = cluster.isOfControllers ? undefined : new Observer(cluster);
    const local = (await observer?.observe())?.partitions.flatMap(runningLogDirMoves) ?? [];
    const plan = await planCancellation(cluster, { topics, local });
    const code = await carryOut(terminal, options, plan);
    if (plan.reordered.length > 0) {
      await write(
        terminal.stderr,
        `note: The replicas of ${named(plan.reordered)} are in another order now. When no broker is cordoned, even out the leaders: moldau cluster balance\n`,
      );
    }
    if (observer === undefined) return code;
    if (!options["dry-run"]) {
      const released = await new MoveThrottles(cluster).release(await observer.observe());
      if (released.length > 0)
        await write(
          terminal.stderr,
          `Removed the throttles of the ended moves of ${named(released)}.\n`,
        );
    }
    await printRest(terminal, await observer.observe());
    return code;
  },
});
