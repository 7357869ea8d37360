/**
 * Bundles the library, as ES modules and as CommonJS. Node's `require` loads the ES modules too; Jest and older
 * bundlers need CommonJS. The entry points share their common modules.
 */
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { rolldown, type Plugin } from "rolldown";
import { asciiOnly, isDependency, TARGET } from "./bundle.ts";
import { root } from "../lib.ts";

const dist = join(root, "dist");
const entries = [
  "index",
  "client/index",
  "streams/index",
  "testing/index",
  "protocol/index",
  "kafkajs/index",
];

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

/** A bundler accepts a package that is not installed only in an `import()` whose failure is handled. */
export const importOptionalPeers: Plugin = {
  name: "import-optional-peers",
  renderChunk: (code) =>
    code.replaceAll(
      /Promise\.resolve\(\)\.then\(\(\) => [^(]*\(require\(("@opentelemetry\/api"|"aws-msk-iam-sasl-signer-js")\), 1\)\)/g,
      "import($1)",
    ),
};

export async function bundleLibrary(): Promise<void> {
  const bundle = await rolldown({
    input: Object.fromEntries(entries.map((name) => [name, join(root, "src", `${name}.ts`)])),
    platform: "node",
    external: isDependency,
    transform: { target: TARGET },
    checks: { ineffectiveDynamicImport: false },
    plugins: [asciiOnly],
  });
  const names = { entryFileNames: "[name].js", chunkFileNames: "modules/[name]-[hash].js" };
  try {
    await bundle.write({ ...names, dir: dist, format: "esm", plugins: [linkOnOldNode] });
    // Jest refuses import() in CommonJS, so libraries that are loaded on first use are required.
    const cjs = { format: "cjs", dynamicImportInCjs: false, exports: "named" } as const;
    await bundle.write({
      ...names,
      ...cjs,
      dir: join(dist, "cjs"),
      plugins: [importOptionalPeers],
    });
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

/**
 * Keeps the declarations that the entry points import, and copies them for CommonJS programs: TypeScript takes the
 * module format of a declaration from its folder.
 */
export function arrangeDeclarations(): void {
  const kept = new Set(entries.map((name) => join(dist, `${name}.d.ts`)));
  for (const file of kept) {
    const text = forOlderCompilers(fs.readFileSync(file, "utf8"));
    fs.writeFileSync(file, text);
    for (const [, path = ""] of text.matchAll(/(?:from |import |import\()"(\.[^"]+)\.[jt]s"/g)) {
      kept.add(join(dirname(file), `${path}.d.ts`));
    }
  }
  for (const name of fs.readdirSync(dist, { recursive: true, encoding: "utf8" })) {
    const file = join(dist, name);
    if (!name.endsWith(".d.ts")) continue;
    if (!kept.has(file)) fs.rmSync(file);
    else fs.cpSync(file, join(dist, "cjs", name));
  }
  fs.writeFileSync(join(dist, "cjs", "package.json"), '{ "type": "commonjs" }\n');
}
