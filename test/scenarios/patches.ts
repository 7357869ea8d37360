/** Reads the known bugs of this folder, and applies them to copies of the source. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import process from "node:process";
import { fileURLToPath } from "node:url";
import {
  planClusterOf,
  planStreamsClusterOf,
  planTieredClusterOf,
} from "../simulator/knobs/cluster-plan.ts";
import { firstSeedWith, withDamage } from "../simulator/knobs/damage-plan.ts";
import { withFlushesOfSingleNode } from "../simulator/knobs/flush-plan.ts";
import { hasParts } from "../simulator/knobs/reductions.ts";
import { planOf } from "../simulator/knobs/seed-plan.ts";

const folder = dirname(fileURLToPath(import.meta.url));
const root = dirname(dirname(folder));
const PATCH_SUFFIX = ".patch";
/** Begins the names of bugs that only several nodes show. */
const CLUSTER_PREFIX = "cluster-";
/** Begins the names of bugs of `moldau/streams`, which runs on a cluster too. */
const STREAMS_PREFIX = "streams-";
/** Begins the names of bugs of tiered storage and backups. */
const TIERING_PREFIX = "tiering-";
const CLUSTER_NODES = 3;
/** At least one of so many seeds has the parts that a bug needs. */
const RARITY_MAX = 1000;

/** A bug as a patch of the source. */
export interface Scenario {
  readonly name: string;
  /** The patch file. */
  readonly path: string;
  /** Description of the bug: the text before the patch. */
  readonly what: string;
  /** The parts that the plan of a seed needs to show the bug, as `--with` of the simulator takes them. */
  readonly needs: readonly string[];
  /** The checkers that are meant to notice the bug. If there is none, any checker counts. */
  readonly checkers: readonly string[];
  /** The files that the patch changes. */
  readonly files: readonly string[];
  /** Nodes of the cluster that the simulator runs. */
  readonly nodes: number;
  /** Whether the simulator runs with `--streams`. */
  readonly streams: boolean;
  /** Whether it runs with `--tiering`. */
  readonly tiering: boolean;
}

/** All scenarios, by name. */
export function scenarios(): Scenario[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith(PATCH_SUFFIX))
    .sort()
    .map((name) => readScenario(join(folder, name)));
}

function readScenario(path: string): Scenario {
  const text = readFileSync(path, "utf8");
  const files = Array.from(text.matchAll(/^\+\+\+ b\/(\S+)/gm), ([, file]) => file ?? "");
  const [head = ""] = text.split(/^--- /m);
  const name = basename(path, PATCH_SUFFIX);
  const streams = name.startsWith(STREAMS_PREFIX);
  const tiering = name.startsWith(TIERING_PREFIX);
  const nodes = streams || tiering || name.startsWith(CLUSTER_PREFIX) ? CLUSTER_NODES : 1;
  const [what = ""] = head.split(/^(?:Needs|Found by): /m).map((part) => part.trim());
  const listAfter = (label: string): string[] =>
    RegExp(`^${label}: (.*)`, "m").exec(head)?.[1]?.split(", ") ?? [];
  const [needs, checkers] = [listAfter("Needs"), listAfter("Found by")];
  return { name, path, what, needs, checkers, files, nodes, streams, tiering };
}

/** Whether the plan of a seed has what the bug needs. */
export function canFind({ nodes, streams, tiering, needs }: Scenario, seed: number): boolean {
  if (streams) return hasParts(planStreamsClusterOf(seed, nodes), needs);
  const planCluster = tiering ? planTieredClusterOf : planClusterOf;
  const plan = withDamage(nodes > 1 ? planCluster(seed, nodes) : planOf(seed));
  return hasParts(withFlushesOfSingleNode(plan), needs);
}

/** The first seeds whose plans have what the bug needs. Fewer than `count` if hardly any has. */
export function seedsFor(scenario: Scenario, count: number): number[] {
  const seeds: number[] = [];
  const first = firstSeedWith(scenario.needs);
  for (let seed = first; seeds.length < count && seed < first + count * RARITY_MAX; seed++) {
    if (canFind(scenario, seed)) seeds.push(seed);
  }
  return seeds;
}

/** A copy of the source, in a folder of its own, that is removed with {@link Copy.remove}. */
export interface Copy {
  readonly path: string;
  readonly remove: () => void;
}

/** Copies the source of this checkout, or that of another copy, so that two runs compare the same source. */
export function copySource(from: string = root): Copy {
  const path = mkdtempSync(join(tmpdir(), "moldau-scenario-"));
  for (const name of ["src", "test/simulator", "package.json", "tsconfig.json"]) {
    cpSync(join(from, name), join(path, name), { recursive: true });
  }
  symlinkSync(join(root, "node_modules"), join(path, "node_modules"), "junction");
  return { path, remove: () => rmSync(path, { recursive: true, force: true }) };
}

/** Applies the bug to a copy. Throws when the patch does not fit. */
export function applyScenario({ path }: Scenario, copy: Copy): void {
  gitApply([path], copy.path);
}

/** The bugs whose patches do not fit this checkout, with the reasons. Git checks each patch against the unchanged source. */
export function outdatedAmong(some: readonly Scenario[]): string[] {
  try {
    gitApply(["--check", ...some.map(({ path }) => path)], root);
    return [];
  } catch (thrown) {
    if (some.length === 1) return [`${some[0]!.name}: ${String(thrown)}`];
    // Git stops at the first patch that does not fit, and does not name it.
    return some.flatMap((scenario) => outdatedAmong([scenario]));
  }
}

function gitApply(args: readonly string[], cwd: string): void {
  execFileSync("git", ["apply", ...args], {
    cwd,
    stdio: ["ignore", "ignore", "pipe"],
    // Without a ceiling git would patch a checkout around the temporary folder.
    env: { ...process.env, GIT_CEILING_DIRECTORIES: dirname(cwd) },
  });
}
