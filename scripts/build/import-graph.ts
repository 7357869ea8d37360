/** The imports between the sources of a bundle, from which the build decides which modules share a file. */
import type { Plugin } from "rolldown";

interface Imports {
  readonly atOnce: readonly string[];
  readonly later: readonly string[];
}

/** Imports of each module, by its path. */
export type Graph = Map<string, Imports>;

/** Fills `graph` before the bundler splits the code. */
export function readGraphInto(graph: Graph): Plugin {
  return {
    name: "graph",
    buildEnd() {
      for (const id of this.getModuleIds()) {
        const { importedIds = [], dynamicallyImportedIds = [] } = this.getModuleInfo(id) ?? {};
        graph.set(id, { atOnce: [...importedIds], later: [...dynamicallyImportedIds] });
      }
    },
  };
}

/** Modules that are loaded as soon as one of `ids` is. */
export function loadedWith(ids: Iterable<string>, graph: Graph): Set<string> {
  const loaded = new Set(ids);
  for (const id of loaded) {
    for (const imported of graph.get(id)?.atOnce ?? []) loaded.add(imported);
  }
  return loaded;
}

/** Modules that one of `ids` loads at once or may load later. */
export function reachableFrom(ids: Iterable<string>, graph: Graph): Set<string> {
  const reached = new Set(ids);
  for (const id of reached) {
    const { atOnce = [], later = [] } = graph.get(id) ?? {};
    for (const imported of [...atOnce, ...later]) reached.add(imported);
  }
  return reached;
}
