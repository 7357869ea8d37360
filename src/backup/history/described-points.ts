import type { CallOptions, ObjectStore } from "../../platform/object-store.ts";
import type { DescribedPoint } from "../../protocol/backup-request.ts";
import { isComplete } from "../format/schemas.ts";
import { notInBackup, readHistory } from "./history.ts";
import { isInForce, listHolds } from "./holds.ts";

export interface ListedPoint extends DescribedPoint {
  readonly key: string;
}

/** The history as `moldau backup list` shows it, newest first. */
export async function describePoints(
  store: ObjectStore,
  call: CallOptions = {},
): Promise<ListedPoint[]> {
  let holds = await listHolds(store, call);
  const points: ListedPoint[] = [];
  for await (const point of readHistory(store, call)) {
    const { key, name, timeMs, isExpiring, remainingMs, events, historyMs } = point;
    if (points.length === 0) holds = holds.filter((hold) => isInForce(hold, historyMs));
    points.push({
      key,
      name,
      timeMs,
      isComplete: isComplete(point),
      isExpiring,
      remainingMs,
      events,
      holds: holds.filter(({ pointKey }) => pointKey === key).map((hold) => hold.name),
    });
  }
  return points;
}

/** @throws MoldauError BACKUP_NOT_FOUND */
export function findPoints(
  points: readonly ListedPoint[],
  names: readonly string[],
): ListedPoint[] {
  return [...new Set(names)].map((name) => {
    const found = points.find((point) => point.name === name);
    if (found === undefined) throw notInBackup(`the backup has no recovery point ${name}`);
    return found;
  });
}
