import { movesUnderWay } from "../../../changes/placement/partition-moves.ts";
import { brokersText, named } from "../../../client/admin/health/health-check.ts";
import { leftoversOf } from "../../../changes/placement/leftovers.ts";
import {
  nameOf,
  runningLogDirMoves,
  type Observation,
} from "../../../changes/placement/loop/observation.ts";
import { Observer } from "../../../changes/placement/loop/observer.ts";
import { MoveThrottles } from "../../../changes/placement/throttles/move-throttles.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import { bytesText } from "../../../core/quantity-text.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { clusterCancel, clusterMoves } from "../../specs/cluster.ts";
import type { PartitionMoveRow } from "../../shapes/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { write, type Terminal } from "../../terminal/terminal.ts";
import { carryOut } from "../change-plan.ts";
import { planCancellation } from "../../../changes/placement/cancellation.ts";

/** `moldau cluster moves`. */
export function runMoves(
  terminal: Terminal,
  _args: readonly string[],
  options: Options<typeof clusterMoves>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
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
        { title: "topic", of: ({ topic }) => topic, shrinks: true },
        { title: "partition", of: ({ partition }) => partition, right: true },
        { title: "to", field: "adding", of: ({ adding }) => adding.join(",") },
        { title: "from", field: "removing", of: ({ removing }) => removing.join(",") },
        {
          title: "copied",
          of: () => null,
          text: ({ copiedBytes, totalBytes }) =>
            copiedBytes === null || totalBytes === null
              ? null
              : `${bytesText(copiedBytes)} of ${bytesText(totalBytes)}`,
          peopleOnly: true,
        },
        { title: "copiedBytes", of: ({ copiedBytes }) => copiedBytes, programsOnly: true },
        { title: "totalBytes", of: ({ totalBytes }) => totalBytes, programsOnly: true },
      ],
    });
    if (!cluster.isOfControllers) await printRest(terminal, await new Observer(cluster).observe());
    return ExitCode.ok;
  });
}

/** Prints the moves between log directories, and the throttles and cordons that no move needs. */
async function printRest(terminal: Terminal, observed: Observation): Promise<void> {
  for (const move of observed.partitions.flatMap(runningLogDirMoves)) {
    await write(
      terminal.stderr,
      `Broker ${move.brokerId} is moving ${nameOf(move)} from ${move.from} to ${move.to}.\n`,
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

/** `moldau cluster cancel`: partitions that are moving keep their old replicas and directories. */
export function runCancel(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof clusterCancel>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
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
  });
}
