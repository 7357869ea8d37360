/** Takes the types of a small package from `dist/`. */
import * as fs from "node:fs";
import { join } from "node:path";
import { root } from "../../lib.ts";
import type { CodeOptions, Files } from "./code.ts";
import { usedDeclarations } from "./used-declarations.ts";

/** The only library whose types are part of ours. */
export const STANDARD_SCHEMA_TYPES = "node_modules/@standard-schema/spec/dist/index.d.ts";

/** The declarations that a package needs, in the folder `types`. Those of a subpath begin beside its code, where every resolver looks. */
export function declarationsOf({ entry, subpaths }: CodeOptions, others: readonly string[]): Files {
  const files: Files = {
    "types/index.d.ts": `export * from "./moldau/${entry.replace(/ts$/, "js")}";\n`,
    "types/standard-schema.d.ts": fs.readFileSync(join(root, STANDARD_SCHEMA_TYPES), "utf8"),
  };
  for (const name of subpaths)
    files[`${name}.d.ts`] = `export * from "./types/moldau/${name}/index.js";\n`;
  const entries = [
    entry.replace(/\.ts$/, ""),
    ...subpaths.map((name) => `${name}/index`),
    ...others,
  ];
  const read = (module: string): string =>
    fs.readFileSync(join(root, "dist", `${module}.d.ts`), "utf8").replaceAll("\r\n", "\n");
  for (const [module, text] of usedDeclarations(entries, read)) {
    const up = "../".repeat(module.split("/").length);
    files[`types/moldau/${module}.d.ts`] = text
      .replaceAll('"@standard-schema/spec"', `"${up}standard-schema.js"`)
      // With this line a class would refuse the instances of `moldau`, such as a client of the test kit.
      .replaceAll(/^ *(?:#private|private readonly \S+);\n/gm, "");
  }
  // `export type *` would promise this constant, which the drop-in does not export.
  const events = "types/moldau/kafkajs/consumer/events.d.ts";
  if (files[events] !== undefined) {
    files[events] = files[events].replace("export declare const", "declare const");
  }
  return files;
}
