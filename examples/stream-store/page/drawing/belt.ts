/** Draws a partition as a belt of blocks. The newest order is on the left, and each group's mark is as far right as its lag. */
import type { OrderPartition } from "../../shop-state.ts";
import { whole } from "../words.ts";
import { Glide, isMotionReduced, styleOf, Surface } from "./surface.ts";

/** The distance from one block to the next. */
export const PITCH = 12;
const BLOCK = { width: 9, top: 2, height: 20 };
/** The belt fades over this length if the log continues beyond it. */
const FADE = 110;
export const OTHER_READERS = ["fraud", "analytics", "unpaid"] as const;

type Span = Readonly<Record<"left" | "right", number>>;

export class Belt {
  readonly surface: Surface;
  readonly #onPayments: ((x: number) => void) | undefined;
  #partition: OrderPartition | undefined;
  #perBlock = 0;
  /** The blocks that have entered the belt. Only its fraction is visible. */
  #travel = new Glide();
  readonly #length = new Glide();
  readonly #marks = {
    payments: new Glide(),
    fraud: new Glide(),
    analytics: new Glide(),
    unpaid: new Glide(),
    replay: new Glide(),
  };

  /** @param onPayments gets the place of the mark of payments in each frame */
  constructor(canvas: HTMLCanvasElement, onPayments?: (x: number) => void) {
    this.surface = new Surface(canvas, (context, nowMs) => this.#paint(context, nowMs));
    this.#onPayments = onPayments;
  }

  show(
    partition: OrderPartition,
    { perBlock, glideMs }: { perBlock: number; glideMs: number },
  ): void {
    const before = this.#partition;
    if (perBlock !== this.#perBlock) {
      this.#travel = new Glide();
      this.#travel.moveTo((before ?? partition).end / perBlock, 0);
    }
    this.#travel.moveTo(partition.end / perBlock, glideMs);
    this.#length.moveTo(((partition.end - partition.first) / perBlock) * PITCH, glideMs);
    for (const name of ["payments", "replay", ...OTHER_READERS] as const) {
      const mark = partition.marks[name];
      if (mark === undefined) continue;
      this.#marks[name].moveTo((mark.lag / perBlock) * PITCH, before?.marks[name] ? glideMs : 0);
    }
    this.#partition = partition;
    this.#perBlock = perBlock;
    this.surface.redraw();
  }

  #paint(context: CanvasRenderingContext2D, nowMs: number): boolean {
    if (this.#partition === undefined) return false;
    const { marks } = this.#partition;
    const { width } = this.surface;
    const placeOf = (glide: Glide): number => Math.min(glide.at(nowMs), width - 3);
    const payments = marks.payments === undefined ? 0 : placeOf(this.#marks.payments);
    const shift = isMotionReduced() ? 0 : (this.#travel.at(nowMs) % 1) * PITCH;
    paintBlocks(context, { shift, length: this.#length.at(nowMs), waiting: payments, width });
    context.font = `600 12px ${styleOf("--sans")}`;
    context.textBaseline = "middle";
    let tag: Span | undefined;
    if (marks.payments !== undefined) {
      const { instance } = marks.payments;
      const label = instance === null ? "" : `instance ${instance}`;
      tag = paintMark(context, { x: payments, color: "#fff", label }, width);
      paintWaiting(context, tag.left, marks.payments.lag);
      this.#onPayments?.(payments);
    }
    if (marks.replay !== undefined) {
      const x = placeOf(this.#marks.replay);
      paintMark(context, { x, color: styleOf("--log-good"), label: "replay" }, width, tag);
    }
    const others = OTHER_READERS.filter((name) => marks[name] !== undefined);
    paintTriangles(
      context,
      others.map((name) => placeOf(this.#marks[name])),
    );
    return [this.#travel, this.#length, ...Object.values(this.#marks)].some((glide) =>
      glide.isMoving(nowMs),
    );
  }
}

function paintBlocks(
  context: CanvasRenderingContext2D,
  {
    shift,
    length,
    waiting,
    width,
  }: Readonly<Record<"shift" | "length" | "waiting" | "width", number>>,
): void {
  const { top, height } = BLOCK;
  const end = Math.min(length, width);
  context.fillStyle = styleOf("--log-done");
  for (let x = shift - PITCH; x < end; x += PITCH) {
    context.beginPath();
    context.roundRect(x, top, Math.min(BLOCK.width, end - x), height, 2.5);
    context.fill();
  }
  if (length > width) {
    const fade = context.createLinearGradient(width - FADE, 0, width, 0);
    fade.addColorStop(0, "#0000");
    fade.addColorStop(1, "#000e");
    context.globalCompositeOperation = "destination-out";
    context.fillStyle = fade;
    context.fillRect(width - FADE, top, FADE, height);
  }
  context.globalCompositeOperation = "source-atop";
  context.fillStyle = styleOf("--log-waiting");
  context.fillRect(0, top, waiting, height);
  context.globalCompositeOperation = "source-over";
  // The part of the belt that the log has not reached yet.
  context.fillStyle = styleOf("--log-raised");
  context.fillRect(end, top + height / 2 - 1, width - end, 2);
}

/** Writes the lag on the waiting blocks, as far as it fits. */
function paintWaiting(context: CanvasRenderingContext2D, x: number, lag: number): void {
  if (lag === 0) return;
  for (const text of [`${whole(lag)} waiting`, whole(lag)]) {
    const width = context.measureText(text).width + 14;
    if (width + 2 * PITCH > x) continue;
    context.fillStyle = styleOf("--log-waiting");
    context.beginPath();
    context.roundRect(x - width, BLOCK.top, width, BLOCK.height, 2.5);
    context.fill();
    context.fillStyle = "#3a2800";
    context.fillText(text, x - width + 7, BLOCK.top + BLOCK.height / 2 + 0.5);
    return;
  }
}

/** Returns the place of the mark's tag, which gives way to the tag at `taken`. */
function paintMark(
  context: CanvasRenderingContext2D,
  { x, color, label }: { readonly x: number; readonly color: string; readonly label: string },
  beltWidth: number,
  taken?: Span,
): Span {
  const width = label === "" ? 0 : context.measureText(label).width + 10;
  let left = x + width > beltWidth ? x - width + 3 : x;
  if (taken !== undefined && left < taken.right && left + width > taken.left)
    left = taken.right + width > beltWidth ? taken.left - width : taken.right;
  context.fillStyle = color;
  context.beginPath();
  const top = taken !== undefined && x > taken.left && x < taken.right ? BLOCK.height - 1 : 0;
  context.roundRect(x, top, 3, 24 - top, 1.5);
  context.roundRect(left, BLOCK.top, width, BLOCK.height, 3);
  context.fill();
  context.fillStyle = "#14212b";
  context.fillText(label, left + 5.5, BLOCK.top + BLOCK.height / 2 + 0.5);
  return { left, right: left + width };
}

/** Groups at the same place stand side by side, so that none hides another. */
function paintTriangles(context: CanvasRenderingContext2D, places: readonly number[]): void {
  context.fillStyle = styleOf("--log-reader");
  context.beginPath();
  let x = -3.5;
  for (const place of places.toSorted((a, b) => a - b)) {
    x = Math.max(place, x + 7);
    context.moveTo(x, 25);
    context.lineTo(x + 3.5, 31);
    context.lineTo(x - 3.5, 31);
  }
  context.fill();
}
