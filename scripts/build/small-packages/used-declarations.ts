/**
 * Leaves out the declarations that an entry point cannot reach. Files also export what only Moldau uses, and each file that such a
 * declaration imports takes a block of the disk. This relies on the compiler's layout, in which each statement begins a line.
 */
import { posix } from "node:path";

/** The beginning of a statement, with its comment. */
const STATEMENT = /^(?:\/\*\*(?:(?!\*\/)[^])*\*\/\n)?(?:import|export|declare|interface|type) /gm;
const DECLARED =
  /^(?:export )?(?:declare )?(?:abstract )?(?:class|interface|type|function|const|let) ([\w$]+)/;
const NAMED_IMPORT = /^import (?:type )?\{ (.*) \} from "(\.[^"]+)\.[jt]s"/;
const NAMED_EXPORT = /^export (?:type )?\{ (.*) \} from "(\.[^"]+)\.[jt]s"/;
const OTHER_IMPORT = /(?:from |import |import\()"(\.[^"]+)\.[jt]s"(?:\)\.([\w$]+))?/g;
/** Stands for all exports of a module. */
const ALL = "*";

interface Module {
  readonly statements: readonly { readonly text: string; readonly code: string }[];
  readonly wanted: Set<string>;
  readonly kept: Set<string>;
}

/** The text of each module that `entries` need. Modules are paths without an extension. */
export function usedDeclarations(
  entries: readonly string[],
  read: (module: string) => string,
): Map<string, string> {
  const modules = new Map<string, Module>();
  const queue: (readonly [path: string, name: string])[] = entries.map((entry) => [entry, ALL]);
  for (const [path, name] of queue) {
    const module = modules.get(path) ?? parse(read(path));
    modules.set(path, module);
    if (module.wanted.has(name)) continue;
    module.wanted.add(name);
    for (const { text, code } of module.statements) {
      if (module.kept.has(text) || !isNeededFor(code, name)) continue;
      module.kept.add(text);
      for (const [from, used] of referencesOf(code))
        queue.push([from === "" ? path : posix.join(posix.dirname(path), from), used]);
    }
  }
  return new Map(
    Array.from(modules, ([path, { statements, kept }]) => [
      path,
      `${statements.flatMap(({ text }) => (kept.has(text) ? text : [])).join("")}export {};\n`,
    ]),
  );
}

function parse(file: string): Module {
  const starts = Array.from(file.matchAll(STATEMENT), ({ index }) => index);
  const statements = starts
    .map((start, index) => file.slice(start, starts[index + 1]))
    .map((text) => ({ text, code: text.replaceAll(/\/\*\*[^]*?\*\/\n?/g, "") }))
    .filter(({ code }) => code !== "export {};\n");
  return { statements, wanted: new Set(), kept: new Set() };
}

/** A statement of an unknown form is always kept. */
function isNeededFor(code: string, name: string): boolean {
  const names = (DECLARED.exec(code) ?? NAMED_IMPORT.exec(code))?.[1];
  return name === ALL || names === undefined || wordsOf(names).includes(name);
}

/** The names that a statement may use, each with the path of its module. That is empty for the statement's own module. */
function referencesOf(code: string): (readonly [from: string, name: string])[] {
  const [, names, from = ""] = NAMED_IMPORT.exec(code) ?? NAMED_EXPORT.exec(code) ?? [];
  if (names !== undefined) return wordsOf(names).map((name) => [from, name]);
  return [
    ...wordsOf(code).map((name) => ["", name] as const),
    ...Array.from(
      code.matchAll(OTHER_IMPORT),
      ([, path = "", name = ALL]) => [path, name] as const,
    ),
  ];
}

function wordsOf(code: string): string[] {
  return (code.match(/[\w$]+/g) ?? []).filter((word) => word !== "type");
}
