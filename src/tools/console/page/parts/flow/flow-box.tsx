import type { JSX } from "preact";
import { groups } from "../../state/live.ts";
import { setQuery } from "../../state/router.ts";
import type { Point, Size } from "../common/curve.ts";
import type { Box } from "./flow-graph.ts";
import { CaptureBadge } from "../groups/capture.tsx";
import { HealthBadge } from "../streams/health.tsx";

/** These sizes match the style sheet. */
const BOX_PX = { textMin: 52, textMax: 200, paddingX: 20, paddingY: 16, line: 16 } as const;
const NAME_LINES_MAX = 3;
const FONTS = { name: "600 12.5px", small: "11.5px" } as const;
const canvas = document.createElement("canvas").getContext("2d")!;

/** The selected box, and the ids of the boxes that are connected with it. */
export interface Highlight {
  readonly id: string;
  readonly connected: ReadonlySet<string>;
}

/** A namespace such as `shop.` gets a line of its own, so that the box is narrow. */
function splitName(name: string): readonly [namespace: string, rest: string] {
  const start = /^[^.]+\.(?=.{4})/.exec(name)?.[0] ?? "";
  return [start, name.slice(start.length)];
}

function textWidth(text: string, font: string): number {
  canvas.font = `${font} ${getComputedStyle(document.body).fontFamily}`;
  return Math.ceil(canvas.measureText(text).width);
}

/** The size depends on the name alone, so that boxes stay in place while figures change. */
export function measureBox({ name, kind }: Box): Size {
  const [namespace, rest] = splitName(name);
  const nameWidth = textWidth(rest, FONTS.name);
  const figureWidth = kind === "group" ? textWidth("lag unknown", FONTS.small) : BOX_PX.textMin;
  const width = Math.max(nameWidth, textWidth(namespace, FONTS.small), figureWidth);
  // Wrapped lines are not full.
  const wrapped = Math.min(NAME_LINES_MAX, Math.ceil(nameWidth / BOX_PX.textMax + 0.5));
  const lines = (namespace === "" ? 1 : 2) + (nameWidth > BOX_PX.textMax ? wrapped : 1);
  return {
    width: Math.min(width, BOX_PX.textMax) + BOX_PX.paddingX,
    height: lines * BOX_PX.line + BOX_PX.paddingY,
  };
}

export function FlowBox({
  box,
  place,
  highlight,
}: {
  box: Box;
  /** The centre and the size in a picture. A box in a list has none. */
  place?: (Point & Size) | undefined;
  highlight: Highlight | undefined;
}): JSX.Element {
  const group = box.kind === "group" ? groups.value.get(box.name) : undefined;
  const isFailing = group?.failure !== undefined && group.members !== 0;
  const isStuck =
    isFailing || (group?.isStuck === true && (group.members !== 0 || group.isRestarting));
  const { program, capture } = group ?? {};
  const warning = isFailing ? "failing" : isStuck ? "stuck" : box.warning;
  const isSelected = highlight?.id === box.id;
  const isDimmed = highlight?.connected.has(box.id) === false;
  const [namespace, rest] = splitName(box.name);
  return (
    <button
      type="button"
      class={`node ${box.kind}${isStuck ? " stuck" : ""}${isDimmed ? " dimmed" : ""}`}
      style={
        place && {
          left: `${place.x - place.width / 2}px`,
          top: `${place.y - place.height / 2}px`,
          width: `${place.width}px`,
          height: `${place.height}px`,
        }
      }
      aria-pressed={isSelected}
      title={box.name}
      onClick={() => setQuery({ only: isSelected ? undefined : box.id }, false)}
    >
      <span class="visually-hidden">{box.kind} </span>
      {namespace === "" ? null : <span class="about">{namespace}</span>}
      <strong>{rest}</strong>
      {program === undefined || program.state === "running" ? null : <HealthBadge of={program} />}
      {capture === undefined ? null : <CaptureBadge of={capture} />}
      {warning === undefined || (program ?? capture) !== undefined ? null : (
        <span class={isStuck ? "badge bad" : "badge warn"}>{warning}</span>
      )}
      <span>{capture === undefined ? box.figure : "PostgreSQL"}</span>
    </button>
  );
}
