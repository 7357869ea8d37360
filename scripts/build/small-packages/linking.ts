/** Rewrites how the CommonJS files of a bundle load each other and the modules of Node. */
import { CORE, LATER_PARTS } from "./parts.ts";

const LOADED_ON_FIRST_USE = new Set([
  ...Object.keys(LATER_PARTS).map((part) => `./${part}.js`),
  // Node does not load these at its start.
  "node:crypto",
  "node:dns/promises",
  "node:os",
  "node:stream/web",
  "node:zlib",
]);

/**
 * Keeps each imported name in a variable, because the exports of a file are getters, which are slow in code that runs
 * for each record. So an export must not change after its module has loaded.
 */
function bindImports(source: string): string {
  let code = source;
  for (const [line, holder, id = ""] of source.matchAll(
    /^(?:(?:let|const) (\w+) = )?require\("([^"]+)"\);$/gm,
  )) {
    const isLater = LOADED_ON_FIRST_USE.has(id);
    if (holder === undefined) {
      if (isLater) code = code.replace(`\n${line}`, "");
      continue;
    }
    const isUsedWhole = new RegExp(`\\b${holder}(?![.\\w$])`).test(source.replace(line, ""));
    if (isUsedWhole || (!isLater && id !== `./${CORE}.js`)) continue;
    const declarations = new Set<string>();
    code = code.replaceAll(new RegExp(`\\b${holder}\\.([\\w$]+)`, "g"), (_use, name: string) => {
      const [variable, value] = [`${holder}$${name}`, `require("${id}").${name}`];
      declarations.add(isLater ? `let ${variable};` : `const ${variable} = ${value};`);
      return isLater ? `(${variable} ??= ${value})` : variable;
    });
    code = code.replace(line, () => [...declarations].join("\n"));
  }
  return code;
}

/** Turns a file of the bundle into a function for {@link loaderFile}. */
export function linkedFile(source: string): string {
  const code = bindImports(source)
    // If the application is bundled into an ES module, it has no `require` for the modules of Node.
    .replaceAll(/\brequire\(("node:[^"]+"|"url")\)/g, "process.getBuiltinModule($1)")
    .replaceAll(/\brequire\("\.\/([^"]+)"\)/g, 'loadBundled("$1")');
  // The parentheses make V8 compile the function at once, instead of parsing it twice.
  return `module.exports = (function (exports, loadBundled) {\n${code}\n});\n`;
}

/** The file whose export is the function that loads the others. */
export function loaderFile(names: readonly string[]): string {
  return `"use strict";
const files = {
${names.map((name) => `  "${name}": () => require("./${name}"),\n`).join("")}};

// A test runner may empty the cache of require. A file that is loaded afterwards must not get a second core.
const loaded = new Map();

function load(name) {
  if (!loaded.has(name)) {
    const exported = {};
    files[name]()(exported, load);
    loaded.set(name, exported);
  }
  return loaded.get(name);
}

load("node-version.js");
module.exports = load;
`;
}
