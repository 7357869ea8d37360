/** Changes the page in place, and only where it differs. That is cheap, and keeps the focus and the selection. */

/** An element, or its id. */
type Target = Element | string;

export function byId<Found extends Element = HTMLElement>(id: string): Found {
  const found = document.querySelector<Found>(`#${id}`);
  if (found === null) throw new Error(`the page has no #${id}`);
  return found;
}

function find(target: Target): Element {
  return typeof target === "string" ? byId(target) : target;
}

export function element<Name extends keyof HTMLElementTagNameMap>(
  name: Name,
  className = "",
  ...content: (string | Node)[]
): HTMLElementTagNameMap[Name] {
  const made = document.createElement(name);
  if (className !== "") made.className = className;
  made.append(...content);
  return made;
}

export function setText(target: Target, text: string): void {
  const found = find(target);
  if (found.textContent !== text) found.textContent = text;
}

export function setAttribute(target: Target, name: string, value: string | number | boolean): void {
  const found = find(target);
  if (found.getAttribute(name) !== String(value)) found.setAttribute(name, String(value));
}

export function setShown(target: Target, isShown: boolean): void {
  find(target).toggleAttribute("hidden", !isShown);
}

/** A button that is not enabled keeps the focus, and `onPress` ignores it. */
export function setEnabled(target: Target, isEnabled: boolean): void {
  setAttribute(target, "aria-disabled", !isEnabled);
}

export function onPress(target: Target, press: (button: Element) => void): void {
  const button = find(target);
  button.addEventListener("click", () => {
    if (button.getAttribute("aria-disabled") !== "true") press(button);
  });
}

/** Fills a list with pairs of a name and a text. */
export function setList(
  id: string,
  pairs: readonly (readonly [name: string, text: string])[],
): void {
  const list = byId(id);
  while (list.children.length > pairs.length) list.lastElementChild?.remove();
  for (const [index, [name, text]] of pairs.entries()) {
    const item =
      list.children[index] ??
      list.appendChild(element("li", "", element("b"), " ", element("span")));
    setText(item.firstElementChild ?? item, name);
    setText(item.lastElementChild ?? item, text);
  }
}
