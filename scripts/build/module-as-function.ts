/** Rewrites a bundled ES module as the body of a function. Every line keeps its number. */
import { parseSync } from "rolldown/utils";

type ModuleRecord = ReturnType<typeof parseSync>["module"];

interface Replacement {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export interface ModuleParts {
  /** Specifiers of the static imports. The body expects their modules in the array `$imported`. */
  readonly specifiers: readonly string[];
  /** Specifiers of the dynamic imports. The body passes them to `$load`. */
  readonly lazySpecifiers: readonly string[];
  /** The local name of each export. */
  readonly exports: ReadonlyMap<string, string>;
  /** The code, with `$meta` in place of `import.meta`. */
  readonly body: string;
}

/** Imports become constants, so that V8 can inline them. They do not follow later assignments in the exporting module. */
function declarationsOf(statement: ModuleRecord["staticImports"][number], index: number): string {
  const module = `$imported[${index}]`;
  const declarations = statement.entries.map(({ importName, localName }) => {
    const kind: string = importName.kind;
    if (kind === "NamespaceObject") return `${localName.value}=${module}`;
    // A module of Node is its own default export.
    if (kind === "Default") return `${localName.value}=${module}.default??${module}`;
    return `${localName.value}=${module}.${importName.name}`;
  });
  return declarations.length === 0 ? ";" : `const ${declarations.join(",")};`;
}

function replaceAll(code: string, replacements: readonly Replacement[]): string {
  let [result, position] = ["", 0];
  for (const { start, end, text } of replacements.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(position, start) + text + code.slice(start, end).replaceAll(/[^\n]/g, "");
    position = end;
  }
  return result + code.slice(position);
}

/** The minifier shortens a file that only passes names on to `export { a as b } from "c"`. */
function withoutForwarding(code: string): string {
  return code.replace(
    /\bexport(\{[^{}]*\})from("[^"]+");\s*$/,
    (_statement, names: string, specifier: string) =>
      `import${names}from${specifier};export${names.replaceAll(/[\w$]+ as /g, "")};`,
  );
}

/** Splits a module as the bundler writes it: imports before their first use, and one list of exports at the end. */
export function splitModule(name: string, bundled: string): ModuleParts {
  const code = withoutForwarding(bundled);
  const { staticImports, staticExports, dynamicImports, importMetas } = parseSync(name, code, {
    sourceType: "module",
  }).module;
  const list = /\bexport\s*\{([^{}]*)\};?\s*$/.exec(code);
  const exports = new Map<string, string>();
  for (const [, local = "", exported] of list?.[1]?.matchAll(/([\w$]+)(?: as ([\w$]+))?/g) ?? []) {
    exports.set(exported ?? local, local);
  }
  if (exports.size !== staticExports.flatMap(({ entries }) => entries).length) {
    throw new Error(`${name} must have all its exports in one list at its end`);
  }
  const lazySpecifiers = dynamicImports.map(({ moduleRequest: { start, end } }) => {
    const specifier = /^["`]([^"`$]+)["`]$/.exec(code.slice(start, end))?.[1];
    if (specifier === undefined) throw new Error(`${name} must import only constant names`);
    return specifier;
  });
  const body = replaceAll(code.slice(0, list?.index), [
    ...staticImports.map((span, index) => ({ ...span, text: declarationsOf(span, index) })),
    ...dynamicImports.map(({ start }) => ({ start, end: start + "import".length, text: "$load" })),
    ...importMetas.map((span) => ({ ...span, text: "$meta" })),
  ]);
  const specifiers = staticImports.map(({ moduleRequest }) => moduleRequest.value);
  return { specifiers, lazySpecifiers, exports, body };
}

/** A function expression that returns the exports. Because of its parentheses, V8 parses it once and not twice. */
export function moduleAsFunction({ body, exports }: ModuleParts): string {
  const members = [...exports].map(([exported, local]) => `${exported}:${local}`);
  return `(function($imported,$load,$meta){"use strict";${body}\nreturn{${members.join(",")}}})`;
}
