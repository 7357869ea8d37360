/** The arrows from the shop to the log, and from the log to the services below it. They follow the layout. */
import { byId, setAttribute } from "./dom.ts";
import { unitPx } from "./surface.ts";

export function drawWires(): void {
  const belt = document.querySelector(".region:last-child .belt:last-child canvas");
  if (belt === null) return;
  const origin = byId("flow").getBoundingClientRect();
  const boxOf = (found: Element): DOMRect => {
    const { x, y, width, height } = found.getBoundingClientRect();
    return new DOMRect(x - origin.x, y - origin.y, width, height);
  };
  const unit = unitPx();
  const [tip, half, bend] = [7 * unit, 4.5 * unit, 10 * unit];
  const log = boxOf(byId("log"));

  const from = boxOf(byId("shop")).right;
  const rows = [...document.querySelectorAll(".region h3")]
    .map(boxOf)
    .map(({ y, height }) => y + height / 2);
  const middle = rows[Math.floor(rows.length / 2)] ?? 0;
  const [to, between] = [log.left - tip, (from + log.left - tip) / 2];
  setAttribute(
    "write-wires",
    "d",
    rows
      .map(
        (y) =>
          `M${from},${middle}C${between + bend / 2},${middle} ${between - bend / 2},${y} ${to},${y}`,
      )
      .join(""),
  );
  const dot = `M${from - half},${middle}a${half},${half} 0 1 0 0,-0.01Z`;
  setAttribute(
    "write-tips",
    "d",
    dot + rows.map((y) => `M${to},${y - half}l${tip},${half} ${-tip},${half}Z`).join(""),
  );

  const marks = boxOf(belt);
  const x = marks.left + bend;
  setAttribute(
    "read-bracket",
    "d",
    `M${x - bend - unit},${marks.bottom}v${half}h${2 * (bend + unit)}v${-half}M${x},${marks.bottom + half}V${log.bottom}`,
  );
  const [fraud, unpaid] = [boxOf(byId("fraud")), boxOf(byId("unpaid"))];
  const level = (log.bottom + fraud.top) / 2;
  const [fraudX, gapX, unpaidY] = [
    fraud.x + fraud.width / 2,
    (from + log.left) / 2 + 2 * unit,
    unpaid.y + unpaid.height / 2,
  ];
  const turnDown = (at: number): string => `H${at + bend}q${-bend},0 ${-bend},${bend}`;
  setAttribute(
    "read-wires",
    "d",
    `M${x},${log.bottom}V${fraud.top - tip}` +
      `M${x},${level - bend}q0,${bend} ${-bend},${bend}${turnDown(fraudX)}V${fraud.top - tip}` +
      `M${gapX + bend},${level}${turnDown(gapX)}V${unpaidY - tip}q0,${tip} ${-tip},${tip}H${unpaid.right + tip}`,
  );
  const down = (at: number): string =>
    `M${at - half},${fraud.top - tip}l${half},${tip} ${half},${-tip}Z`;
  setAttribute(
    "read-tips",
    "d",
    `${down(x)}${down(fraudX)}M${unpaid.right},${unpaidY}l${tip},${-half}v${2 * half}Z`,
  );
}

const observer = new ResizeObserver(drawWires);
for (const id of ["flow", "belts", "fraud"]) observer.observe(byId(id));
