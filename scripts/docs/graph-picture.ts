/**
 * Draws a graph as SVG, with the layout of dagre. The picture has no background: lines and captions are gray, which is
 * readable on light and dark pages, and boxes are light with dark text.
 */
import { Graph, layout } from "@dagrejs/dagre";

export interface Box {
  /** The first line is bold. */
  readonly lines: readonly string[];
  readonly color: string;
}

export interface Picture {
  readonly about: string;
  readonly boxWidth: number;
  readonly boxes: readonly Box[];
  /** Each arrow leads from one index in `boxes` to another. */
  readonly arrows: readonly (readonly [number, number])[];
  /** Rows of boxes below the graph, by their captions. */
  readonly footer?: Readonly<Record<string, readonly Box[]>>;
}

interface Point {
  readonly x: number;
  readonly y: number;
}

const GRAY = "#7a828e";
const FONT = "system-ui,-apple-system,'Segoe UI',Helvetica,Arial,sans-serif";
const LINE = 16;
const GAP = 12;
const FOOTER_ROW = 68;

const heightOf = (box: Box): number => 14 + box.lines.length * LINE;
const pair = ({ x, y }: Point): string => `${Math.round(x)} ${Math.round(y)}`;

export function graphPicture({ about, boxWidth, boxes, arrows, footer = {} }: Picture): string {
  const graph = new Graph().setGraph({ ranksep: 36, nodesep: 24, marginx: GAP, marginy: GAP });
  const places = boxes.map((box) => ({ x: 0, y: 0, width: boxWidth, height: heightOf(box) }));
  const routes = arrows.map((): { points: Point[] } => ({ points: [] }));
  places.forEach((place, index) => graph.setNode(`${index}`, place));
  arrows.forEach(([from, to], index) => graph.setEdge(`${from}`, `${to}`, routes[index]));
  layout(graph);
  const rows = Object.entries(footer);
  const { width: graphWidth = 0, height: top = 0 } = graph.graph();
  const rowWidths = rows.map(([, row]) => GAP + row.length * (boxWidth + GAP));
  const width = Math.ceil(rowWidths.reduce((a, b) => Math.max(a, b), graphWidth));
  const height = Math.ceil(top + rows.length * FOOTER_ROW);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" font-family="${FONT}" font-size="13">`,
    `<title>${about}</title>`,
    `<marker id="arrow" viewBox="0 0 6 6" refX="5" refY="3" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0L6 3L0 6z" fill="${GRAY}"/></marker>`,
    `<g transform="translate(${Math.round((width - graphWidth) / 2)})">`,
    ...routes.map(({ points }) => drawArrow(points)),
    ...boxes.map((box, index) => drawBox(box, places[index]!, boxWidth)),
    "</g>",
    ...rows.flatMap(([caption, row], rowIndex) => {
      const y = top + rowIndex * FOOTER_ROW;
      const xOf = (index: number): number => GAP + boxWidth / 2 + index * (boxWidth + GAP);
      return [
        `<text x="${GAP}" y="${Math.round(y + LINE)}" fill="${GRAY}">${caption}</text>`,
        ...row.map((box, index) => drawBox(box, { x: xOf(index), y: y + 40 }, boxWidth)),
      ];
    }),
    "</svg>\n",
  ].join("\n");
}

function drawBox(box: Box, centre: Point, width: number): string {
  const height = heightOf(box);
  const corner = { x: centre.x - width / 2, y: centre.y - height / 2 };
  const lines = box.lines.map(
    (line, index) =>
      `<text x="${width / 2}" y="${20 + index * LINE}" font-weight="${index === 0 ? 600 : 400}">${line}</text>`,
  );
  return `<g transform="translate(${pair(corner)})" fill="#1b1f24" text-anchor="middle"><rect width="${width}" height="${height}" rx="5" fill="${box.color}"/>${lines.join("")}</g>`;
}

/** A smooth line: each inner point of the route bends it between the middles of two sections. */
function drawArrow([start, ...points]: readonly Point[]): string {
  const curves = points.slice(0, -1).map((point, index) => {
    const next = points[index + 1]!;
    return `Q${pair(point)} ${pair({ x: (point.x + next.x) / 2, y: (point.y + next.y) / 2 })}`;
  });
  return `<path d="M${pair(start!)}${curves.join("")}L${pair(points.at(-1)!)}" fill="none" stroke="${GRAY}" stroke-width="1.4" marker-end="url(#arrow)"/>`;
}
