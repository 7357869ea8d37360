/** A canvas that is drawn only while something on it moves, and the glide of a value between two measurements. */

/** Nothing moves fast, so every other frame of a screen with 60 Hz is enough. */
const FRAME_MS = 28;
const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");
const surfaces: Surface[] = [];
const due = new Set<Surface>();
let isScheduled = false;
let drawnMs = 0;
let styles = new Map<string, string>();

export function isMotionReduced(): boolean {
  return reducedMotion.matches;
}

/** The value of a variable of the style sheet. */
export function styleOf(name: string): string {
  const value =
    styles.get(name) ?? getComputedStyle(document.documentElement).getPropertyValue(name);
  styles.set(name, value);
  return value;
}

matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => {
  styles = new Map();
  for (const surface of surfaces) surface.redraw();
});

export class Glide {
  #from = 0;
  #to: number | undefined;
  #startMs = 0;
  #durationMs = 0;

  /** The first value is shown at once, and so is every value with reduced motion. */
  moveTo(to: number, durationMs: number): void {
    if (to === this.#to) return;
    const nowMs = performance.now();
    this.#from = this.at(nowMs);
    this.#durationMs = this.#to === undefined || isMotionReduced() ? 0 : durationMs;
    this.#to = to;
    this.#startMs = nowMs;
  }

  at(nowMs: number): number {
    const to = this.#to ?? 0;
    if (!this.isMoving(nowMs)) return to;
    return this.#from + ((to - this.#from) * (nowMs - this.#startMs)) / this.#durationMs;
  }

  isMoving(nowMs: number): boolean {
    return nowMs < this.#startMs + this.#durationMs;
  }
}

/** Draws a frame, and returns whether another one must follow. */
type Paint = (context: CanvasRenderingContext2D, nowMs: number) => boolean;

export class Surface {
  /** The size in sixteenths of a rem, which is the unit of all drawing. */
  width = 0;
  height = 0;
  readonly #canvas: HTMLCanvasElement;
  readonly #paint: Paint;

  constructor(canvas: HTMLCanvasElement, paint: Paint) {
    this.#canvas = canvas;
    this.#paint = paint;
    surfaces.push(this);
    new ResizeObserver(() => this.#resize()).observe(canvas);
  }

  redraw(): void {
    due.add(this);
    schedule();
  }

  paint(nowMs: number): boolean {
    const context = this.#canvas.getContext("2d");
    if (context === null || this.width === 0) return false;
    context.setTransform(
      this.#canvas.width / this.width,
      0,
      0,
      this.#canvas.height / this.height,
      0,
      0,
    );
    context.clearRect(0, 0, this.width, this.height);
    return this.#paint(context, nowMs);
  }

  #resize(): void {
    const { clientWidth, clientHeight } = this.#canvas;
    this.width = clientWidth / unitPx();
    this.height = clientHeight / unitPx();
    this.#canvas.width = Math.round(clientWidth * devicePixelRatio);
    this.#canvas.height = Math.round(clientHeight * devicePixelRatio);
    // A new size clears the canvas.
    if (this.paint(performance.now())) this.redraw();
  }
}

/** A sixteenth of a rem, in CSS pixels. */
export function unitPx(): number {
  return Number.parseFloat(getComputedStyle(document.documentElement).fontSize) / 16;
}

function schedule(): void {
  if (isScheduled || due.size === 0) return;
  isScheduled = true;
  requestAnimationFrame((frameMs) => {
    isScheduled = false;
    if (frameMs - drawnMs >= FRAME_MS) {
      drawnMs = frameMs;
      const nowMs = performance.now();
      for (const surface of due) if (!surface.paint(nowMs)) due.delete(surface);
    }
    schedule();
  });
}
