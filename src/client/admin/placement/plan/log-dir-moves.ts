/** Chooses log directories for the new replicas of a broker, and evens out its directories. */
import { balance } from "./balancer.ts";
import {
  isInSync,
  isNewOn,
  logOn,
  lowest,
  type DraftBroker,
  type DraftLogDir,
  type DraftPartition,
} from "./draft.ts";
import type { PlannedLogDirMove } from "./plan-types.ts";
import { Grade, hasRoom, setLocations, Shares, type Item } from "./shares.ts";

export interface LogDirPlan {
  /** The directory of each new replica. */
  readonly paths: ReadonlyMap<DraftPartition, string>;
  readonly moves: readonly PlannedLogDirMove[];
  /** New replicas that fit in no single directory. */
  readonly unplaced: readonly DraftPartition[];
  readonly isEven: boolean;
}

interface Log extends Item<DraftLogDir> {
  readonly partition: DraftPartition;
}

/** Only if `movesLogs` is set, replicas that the broker has already may change their directory. */
export function planLogDirs(
  broker: DraftBroker,
  all: readonly DraftPartition[],
  movesLogs: boolean,
): LogDirPlan {
  const logDirs = broker.logDirs.map((logDir) => ({ ...logDir }));
  const partitions = all.filter(({ locations }) => locations.includes(broker));
  const logs = partitions.map((partition): Log => {
    const isNew = isNewOn(partition, broker);
    const found = isNew ? undefined : logOn(partition, broker);
    return {
      bytes: partition.bytes,
      isSingle: false,
      isFixed: !isNew && (!movesLogs || found?.isFuture !== false || !isInSync(partition, broker)),
      origins: logDirs.filter(({ path }) => path === found?.logDir),
      locations: [],
      partition,
    };
  });
  for (const log of logs) setLocations(log, log.origins);
  const arriving = logs.filter(({ partition }) => isNewOn(partition, broker));
  const unplaced: DraftPartition[] = [];
  for (const log of arriving.toSorted((a, b) => b.bytes - a.bytes)) {
    const shares = new Shares(logDirs, logs.length);
    const fitting = logDirs.filter(
      ({ roomBytes, reserveBytes }) => log.bytes <= roomBytes + reserveBytes,
    );
    const chosen = lowest(fitting, (logDir) => [
      !hasRoom(logDir, log),
      shares.crowding(logDir, log),
    ]);
    if (chosen === undefined) unplaced.push(log.partition);
    else setLocations(log, [chosen]);
  }
  // The loads are unknown while the broker has yet to create the log of a running move.
  const isKnown = partitions.every(
    (partition) =>
      !partition.observed.adding.includes(broker.id) || logOn(partition, broker) !== undefined,
  );
  if (isKnown) balance(logDirs, logs, () => true);

  const paths = new Map<DraftPartition, string>();
  const moves: PlannedLogDirMove[] = [];
  for (const log of logs) {
    const [from, to] = [log.origins[0]?.path, log.locations[0]?.path];
    if (to === undefined || to === from) continue;
    const { topic, partition } = log.partition.observed;
    if (from === undefined) paths.set(log.partition, to);
    else moves.push({ topic, partition, brokerId: broker.id, from, to, copyBytes: log.bytes });
  }
  const isEven = !isKnown || new Shares(logDirs, logs.length).grade() === Grade.EVEN;
  return { paths, moves, unplaced, isEven };
}
