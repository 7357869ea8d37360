/** The flag that names the mark of payments on the first belt. */
import { byId, setAttribute, setShown, setText } from "../drawing/dom.ts";
import { unitPx } from "../drawing/surface.ts";
import { ageOf, isRetrying, type Moment, type Tone } from "../moment.ts";

const flag = byId("flag");
const row = flag.closest(".flag-row") ?? flag;
/** In sixteenths of a rem. They are measured only when they change, and not in each frame. */
let widths = { track: 0, text: 0 };
let markX = 0;

const observer = new ResizeObserver(() => {
  widths = { track: flag.offsetWidth / unitPx(), text: byId("flag-text").offsetWidth / unitPx() };
  flag.style.setProperty("--flag-width", `${widths.text / 16}rem`);
  moveFlag(markX);
});
observer.observe(flag);
observer.observe(byId("flag-text"));

/** The flag turns to the left if it has no room on the right. */
export function moveFlag(x: number): void {
  markX = x;
  const isFlipped = x + widths.text > widths.track;
  setAttribute(flag, "data-flipped", isFlipped);
  // Text between two pixels would be blurred.
  flag.style.translate = `round(${Math.max(0, isFlipped ? x - widths.text + 2 : x) / 16}rem, 1px)`;
}

export function showFlag(moment: Moment): void {
  const isKnown = moment.state.log?.partitions[0]?.marks.payments !== undefined;
  const [text, tone] = labelOf(moment);
  setShown(flag, isKnown);
  setShown("joint", isKnown);
  setText("flag-text", text);
  setAttribute(row, "data-tone", tone);
}

function labelOf(moment: Moment): readonly [string, Tone] {
  const { services, log } = moment.state;
  if (ageOf(log, moment) !== undefined) return ["payments was here", "plain"];
  const { status } = services.payments;
  if (status === "starting") return ["payments continues here", "warn"];
  if (status !== null && status !== "running") return ["payments stopped here", "bad"];
  return isRetrying(moment) ? ["payments retries here", "warn"] : ["payments reads here", "good"];
}
