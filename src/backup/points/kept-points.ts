import type { TaskContext } from "../../tiering/tasks/task-context.ts";
import { readObject, unlessLost } from "../format/framing.ts";
import { listPointKeys, readPoint } from "../format/points.ts";
import {
  contentsSchema,
  isComplete,
  type EarlierPoint,
  type PartEntry,
  type RecoveryPoint,
} from "../format/schemas.ts";

/** Besides the newest. They give a reader of a running cluster's bucket the time to finish. */
const RECENT_POINTS = 2;
export const LOSS_KEPT_DAYS = 7;
const LOSS_KEPT_MS = LOSS_KEPT_DAYS * 24 * 3_600_000;
const LOSSES_MAX = 4;

export interface StoredPoint {
  readonly key: string;
  readonly point: RecoveryPoint;
  readonly parts: readonly PartEntry[];
}

/** The points in the bucket at one time. */
export interface PointListing {
  /** The highest key, even if its point cannot be read. */
  readonly lastKey: string | undefined;
  /** The newest point that can be read, and then those that it keeps. */
  readonly kept: readonly StoredPoint[];
}

/** Points never change, so those in `known` are not read again. */
export async function listKeptPoints(
  { store, clock }: Pick<TaskContext, "store" | "clock">,
  known: readonly StoredPoint[],
  signal: AbortSignal,
): Promise<PointListing> {
  const keys = await listPointKeys(store, { signal });
  const kept: StoredPoint[] = [];
  const read = async (key: string): Promise<StoredPoint> => {
    const point = await readPoint(store, key, { signal });
    const { parts } =
      [...known, ...kept].find((one) => one.point.contentsKey === point.contentsKey) ??
      (await readObject(store, contentsSchema, point.contentsKey, { signal, clock }));
    return { key, point, parts };
  };
  for (const key of keys) {
    if (kept[0]?.point.earlier.some((one) => one.key === key) === false) continue;
    const stored = known.find((one) => one.key === key) ?? (await unlessLost(read(key)));
    if (stored !== undefined) kept.push(stored);
  }
  return { lastKey: keys[0], kept };
}

export interface NewPointFacts {
  readonly isComplete: boolean;
  /** The cluster lacks records that the previous point has. */
  readonly hasLoss: boolean;
  readonly timeMs: number;
}

/** The points that stay beside a new one: the recent ones, the last complete one, and those with records that the cluster has lost. */
export function earlierPoints(
  previous: Pick<StoredPoint, "key" | "point"> | undefined,
  next: NewPointFacts,
): EarlierPoint[] {
  if (previous === undefined) return [];
  const all = [
    {
      key: previous.key,
      isComplete: isComplete(previous.point),
      lossFoundMs: -1,
      replacedAtMs: 0,
      retentionMs: 0,
      events: [],
      isExpiring: false,
    },
    ...previous.point.earlier,
  ];
  const lastComplete = all.findIndex((one) => one.isComplete);
  const marked = all.map((one, index) =>
    next.hasLoss && (index === 0 || index === lastComplete)
      ? { ...one, lossFoundMs: next.timeMs }
      : one,
  );
  // The oldest stay, so that a broker that loses its disk again and again does not push out the point with its data.
  const losses = marked
    .filter(({ lossFoundMs }) => lossFoundMs >= 0 && next.timeMs - lossFoundMs < LOSS_KEPT_MS)
    .slice(-LOSSES_MAX);
  return marked.filter(
    (one, index) =>
      index < RECENT_POINTS || losses.includes(one) || (index === lastComplete && !next.isComplete),
  );
}

export function dataKeysOf({ point, parts }: StoredPoint): string[] {
  return [
    point.metadataKey,
    point.contentsKey,
    ...parts.flatMap(({ key, packs }) => [key, ...packs]),
  ];
}
