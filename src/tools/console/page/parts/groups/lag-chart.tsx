import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type uPlot from "uplot";
import type { GroupHistory } from "../../../shared/group-api.ts";
import * as format from "../../state/format.ts";

const HEIGHT = 220;
const EVENTS_SHOWN_MAX = 6;
/** Time labels closer together than this show seconds. */
const MINUTE_S = 60;

type Event = GroupHistory["events"][number];

/** The style sheet's colour and badge class for each kind of event. */
const colors: Readonly<Record<Event["kind"], readonly [variable: string, badge: string]>> = {
  joined: ["--good", "good"],
  left: ["--bad", "bad"],
  rebalance: ["--warn", "warn"],
  reset: ["--violet", "violet"],
  state: ["--muted", ""],
};

/** The lag of a group over time, with its events as vertical lines. */
export function LagChart({ history }: { history: GroupHistory | undefined }): JSX.Element {
  const container = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | undefined>(undefined);
  const latest = useRef(history);
  latest.current = history;

  useEffect(() => {
    const element = container.current;
    if (element === null) return undefined;
    let isUnmounted = false;
    const observer = new ResizeObserver(() => {
      chart.current?.setSize({ width: element.clientWidth, height: HEIGHT });
    });
    void Promise.all([import("uplot"), import("uplot/dist/uPlot.min.css")]).then(([module]) => {
      if (isUnmounted) return;
      chart.current = new module.default(
        optionsFor(element, () => latest.current),
        dataOf(latest.current),
        element,
      );
      observer.observe(element);
    });
    return () => {
      isUnmounted = true;
      observer.disconnect();
      chart.current?.destroy();
      chart.current = undefined;
    };
  }, []);
  useEffect(() => chart.current?.setData(dataOf(history)), [history]);

  const events = (history?.events ?? []).slice(-EVENTS_SHOWN_MAX).reverse();
  return (
    <>
      {history && <p class="muted small">{recordedText(history)}</p>}
      <div ref={container} class="chart" role="img" aria-label={summaryOf(history)} />
      {events.length === 0 ? null : (
        <ol class="events" aria-label="Events">
          {events.map(({ atMs, kind, text }) => (
            <li key={`${atMs} ${kind} ${text}`}>
              <span class="muted num">{format.time(atMs)}</span>
              <span class={`badge ${colors[kind][1]}`}>{kind}</span>
              <span>{text}</span>
            </li>
          ))}
        </ol>
      )}
    </>
  );
}

function recordedText({ samples: [first, ...later] }: GroupHistory): string {
  if (first === undefined) return "No lag of this group has been recorded.";
  const since = `Recorded since ${format.time(first.atMs).replace(/\.\d+$/, "")}.`;
  const hasGaps = later.some(({ isAfterGap }) => isAfterGap);
  return hasGaps ? `${since} In the gaps the lag is unknown.` : since;
}

function summaryOf(history: GroupHistory | undefined): string {
  const last = history?.samples.at(-1);
  return last === undefined ? "Lag over time" : `Lag over time, now ${format.count(last.lag)}`;
}

function dataOf(history: GroupHistory | undefined): [number[], (number | null)[]] {
  // The chart interrupts its line at a null.
  const samples = (history?.samples ?? []).flatMap(({ atMs, lag, isAfterGap }) => [
    ...(isAfterGap ? [{ atMs: atMs - 1, lag: null }] : []),
    { atMs, lag },
  ]);
  return [samples.map(({ atMs }) => atMs / 1000), samples.map(({ lag }) => lag)];
}

function colorOf(name: string): string {
  // A variable has the colours of both themes, and only an element that uses it chooses one.
  document.head.style.color = `var(${name})`;
  return getComputedStyle(document.head).color;
}

function optionsFor(element: HTMLElement, history: () => GroupHistory | undefined): uPlot.Options {
  const axis = {
    // Read for each drawing, because the theme may change.
    stroke: () => colorOf("--muted"),
    grid: { stroke: () => colorOf("--line"), width: 1 },
    ticks: { show: false },
    font: "12px system-ui, sans-serif",
  };
  return {
    width: element.clientWidth,
    height: HEIGHT,
    cursor: { y: false, points: { size: 7 } },
    legend: { show: false },
    padding: [8, 28, 0, 0],
    scales: {
      x: { range: (_chart, min, max) => [Math.min(min, max - MINUTE_S), max] },
      y: { range: (_chart, _min, max) => [0, Math.max(10, max * 1.1)] },
    },
    axes: [
      {
        ...axis,
        space: 80,
        size: 28,
        values: (_chart, splits) => {
          const step = (splits[1] ?? 0) - (splits[0] ?? 0);
          return splits.map((at) => format.axisTime(at * 1000, step < MINUTE_S));
        },
      },
      { ...axis, size: 56, values: (_chart, values) => values.map(format.short) },
    ],
    series: [
      {},
      {
        label: "lag",
        stroke: () => colorOf("--accent"),
        width: 2,
        fill: () => colorOf("--accent-soft"),
        points: { show: false },
      },
    ],
    hooks: { draw: [(chart) => drawEvents(chart, history()?.events ?? [])] },
  };
}

function drawEvents(chart: uPlot, events: readonly Event[]): void {
  const { ctx, bbox } = chart;
  ctx.save();
  ctx.setLineDash([4, 4]);
  ctx.lineWidth = 1.5;
  for (const { atMs, kind } of events) {
    const x = Math.round(chart.valToPos(atMs / 1000, "x", true));
    if (x < bbox.left || x > bbox.left + bbox.width) continue;
    ctx.strokeStyle = colorOf(colors[kind][0]);
    ctx.beginPath();
    ctx.moveTo(x, bbox.top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
  }
  ctx.restore();
}
