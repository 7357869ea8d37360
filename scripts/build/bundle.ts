/**
 * Bundles the command line. `moldau start` loads most of its code from a few large files, because sixty small ones take
 * 15 ms longer.
 */
import { isAbsolute, join } from "node:path";
import { rolldown, type InputOptions, type Plugin } from "rolldown";
import { commandLineScripts } from "./cached-scripts.ts";
import { loadedWith, readGraphInto, type Graph } from "./import-graph.ts";
import { root } from "../lib.ts";
import { BUNDLED_LIBRARIES } from "../setup/packages.mjs";

const cli = join(root, "src", "tools", "cli");
const entry = join(cli, "bin.ts");
const everyCommand = [
  join(cli, "main.ts"),
  join(cli, "command-line", "parse.ts"),
  join(root, "src", "common", "platform", "node", "host-platform.ts"),
];
const startCommand = join(cli, "commands", "nodes", "start.ts");
/** These stand for the other kinds of command, and load no module that they do not need. */
const typicalCommands = [
  join(cli, "command-line", "help.ts"),
  join(cli, "commands", "topics", "topic-list.ts"),
  join(cli, "commands", "records", "consume.ts"),
  join(cli, "commands", "nodes", "start-cluster.ts"),
  join(cli, "console", "process", "planned-servers.ts"),
];
/** A command that loads this module runs a broker, or a large part of one. */
const logManager = join(root, "src", "server", "storage", "log-manager.ts");
/** The program of the process that serves console and schema registry. It shares the files of the command line. */
const consoleProgram = join(cli, "console", "process", "console-main.ts");
/** The programs of threads, each of which is a file of its own. */
const threadPrograms = [
  join(root, "src", "server", "broker", "produce", "scan-thread.ts"),
  join(root, "src", "server", "node", "network-threads", "network-thread.ts"),
  join(root, "src", "tools", "registry", "work", "schema-thread.ts"),
  join(root, "src", "common", "platform", "node", "buckets", "small-file-thread.ts"),
  join(cli, "console", "process", "watchdog-thread.ts"),
];
const scriptLoader = join(cli, "script-loader.ts");
/** The oldest Node that runs the package. */
export const TARGET = "node26";

/** Whether an import names a package that stays outside of the bundle, as npm installs it. */
export function isExternal(id: string): boolean {
  const isBundled = BUNDLED_LIBRARIES.some((name) => `${id}/`.startsWith(`${name}/`));
  return !id.startsWith(".") && !isAbsolute(id) && !isBundled;
}

/** Prefers the ES modules of a library, from which the bundler can remove unused code. */
export const RESOLVE = { mainFields: ["module", "main"] };

export interface BundleOptions {
  readonly folder: string;
  /** Makes the files smaller; names stay, for stack traces and profiles. */
  readonly isMinified: boolean;
}

/**
 * The file of each module that `moldau start` loads. Modules share a file if the same kinds of command need them, so
 * that files do not import each other in a circle, and other commands do not load the broker.
 */
function filesOfStart(graph: Graph): Map<string, string> {
  const start = [...everyCommand, startCommand];
  const missing = [...start, ...typicalCommands, logManager].find((id) => !graph.has(id));
  if (missing !== undefined) throw new Error(`the command line no longer loads ${missing}`);
  const later = new Set([...graph.values()].flatMap((imports) => imports.later));
  const withoutBroker = [...later].filter((id) => !loadedWith([id], graph).has(logManager));
  const kinds = [[], ...typicalCommands.map((id) => [id])].map((ids) =>
    loadedWith([...everyCommand, ...ids], graph),
  );
  const fileOf = (id: string): string =>
    `part-${kinds.map((kind) => Number(kind.has(id))).join("")}`;
  // The bundler splits the modules that only less typical commands share with the broker, because each needs few of them.
  const shared = loadedWith(withoutBroker, graph);
  const isGrouped = (id: string): boolean => !shared.has(id) || kinds.some((kind) => kind.has(id));
  return new Map([...loadedWith(start, graph)].filter(isGrouped).map((id) => [id, fileOf(id)]));
}

/**
 * Writes non-ASCII characters as escapes: V8 reads a pure ASCII file faster, and keeps it in half the memory.
 */
export const asciiOnly: Plugin = {
  name: "ascii-only",
  generateBundle(_options, bundle) {
    for (const file of Object.values(bundle)) {
      if (file.type !== "chunk") continue;
      file.code = file.code.replace(
        /[^\0-\x7f]/g,
        (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`,
      );
    }
  },
};

/** Writes the bundle; resolves with the paths of its sources. */
export async function bundleCommandLine({ folder, isMinified }: BundleOptions): Promise<string[]> {
  const graph: Graph = new Map();
  let files: ReturnType<typeof filesOfStart> | undefined;
  const common = {
    platform: "node",
    external: isExternal,
    resolve: RESOLVE,
    transform: { target: TARGET },
    preserveEntrySignatures: false,
    checks: { ineffectiveDynamicImport: false },
    plugins: [readGraphInto(graph), asciiOnly],
  } satisfies InputOptions;
  const bundle = await rolldown({
    ...common,
    input: { bin: entry, "console-main": consoleProgram },
  });
  const threads = await Promise.all(threadPrograms.map((input) => rolldown({ ...common, input })));
  const loader = await rolldown({
    ...common,
    input: scriptLoader,
    preserveEntrySignatures: "strict",
  });
  const singleFiles = [...threads, loader];
  const minify = isMinified ? { compress: true, mangle: false, codegen: true } : false;
  try {
    await bundle.write({
      dir: folder,
      format: "esm",
      minify,
      plugins: [commandLineScripts],
      codeSplitting: {
        includeDependenciesRecursively: false,
        groups: [{ debugName: "start", name: (id) => (files ??= filesOfStart(graph)).get(id) }],
      },
    });
    for (const file of singleFiles) {
      await file.write({ dir: folder, format: "esm", minify, codeSplitting: false });
    }
  } finally {
    await Promise.all([bundle, ...singleFiles].map((one) => one.close()));
  }
  return [...graph.keys()].filter((id) => id.startsWith(root));
}
