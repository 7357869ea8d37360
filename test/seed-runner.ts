/** The command line of the checkers that play one generated story for each seed. */
import process from "node:process";
import { parseArgs } from "node:util";
import type { LogSink } from "../src/logging/logger.ts";
import type { SimTrace } from "../src/platform/simulated/trace.ts";

/** An option that takes a positive whole number. */
interface CountOption {
  readonly about: string;
  readonly default: number;
  readonly choices?: readonly number[];
}

type Story<Name extends string> = Record<Name | "seed", number> & {
  readonly kinds: readonly string[];
  readonly log?: LogSink;
};

interface SeededChecker<Name extends string> {
  /** The name after `npm run`. */
  readonly script: string;
  readonly about: string;
  readonly counts: Readonly<Record<Name, CountOption>>;
  /** The parts of which a story is made, and their heading in the help. */
  readonly kinds: readonly string[];
  readonly kindsTitle: string;
  play(
    story: Story<Name>,
  ): Promise<{ readonly failure: string | undefined; readonly trace: SimTrace }>;
}

const SEED_OPTIONS = {
  seed: { about: "the first seed", default: 1 },
  seeds: { about: "the number of seeds", default: 1 },
};
const FLAG_COLUMNS = 15;

export async function runSeeds<Name extends string>(checker: SeededChecker<Name>): Promise<void> {
  const story = parseOptions(checker);
  const { seed: first, seeds, kinds } = story;
  const flags = (Object.keys(checker.counts) as Name[]).map((name) => `--${name} ${story[name]}`);
  if (kinds !== checker.kinds) flags.push(`--with "${kinds.join()}"`);
  const totals = new Map<string, number>();
  let failed = 0;
  let virtualMs = 0;
  for (let seed: number = first; seed < first + seeds; seed++) {
    const { failure, trace } = await checker.play({ ...story, seed });
    virtualMs += trace.nowMs;
    for (const [name, times] of trace.counts) totals.set(name, times + (totals.get(name) ?? 0));
    if (failure !== undefined || seeds === 1) print(trace.milestones().join("\n"));
    if (failure === undefined) continue;
    failed++;
    print(`seed ${seed} fails: ${failure}`);
    print(`  repeat it: npm run ${checker.script} -- --seed ${seed} ${flags.join(" ")}`);
  }
  print(
    `${(virtualMs / 3_600_000).toFixed(1)} hours simulated in ${process.uptime().toFixed(1)} s`,
  );
  print(`reached: ${Array.from(totals, ([name, times]) => `${times} ${name}`).join(", ")}`);
  print(`${seeds - failed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}

/** Exits after the help, or if an option is invalid. */
function parseOptions<Name extends string>(checker: SeededChecker<Name>): Story<Name | "seeds"> {
  const options = Object.entries<CountOption>({ ...SEED_OPTIONS, ...checker.counts });
  const { values } = parseArgs({
    options: {
      ...Object.fromEntries(options.map(([name]) => [name, { type: "string" } as const])),
      with: { type: "string" },
      log: { type: "boolean" },
      help: { type: "boolean", short: "h" },
    },
  });
  const given = new Map(Object.entries(values));
  const kinds = values.with?.split(",") ?? checker.kinds;
  let isValid = kinds.every((kind) => checker.kinds.includes(kind));
  const counts: Record<string, number> = {};
  for (const [name, option] of options) {
    const count = Number(given.get(name) ?? option.default);
    isValid &&=
      Number.isSafeInteger(count) && count > 0 && option.choices?.includes(count) !== false;
    counts[name] = count;
  }
  if (values.help === true || !isValid) {
    print(usageOf(checker, options));
    process.exit(isValid ? 0 : 2);
  }
  return {
    ...(counts as Record<Name | "seed" | "seeds", number>),
    kinds,
    ...(values.log === true && { log: print }),
  };
}

function usageOf(
  { script, about, kinds, kindsTitle }: Omit<SeededChecker<string>, "counts" | "play">,
  options: readonly [string, CountOption][],
): string {
  const lines = options.map(
    ([name, option]) =>
      `${`--${name} N`.padEnd(FLAG_COLUMNS)}${option.about} (default: ${option.default})`,
  );
  return `${about}

Usage
  npm run ${script} -- [options]

Options
      ${lines.join("\n      ")}
      --with KINDS   choose only from these ${kindsTitle.toLowerCase()}, separated by commas
      --log          print the log of the nodes
  -h, --help         print this text

${kindsTitle}
  ${kinds.join("\n  ")}`;
}

function print(text: string): void {
  process.stdout.write(`${text.trimEnd()}\n`);
}
