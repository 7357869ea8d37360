import {
  cancelMoves,
  movesUnderWay,
  type MovingPartition,
} from "../../../client/admin/placement/partition-moves.ts";
import { clearThrottle } from "../../../client/admin/placement/replication-throttle.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { printItems } from "../../output/listing.ts";
import { bytesText } from "../../../core/quantity-text.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { clusterCancel, clusterMoves } from "../../specs/cluster.ts";
import type { PartitionMoveRow } from "../../shapes/cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { carryOut, difference, type Change } from "../change-plan.ts";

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
    return ExitCode.ok;
  });
}

interface Cancellation extends Change {
  readonly move: MovingPartition;
}

/** `moldau cluster cancel`: partitions that are moving keep their old replicas. */
export function runCancel(
  terminal: Terminal,
  topics: readonly string[],
  options: Options<typeof clusterCancel>,
): Promise<ExitCode> {
  return withCluster(terminal, options, async (cluster) => {
    const ongoing = await movesUnderWay(cluster);
    const moves = ongoing.filter(({ topic }) => topics.length === 0 || topics.includes(topic));
    const changes = moves.map((move): Cancellation => ({
      kind: "partition",
      name: topicPartitionName(move.topic, move.partition),
      action: "reset",
      differences: [difference("adding", move.addingReplicas.join(), null)],
      move,
    }));
    return carryOut(terminal, options, {
      changes,
      empty: "No partition is moving.",
      async apply(open) {
        const wanted = open.map(({ move }) => move);
        const outcomes = new Map(
          (await cancelMoves(cluster, wanted)).map((outcome) => [outcome.name, outcome]),
        );
        // Other moves still need their limit.
        if (moves.length === ongoing.length) {
          await clearThrottle(cluster, [...new Set(open.map(({ move }) => move.topic))]);
        }
        // A move without an outcome has just finished.
        return open.map(({ name }) => ({
          error: outcomes.get(name)?.error,
          unchanged: !outcomes.has(name),
        }));
      },
    });
  });
}
