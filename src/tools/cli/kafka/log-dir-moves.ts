import {
  alterReplicaLogDirs,
  describeLogDirs,
  describeReplicaLogDirs,
  type Replica,
  type ReplicaMove,
} from "../../../libraries/client/calls/log-dirs.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { topicPartitionName } from "../../../common/core/topic-partition.ts";
import { sleep } from "../../../common/platform/waiting.ts";
import { write, type Terminal } from "../terminal/terminal.ts";

const RETRY_MS = 100;

function nameOf({ topic, partition, brokerId }: Replica): string {
  return `${topicPartitionName(topic, partition)}-${brokerId}`;
}

/** Begins moves between directories. Those of new replicas have to wait until their brokers have them. */
export async function moveLogDirs(
  terminal: Terminal,
  cluster: Cluster,
  moves: readonly ReplicaMove[],
  timeoutMs: number,
): Promise<boolean> {
  const { clock } = cluster.platform;
  const untilMs = clock.monotonicMs() + timeoutMs;
  for (let pending = moves; pending.length > 0;) {
    const outcomes = await alterReplicaLogDirs(cluster, pending);
    const begun = pending.filter((_, index) => outcomes[index]?.error === undefined);
    if (begun.length > 0) {
      const noun = begun.length === 1 ? "move" : "moves";
      const names = begun.map(nameOf).join(",");
      await write(terminal.stdout, `Successfully started log directory ${noun} for: ${names}\n`);
    }
    const refused = outcomes.find(
      ({ error }) => error !== undefined && error.code !== "REPLICA_NOT_AVAILABLE",
    );
    pending = pending.filter((move) => !begun.includes(move));
    if (refused !== undefined || (pending.length > 0 && clock.monotonicMs() >= untilMs)) {
      const reason = refused?.error?.message ?? "the brokers do not have these replicas yet";
      const names = pending.map(nameOf).join(",");
      const text = `Error starting log directory moves for ${names}: ${reason}\n`;
      await write(terminal.stderr, text);
      return false;
    }
    if (pending.length > 0) {
      await sleep(clock, RETRY_MS);
    }
  }
  return true;
}

/** The progress of moves as Kafka's tool prints it, and whether one is under way. */
export async function logDirMoveLines(
  cluster: Cluster,
  moves: readonly ReplicaMove[],
): Promise<{ readonly lines: readonly string[]; readonly isUnderWay: boolean }> {
  const outcomes = await describeReplicaLogDirs(cluster, moves);
  let isUnderWay = false;
  const lines = moves.map((move, index) => {
    const { current = null, future = null } = outcomes[index]?.value ?? {};
    const name = topicPartitionName(move.topic, move.partition);
    if (current === null) {
      return `Partition ${name} cannot be found in any live log directory on broker ${move.brokerId}.`;
    }
    if (future?.path === move.path) {
      isUnderWay = true;
      return `Reassignment of replica ${nameOf(move)} is still in progress.`;
    }
    return current.path === move.path
      ? `Reassignment of replica ${nameOf(move)} completed successfully.`
      : `Partition ${name} on broker ${move.brokerId} is not being moved from log dir ${current.path} to ${move.path}.`;
  });
  return { lines, isUnderWay };
}

/** The requests that cancel those of the moves that are running, and the reason if the state of some is unknown. */
export async function findLogDirReversals(
  cluster: Cluster,
  moves: readonly ReplicaMove[],
): Promise<{ readonly reversals: readonly ReplicaMove[]; readonly unknown: string | undefined }> {
  if (moves.length === 0) return { reversals: [], unknown: undefined };
  if (cluster.isOfControllers)
    return {
      reversals: [],
      unknown: "only brokers know them, so repeat the command with --bootstrap-server",
    };
  const outcomes = await describeReplicaLogDirs(cluster, moves);
  const reversals = moves.flatMap((move, index) => {
    const { current = null, future = null } = outcomes[index]?.value ?? {};
    return current === null || future === null ? [] : { ...move, path: current.path };
  });
  return { reversals, unknown: outcomes.find(({ error }) => error !== undefined)?.error?.message };
}

/** The replicas that move between directories. A broker may still list those whose moves were just `cancelled`. */
export async function movingReplicas(
  cluster: Cluster,
  cancelled: readonly Replica[],
): Promise<Replica[]> {
  if (cluster.isOfControllers) return [];
  const ended = new Set(cancelled.map(nameOf));
  return (await describeLogDirs(cluster, null))
    .flatMap(({ value }) => value ?? [])
    .flatMap(({ brokerId, logDirs }) =>
      logDirs
        .flatMap(({ replicas }) => replicas)
        .flatMap((log) => (log.isFuture ? { ...log, brokerId } : [])),
    )
    .filter((replica) => !ended.has(nameOf(replica)));
}
