import type { JSX } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { largest } from "../../../../../common/core/lists.ts";
import type { Histogram, SearchProgress } from "../../../shared/search-api.ts";
import * as format from "../../state/format.ts";
import { endOf, type Bars } from "../../state/use-histogram.ts";
import { hasRange, setRange, startOf, timeIn, type Wanted } from "../../state/wanted.ts";
import { useWidth } from "../../state/width.ts";

const HEIGHT = 100;
/** A bar with one record is still visible. */
const HEIGHT_MIN = 2.5;
const LABEL_PX = 84;
const DAY_MS = 86_400_000;
const PAGE_BARS = 10;
const ABOUT_OFFSETS =
  "Without a search, the bars count offsets, which include transaction markers and compacted records. A record that was written late counts in a later bar.";

/** The two ends of the range, in bars from the left. */
type Span = readonly [start: number, end: number];
type Found = SearchProgress["bars"] | undefined;

/** The offsets of a topic over time, with what a search has found. Dragging and the two handles change the range. */
export function HistogramChart({
  bars,
  wanted,
  found,
  isComplete,
}: {
  bars: Bars;
  wanted: Wanted;
  found: Found;
  /** The search has read its whole range. */
  isComplete: boolean;
}): JSX.Element {
  const { histogram } = bars;
  const { fromMs, stepMs, offsets } = histogram;
  const [plot, width] = useWidth();
  const { span, isMoving, pointer, keys } = useSpan(bars, wanted, plot);
  const searchedMost = largest(found?.searched ?? [], 0);
  // A grey bar that is cut off would look more searched than it is.
  const top = roundUp((isComplete && searchedMost) || largest(offsets, Math.max(1, searchedMost)));
  const grey = isComplete ? offsetsOutside(histogram, wanted) : offsets;
  const percent = (at: number): string => `${(at / offsets.length) * 100}%`;
  const timeAt = (at: number): number => Math.round(fromMs + at * stepMs);
  const isChosen = isMoving || (timeIn(wanted.from) ?? timeIn(wanted.to)) !== undefined;
  return (
    <figure class={isChosen ? "histogram chosen" : "histogram"} aria-label="Records over time">
      <figcaption title={ABOUT_OFFSETS}>
        {found ? "Per" : "Offsets per"} {format.duration(stepMs)}
        {found && (
          <>
            : <i class="match" /> match <i class="searched" /> searched{" "}
            {grey.some(Boolean) && (
              <>
                <i /> not searched
              </>
            )}
          </>
        )}
      </figcaption>
      <div class="amounts num" aria-hidden="true">
        <span>{format.short(top)}</span>
        <span>0</span>
      </div>
      <div class="plot" ref={plot} {...pointer}>
        {isChosen && (
          <div class="span" style={{ left: percent(span[0]), width: percent(span[1] - span[0]) }} />
        )}
        <BarPicture
          histogram={histogram}
          grey={grey}
          top={top}
          found={found}
          plain={isChosen || !hasRange(wanted) ? span : [0, 0]}
        />
        {([0, 1] as const).map((end) => (
          <div
            key={end}
            class="handle"
            data-end={end}
            style={{ left: percent(span[end]) }}
            role="slider"
            tabIndex={0}
            aria-label={end === 0 ? "Start of the range" : "End of the range"}
            aria-valuemin={fromMs}
            aria-valuemax={endOf(histogram)}
            aria-valuenow={timeAt(span[end])}
            aria-valuetext={format.dateAndTime(timeAt(span[end]))}
            {...keys(end)}
          />
        ))}
      </div>
      <div class="times num" aria-hidden="true">
        {labelsOf(histogram, isChosen ? span : undefined, width).map(({ at, isEnd }) => (
          <AxisLabel
            key={at}
            text={axisText(timeAt(at), histogram)}
            left={percent(at)}
            isEnd={isEnd}
          />
        ))}
      </div>
    </figure>
  );
}

function AxisLabel({
  text,
  left,
  isEnd,
}: {
  text: string;
  left: string;
  isEnd: boolean;
}): JSX.Element {
  const half = `${text.length / 2}ch`;
  return (
    <span
      class={isEnd ? "end" : ""}
      style={{ left: `clamp(${half} - 12px, ${left}, 100% - ${half})` }}
    >
      {text}
    </span>
  );
}

/** The offsets of the bars that lie outside the times of the range. */
function offsetsOutside({ fromMs, stepMs, offsets }: Histogram, { from, to }: Wanted): number[] {
  const [startMs, endMs] = [timeIn(from) ?? -Infinity, timeIn(to) ?? Infinity];
  return offsets.map((count, at) =>
    fromMs + (at + 1) * stepMs <= startMs || fromMs + at * stepMs >= endMs ? count : 0,
  );
}

/** Without a search, the bars in `plain` have the colour of selected records. */
function BarPicture({
  histogram,
  grey,
  top,
  found,
  plain,
}: {
  histogram: Histogram;
  grey: readonly number[];
  top: number;
  found: Found;
  plain: Span;
}): JSX.Element {
  const { fromMs, stepMs, offsets } = histogram;
  const bar = (at: number, amount: number | undefined, kind: string): JSX.Element | null => {
    if (!amount) return null;
    const height = Math.max(HEIGHT_MIN, Math.min(1, amount / top) * HEIGHT);
    return <rect class={kind} x={at + 0.1} width={0.8} y={HEIGHT - height} height={height} />;
  };
  return (
    <svg viewBox={`0 0 ${offsets.length} ${HEIGHT}`} preserveAspectRatio="none" aria-hidden="true">
      {offsets.map((count, at) => (
        <g key={at}>
          <title>
            {`${format.dateAndTime(fromMs + at * stepMs)}: ${format.plural(count, "offset")}`}
            {found?.searched[at]
              ? `, ${format.count(found.searched[at])} searched, ${format.plural(found.matches[at] ?? 0, "match", "matches")}`
              : ""}
          </title>
          <rect class="column" x={at} width={1} y={0} height={HEIGHT} />
          {bar(at, grey[at], !found && at + 1 > plain[0] && at < plain[1] ? "searched" : "")}
          {bar(at, found?.searched[at], "searched")}
          {bar(at, found?.matches[at], "match")}
        </g>
      ))}
    </svg>
  );
}

/** The range in bars. It follows the pointer or a key, and goes into the address when that is released. */
function useSpan(bars: Bars, wanted: Wanted, plot: { current: HTMLElement | null }) {
  const {
    fromMs,
    stepMs,
    offsets: { length },
  } = bars.histogram;
  const within = (at: number, low = 0, high = length): number => Math.max(low, Math.min(high, at));
  const placeOf = (position: string, open: number): number =>
    within(((timeIn(position) ?? open) - fromMs) / stepMs);
  const chosen: Span = [placeOf(wanted.from, 0), placeOf(wanted.to, Infinity)];
  const [moving, setMoving] = useState<Span | undefined>(undefined);
  const held = useRef<{
    span?: Span | undefined;
    grip?: ((at: number) => Span) | undefined;
    isRepeat?: boolean;
  }>({});
  const move = (span: Span | undefined): void => setMoving((held.current.span = span));
  useLayoutEffect(() => move(undefined), [fromMs, stepMs]);
  const withEnd = (end: 0 | 1, at: number, [start, stop] = chosen): Span =>
    end === 0
      ? [within(at, 0, Math.max(0, Math.ceil(stop) - 1)), stop]
      : [start, within(at, Math.min(length, Math.floor(start) + 1))];
  const release = (replace: boolean): void => {
    const { span, grip } = held.current;
    held.current.grip = undefined;
    move(undefined);
    if (span === undefined) return;
    const [startMs = 0, endMs = 0] = span.map((at) => Math.round(fromMs + at * stepMs));
    const isKept = (end: 0 | 1): boolean =>
      span[end] === chosen[end] && (grip === undefined || span[1 - end] !== chosen[1 - end]);
    const from = isKept(0) ? startOf(wanted) : startMs <= bars.firstMs ? "" : `time:${startMs}`;
    const to = isKept(1) ? wanted.to : endMs >= bars.lastMs ? "" : `time:${endMs}`;
    if (from !== startOf(wanted) || to !== wanted.to) setRange(wanted, from, to, replace);
  };
  const pointed = ({ clientX }: PointerEvent): number => {
    const { left = 0, width = 1 } = plot.current?.getBoundingClientRect() ?? {};
    return within(((clientX - left) / width) * length, 0, length - 0.001);
  };
  const pointer = {
    onPointerDown: (event: PointerEvent) => {
      if (event.button !== 0) return;
      const end = event.target instanceof HTMLElement ? event.target.dataset["end"] : undefined;
      const first = Math.floor(pointed(event));
      held.current.grip = (at) =>
        end === undefined
          ? [Math.min(first, Math.floor(at)), Math.max(first, Math.floor(at)) + 1]
          : withEnd(end === "0" ? 0 : 1, Math.round(at));
      plot.current?.setPointerCapture(event.pointerId);
      if (end === undefined) move([first, first + 1]);
    },
    onPointerMove: (event: PointerEvent) =>
      held.current.grip && move(held.current.grip(pointed(event))),
    onPointerUp: () => release(false),
    onPointerCancel: () => (move(undefined), release(false)),
  };
  const keys = (end: 0 | 1) => ({
    onKeyDown: (event: KeyboardEvent) => {
      const span = held.current.span ?? chosen;
      const step = KEY_STEPS[event.key];
      if (step === undefined || event.altKey || event.metaKey) return;
      event.preventDefault();
      move(withEnd(end, (step < 0 ? Math.ceil(span[end]) : Math.floor(span[end])) + step, span));
    },
    onKeyUp: () => {
      if (held.current.span === undefined) return;
      // The back button takes the steps of one handle back together.
      release(held.current.isRepeat === true);
      held.current.isRepeat = true;
    },
    onBlur: () => (held.current.isRepeat = false),
  });
  return { span: moving ?? chosen, isMoving: moving !== undefined, pointer, keys };
}

const KEY_STEPS: Readonly<Record<string, number>> = {
  ArrowLeft: -1,
  ArrowDown: -1,
  ArrowRight: 1,
  ArrowUp: 1,
  PageDown: -PAGE_BARS,
  PageUp: PAGE_BARS,
  Home: -Infinity,
  End: Infinity,
};

/** The ends of the range, and round times where there is room. */
function labelsOf({ fromMs, stepMs, offsets }: Histogram, span: Span | undefined, width: number) {
  const room = (LABEL_PX / Math.max(1, width)) * offsets.length;
  const every =
    [1, 2, 3, 5, 6, 10, 12, 15, 20, 30, 60].find(
      (count) => count >= room * 1.2 && isRound(count * stepMs),
    ) ?? Math.ceil(room);
  const labels: { at: number; isEnd: boolean }[] = [];
  const add = (at: number, isEnd: boolean): void => {
    if (labels.every((other) => Math.abs(other.at - at) >= room * 0.7)) labels.push({ at, isEnd });
  };
  for (const at of span ?? []) add(at, true);
  for (let at = 0; at <= offsets.length; at++)
    if (Math.round(fromMs / stepMs + at) % every === 0) add(at, false);
  return labels;
}

function isRound(ms: number): boolean {
  return [60_000, 3_600_000, DAY_MS].every((unit) => (ms < unit ? unit % ms : ms % unit) === 0);
}

function axisText(ms: number, { stepMs, offsets }: Histogram): string {
  const whole = format.localTime(ms);
  if (stepMs >= DAY_MS) return whole.slice(0, 10);
  if (stepMs * offsets.length > DAY_MS) return whole.slice(5, 16);
  return ms % 1000 === 0 ? format.axisTime(ms, ms % 60_000 !== 0) : whole.slice(11);
}

/** The next number with one or two significant digits. */
function roundUp(amount: number): number {
  const unit = Math.max(1, 10 ** Math.floor(Math.log10(amount)) / 2);
  return Math.ceil(Math.ceil(amount / unit) * unit);
}
