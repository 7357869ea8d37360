import { computed, signal } from "@preact/signals";
import { unlessThrown } from "../../../../common/core/errors.ts";
import { queryText, type Pairs, type Query } from "./api.ts";

/** The part of the address after `#`. */
export interface Route {
  /** Decoded segments of the path: `["topics", "orders", "messages"]`. */
  readonly path: readonly string[];
  readonly query: URLSearchParams;
}

function read(): Route {
  const hash = location.hash.replace(/^#\/?/, "");
  const mark = hash.includes("?") ? hash.indexOf("?") : hash.length;
  const [path, query] = [hash.slice(0, mark), hash.slice(mark + 1)];
  return {
    path: path
      .split("/")
      .filter((word) => word !== "")
      .map(decoded),
    query: new URLSearchParams(query),
  };
}

/** Returns the segment unchanged if its encoding is invalid. */
function decoded(word: string): string {
  return unlessThrown(() => decodeURIComponent(word)) ?? word;
}

const current = signal<Route>(read());
addEventListener("hashchange", () => {
  current.value = read();
});

/** The current route. */
export const route = computed(() => current.value);

/** The link to a page, without empty query parameters. The names in `pairs` may repeat. */
export function linkTo(path: readonly string[], query: Query = {}, pairs: Pairs = []): string {
  const words = path.map((word) => encodeURIComponent(word)).join("/");
  const text = queryText(query, pairs);
  return `#/${words}${text === "" ? "" : `?${text}`}`;
}

/** Opens a link. With `replace` it replaces the current entry of the browser's history. */
export function go(link: string, replace = false): void {
  if (replace) history.replaceState(null, "", link);
  else location.hash = link;
  // The hashchange event comes later. Another change before that must already start from this route.
  current.value = read();
}

/** Changes query parameters of the current route. */
export function setQuery(changes: Query, replace = true): void {
  const { path, query } = current.value;
  const kept = [...query].filter(([name]) => !Object.hasOwn(changes, name));
  go(linkTo(path, changes, kept), replace);
}
