/**
 * Bundles the code of a small package with its libraries. It is CommonJS alone, which every loader and bundler takes,
 * so `import` and `require` get the same classes.
 */
import { transformSync } from "esbuild";
import { rolldown, type OutputChunk, type OutputOptions, type Plugin } from "rolldown";
import { pathInClone, root, sourcePath } from "../../lib.ts";
import { importOptionalPeers } from "../bundle-library.ts";
import { asciiOnly, TARGET } from "../bundle.ts";
import { linkedFile, loaderFile } from "./linking.ts";
import { partsOf } from "./parts.ts";

/** The text of each file, by its path in the package. */
export type Files = Record<string, string>;

export interface Code {
  /** `lib/main.js`, the files that it loads, and the file of each subpath. */
  readonly files: Files;
  /** The named exports of `lib/main.js`. */
  readonly names: readonly string[];
  /** The paths of the bundled modules, relative to the clone. */
  readonly sources: readonly string[];
}

/** Makes the imports of packages fail, so that no bundler looks for them or warns that they are missing. */
function withoutPackages(names: readonly string[]): Plugin {
  const id = "\0unused-package";
  return {
    name: "without-packages",
    resolveId: (name) => (names.includes(name) ? id : null),
    load: (name) => (name === id ? 'throw new Error("not part of this package");' : null),
  };
}

export interface CodeOptions {
  /** The entry point, as `sourcePath` takes it. */
  readonly entry: string;
  /** Modules of `src` that are imported as `PACKAGE/MODULE`. They share the code of the entry point. */
  readonly subpaths: readonly string[];
  /** The packages that are used if the application has them. */
  readonly optionalPeers: readonly string[];
  /** Optional packages of the client that would have no effect. */
  readonly unused: readonly string[];
}

export async function bundleCode({
  entry,
  subpaths,
  optionalPeers,
  unused,
}: CodeOptions): Promise<Code> {
  const input = {
    exports: sourcePath(entry),
    "node-version": sourcePath("core/node-version.ts"),
    ...Object.fromEntries(subpaths.map((name) => [name, sourcePath(`${name}/index.ts`)])),
  };
  const bundle = await rolldown({
    cwd: root,
    input,
    platform: "node",
    external: [...optionalPeers],
    transform: { target: TARGET },
    preserveEntrySignatures: "allow-extension",
    checks: { ineffectiveDynamicImport: false },
    plugins: [withoutPackages(unused), asciiOnly],
  });
  const generate = async (options: OutputOptions): Promise<OutputChunk[]> => {
    const { output } = await bundle.generate({
      format: "cjs",
      strict: true,
      exports: "named",
      dynamicImportInCjs: false,
      comments: { legal: true, annotation: false, jsdoc: false },
      ...options,
    });
    return output.filter((file) => file.type === "chunk");
  };
  try {
    const parts = partsOf(await generate({ preserveModules: true }), input.exports);
    for (const path of Object.values(input)) parts.delete(path);
    const chunks = await generate({
      chunkFileNames: "[name].js",
      codeSplitting: {
        includeDependenciesRecursively: false,
        groups: [{ debugName: "parts", name: (id) => parts.get(id) }],
      },
      plugins: [importOptionalPeers],
    });
    const namesOf = (file: string): string[] =>
      chunks.find(({ name }) => name === file)!.exports.filter((name) => name !== "default");
    const fileNames = chunks.map(({ fileName }) => fileName);
    return {
      files: {
        ...Object.fromEntries(chunks.map((chunk) => [`lib/${chunk.fileName}`, fileOf(chunk)])),
        "lib/loader.js": loaderFile(fileNames),
        "lib/main.js": 'module.exports = require("./loader.js")("exports.js");\n',
        ...Object.fromEntries(
          subpaths.map((name) => [
            `${name}.js`,
            exportsFile(namesOf(name), `require("./lib/loader.js")("${name}.js")`, {}),
          ]),
        ),
      },
      names: namesOf("exports"),
      sources: chunks.flatMap(({ moduleIds }) =>
        moduleIds.filter((id) => id.startsWith(root)).map(pathInClone),
      ),
    };
  } finally {
    await bundle.close();
  }
}

/**
 * Moldau's own files lose only their white space, and those that consist mostly of dependencies are minified. Stack traces keep the names
 * of functions. Lines stay short, because Node prints the whole line of an uncaught error.
 */
function fileOf({ code, modules }: OutputChunk): string {
  const foreignLength = Object.entries(modules)
    .filter(([id]) => id.includes("node_modules"))
    .reduce((sum, [, { renderedLength }]) => sum + renderedLength, 0);
  const isForeign = foreignLength >= code.length / 2;
  const shrink = isForeign ? { minify: true, keepNames: true } : { minifyWhitespace: true };
  return transformSync(linkedFile(code), { ...shrink, lineLimit: 160, target: TARGET }).code;
}

/**
 * The file that an application loads. Node scans it for the names that `import` may use, which is quick because the
 * file is short. `replaced` has the expressions of the names that do not come from the bundle in the folder `lib`.
 */
export function entryFile(
  names: readonly string[],
  lib: string,
  replaced: Readonly<Record<string, string>> = {},
): string {
  return exportsFile(names, `require("${lib}/main.js")`, replaced);
}

function exportsFile(
  names: readonly string[],
  source: string,
  replaced: Readonly<Record<string, string>>,
): string {
  return `"use strict";
const main = ${source};

${names.map((name) => `exports.${name} = ${replaced[name] ?? `main.${name}`};\n`).join("")}`;
}
