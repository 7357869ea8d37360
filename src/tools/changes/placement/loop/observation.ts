/** The state of a cluster, as far as moves depend on it. */
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import type { DamagedReplica } from "../../../../common/protocol/damage-report.ts";
import type { KafkaError } from "../../../../libraries/client/errors/errors.ts";
import type { ConfigEntry } from "../../../../libraries/client/calls/config-values.ts";
import type { Settled } from "../../../../libraries/client/calls/outcome.ts";
import type { QuorumDescription } from "../../../../libraries/client/calls/quorum.ts";
import type {
  ObservedBroker,
  ObservedCluster,
  ObservedPartition,
  PlannedLogDirMove,
} from "../plan/plan-types.ts";
import type { Transfer } from "../throttles/decide-throttles.ts";

export interface BrokerState extends ObservedBroker {
  readonly host: string;
  /** Whether the broker is in service and has answered. */
  readonly isAnswering: boolean;
  /** The partitions of which it has a log. They include those of topics that the user may not describe. */
  readonly stored: readonly TopicPartition[];
  /** The damaged replicas that it reports. The only replica of a partition stays in sync even if it is damaged. */
  readonly damaged: readonly DamagedReplica[];
  /** Null if the broker has not described them. */
  readonly settings: ReadonlyMap<string, ConfigEntry> | null;
  /** The error if the user may not read the settings. */
  readonly settingsError: KafkaError | undefined;
}

export interface Observation extends ObservedCluster {
  readonly brokers: readonly BrokerState[];
  readonly partitionsByName: ReadonlyMap<string, ObservedPartition>;
  readonly topicIds: ReadonlyMap<string, string | null>;
  readonly topicSettings: ReadonlyMap<string, Settled<readonly ConfigEntry[]>>;
  /** Null if the cluster does not describe it. */
  readonly quorum: QuorumDescription | null;
}

export function brokerOf({ brokers }: Observation, id: number): BrokerState | undefined {
  return brokers.find((broker) => broker.id === id);
}

/** The names of the partitions whose damage on a broker needs the operator. */
export function unrepairableOn(observed: Observation, id: number): string[] {
  const damaged = brokerOf(observed, id)?.damaged ?? [];
  return damaged.filter(({ state }) => state === "unrepairable").map(nameOfPartition);
}

export function isMoving({ adding, removing }: ObservedPartition): boolean {
  return adding.length + removing.length > 0;
}

/** The replicas that a partition has after its running move. */
export function targetOf({ replicas, removing }: ObservedPartition): number[] {
  return replicas.filter((id) => !removing.includes(id));
}

/** The dynamic value of one broker. Only the synonym shows it exactly as it was written. */
export function storedValueOf(entry: ConfigEntry | undefined): string | null {
  return entry?.source === "broker" ? (entry.synonyms[0]?.value ?? entry.value) : null;
}

/** The items of a setting that is a list. */
export function listOf(value: string | null | undefined): string[] {
  return (value ?? "")
    .split(",")
    .map((item) => item.trim())
    .filter((item) => item !== "");
}

/** Whether the partitions that both observations know have the same targets. */
export function haveSameTargets(earlier: Observation, later: Observation): boolean {
  return later.partitions.every((partition) => {
    const before = earlier.partitionsByName.get(nameOfPartition(partition));
    return before === undefined || targetOf(before).join() === targetOf(partition).join();
  });
}

export function runningLogDirMoves({
  topic,
  partition,
  logs,
}: ObservedPartition): PlannedLogDirMove[] {
  return logs
    .filter(({ isFuture }) => isFuture)
    .flatMap(({ brokerId, logDir: to }) => {
      const current = logs.find((log) => log.brokerId === brokerId && !log.isFuture);
      if (current === undefined) return [];
      return { topic, partition, brokerId, from: current.logDir, to, copyBytes: current.sizeBytes };
    });
}

/** The copying that takes a partition to these replicas. */
export function transferOf(
  state: ObservedPartition,
  target: readonly number[] = targetOf(state),
): Transfer {
  const { topic, partition, replicas, adding } = state;
  const sources = replicas.filter((id) => !adding.includes(id));
  const destinations = target.filter((id) => !sources.includes(id));
  const within = runningLogDirMoves(state).map(({ brokerId }) => brokerId);
  return { topic, partition, sources, destinations, within };
}

export function runningTransfers({ partitions }: Observation): Transfer[] {
  return partitions
    .map((partition) => transferOf(partition))
    .filter(({ destinations, within }) => destinations.length + within.length > 0);
}
