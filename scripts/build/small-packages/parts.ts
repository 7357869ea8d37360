/**
 * Divides the modules into files. Most of the time of an import goes into parsing, so the code for producing, for
 * consuming and for each other job is loaded only when a program first uses it.
 */
import { posix } from "node:path";
import { compileFunction } from "node:vm";
import type { OutputChunk } from "rolldown";
import { pathInClone } from "../../lib.ts";

/** The part that is loaded with the import. */
export const CORE = "core";

/** `Kafka` names the classes in these files when it connects or closes. */
const ALWAYS_USED =
  /^src\/libraries\/client\/.*\/(?:admin|consumer|share-consumer|producer|shared-engine|transactional-producers)\.ts$/;

export const LATER_PARTS: Readonly<Record<string, RegExp>> = {
  producing: /^src\/libraries\/(?:client|kafkajs)\/producer\/|^src\/common\/records\/build\.ts$/,
  consuming:
    /^src\/libraries\/(?:client|kafkajs)\/(?:consumer|group|reading)\/|^src\/common\/records\/(?:legacy|wide-timestamps)\.ts$/,
  "share-groups": /^src\/libraries\/client\/(?:share|worker\/queue)\//,
  workers:
    /^src\/libraries\/client\/(?:worker|retries|failures)\/|^src\/common\/records\/done-note\.ts$/,
  selection: /^src\/tools\/selection\//,
  administration: /^src\/libraries\/(?:client|kafkajs)\/(?:admin|calls)\//,
};

type Use = readonly [user: OutputChunk, used: OutputChunk];

/** Runs the entry point with its imports, and notes which modules each one uses while it is evaluated. */
function usesWhileLoading(
  modules: readonly OutputChunk[],
  entry: OutputChunk,
): { loaded: OutputChunk[]; uses: Use[] } {
  const byFile = new Map(modules.map((module) => [module.fileName, module]));
  const loaded = new Map<OutputChunk, object>();
  const uses: Use[] = [];
  let running = entry;
  const load = (module: OutputChunk): object => {
    const known = loaded.get(module);
    if (known !== undefined) return known;
    const require = (path: string): unknown => {
      const used = byFile.get(posix.join(posix.dirname(module.fileName), path));
      if (used === undefined) return process.getBuiltinModule(path);
      return new Proxy(load(used), {
        get(exported, name): unknown {
          uses.push([running, used]);
          return Reflect.get(exported, name);
        },
      });
    };
    const exports = {};
    const importer = running;
    loaded.set(module, exports);
    running = module;
    compileFunction(module.code, ["exports", "require"]).call(undefined, exports, require);
    running = importer;
    return exports;
  };
  // An application's `import` reads every export.
  Object.values(load(entry));
  return { loaded: [...loaded.keys()], uses };
}

function wantedPart({ facadeModuleId }: OutputChunk): string {
  const path = pathInClone(facadeModuleId ?? "");
  if (ALWAYS_USED.test(path)) return CORE;
  return Object.entries(LATER_PARTS).find(([, pattern]) => pattern.test(path))?.[0] ?? CORE;
}

/**
 * The part of each module that `entry` imports, by its path. `modules` has one CommonJS file for each. A module moves
 * to the core if another part needs it to load, so the parts can be loaded in any order.
 */
export function partsOf(
  modules: readonly OutputChunk[],
  entry: string,
): Map<string | null, string> {
  const { loaded, uses } = usesWhileLoading(
    modules,
    modules.find((module) => module.facadeModuleId === entry)!,
  );
  const parts = new Map(loaded.map((module) => [module, wantedPart(module)]));
  const crosses = ([user, used]: Use): boolean =>
    parts.get(used) !== CORE && parts.get(used) !== parts.get(user);
  for (let use = uses.find(crosses); use !== undefined; use = uses.find(crosses)) {
    parts.set(use[1], CORE);
  }
  return new Map([...parts].map(([module, part]) => [module.facadeModuleId, part]));
}
