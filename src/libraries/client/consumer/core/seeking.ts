import type { AssignedPartition } from "../state/assigned-partition.ts";
import type { ConsumerCore } from "./consumer-core.ts";
import type { Position } from "../consumer-options.ts";
import { listOffsets, OffsetSpec } from "../positions/list-offsets.ts";

/** Moves partitions to the first record with this timestamp or a later one; to the end if there is none. */
export async function seekToTime(
  core: ConsumerCore,
  partitions: readonly AssignedPartition[],
  timestamp: number,
): Promise<readonly Position[]> {
  const found = await find(core, partitions, timestamp);
  const younger = found.filter(({ offset }) => offset < 0);
  const ends = younger.length === 0 ? [] : await find(core, younger, OffsetSpec.latest);
  const starts = found.filter(({ offset }) => offset >= 0);
  return [...moveTo(core, starts, true), ...moveTo(core, ends, false)];
}

/** Moves partitions to their beginning or end. */
export async function seekToEnds(
  core: ConsumerCore,
  partitions: readonly AssignedPartition[],
  end: "earliest" | "latest",
): Promise<readonly Position[]> {
  return moveTo(core, await find(core, partitions, OffsetSpec[end]), end === "earliest");
}

function find(
  core: ConsumerCore,
  partitions: readonly Pick<Position, "topic" | "partition">[],
  timestamp: number,
): Promise<readonly Position[]> {
  const { readCommitted } = core.options;
  const wanted = partitions.map(({ topic, partition }) => ({ topic, partition }));
  return listOffsets(core.cluster, wanted, timestamp, { readCommitted, signal: core.closing });
}

/** Leaves out partitions that were revoked meanwhile. */
function moveTo(
  core: ConsumerCore,
  found: readonly Position[],
  isFirstWanted: boolean,
): readonly Position[] {
  const moved: Position[] = [];
  for (const { topic, partition, offset } of found) {
    const assigned = core.find(topic, partition);
    if (assigned === undefined) continue;
    core.seek(assigned, offset);
    if (isFirstWanted) assigned.foundStart = offset;
    moved.push({ topic, partition, offset });
  }
  return moved;
}
