import { existsSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { refuseUsage } from "../../scripts/lib.ts";
import type { Product } from "../../test/interop/broker.ts";
import { root } from "../../test/interop/cache.ts";

const HELP = "See bench/README.md.";
const PRODUCTS: readonly Product[] = ["kafka", "moldau"];

export interface Options {
  readonly products: readonly Product[];
  /** Another clone, which is built. */
  readonly baseline: string | undefined;
  readonly quick: boolean;
  readonly save: boolean;
  /** For data and logs. It is removed at the exit, unless the run has failed or `--keep` is given. */
  readonly folder: string;
  isChosen(this: void, part: { readonly name: string }): boolean;
}

/** `parts` are the events or loads that the arguments may name. */
export function parseOptions(
  args: readonly string[],
  parts: readonly { readonly name: string }[],
): Options {
  const options = {
    target: { type: "string", default: "both" },
    baseline: { type: "string" },
    quick: { type: "boolean", default: false },
    save: { type: "boolean", default: false },
    keep: { type: "boolean", default: false },
  } as const;
  const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
  const { target, quick, save, keep } = values;
  const names = parts.map(({ name }) => name);
  const unknown = positionals.find((name) => !names.includes(name));
  if (unknown !== undefined) refuseUsage(`${unknown} is none of ${names.join(", ")}`, HELP);
  const products = PRODUCTS.filter((product) => target === "both" || target === product);
  if (products.length === 0) refuseUsage(`--target ${target} is neither kafka nor moldau`, HELP);
  if (save && (quick || target !== "both"))
    refuseUsage("--save needs both products, and cannot have --quick", HELP);
  const baseline = values.baseline === undefined ? undefined : resolve(values.baseline);
  if (baseline !== undefined && !existsSync(join(baseline, "dist")))
    refuseUsage(`${baseline} has no folder dist`, "Run `npm run build` in that clone.");
  const base = join(root, ".cache", "bench");
  mkdirSync(base, { recursive: true });
  const folder = mkdtempSync(join(base, "pauses-"));
  process.on("exit", (code) => {
    if (keep || code === 1) console.log(`# kept: ${folder}`);
    else rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
  const isChosen: Options["isChosen"] = ({ name }) =>
    positionals.length === 0 || positionals.includes(name);
  return { products, baseline, quick, save, folder, isChosen };
}
