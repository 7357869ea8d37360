import assert from "node:assert/strict";
import { test } from "node:test";
import {
  checkLayers,
  findCycles,
  importsOf,
  readLayers,
  readSources,
  type Layers,
  type SourceFile,
} from "./check-layers.ts";

const MODULES = ["core", "storage", "raft", "cli"];

/** Here each module is a folder of `src/`, as `testing` is, and only the table of modules restricts the imports. */
const layers: Layers = {
  groups: Object.fromEntries(MODULES.map((name) => [name, MODULES])),
  modules: { core: [], storage: ["core"], raft: ["core"], cli: ["core", "storage"] },
  order: {},
  files: { "src/raft/driver.ts": ["storage"] },
  tests: ["raft"],
  testsOfModules: { storage: ["cli"] },
  reserved: { "src/storage/node": ["cli"] },
  catalogues: ["src/storage/messages"],
  entryPoints: ["src/index.ts"],
};

let sourcesOfConsole: SourceFile[] | undefined;

const base = [
  { path: "src/core/a.ts", text: "export const a = 1;\n" },
  { path: "src/storage/log.ts", text: 'import { a } from "../core/a.ts";\n' },
];

test("a module may import the modules in its list", () => {
  assert.deepEqual(checkLayers(layers, base), []);
});

test("another import is reported with its line, a type import too", () => {
  const file = {
    path: "src/core/b.ts",
    text: '\nimport type {\n  Log,\n} from "../storage/log.ts";\n',
  };
  assert.deepEqual(checkLayers(layers, [...base, file]), [
    "src/core/b.ts:4 imports ../storage/log.ts: core may not import storage".replace("../", "src/"),
  ]);
});

test("single files and tests may import more", () => {
  const driver = { path: "src/raft/driver.ts", text: 'import "../storage/log.ts";\n' };
  const probe = { path: "src/core/a.test.ts", text: 'import "../raft/driver.ts";\n' };
  assert.deepEqual(checkLayers(layers, [...base, driver, probe]), []);
  const other = { path: "src/raft/raft.ts", text: 'import "../storage/log.ts";\n' };
  assert.equal(checkLayers(layers, [...base, other]).length, 1);
});

/** The complaints about one import between two files of `src/`. */
function complaintsAbout(from: string, to: string, table = layers): string {
  const text = `import "${"../".repeat(from.split("/").length)}src/${to}";\n`;
  return checkLayers(table, [
    { path: `src/${from}`, text },
    { path: `src/${to}`, text: "" },
  ]).join();
}

test("the tests of a module may import the fixtures of a named module, and nothing else of it", () => {
  assert.equal(complaintsAbout("storage/log.test.ts", "cli/start.fixture.ts"), "");
  assert.match(complaintsAbout("storage/log.test.ts", "cli/start.ts"), /may not import cli/);
  assert.match(complaintsAbout("storage/segment.ts", "cli/start.ts"), /may not import cli/);
  assert.match(complaintsAbout("storage/segment.ts", "cli/start.fixture.ts"), /only tests/);
  assert.match(complaintsAbout("core/a.test.ts", "cli/start.fixture.ts"), /may not import cli/);
});

test("the server and the libraries never import each other, and no folder imports one above it, whatever a module may import", () => {
  const real = readLayers();
  const modules = Object.keys(real.modules);
  const everyModule = Object.fromEntries(modules.map((name) => [name, modules]));
  const table = { ...real, order: {}, modules: everyModule };
  const folders = ["common/core", "server/broker", "libraries/client", "tools/cli", "testing"];
  for (const file of ["a.ts", "a.test.ts"]) {
    const allowed = folders.map((from) =>
      folders.filter((to) => complaintsAbout(`${from}/${file}`, `${to}/b.ts`, table) === ""),
    );
    assert.deepEqual(allowed, [
      ["common/core"],
      ["common/core", "server/broker"],
      ["common/core", "libraries/client"],
      ["common/core", "server/broker", "libraries/client", "tools/cli"],
      folders,
    ]);
  }
});

test("a source file outside the modules of the five folders is reported", () => {
  for (const path of ["src/a.ts", "src/client/a.ts", "src/server/a.ts"])
    assert.match(checkLayers(readLayers(), [{ path, text: "" }]).join(), /is in no module/);
});

test("the folders of the client import each other in one direction, except in tests", () => {
  const about = (from: string, to: string): string =>
    complaintsAbout(`libraries/client/${from}`, `libraries/client/${to}`, readLayers());
  assert.equal(about("admin/a.ts", "consumer/core/b.ts"), "");
  assert.equal(about("consumer/a.ts", "consumer/core/b.ts"), "");
  assert.equal(about("consumer/a.test.ts", "admin/b.ts"), "");
  assert.match(about("consumer/core/a.ts", "admin/b.ts"), /consumer may not import admin/);
  assert.match(about("producer/a.ts", "retries/b.ts"), /producer may not import retries/);
  assert.match(about("admin/a.ts", "kafka.ts"), /admin may not import kafka.ts/);
});

test("a new folder or a loose file of the client needs a place in its order", () => {
  for (const path of ["src/libraries/client/a.ts", "src/libraries/client/new/a.ts"])
    assert.match(checkLayers(readLayers(), [{ path, text: "" }]).join(), /is in no folder/);
});

test("no module imports the simulator or another file of test/, not even in a test", () => {
  for (const from of ["core/a.ts", "core/a.test.ts", "core/a.fixture.ts"])
    assert.match(complaintsAbout(from, "../test/simulator/run.ts"), /outside the modules/);
});

test("fixtures may import what tests may, and only tests may import fixtures", () => {
  const fixture = { path: "src/core/a.fixture.ts", text: 'import "../raft/driver.ts";\n' };
  const driver = { path: "src/raft/driver.ts", text: "export const driver = 1;\n" };
  const probe = { path: "src/core/a.test.ts", text: 'import "./a.fixture.ts";\n' };
  assert.deepEqual(checkLayers(layers, [...base, driver, fixture, probe]), []);
  const product = { path: "src/core/b.ts", text: 'import "./a.fixture.ts";\n' };
  assert.match(
    checkLayers(layers, [...base, driver, fixture, product])[0] ?? "",
    /only tests may import/,
  );
});

test("a reserved folder is for the named modules", () => {
  const disk = { path: "src/storage/node/disk.ts", text: "export const disk = 1;\n" };
  const cli = {
    path: "src/cli/start.ts",
    text: 'const d = await import("../storage/node/disk.ts");\n',
  };
  assert.deepEqual(checkLayers(layers, [...base, disk, cli]), []);
  const driver = { path: "src/raft/driver.ts", text: 'import "../storage/node/disk.ts";\n' };
  assert.match(checkLayers(layers, [...base, disk, driver])[0] ?? "", /is reserved for cli/);
});

test("examples import the package by its name", () => {
  const own = { path: "examples/shop/a.ts", text: 'import "./b.ts";\nimport "moldau/client";\n' };
  const other = { path: "examples/shop/b.ts", text: "export const b = 1;\n" };
  assert.deepEqual(checkLayers(layers, [...base, own, other]), []);
  const inside = { path: "examples/shop/c.ts", text: 'import "../../src/core/a.ts";\n' };
  assert.match(checkLayers(layers, [...base, inside])[0] ?? "", /examples import the package/);
});

test("only entry points re-export", () => {
  const barrel = 'export { a } from "../core/a.ts";\n';
  const complaints = checkLayers(layers, [...base, { path: "src/storage/all.ts", text: barrel }]);
  assert.deepEqual(complaints, [
    "src/storage/all.ts re-exports, but is no entry point of the package",
  ]);
  const entry = { path: "src/index.ts", text: 'export * from "./core/a.ts";\n' };
  assert.deepEqual(checkLayers(layers, [...base, entry]), []);
});

test("a cycle is reported by its shortest path", () => {
  const graph = new Map([
    ["a", ["b"]],
    ["b", ["c", "a"]],
    ["c", ["a"]],
    ["d", ["a"]],
  ]);
  assert.deepEqual(findCycles(graph), [["a", "b", "a"]]);
  assert.deepEqual(findCycles(new Map([["x", ["x"]]])), [["x", "x"]]);
});

test("all forms of imports are found, and nothing that only looks like one", () => {
  const text = [
    'import * as one from "./one.ts";',
    'import two, { type Two } from "./two.ts";',
    'import "./three.ts";',
    'export type { Four } from "./four.ts";',
    'const five = await import("./five.ts");',
    'let six: import("./six.ts").Six;',
    'new Worker(new URL("./seven.ts", import.meta.url));',
    'import fs from "node:fs";',
    'export const text = "from";',
    'const from = { import: "./no.ts" };',
  ].join("\n");
  const found = importsOf({ path: "src/core/a.ts", text }).map((found) => found.target);
  assert.deepEqual(
    found.sort(),
    ["five", "four", "one", "seven", "six", "three", "two"].map((name) => `src/core/${name}.ts`),
  );
});

for (const [kind, line] of [
  ["an import", 'import { Frame } from "./frame.tsx";'],
  ["an import of a type", 'import type { Frame } from "./frame.tsx";'],
  ["a lazy import", 'const load = () => import("./frame.tsx");'],
]) {
  test(`${kind} that closes a cycle in the console's page is reported`, () => {
    const folder = "src/tools/console/page/parts/frame";
    const changed = consoleSources().map(({ path, text }) => ({
      path,
      text: path === `${folder}/theme.ts` ? `${line}\n${text}` : text,
    }));
    assert.match(cyclesIn(changed).join("\n"), /^cycle: .*frame\.tsx → .*theme\.ts/);
  });
}

test("the console's page has no cycle", () => {
  assert.deepEqual(cyclesIn(consoleSources()), []);
});

function consoleSources(): SourceFile[] {
  return (sourcesOfConsole ??= readSources().filter(({ path }) =>
    path.startsWith("src/tools/console/"),
  ));
}

function cyclesIn(files: readonly SourceFile[]): string[] {
  return checkLayers(readLayers(), files).filter((complaint) => complaint.startsWith("cycle"));
}

test("a folder with 40 source files needs subfolders, unless it has a file for each API", () => {
  const filesIn = (folder: string, count: number, ending = ".ts") =>
    Array.from({ length: count }, (_, i) => ({ path: `${folder}/file-${i}${ending}`, text: "" }));
  const fine = [...filesIn("src/raft", 39), ...filesIn("src/raft", 39, ".test.ts")];
  assert.deepEqual(checkLayers(layers, [...fine, ...filesIn("src/storage/messages", 90)]), []);
  assert.deepEqual(checkLayers(layers, filesIn("src/raft", 40)), [
    "src/raft has 40 source files; give it subfolders by job",
  ]);
});
