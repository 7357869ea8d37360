/** The command line of every checker that plays one generated run for each seed. */
import process from "node:process";
import { parseArgs } from "node:util";
import { messageOf } from "../../src/common/core/errors.ts";
import type { SimTrace } from "../../src/common/platform/simulated/trace.ts";

/** An option without a `value` is a flag. `N` is a positive whole number, and `LIST` has names and commas. */
interface SeedOption {
  readonly about: string;
  readonly value?: "N" | "LIST";
  readonly choices?: readonly (number | string)[];
}

type Options = Readonly<Record<string, SeedOption>>;

/** The options that the user has given. */
export type Given<Declared extends Options> = {
  readonly [Name in keyof Declared]?: Declared[Name]["value"] extends "N"
    ? number
    : Declared[Name]["value"] extends "LIST"
      ? readonly string[]
      : true;
};

export interface SeedResult {
  /** The broken rule, in one line. It follows the words `seed N fails`. */
  readonly failure: string | undefined;
  /** These lines are printed if the seed fails, or if it is the only one. */
  readonly details: readonly string[];
  /** The flags that repeat this run, if they differ from the given ones. */
  readonly flags?: readonly string[];
  readonly virtualMs?: number;
  /** How often the run reached each state that makes it worthwhile. */
  readonly reached?: ReadonlyMap<string, number>;
}

interface SeededChecker<Declared extends Options> {
  /** The name after `npm run fuzz --`. */
  readonly script: string;
  readonly about: string;
  readonly options: Declared;
  /** Throws if the options do not fit together. */
  check?(given: Given<Declared>): void;
  /** The seeds to run, without an end. By default these are all seeds from `first` on. */
  seeds?(given: Given<Declared>, first: number | undefined): Iterator<number, never>;
  play(seed: number, given: Given<Declared & typeof COMMON>): Promise<SeedResult>;
}

const COMMON = {
  seed: { about: "the first seed (default: 1)", value: "N" },
  seeds: { about: "the number of seeds (default: 1)", value: "N" },
  first: { about: "stop at the first failure" },
} as const;
const FLAG_COLUMNS = 16;

export async function runSeeds<const Declared extends Options>(
  checker: SeededChecker<Declared>,
): Promise<void> {
  const given = readOptions(checker);
  const { seed: first, seeds: count = 1, first: stopsAtFailure }: Given<typeof COMMON> = given;
  const seeds = checker.seeds?.(given, first) ?? seedsFrom(first ?? 1);
  const reached = new Map<string, number>();
  let [passed, failed, virtualMs, seed] = [0, 0, 0, 0];
  while (passed + failed < count && !(stopsAtFailure && failed > 0)) {
    seed = seeds.next().value;
    const result = await checker.play(seed, given).catch(crashed);
    virtualMs += result.virtualMs ?? 0;
    for (const [name, times] of result.reached ?? [])
      reached.set(name, times + (reached.get(name) ?? 0));
    if (result.failure === undefined) {
      passed++;
      if (count === 1) for (const line of result.details) print(line);
      continue;
    }
    failed++;
    const flags = result.flags ?? flagsOf(checker.options, given);
    print(`seed ${seed} fails ${result.failure}`);
    for (const line of result.details) print(line.replaceAll(/^/gm, "  "));
    print(`  repeat it: npm run fuzz -- ${[checker.script, "--seed", seed, ...flags].join(" ")}`);
  }
  const simulated = virtualMs === 0 ? "" : `, ${Math.round(virtualMs / 1000)} s simulated`;
  print(`up to seed ${seed} in ${process.uptime().toFixed(1)} s${simulated}`);
  if (reached.size > 0)
    print(`reached: ${Array.from(reached, ([name, times]) => `${times} ${name}`).join(", ")}`);
  print(`${passed} passed, ${failed} failed`);
  process.exitCode = failed === 0 ? 0 : 1;
}

/** The result of a checker that keeps its story in a trace. */
export function resultOfStory(story: {
  readonly failure: string | undefined;
  readonly trace: SimTrace;
}): SeedResult {
  const { failure, trace } = story;
  return {
    failure: failure === undefined ? undefined : `because ${failure}`,
    details: trace.milestones(),
    virtualMs: trace.nowMs,
    reached: trace.counts,
  };
}

export function* seedsFrom(first: number): Generator<number, never> {
  for (let seed = first; ; seed++) yield seed;
}

export function print(text: string): void {
  process.stdout.write(`${text.trimEnd()}\n`);
}

/** The command line that gives these options. */
export function flagsOf<Declared extends Options>(
  options: Declared,
  given: Given<Declared>,
): string[] {
  return Object.entries<unknown>(given).flatMap(([name, value]) => {
    if (!Object.hasOwn(options, name)) return [];
    if (Array.isArray(value)) return value.length === 0 ? [] : [`--${name} "${value.join()}"`];
    return [typeof value === "number" ? `--${name} ${value}` : `--${name}`];
  });
}

function crashed(thrown: unknown): SeedResult {
  const stack = thrown instanceof Error ? thrown.stack : undefined;
  return { failure: `with an error: ${messageOf(thrown)}`, details: stack?.split("\n") ?? [] };
}

/** Exits after the help, or if an option is invalid. */
function readOptions<Declared extends Options>(
  checker: SeededChecker<Declared>,
): Given<Declared & typeof COMMON> {
  const declared = Object.entries<SeedOption>({ ...COMMON, ...checker.options });
  const usage = usageOf(checker.script, checker.about, declared);
  if (process.argv.includes("--help") || process.argv.includes("-h")) {
    print(usage);
    process.exit(0);
  }
  try {
    const typeOf = ({ value }: SeedOption): "boolean" | "string" =>
      value === undefined ? "boolean" : "string";
    const { values } = parseArgs({
      options: Object.fromEntries(declared.map(([name, one]) => [name, { type: typeOf(one) }])),
    });
    const entries = declared.flatMap(([name, option]) => {
      const text = values[name];
      if (text === undefined) return [];
      return [[name, typeof text === "string" ? parseValue(name, option, text) : true]];
    });
    const given = Object.fromEntries(entries) as Given<Declared & typeof COMMON>;
    checker.check?.(given);
    return given;
  } catch (thrown) {
    process.stderr.write(`${messageOf(thrown)}\n\n${usage}\n`);
    return process.exit(2);
  }
}

function parseValue(name: string, { value, choices }: SeedOption, text: string): number | string[] {
  if (value === "N" && !/^[1-9]\d{0,14}$/.test(text))
    throw new Error(`--${name} takes a whole number above 0, not "${text}"`);
  const parsed = value === "N" ? Number(text) : text.split(",").filter((item) => item !== "");
  const unknown = [parsed].flat().find((item) => choices?.includes(item) === false);
  if (unknown !== undefined) throw new Error(`--${name} does not take "${unknown}"`);
  return parsed;
}

function usageOf(script: string, about: string, options: readonly [string, SeedOption][]): string {
  const lines = options.flatMap(([name, option]) => [
    `${`--${name} ${option.value ?? ""}`.padEnd(FLAG_COLUMNS)}${option.about}`,
    ...(option.value === "LIST" ? (option.choices ?? []) : []).map(
      (choice) => `${"".padEnd(FLAG_COLUMNS)}  ${choice}`,
    ),
  ]);
  return `${about}

Usage
  npm run fuzz -- ${script} [options]

Options
      ${lines.join("\n      ")}
  -h, --help          print this text`;
}
