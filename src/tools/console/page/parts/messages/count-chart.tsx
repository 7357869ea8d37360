import type { JSX } from "preact";
import { largest, smallest } from "../../../../../common/core/lists.ts";
import type { RecordCount } from "../../../../selection/record-count.ts";
import * as format from "../../state/format.ts";

/** The largest values have a colour each, and all others share the last one. */
const COLORS = ["--accent", "--warn", "--violet", "--good", "--bad", "--muted"];
const HEIGHT = 100;

export function seriesColor(index: number): string {
  return `var(${COLORS[Math.min(index, COLORS.length - 1)]})`;
}

/** A stacked bar for each step of time. Negative sums hang below the line of 0. */
export function CountChart({
  answer,
  what,
  onOpen,
}: {
  answer: RecordCount;
  what: string;
  /** A bar was clicked. */
  onOpen: (fromMs: number) => void;
}): JSX.Element | null {
  const { fromMs, stepMs } = answer;
  const rows = answer.series === undefined ? answer.rows : [{ series: answer.series }];
  const bars = (rows[0]?.series ?? []).map((_, step) =>
    stack(rows.map(({ series }) => series[step] ?? 0)),
  );
  const top = largest(
    bars.map(({ high }) => high),
    0,
  );
  const bottom = smallest([0, ...bars.map(({ low }) => low)]);
  if (top === bottom || !Number.isFinite(top - bottom)) return null;
  const y = (amount: number): number => ((top - amount) / (top - bottom)) * HEIGHT;
  const timeOf = (step: number): string => format.dateAndTime(fromMs + step * stepMs);
  const caption = `${what} per ${format.duration(stepMs)}`;
  return (
    <figure class="count-chart muted small">
      <figcaption>{caption}</figcaption>
      <div class="amounts num">
        <span>{format.amount(top)}</span>
        <span>{format.amount(bottom)}</span>
      </div>
      <svg
        viewBox={`0 0 ${bars.length} ${HEIGHT}`}
        preserveAspectRatio="none"
        role="img"
        aria-label={caption}
      >
        {bars.map(({ parts, low, high }, step) => (
          <g key={step} onClick={() => onOpen(fromMs + step * stepMs)}>
            <title>{`${timeOf(step)}: ${format.amount(low + high)}`}</title>
            {parts.map(([lower, upper], index) => (
              <rect
                key={index}
                x={step + 0.1}
                width={0.8}
                y={y(upper)}
                height={y(lower) - y(upper)}
                fill={seriesColor(index)}
              />
            ))}
          </g>
        ))}
      </svg>
      <div class="row spread">
        <span>{timeOf(0)}</span>
        <span>{timeOf(bars.length)}</span>
      </div>
    </figure>
  );
}

/** The lower and the upper end of each colour in one bar, and of the whole bar. */
function stack(amounts: readonly number[]) {
  const own = COLORS.length - 1;
  const others = amounts.slice(own).reduce((sum, amount) => sum + amount, 0);
  let [low, high] = [0, 0];
  const parts = [...amounts.slice(0, own), others].map((amount): readonly [number, number] => {
    if (amount < 0) low += amount;
    else high += amount;
    return amount < 0 ? [low, low - amount] : [high - amount, high];
  });
  return { parts, low, high };
}
