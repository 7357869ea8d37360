import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { largest } from "../../../../core/lists.ts";
import type { Timeline } from "../../../shared/message-api.ts";
import { apiPath, useGet, useReloadOnChange } from "../../state/api.ts";
import * as format from "../../state/format.ts";
import { route, setQuery } from "../../state/router.ts";

const BUCKETS = 80;
const STEPS = 400;

/** Number of records over time, with a slider that selects the start time of the list. */
export function TimeSlider({
  topic,
  times,
}: {
  topic: string;
  /** Another number fetches the records over time again. */
  times: number;
}): JSX.Element | null {
  const { state, reload } = useGet<Timeline>(
    apiPath(["topics", topic, "timeline"], { buckets: BUCKETS }),
  );
  useReloadOnChange(reload, times);
  const timeline = state.value.value;
  const from = route.value.query.get("from") ?? "newest";
  const [moving, setMoving] = useState<number | undefined>(undefined);
  if (timeline === undefined || timeline.toMs <= timeline.fromMs) return null;
  const { fromMs, toMs, counts } = timeline;
  const most = largest(counts, 1);
  const asked = from.startsWith("time:") ? Number(from.slice(5)) : toMs;
  const chosenMs = Number.isNaN(asked) ? toMs : asked;
  const step = Math.round(((chosenMs - fromMs) / (toMs - fromMs)) * STEPS);
  const shownMs = fromMs + ((moving ?? step) / STEPS) * (toMs - fromMs);
  return (
    <div class="slider">
      <svg viewBox={`0 0 ${counts.length} 20`} preserveAspectRatio="none" aria-hidden="true">
        {counts.map((count, index) => (
          <rect
            key={index}
            x={index + 0.1}
            width={0.8}
            y={20 - (count / most) * 20}
            height={(count / most) * 20}
            opacity={fromMs + ((index + 1) / counts.length) * (toMs - fromMs) < shownMs ? 0.3 : 1}
          />
        ))}
      </svg>
      <input
        type="range"
        min={0}
        max={STEPS}
        aria-label="Records from this time on"
        aria-valuetext={format.time(shownMs)}
        value={moving ?? Math.min(STEPS, Math.max(0, step))}
        onInput={(event) => setMoving(Number(event.currentTarget.value))}
        onChange={(event) => {
          const value = Number(event.currentTarget.value);
          setMoving(undefined);
          const atMs = Math.round(fromMs + (value / STEPS) * (toMs - fromMs));
          // Each arrow key is a change. The back button takes them back together.
          const isFirst = !from.startsWith("time:");
          setQuery({ from: value >= STEPS ? "newest" : `time:${atMs}` }, !isFirst);
        }}
      />
      <div class="row spread muted small">
        <span class="limit">{format.time(fromMs)}</span>
        <strong>
          {from === "newest" && moving === undefined ? "newest" : `from ${format.time(shownMs)}`}
        </strong>
        <span class="limit">{format.time(toMs)}</span>
      </div>
    </div>
  );
}
