/** Names orders with links to their timelines, which the console shows. */
import { byId, element } from "../drawing/dom.ts";
import { whole } from "../words.ts";

/** Shows `before`, the orders and `after`. Without a console, the ids are plain text. */
export function setOrders(
  target: string,
  ids: readonly string[],
  { before = "", after = ".", count = ids.length } = {},
): void {
  const more = count > ids.length ? ` and ${whole(count - ids.length)} more` : "";
  const links = ids.flatMap((id, index) => (index === 0 ? [linkTo(id)] : [", ", linkTo(id)]));
  const wanted = element("p", "", before, ...links, more + after);
  // A link that is replaced loses the focus, and a click on it.
  if (byId(target).innerHTML !== wanted.innerHTML)
    byId(target).replaceChildren(...wanted.childNodes);
}

function linkTo(id: string): Node | string {
  const address = byId("console").getAttribute("href");
  if (address === null) return id;
  return Object.assign(element("a", "", id), {
    href: new URL(`#/follow?find=${id}`, address).href,
    target: "_blank",
    title: "Show its timeline in the console",
  });
}
