import {
  movesUnderWay,
  startMoves,
  type MovingPartition,
  type PartitionMove,
} from "../../../client/admin/placement/partition-moves.ts";
import { clearThrottle } from "../../../client/admin/placement/replication-throttle.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import { topicPartitionName } from "../../../core/topic-partition.ts";
import { bytesText } from "../../../core/quantity-text.ts";
import { parseBytes } from "../../../core/byte-units.ts";
import { sleep } from "../../../platform/waiting.ts";
import type { ChangeOptions, waitOptions } from "../../specs/common.ts";
import type { Values } from "../../specs/option.ts";
import { usageProblem } from "../../terminal/problem.ts";
import type { Terminal } from "../../terminal/terminal.ts";
import { difference, type Change, type Outcome } from "../change-plan.ts";

const CHECK_MS = 500;

/** A partition that gets other replicas. */
export interface Move extends Change {
  readonly partition: PartitionMove;
}

/** Moves as changes of a plan. */
export function movesOf(moves: readonly PartitionMove[]): Move[] {
  return moves.map((partition) => ({
    kind: "partition",
    name: topicPartitionName(partition.topic, partition.partition),
    action: "alter",
    differences: [difference("replicas", partition.before.join(), partition.replicas.join())],
    partition,
  }));
}

/**
 * Moves replicas and waits until the new ones are in sync, with the progress on a terminal. The brokers go on if this
 * command is stopped; `moldau cluster cancel` stops them.
 */
export async function moveReplicas(
  terminal: Terminal,
  options: ChangeOptions & Partial<Values<typeof waitOptions>>,
  cluster: Cluster,
  moves: readonly Move[],
): Promise<readonly Outcome[]> {
  const bytesPerSecond = throttleIn(options);
  const wanted = moves.map(({ partition }) => partition);
  const outcomes = await startMoves(cluster, wanted, { bytesPerSecond });
  const started = wanted.filter((_, index) => outcomes[index]?.error === undefined);
  if (started.length > 0 && !options["no-wait"]) await moved(terminal, cluster, started);
  if (bytesPerSecond !== undefined && !options["no-wait"]) {
    await clearThrottle(cluster, [...new Set(wanted.map(({ topic }) => topic))]);
  }
  return outcomes.map(({ error }) => ({ error }));
}

/** Bytes per second of `--throttle`. */
function throttleIn(options: Partial<Values<typeof waitOptions>>): number | undefined {
  const text = options.throttle;
  if (text === undefined) return undefined;
  const bytes = parseBytes(text);
  if (bytes !== undefined && bytes >= 1) return Math.round(bytes);
  throw usageProblem(`--throttle takes bytes per second such as 10MiB, not "${text}"`);
}

async function moved(
  terminal: Terminal,
  cluster: Cluster,
  partitions: readonly PartitionMove[],
): Promise<void> {
  const isShown = terminal.stderr.isTTY === true;
  for (;;) {
    const left = await movesUnderWay(cluster, partitions);
    if (isShown) terminal.stderr.write(`\r\u001b[K${progressText(partitions.length, left)}`);
    if (left.length === 0) break;
    await sleep(terminal.platform.clock, CHECK_MS);
  }
  if (isShown) terminal.stderr.write("\r\u001b[K");
}

function progressText(total: number, left: readonly MovingPartition[]): string {
  const sum = (of: (one: MovingPartition) => number | null): number =>
    left.reduce((all, one) => all + (of(one) ?? 0), 0);
  const bytes = sum(({ totalBytes }) => totalBytes);
  const copied =
    bytes === 0
      ? ""
      : `, ${bytesText(sum(({ copiedBytes }) => copiedBytes))} of ${bytesText(bytes)} copied for the others`;
  return `${total - left.length} of ${total} partitions moved${copied}`;
}
