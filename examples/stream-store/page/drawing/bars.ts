/** The sales of each region as bars. */
import { money } from "../words.ts";
import { byId, element, setAttribute, setText } from "./dom.ts";

export function setBars(
  id: string,
  amounts: readonly (readonly [name: string, cents: number | undefined])[],
): void {
  const box = byId(id);
  if (box.children.length !== amounts.length * 3) {
    box.replaceChildren(
      ...amounts.flatMap(() => [element("span"), element("i"), element("span", "amount")]),
    );
  }
  const most = amounts.reduce((highest, [, cents = 0]) => Math.max(highest, cents), 1);
  const cells = [...box.children];
  for (const [index, [name, cents]] of amounts.entries()) {
    const [label, bar, amount] = cells.slice(index * 3);
    if (label === undefined || bar === undefined || amount === undefined) continue;
    setText(label, name);
    setAttribute(bar, "style", `width: ${(((cents ?? 0) / most) * 100).toFixed(1)}%`);
    setText(amount, money(cents));
  }
}
