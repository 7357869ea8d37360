/** A line chart of the history. It has gaps where a figure was unknown. */
import type { Sample } from "../../shop-state.ts";
import type { Moment } from "../moment.ts";
import { setAttribute } from "./dom.ts";

const SVG = "http://www.w3.org/2000/svg";
const SIZE = 1000;
/** Samples that are further apart are not connected. */
const GAP_MS = 3000;

type Figure = (sample: Sample) => number | null | undefined;

export class Chart {
  readonly #spanMs: number;
  readonly #figure: Figure;
  readonly #area: Element;
  readonly #line: Element;
  readonly #tip: Element;

  constructor(parent: Element, spanMs: number, figure: Figure) {
    this.#spanMs = spanMs;
    this.#figure = figure;
    const svg = parent.appendChild(document.createElementNS(SVG, "svg"));
    svg.setAttribute("class", "chart");
    svg.setAttribute("viewBox", `0 0 ${SIZE} ${SIZE}`);
    svg.setAttribute("preserveAspectRatio", "none");
    svg.setAttribute("aria-hidden", "true");
    const path = (name: string): Element => {
      const made = svg.appendChild(document.createElementNS(SVG, "path"));
      made.setAttribute("class", name);
      return made;
    };
    this.#area = path("area");
    this.#line = path("line");
    this.#tip = path("tip");
  }

  highest(moment: Moment): number {
    return this.#pointsOf(moment).reduce((most, { value }) => Math.max(most, value), 0);
  }

  /** @param top the value at the upper edge */
  draw(moment: Moment, top: number): void {
    const runs: { x: number; y: number }[][] = [];
    let previousMs = -Infinity;
    for (const { atMs, value } of this.#pointsOf(moment)) {
      if (atMs - previousMs > GAP_MS) runs.push([]);
      previousMs = atMs;
      const x = Math.round(SIZE * (1 - (endOf(moment) - atMs) / this.#spanMs));
      runs.at(-1)?.push({ x, y: Math.round(SIZE * (1 - value / top)) });
    }
    const lines = runs.map((run) => `M${run.map(({ x, y }) => `${x},${y}`).join(" ")}`);
    const tip = runs.at(-1)?.at(-1);
    setAttribute(this.#line, "d", lines.join(""));
    setAttribute(
      this.#area,
      "d",
      runs.map((run, index) => `${lines[index]}V${SIZE}H${run[0]?.x}Z`).join(""),
    );
    setAttribute(this.#tip, "d", tip === undefined ? "" : `M${tip.x},${tip.y}h0`);
  }

  #pointsOf(moment: Moment): { atMs: number; value: number }[] {
    return moment.history.flatMap((sample) => {
      const value = this.#figure(sample);
      const isShown = typeof value === "number" && sample.atMs >= endOf(moment) - this.#spanMs;
      return isShown ? [{ atMs: sample.atMs, value }] : [];
    });
  }
}

function endOf({ history, nowMs }: Moment): number {
  return history.at(-1)?.atMs ?? nowMs;
}
