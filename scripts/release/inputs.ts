/** Finds the files that can change the result of a part of the release check. In doubt, a file counts for all parts. */
import { existsSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { groups } from "../../test/interop/parts.ts";
import { root } from "../lib.ts";
import { isAtOrBelow, suiteOf } from "../test-runner/suites.ts";
import { partOfTest, type Part } from "./parts.ts";

/** Tests and the code that supports them. A folder `fixtures` holds data, whatever the names of its files are. */
const TEST_CODE =
  /^(?!.*\/fixtures\/)(?:(?:test|bench|scripts\/(?:checks|docs|hunt|mutation|output-fields|release|site))\/.*|.*\.(?:test|fixture|fuzz|bench))\.ts$/;
const PAGE = /^(?!.*\/fixtures\/).*\.md$|^docs\/images\//;
const PROGRAM = /\.(?:[cm]?[jt]s|tsx|sh)$/;
/** The test runner and the benchmarks find these files by the end of their names. */
const FOUND_BY_NAME = /\.(?:test|bench)\.ts$/;

const NPM_SCRIPTS = "scripts/run.mjs";
const INTEROP_GROUPS = "test/interop/parts.ts";
/** These files count for all parts. They name the programs of all parts, so each part begins at its own instead. */
const DISPATCHERS = [NPM_SCRIPTS, "scripts/release/release-check.ts"];
/** Only the relative paths in these files and folders count. Their other names are not files that they use. */
const WITH_OTHER_NAMES = [
  "scripts/build", // the files of the packages
  "scripts/test-runner", // examples in the help
  "scripts/docs/marked-blocks.ts", // pages that count by their blocks
  "test/interop/parts/client.ts", // tests that it leaves out
  "test/real-time/stream-store/again.release.test.ts", // URLs
  "test/real-time/upgrades/manual.fixture.ts", // the pages of a release
  "test/real-time/upgrades/releases.fixture.ts",
];

const COMMENT_OR_TITLE = /^\s*(?:\/\/.*|\/\*\*.*\*\/$|\* .*|test\("[^"]*")/gm;
/** The last arguments of a call such as `join(root, "docs", "README.md")`. */
const JOINED_PATH = /(?<=\w,\s*)(?:"(?:[\w/-]+|\.\.)",\s*)+"[\w./-]+"(?=,?\s*\))/g;
const BESIDE_THE_FILE =
  /(?<=import\.meta\.dirname,\s*")|(?<=new URL\(\s*")(?=[^"]+",\s*import\.meta)/g;
/** A name at the end of a sentence is part of a message. */
const FILE_NAME = /(?<![\w./-])[\w./-]*\w\.(?:ts|md|png|svg)(?![\w.])/g;
const LINK = /(?<=\]\()[^)#\s:]+(?=[)#])/g;

const isTest = (path: string): boolean => path.endsWith(".test.ts");

function textOf(path: string): string {
  return existsSync(join(root, path)) ? readFileSync(join(root, path), "utf8") : "";
}

function reach(starts: readonly string[], next: (path: string) => readonly string[]): Set<string> {
  const reached = new Set(starts);
  for (const path of reached) for (const target of next(path)) reached.add(target);
  return reached;
}

/** The files of the clone, and which of them each part uses. The parts' marked blocks are recorded while they run. */
export class Inputs {
  readonly #paths: readonly string[];
  readonly #byName: ReadonlyMap<string, readonly string[]>;
  readonly #named = new Map<string, readonly string[]>();
  /** The file of each npm script. */
  readonly #scripts: ReadonlyMap<string, string>;
  readonly #ofAllParts: ReadonlySet<string>;

  constructor(paths: readonly string[]) {
    this.#paths = paths;
    this.#byName = Map.groupBy(paths, (path) => posix.basename(path));
    const rows = textOf(NPM_SCRIPTS).matchAll(/"?([\w-]+)"?: \{\s*file: "([^"]+)"/g);
    this.#scripts = new Map(Array.from(rows, ([, name = "", file = ""]) => [name, file]));

    // Code that no test and no npm script seems to use is started in a way that this file cannot see.
    const used = reach(
      [...paths.filter((path) => FOUND_BY_NAME.test(path)), ...this.#scripts.values()],
      (path) => this.#namedBy(path),
    );
    const shared = paths.filter(
      (path) => !PAGE.test(path) && !(TEST_CODE.test(path) && used.has(path)),
    );
    this.#ofAllParts = reach([...shared, ...DISPATCHERS, "scripts/release/progress.ts"], (path) =>
      this.#namedBy(path),
    );
  }

  /** The files that can change the result of a part. */
  of(name: string, part: Part): ReadonlySet<string> {
    const { interopGroup, readsManual } = part;
    const own = reach(this.#startsOf(name, part), (path) =>
      path === INTEROP_GROUPS && interopGroup !== undefined ? [] : this.#namedBy(path),
    );
    const manual = readsManual ? reach(["docs/README.md"], linksOf) : new Set<string>();
    return new Set(
      this.#paths.filter((path) => this.#ofAllParts.has(path) || own.has(path) || manual.has(path)),
    );
  }

  #startsOf(name: string, part: Part): string[] {
    const { preparation, commands = [], interopGroup, repeatedTests, reads } = part;
    const scripts = [preparation ?? [], ...commands].flatMap((command) => command.slice(0, 1));
    const starts = this.#paths.filter(
      (path) =>
        reads?.test(path) === true ||
        partOfTest(path) === name ||
        (repeatedTests !== undefined &&
          isAtOrBelow(path, repeatedTests) &&
          isTest(path) &&
          suiteOf(path) === "quick"),
    );
    if (interopGroup !== undefined) {
      scripts.push("interop");
      const tests = (groups.get(interopGroup) ?? []).flatMap(({ files = [] }) => files);
      starts.push(`test/interop/groups/${interopGroup}.ts`, ...tests);
    }
    for (const script of scripts) {
      const file = this.#scripts.get(script);
      if (file === undefined) throw new Error(`${NPM_SCRIPTS} has no script ${script}`);
      starts.push(file);
    }
    return starts;
  }

  /** The test code and the pages that a program names, whether it imports, starts or reads them. */
  #namedBy(path: string): readonly string[] {
    if (DISPATCHERS.includes(path)) return [];
    // The check of layers ensures that the product imports no test code.
    if (!PROGRAM.test(path) || (path.startsWith("src/") && !TEST_CODE.test(path))) return [];
    let named = this.#named.get(path);
    if (named === undefined) {
      const text = textOf(path)
        .replaceAll(COMMENT_OR_TITLE, "")
        .replaceAll(JOINED_PATH, (words) => words.replaceAll(/",\s*"/g, "/"))
        .replaceAll(BESIDE_THE_FILE, "./");
      const hasOtherNames = WITH_OTHER_NAMES.some((place) => isAtOrBelow(path, place));
      const names = (text.match(FILE_NAME) ?? []).filter(
        (name) => !hasOtherNames || name.startsWith("."),
      );
      const runsScripts = TEST_CODE.test(path) && text.includes("run.mjs");
      const scripts = [...this.#scripts].filter(
        ([name]) => runsScripts && text.includes(`"${name}"`),
      );
      named = [...names, ...scripts.map(([, file]) => file)]
        .flatMap((name) => this.#filesCalled(name, path))
        .filter((target) => TEST_CODE.test(target) || PAGE.test(target));
      this.#named.set(path, named);
    }
    return named;
  }

  /** If the folder is not clear from the name, every file with that name counts. */
  #filesCalled(name: string, user: string): readonly string[] {
    const candidates = this.#byName.get(posix.basename(name)) ?? [];
    const places = [posix.join(posix.dirname(user), name), name];
    const exact = candidates.filter((path) => places.includes(path));
    return exact.length > 0 && (name.includes("/") || PAGE.test(name)) ? exact : candidates;
  }
}

function linksOf(page: string): string[] {
  const links = page.endsWith(".md") ? (textOf(page).match(LINK) ?? []) : [];
  return links.map((link) => posix.join(posix.dirname(page), link));
}
