import type { JSX } from "preact";
import { largest } from "../../../../core/lists.ts";

const WIDTH = 240;
const HEIGHT = 52;
/** The time that the chart spans, depending on the age of the first point. */
const WINDOW_MS = { min: 30_000, max: 3 * 60_000 } as const;

/** A small chart without axes of the last minutes of a figure. */
export function Spark({
  points,
  label,
}: {
  points: readonly { readonly atMs: number; readonly value: number }[];
  label: string;
}): JSX.Element {
  const endMs = points.at(-1)?.atMs ?? 0;
  const ageMs = endMs - (points[0]?.atMs ?? 0);
  const windowMs = Math.min(WINDOW_MS.max, Math.max(WINDOW_MS.min, ageMs));
  const shown = points.filter(({ atMs }) => endMs - atMs <= windowMs);
  const max = largest(
    shown.map(({ value }) => value),
    1,
  );
  const coordinates = shown.map(({ atMs, value }) => {
    const x = WIDTH * (1 - (endMs - atMs) / windowMs);
    return `${x.toFixed(1)} ${(HEIGHT - 2 - (value / max) * (HEIGHT - 6)).toFixed(1)}`;
  });
  const line = coordinates.length < 2 ? "" : `M${coordinates.join("L")}`;
  const beginX = coordinates[0]?.split(" ")[0] ?? "0";
  return (
    <svg
      class="spark"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <path class="area" d={line === "" ? "" : `${line}L${WIDTH} ${HEIGHT}L${beginX} ${HEIGHT}Z`} />
      <path class="line" d={line} />
    </svg>
  );
}
