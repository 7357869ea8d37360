/** The points of the overview's charts, which the server and each open page collect in the same way. */
import type { OverviewPoint } from "./live-api.ts";

export const HISTORY_MS = 3_600_000;
/** The last minutes have a point each second, and older times one in five seconds. */
const RECENT_MS = 3 * 60_000;
const RECENT_STEP_MS = 900;
const OLDER_STEP_MS = 4500;
const FIGURES = ["inRecords", "outBytes", "totalLag"] as const;

export type ChartFigure = (typeof FIGURES)[number];

/** Adds the figures of a sample, unless the last point is too new. */
export function withPoint(
  points: readonly OverviewPoint[],
  { atMs, isAfterGap, inRecords, outBytes, totalLag }: OverviewPoint,
): readonly OverviewPoint[] {
  const sinceLastMs = atMs - (points.at(-1)?.atMs ?? 0);
  if (sinceLastMs <= 0 || (sinceLastMs < RECENT_STEP_MS && !isAfterGap)) return points;
  const kept: OverviewPoint[] = [];
  for (const point of points) {
    const ageMs = atMs - point.atMs;
    if (ageMs > HISTORY_MS || (ageMs > RECENT_MS && addsNothing(kept.at(-1), point))) continue;
    kept.push(point);
  }
  kept.push({
    atMs,
    ...(isAfterGap && { isAfterGap }),
    ...(inRecords === undefined ? {} : { inRecords }),
    ...(outBytes === undefined ? {} : { outBytes }),
    ...(totalLag === undefined ? {} : { totalLag }),
  });
  return kept;
}

/** A point at which a gap begins or ends must stay. */
function addsNothing(before: OverviewPoint | undefined, point: OverviewPoint): boolean {
  return (
    before !== undefined &&
    point.atMs - before.atMs < OLDER_STEP_MS &&
    !point.isAfterGap &&
    FIGURES.every((name) => (before[name] === undefined) === (point[name] === undefined))
  );
}

export interface ChartValue {
  readonly atMs: number;
  readonly value: number;
}

/** The known values of a figure, in stretches without a gap. */
export function stretchesOf(points: readonly OverviewPoint[], name: ChartFigure): ChartValue[][] {
  const stretches: ChartValue[][] = [];
  let stretch: ChartValue[] | undefined;
  for (const { atMs, isAfterGap, [name]: value } of points) {
    if (isAfterGap || value === undefined) stretch = undefined;
    if (value === undefined) continue;
    if (stretch === undefined) stretches.push((stretch = []));
    stretch.push({ atMs, value });
  }
  return stretches;
}
