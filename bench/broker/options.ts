import { parseArgs } from "node:util";
import type { Product } from "../../test/interop/broker.ts";
import type { Load } from "./load.ts";
import type { Suite } from "./suites.ts";

const SAVED_ROUNDS_MIN = 5;

export interface Options {
  readonly rounds: number;
  readonly quick: boolean;
  readonly keep: boolean;
  /** Whether the table goes into `docs/reference/performance.md`. */
  readonly save: boolean;
  readonly isChosen: (load: Load) => boolean;
  readonly products: readonly [Product, ...Product[]];
}

export function parseOptions(suite: Suite, args: readonly string[]): Options {
  const names = new Set([...suite.beforeWarmUp, ...suite.loads].flatMap((load) => load.names));
  function usage(problem: string): never {
    console.error(`${problem}
usage: npm run bench [-- [cluster] [--quick] [--keep] [--save] [--rounds N] [--target kafka|moldau|both] NAME…]
names: ${[...names].join(" ")}
or: npm run bench -- client|console|compaction|starts [OPTION…], as bench/README.md describes them`);
    process.exit(2);
  }
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      quick: { type: "boolean", default: false },
      keep: { type: "boolean", default: false },
      save: { type: "boolean", default: false },
      rounds: { type: "string" },
      target: { type: "string", default: "both" },
    },
  });
  const { quick, keep, save, target } = values;
  const rounds = Number(values.rounds ?? (quick ? 1 : SAVED_ROUNDS_MIN));
  if (!Number.isInteger(rounds) || rounds < 1) usage(`--rounds ${values.rounds} is no count`);
  const unknown = positionals.find((name) => !names.has(name));
  if (unknown !== undefined) usage(`there is no load ${unknown}`);
  if (target !== "kafka" && target !== "moldau" && target !== "both")
    usage(`there is no target ${target}`);
  if (save && (quick || rounds < SAVED_ROUNDS_MIN || target !== "both")) {
    usage(`--save needs both products, ${SAVED_ROUNDS_MIN} rounds or more, and no --quick`);
  }
  const isChosen = (load: Load): boolean =>
    positionals.length === 0
      ? load.isOptional !== true
      : load.names.some((name) => positionals.includes(name));
  return {
    rounds,
    quick,
    keep,
    save,
    isChosen,
    products: target === "both" ? ["kafka", "moldau"] : [target],
  };
}
