/**
 * The few shapes of the pictures in `docs/images`. They have no background of their own: text on the page and lines are
 * gray, which is readable on light and dark pages, and boxes are light with dark text.
 */

export const GRAY = "#7a828e";
export const colors = {
  shared: "#d5d9e0",
  broker: "#a9cbf5",
  client: "#a8dcb5",
  tools: "#f2d492",
} as const;

const INK = "#1b1f24";
const FONT = "system-ui,-apple-system,'Segoe UI',Helvetica,Arial,sans-serif";

export interface Rectangle {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
}

export interface TextStyle {
  readonly color?: string;
  readonly anchor?: "start" | "middle" | "end";
  readonly weight?: "normal" | "bold";
  readonly size?: number;
}

export function text(x: number, y: number, content: string, style: TextStyle = {}): string {
  const { color = INK, anchor = "start", weight = "normal", size = 13 } = style;
  const bold = weight === "bold" ? ' font-weight="600"' : "";
  return `<text x="${round(x)}" y="${round(y)}" fill="${color}" text-anchor="${anchor}" font-size="${size}"${bold}>${escaped(content)}</text>`;
}

/** A rounded box with a label in its middle. */
export function box(place: Rectangle, color: string, label: string): string {
  const { x, y, width, height } = place;
  const shape = `<rect x="${round(x)}" y="${round(y)}" width="${width}" height="${height}" rx="5" fill="${color}"/>`;
  if (label === "") return shape;
  const style = { anchor: "middle", weight: "bold" } as const;
  return `${shape}${text(x + width / 2, y + height / 2 + 4.5, label, style)}`;
}

/** A whole picture. Lines may end in `url(#arrow)`. */
export function svg(
  {
    width,
    height,
    about,
  }: { readonly width: number; readonly height: number; readonly about: string },
  content: readonly string[],
): string {
  const size = `${Math.ceil(width)} ${Math.ceil(height)}`;
  const [w = "", h = ""] = size.split(" ");
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" width="${w}" height="${h}" role="img" font-family="${FONT}">`,
    `<title>${escaped(about)}</title>`,
    `<defs><marker id="arrow" viewBox="0 0 6 6" refX="1" refY="3" markerWidth="6" markerHeight="6" orient="auto"><path d="M0 0L6 3L0 6z" fill="${GRAY}"/></marker></defs>`,
    ...content,
    "</svg>\n",
  ].join("\n");
}

function escaped(content: string): string {
  return content.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}

function round(value: number): number {
  return Math.round(value * 10) / 10;
}
