/**
 * Bundles the library, as ES modules and as CommonJS. Node's `require` loads the ES modules too; Jest and older
 * bundlers need CommonJS. The entry points share their common modules.
 */
import * as fs from "node:fs";
import { dirname, isAbsolute, join, posix } from "node:path";
import { rolldown, type Plugin } from "rolldown";
import { asciiOnly, isExternal, RESOLVE, TARGET } from "./bundle.ts";
import { testKitScripts } from "./cached-scripts.ts";
import { loadedWith, reachableFrom, readGraphInto, type Graph } from "./import-graph.ts";
import { noticesFor } from "./small-packages/notices.ts";
import { root, sourcePath, withoutGroup, pathInClone } from "../lib.ts";

const dist = join(root, "dist");
const entries = [
  "index",
  "client/index",
  "live/index",
  "live/browser",
  "postgres/index",
  "streams/index",
  "testing/index",
  "protocol/index",
  "kafkajs/index",
];
const SCRIPT_RUNNER = "modules/library-script";
/** Jest cannot load these libraries of the test kit, so they are bundled. */
const WITHOUT_COMMON_JS = /^(?:@hono|hono|jose)(?:\/|$)/;

/**
 * An older Node refuses to link a module that imports a missing name, before the module can say which Node it
 * needs. The names that older versions lack are in `node:zlib`.
 */
const linkOnOldNode: Plugin = {
  name: "link-on-old-node",
  renderChunk: (code) =>
    code.replace(/^import \{([^}]+)\} from "node:zlib";$/m, (_line, names: string) => {
      const members = names.replaceAll(" as ", ": ");
      return `import * as node_zlib from "node:zlib";\nconst {${members}} = node_zlib;`;
    }),
};

/** An import of `node:process` reads all its properties, which opens the three standard streams. */
const useGlobalProcess: Plugin = {
  name: "use-global-process",
  renderChunk: (code) =>
    code.replace(/^import ([\w$]+) from "node:process";$/m, "const $1 = globalThis.process;"),
};

/** With groups of modules, the bundler may add internal exports to an entry point. Their names have one or two letters. */
const onlyPublicExports: Plugin = {
  name: "only-public-exports",
  renderChunk(_code, { isEntry, name, exports }) {
    const added = isEntry ? exports.find(({ length }) => length <= 2) : undefined;
    if (added !== undefined) throw new Error(`${name} must not export the internal name ${added}`);
  },
};

/** A bundler accepts a package that is not installed only in an `import()` whose failure is handled. */
export const importOptionalPeers: Plugin = {
  name: "import-optional-peers",
  renderChunk: (code) =>
    code.replaceAll(
      /Promise\.resolve\(\)\.then\(\(\) => [^(]*\(require\(("@opentelemetry\/api"|"aws-msk-iam-sasl-signer-js"|"pg")\), 1\)\)/g,
      "import($1)",
    ),
};

const sourceOf = (name: string): string => sourcePath(`${name}.ts`);

/**
 * The file of each module that the test kit or the client loads at once, because a few large files load faster than many small
 * ones. Modules share a file if the same entry points need them, so that a client does not load the broker.
 */
function groupedFiles(graph: Graph, inputs: readonly string[]): Map<string, string> {
  const kit = sourceOf("testing/index");
  const kinds = inputs.map((id) => loadedWith([id], graph));
  const shared = reachableFrom(
    inputs.filter((id) => id !== kit),
    graph,
  );
  const fileOf = (id: string): string =>
    shared.has(id) ? `part-${kinds.map((kind) => Number(kind.has(id))).join("")}` : "test-kit";
  const modules = [...loadedWith([kit, sourceOf("client/index")], graph)].filter(
    (id) => !inputs.includes(id),
  );
  return new Map(modules.map((id) => [id, fileOf(id)]));
}

export async function bundleLibrary(): Promise<void> {
  const graph: Graph = new Map();
  let files: Map<string, string> | undefined;
  const input = {
    ...Object.fromEntries(entries.map((name) => [name, sourceOf(name)])),
    [SCRIPT_RUNNER]: sourceOf("platform/node/code-cache/library-script"),
  };
  const fileOf = (id: string): string | undefined =>
    (files ??= groupedFiles(graph, Object.values(input))).get(id);
  const bundle = await rolldown({
    input,
    platform: "node",
    preserveEntrySignatures: "allow-extension",
    external: (id) => isExternal(id) && !WITHOUT_COMMON_JS.test(id),
    resolve: RESOLVE,
    transform: { target: TARGET },
    checks: { ineffectiveDynamicImport: false },
    plugins: [
      asciiOnly,
      readGraphInto(graph),
      testKitScripts({ entry: "testing/index.js", runner: `${SCRIPT_RUNNER}.js` }),
    ],
  });
  const common = {
    entryFileNames: "[name].js",
    chunkFileNames: "modules/[name]-[hash].js",
    // Editors take the doc comments from the declarations.
    comments: { jsdoc: false },
    codeSplitting: {
      includeDependenciesRecursively: false,
      groups: [{ debugName: "test kit", name: fileOf }],
    },
  };
  try {
    await bundle.write({
      ...common,
      dir: dist,
      format: "esm",
      plugins: [linkOnOldNode, useGlobalProcess, onlyPublicExports],
    });
    // Jest refuses import() in CommonJS, so libraries that are loaded on first use are required.
    const cjs = { format: "cjs", dynamicImportInCjs: false, exports: "named" } as const;
    await bundle.write({
      ...common,
      ...cjs,
      dir: join(dist, "cjs"),
      plugins: [importOptionalPeers],
    });
    const sources = [...graph.keys()].filter(isAbsolute).map(pathInClone);
    fs.writeFileSync(join(dist, "THIRD-PARTY-NOTICES"), noticesFor(sources));
  } finally {
    await bundle.close();
  }
}

/** Replaces type names that TypeScript 5.7 introduced by those of 5.2, with the same meaning. */
function forOlderCompilers(declarations: string): string {
  return declarations
    .replaceAll("<ArrayBufferLike>", "")
    .replaceAll(/\b(?:Map|Set)Iterator</g, "IterableIterator<");
}

const RELATIVE_IMPORT = /(?<=(?:from |import |import\()")(\.[^"]+)(?=\.[jt]s")/g;

/**
 * Writes the declarations that the entry points import to `dist/`, and once more for CommonJS programs: TypeScript takes
 * the module format of a declaration from its folder. Their paths lack the groups of `src/`, because the compiler has
 * written paths such as `moldau-client/types/moldau/client/kafka.js` into the declarations of applications.
 */
export function arrangeDeclarations(emitted: string): void {
  const kept = new Set(
    entries.map((name) => pathInClone(sourceOf(name)).slice("src/".length, -".ts".length)),
  );
  for (const module of kept) {
    const place = withoutGroup(module);
    const text = fs
      .readFileSync(join(emitted, `${module}.d.ts`), "utf8")
      .replaceAll(RELATIVE_IMPORT, (path) => {
        const target = posix.join(posix.dirname(module), path);
        kept.add(target);
        const moved = posix.relative(posix.dirname(place), withoutGroup(target));
        return moved.startsWith(".") ? moved : `./${moved}`;
      });
    for (const folder of [dist, join(dist, "cjs")]) {
      fs.mkdirSync(dirname(join(folder, place)), { recursive: true });
      fs.writeFileSync(join(folder, `${place}.d.ts`), forOlderCompilers(text));
    }
  }
  fs.writeFileSync(join(dist, "cjs", "package.json"), '{ "type": "commonjs" }\n');
}
