/**
 * Checks that each folder of `src/` and each module imports only what `scripts/layers.json` allows, that imports form no cycle, that only the
 * package's entry points re-export, and that no folder is crowded. Type imports count too.
 */
import * as fs from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { filesBelow, printResult, root, withoutGroup } from "../lib.ts";

/** `scripts/layers.json`. */
export interface Layers {
  /** The folders of `src/`, each with the others that it may import. This rule has no exception, not even for tests. */
  readonly groups: Readonly<Record<string, readonly string[]>>;
  /** The modules that each module may import. */
  readonly modules: Readonly<Record<string, readonly string[]>>;
  /** All folders and files at the top of a module. Each may import only those that follow it, except in tests. */
  readonly order: Readonly<Record<string, readonly string[]>>;
  /** More modules that single files may import. */
  readonly files: Readonly<Record<string, readonly string[]>>;
  /** More modules that every test and fixture may import. */
  readonly tests: readonly string[];
  /** More modules whose fixtures the tests of single modules may import. */
  readonly testsOfModules: Readonly<Record<string, readonly string[]>>;
  /** Folders that only these modules and files, and tests, may import. */
  readonly reserved: Readonly<Record<string, readonly string[]>>;
  /** Folders with one file for each API of Kafka, which stay flat so that a file is found by the name of its API. */
  readonly catalogues: readonly string[];
  /** The files that may re-export. */
  readonly entryPoints: readonly string[];
}

export interface SourceFile {
  /** Relative to the clone, with `/`. */
  readonly path: string;
  readonly text: string;
}

interface Import {
  /** Relative to the clone. */
  readonly target: string;
  readonly line: number;
}

/** The command `moldau`; examples start it as a process. */
const PROGRAM = "src/tools/cli/bin.ts";

const TEST_FILE = /\.(?:test|fixture|fuzz|bench)\.ts$/;
/** Without tests. */
const FOLDER_FILES_MAX = 39;

const fromClause = String.raw`(?:type\s+)?(?:\*(?:\s+as\s+[\w$]+)?|\{[^}]*\}|[\w$]+(?:\s*,\s*(?:\{[^}]*\}|\*\s+as\s+[\w$]+))?)\s*from\s*`;
const importPatterns = [
  new RegExp(String.raw`^\s*(?:import|export)\s+${fromClause}["']([^"']+)["']`, "gm"),
  /^\s*import\s*["']([^"']+)["']/gm,
  /\bimport\(\s*["']([^"']+)["']/g,
  /\bnew URL\(\s*["']([^"']+\.ts)["']\s*,\s*import\.meta\.url/g,
];
const reExportPattern = new RegExp(String.raw`^\s*export\s+${fromClause}["']`, "m");

/** The relative imports of a file, without packages, style sheets and Node's own modules. */
export function importsOf(file: SourceFile): Import[] {
  const found: Import[] = [];
  for (const pattern of importPatterns) {
    for (const match of file.text.matchAll(pattern)) {
      const specifier = match[1] ?? "";
      if (!specifier.startsWith(".") || specifier.endsWith(".css")) continue;
      const target = join(dirname(file.path), specifier).replaceAll("\\", "/");
      const line = file.text.slice(0, match.index + match[0].length).split("\n").length;
      found.push({ target, line });
    }
  }
  return found;
}

/** `storage` for `src/server/storage/log.ts`; `undefined` for a file outside the modules. */
export function moduleOf(path: string): string | undefined {
  return path.startsWith("src/")
    ? /^([^/]+)\//.exec(withoutGroup(path.slice("src/".length)))?.[1]
    : undefined;
}

/** `server` for `src/server/storage/log.ts`; `undefined` for a file outside the folders of `src/`. */
export function groupOf(path: string): string | undefined {
  return /^src\/([^/]+)\//.exec(path)?.[1];
}

/** The folder or file at the top of an ordered module that holds a source file. Its rank is -1 if the order lacks it. */
function placeOf({ order }: Layers, path: string): { name: string; rank: number } | undefined {
  const module = Object.keys(order).find((folder) => path.startsWith(`${folder}/`));
  if (module === undefined || TEST_FILE.test(path)) return undefined;
  const [name = ""] = path.slice(module.length + 1).split("/");
  return { name, rank: order[module]!.indexOf(name) };
}

function mayImportInModule(layers: Layers, from: string, to: string): string | undefined {
  const [user, used] = [placeOf(layers, from), placeOf(layers, to)];
  if (user === undefined || used === undefined || user.rank <= used.rank) return undefined;
  return `${user.name} may not import ${used.name}, which does not follow it in scripts/layers.json`;
}

function mayImport(layers: Layers, from: string, to: string): string | undefined {
  const isTest = TEST_FILE.test(from);
  const fromModule = moduleOf(from);
  const toModule = moduleOf(to);
  const [fromGroup, toGroup] = [groupOf(from), groupOf(to)];
  if (fromGroup !== undefined && toGroup !== undefined && fromGroup !== toGroup) {
    const isBelow = layers.groups[fromGroup]?.includes(toGroup) === true;
    if (!isBelow) return `src/${fromGroup} may not import src/${toGroup}`;
  }
  for (const [folder, users] of Object.entries(layers.reserved)) {
    const inside = from.startsWith(`${folder}/`) || isTest || fromModule === undefined;
    const named = users.includes(from) || (fromModule !== undefined && users.includes(fromModule));
    if (to.startsWith(`${folder}/`) && !inside && !named) {
      return `${folder} is reserved for ${users.join(", ")}`;
    }
  }
  if (from.startsWith("examples/") && !to.startsWith("examples/") && to !== PROGRAM) {
    return "examples import the package by its name, as programs of its users do";
  }
  if (fromModule !== undefined && !isTest && /\.(?:test|fixture)\.ts$/.test(to)) {
    return "only tests may import tests and their fixtures";
  }
  if (fromModule === undefined) return undefined;
  if (fromModule === toModule) return mayImportInModule(layers, from, to);
  if (toModule === undefined) return "is outside the modules of src/";
  const below = layers.modules[fromModule];
  if (below === undefined) return `the module "${fromModule}" is not in scripts/layers.json`;
  if (below.includes(toModule) || layers.files[from]?.includes(toModule) === true) return undefined;
  if (isTest && layers.tests.includes(toModule)) return undefined;
  const isFixture = to.endsWith(".fixture.ts");
  if (isFixture && layers.testsOfModules[fromModule]?.includes(toModule) === true) return undefined;
  return `${fromModule} may not import ${toModule}`;
}

/** What is wrong with the files, one line each. */
export function checkLayers(layers: Layers, files: readonly SourceFile[]): string[] {
  const complaints: string[] = [];
  const graph = new Map<string, string[]>();
  const known = new Set(files.map((file) => file.path));
  for (const file of files) {
    const targets: string[] = [];
    for (const { target, line } of importsOf(file)) {
      const reason = mayImport(layers, file.path, target);
      if (reason !== undefined)
        complaints.push(`${file.path}:${line} imports ${target}: ${reason}`);
      if (known.has(target)) targets.push(target);
      else complaints.push(`${file.path}:${line} imports ${target}, which does not exist`);
    }
    graph.set(file.path, targets);
    const isEntryPoint = layers.entryPoints.includes(file.path);
    const isPlaced =
      (groupOf(file.path) ?? "") in layers.groups && moduleOf(file.path) !== undefined;
    if (file.path.startsWith("src/") && !isPlaced && !isEntryPoint) {
      complaints.push(`${file.path} is in no module of the folders that src/README.md lists`);
    }
    if (placeOf(layers, file.path)?.rank === -1) {
      complaints.push(`${file.path} is in no folder that scripts/layers.json lists for its module`);
    }
    if (!isEntryPoint && reExportPattern.test(file.text)) {
      complaints.push(`${file.path} re-exports, but is no entry point of the package`);
    }
    if (!isEntryPoint && file.path.startsWith("src/") && file.path.endsWith("/index.ts")) {
      complaints.push(`${file.path} is named like an entry point; name it after its content`);
    }
  }
  for (const cycle of findCycles(graph)) complaints.push(`cycle: ${cycle.join(" → ")}`);
  return [...complaints, ...crowdedFolders(layers, files)];
}

function crowdedFolders({ catalogues }: Layers, files: readonly SourceFile[]): string[] {
  const sources = files.filter(({ path }) => path.startsWith("src/") && !TEST_FILE.test(path));
  return [...Map.groupBy(sources, ({ path }) => dirname(path))]
    .filter(([folder, own]) => own.length > FOLDER_FILES_MAX && !catalogues.includes(folder))
    .map(([folder, own]) => `${folder} has ${own.length} source files; give it subfolders by job`);
}

/** One cycle for each group of files that import each other (Tarjan's strongly connected components). */
export function findCycles(graph: ReadonlyMap<string, readonly string[]>): string[][] {
  const index = new Map<string, number>();
  const low = new Map<string, number>();
  const stack: string[] = [];
  const onStack = new Set<string>();
  const cycles: string[][] = [];
  const visit = (node: string): void => {
    index.set(node, index.size);
    let lowest = index.size - 1;
    stack.push(node);
    onStack.add(node);
    for (const next of graph.get(node) ?? []) {
      if (!index.has(next)) visit(next);
      if (onStack.has(next)) lowest = Math.min(lowest, low.get(next) ?? index.get(next) ?? lowest);
    }
    low.set(node, lowest);
    if (lowest !== index.get(node)) return;
    const group = stack.splice(stack.indexOf(node));
    for (const member of group) onStack.delete(member);
    if (group.length > 1 || graph.get(node)?.includes(node) === true) {
      cycles.push(pathAround(graph, group));
    }
  };
  for (const node of graph.keys()) if (!index.has(node)) visit(node);
  return cycles;
}

/** The shortest path from the first of the group back to itself. */
function pathAround(graph: ReadonlyMap<string, readonly string[]>, group: string[]): string[] {
  const start = group[0] ?? "";
  const members = new Set(group);
  const cameFrom = new Map<string, string>();
  const queue = [start];
  for (let node = queue.shift(); node !== undefined; node = queue.shift()) {
    for (const next of graph.get(node) ?? []) {
      if (next === start) {
        const path = [start];
        for (let at = node; at !== start; at = cameFrom.get(at) ?? start) path.unshift(at);
        return [start, ...path];
      }
      if (!members.has(next) || cameFrom.has(next)) continue;
      cameFrom.set(next, node);
      queue.push(next);
    }
  }
  return group;
}

/** The table in `scripts/layers.json`. */
export function readLayers(): Layers {
  return JSON.parse(fs.readFileSync(join(root, "scripts", "layers.json"), "utf8")) as Layers;
}

/** All TypeScript files with imports to check; the test of this file has imports in strings. */
export function readSources(): SourceFile[] {
  return ["src", "bench", "test", "scripts", "examples"]
    .flatMap((folder) => [".ts", ".tsx", ".mjs"].flatMap((ending) => filesBelow(folder, ending)))
    .filter((path) => path !== "scripts/checks/check-layers.test.ts")
    .map((path) => ({ path, text: fs.readFileSync(join(root, path), "utf8") }));
}

if (
  process.argv[1] !== undefined &&
  relative(process.argv[1], fileURLToPath(import.meta.url)) === ""
) {
  const sources = readSources();
  const complaints = checkLayers(readLayers(), sources);
  for (const complaint of complaints) console.log(complaint);
  printResult(sources.length - Math.min(complaints.length, sources.length), complaints.length);
}
