import { pushAll } from "../../../common/core/lists.ts";
import { catalog, entryOf, loadCommand, loadCommands, type CatalogEntry } from "./catalog.ts";
import {
  argumentBounds,
  parseFlags,
  type CommandSpec,
  type Flags,
  type OptionSpec,
} from "./command.ts";
import { applyRules } from "./flag-rules.ts";
import type { Given } from "./option.ts";
import { elsewhere, withoutRunClass } from "../kafka/names.ts";
import { adviceFor, adviceForCount, everywhere, foreignFlagsOf } from "./foreign-flags.ts";
import { usageProblem, type Problem } from "../terminal/problem.ts";
import { nearest } from "../../../common/core/nearest-name.ts";

/** A parsed command line. */
export type Parsed =
  | {
      readonly kind: "run";
      readonly spec: CommandSpec;
      readonly args: readonly string[];
      /** The options by their long names, before their values are checked. */
      readonly given: ReadonlyMap<string, Given>;
      /** About the flags that have no effect. */
      readonly warnings: readonly string[];
    }
  | { readonly kind: "help"; readonly topic: HelpTopic }
  | { readonly kind: "version" };

/** The topic of a help page. */
export type HelpTopic =
  | { readonly kind: "root" }
  | { readonly kind: "noun"; readonly entry: CatalogEntry; readonly specs: readonly CommandSpec[] }
  | { readonly kind: "command"; readonly spec: CommandSpec }
  | { readonly kind: "page"; readonly page: HelpPage };

export const HELP_PAGES = ["connection", "output", "template"] as const;
export type HelpPage = (typeof HELP_PAGES)[number];

const HELP_FLAGS: ReadonlySet<string> = new Set(["-h", "--help", "--help-all"]);
const VERSION_FLAGS: ReadonlySet<string> = new Set(["-V", "--version"]);
/** Verbs of other tools. */
const VERB_ALIASES: Readonly<Record<string, string>> = {
  ls: "list",
  rm: "delete",
  desc: "describe",
};

/** Parses a command line. Throws a usage {@link Problem} that suggests the most similar word. */
export async function parseCommandLine(given: readonly string[]): Promise<Parsed> {
  const argv = withoutRunClass(given);
  const first = firstWord(argv, []);
  if (first === undefined) {
    const flag = argv[0];
    if (flag === undefined || HELP_FLAGS.has(flag))
      return { kind: "help", topic: { kind: "root" } };
    if (VERSION_FLAGS.has(flag)) return { kind: "version" };
    throw usageProblem(`"${flag}" needs a command`, "see: moldau --help");
  }
  if (first.word === "help")
    return { kind: "help", topic: await helpTopic(argv.slice(first.at + 1)) };
  const entry = entryOf(first.word);
  if (entry === undefined) throw unknownCommand(first.word);
  const rest = argv.toSpliced(first.at, 1);
  const found = await findPlainCommand(entry, rest);
  if (found !== undefined) return parseFor(found.spec, found.rest);
  return parseWithin(entry, await loadCommands(entry), rest);
}

/**
 * Finds a command without loading the other verbs of its noun. This works unless an option of single commands comes
 * before the verb, because only their declarations say whether the next word is its value.
 */
export async function findPlainCommand(
  entry: CatalogEntry,
  argv: readonly string[],
): Promise<{ readonly spec: CommandSpec; readonly rest: readonly string[] } | undefined> {
  if (entry.verbs.size === 1 && entry.verbs.has(""))
    return { spec: await loadCommand(entry, ""), rest: argv };
  let at = 0;
  while (EVERYWHERE_WITH_VALUE.includes(argv[at] ?? "")) at += 2;
  const verb = argv[at] ?? "";
  if (argv[at] === "" || !entry.verbs.has(verb)) return undefined;
  return { spec: await loadCommand(entry, verb), rest: argv.toSpliced(at, 1) };
}

/** Parses the verb of a noun, then its options and arguments. */
function parseWithin(
  entry: CatalogEntry,
  specs: readonly CommandSpec[],
  argv: readonly string[],
): Parsed {
  const alone = specs.find((spec) => spec.name === entry.word);
  const verb = firstWord(
    argv,
    specs.flatMap(({ options }) => options),
  );
  if (verb === undefined) {
    if (argv.some((arg) => VERSION_FLAGS.has(arg))) return { kind: "version" };
    if (alone !== undefined && !argv.some((arg) => HELP_FLAGS.has(arg)))
      return parseFor(alone, argv);
    const [flag] = argv.filter((arg) => !HELP_FLAGS.has(arg));
    if (flag === undefined || argv.some((arg) => HELP_FLAGS.has(arg))) {
      return { kind: "help", topic: { kind: "noun", entry, specs } };
    }
    throw usageProblem(`"moldau ${entry.word}" needs a verb: ${verbsOf(specs).join(", ")}`);
  }
  const spec = commandOfVerb(entry, specs, verb.word);
  if (spec !== undefined) return parseFor(spec, argv.toSpliced(verb.at, 1));
  const near = nearest(verb.word, verbsOf(specs));
  throw usageProblem(
    `there is no "moldau ${entry.word} ${verb.word}"`,
    near === undefined
      ? `use one of: ${verbsOf(specs).join(", ")}`
      : `did you mean: moldau ${entry.word} ${near}`,
  );
}

function commandOfVerb(
  entry: CatalogEntry,
  specs: readonly CommandSpec[],
  verb: string,
): CommandSpec | undefined {
  const named = (word: string): CommandSpec | undefined =>
    specs.find(({ name }) => name === `${entry.word} ${word}`);
  return named(verb) ?? named(VERB_ALIASES[verb] ?? verb);
}

/** The verbs of commands. */
export function verbsOf(specs: readonly CommandSpec[]): string[] {
  return specs
    .filter(({ name }) => name.includes(" "))
    .map(({ name }) => name.slice(name.indexOf(" ") + 1));
}

function unknownCommand(word: string): Problem {
  const instead = elsewhere(word);
  if (instead !== undefined) return usageProblem(`Moldau has no ${word}`, instead);
  const words = catalog.map((entry) => entry.word);
  const near = nearest(word, words);
  return usageProblem(
    `there is no "moldau ${word}"`,
    near === undefined ? "see: moldau --help" : `did you mean: moldau ${near}`,
  );
}

async function helpTopic(words: readonly string[]): Promise<HelpTopic> {
  const [first, second] = words.filter((word) => !word.startsWith("-"));
  if (first === undefined) return { kind: "root" };
  const page = HELP_PAGES.find((name) => name === first);
  if (page !== undefined) return { kind: "page", page };
  const entry = entryOf(first);
  if (entry === undefined) throw unknownCommand(first);
  const specs = await loadCommands(entry);
  const alone = specs.find(({ name }) => name === entry.word);
  const isNoun = specs.length > 1;
  const spec =
    second === undefined ? (isNoun ? undefined : alone) : commandOfVerb(entry, specs, second);
  if (spec !== undefined) return { kind: "command", spec };
  return { kind: "noun", entry, specs };
}

/**
 * Finds the first argument that is neither an option nor the value of one: options can come before the command, as in
 * `moldau -b host:9092 topic list`. `options` has the flags that take a value; those of all commands are known.
 */
export function firstWord(
  argv: readonly string[],
  options: readonly OptionSpec[],
): { readonly word: string; readonly at: number } | undefined {
  const withValue = new Set([
    ...EVERYWHERE_WITH_VALUE,
    ...flagsWithValue(options),
    ...flagsWithValue(everywhere),
  ]);
  for (let at = 0; at < argv.length; at++) {
    const arg = argv[at] ?? "";
    if (arg === "--") return undefined;
    if (!isFlag(arg)) return { word: arg, at };
    if (withValue.has(arg)) at++;
  }
  return undefined;
}

const EVERYWHERE_WITH_VALUE = [
  "-b",
  "--bootstrap",
  "-X",
  "--override",
  "--profile",
  "--command-config",
  "--timeout",
  "-o",
  "--output",
];

function* flagsWithValue(options: readonly Pick<OptionSpec, "flags">[]): Generator<string> {
  for (const { flags } of options) {
    const { name, letter, value } = parseFlags(flags);
    if (value?.required !== true) continue;
    yield `--${name}`;
    if (letter !== undefined) yield `-${letter}`;
  }
}

/** `-5` is a number, and `-` stands for standard input. */
function isFlag(arg: string): boolean {
  return arg.length > 1 && arg.startsWith("-") && !/^-\d/.test(arg);
}

/** Parses the options and arguments of one command. */
export function parseFor(spec: CommandSpec, argv: readonly string[]): Parsed {
  const reading = new Reading(spec, argv);
  if (reading.wants === "help") return { kind: "help", topic: { kind: "command", spec } };
  if (reading.wants === "version") return { kind: "version" };
  const { args, values: given } = reading;
  if (!given.has("schema")) checkArguments(spec, args);
  const rules = [spec, ...spec.options].flatMap((declared) => declared.rules ?? []);
  const named = (spec.args ?? []).map(({ name }, at) => [name, args[at]] as const);
  const warnings = [...reading.warnings, ...applyRules(rules, new Map([...named, ...given]))];
  return { kind: "run", spec, args, given, warnings };
}

/** An option as the parser knows it. */
interface KnownOption {
  readonly flags: Flags;
  readonly repeatable: boolean;
  /** For a flag of another tool: the option that it sets, and the value if it implies one. */
  readonly means?: string;
  readonly value?: string;
  readonly spec?: OptionSpec;
}

/** One pass over the arguments of a command. */
class Reading {
  readonly values = new Map<string, Given>();
  readonly args: string[] = [];
  readonly warnings: string[] = [];
  wants: "help" | "version" | undefined;
  #hasNamedArgument = false;
  readonly #spec: CommandSpec;
  readonly #argv: readonly string[];
  readonly #byFlag = new Map<string, KnownOption>();
  #at = 0;

  constructor(spec: CommandSpec, argv: readonly string[]) {
    this.#spec = spec;
    this.#argv = argv;
    for (const one of spec.options) {
      const { flags, repeatable = false } = one;
      this.#know({ flags: parseFlags(flags), repeatable, spec: one });
    }
    for (const { flags, ...meaning } of foreignFlagsOf(spec)) {
      const repeatable = this.#byFlag.get(`--${meaning.means}`)?.repeatable ?? false;
      this.#know({ flags: parseFlags(flags), repeatable, ...meaning });
    }
    while (this.#at < argv.length && this.wants === undefined) this.#next();
  }

  #know(option: KnownOption): void {
    const { name, letter } = option.flags;
    if (name !== letter) this.#byFlag.set(`--${name}`, option);
    if (letter !== undefined) this.#byFlag.set(`-${letter}`, option);
  }

  #next(): void {
    const arg = this.#argv[this.#at] ?? "";
    this.#at++;
    if (arg === "--") {
      pushAll(this.args, this.#argv.slice(this.#at));
      this.#at = this.#argv.length;
    } else if (!isFlag(arg)) {
      this.args.push(arg);
    } else if (HELP_FLAGS.has(arg) && !this.#byFlag.has(arg)) {
      this.wants = "help";
    } else if (VERSION_FLAGS.has(arg) && !this.#byFlag.has(arg)) {
      this.wants = "version";
    } else if (arg.startsWith("--")) {
      this.#long(arg);
    } else {
      this.#letters(arg);
    }
  }

  #long(arg: string): void {
    const equals = arg.indexOf("=");
    const flag = equals < 0 ? arg : arg.slice(0, equals);
    const option = this.#byFlag.get(flag);
    if (option === undefined) throw this.#unknown(flag);
    this.#take(option, flag, equals < 0 ? undefined : arg.slice(equals + 1));
  }

  /** `-p3`, `-p 3`, `-ey`, `-en10`. */
  #letters(arg: string): void {
    for (let i = 1; i < arg.length; i++) {
      const flag = `-${arg[i]}`;
      const option = this.#byFlag.get(flag);
      if (option === undefined) throw this.#unknown(i === 1 ? arg.slice(0, 2) : flag);
      if (option.flags.value === undefined) {
        if (i === arg.length - 1) this.#refuseCount(option, flag);
        this.#put(option, true);
        continue;
      }
      const glued = arg.slice(i + 1).replace(/^=/, "");
      this.#take(option, flag, glued === "" ? undefined : glued);
      return;
    }
  }

  #refuseCount({ flags }: KnownOption, flag: string): void {
    const next = this.#argv[this.#at];
    const advice = adviceForCount(this.#spec, flag, next);
    if (advice === undefined) return;
    throw usageProblem(
      `in "moldau ${this.#spec.name}" ${flag} is --${flags.name}, so ${next} would be a pattern for names`,
      advice,
    );
  }

  #take(option: KnownOption, flag: string, glued: string | undefined): void {
    const { value } = option.flags;
    if (value === undefined) {
      if (glued !== undefined) throw usageProblem(`${flag} takes no value`, this.#help());
      this.#put(option, true);
      return;
    }
    if (glued !== undefined) {
      this.#put(option, glued);
      return;
    }
    const next = this.#argv[this.#at];
    const isThere = next !== undefined && !this.#isOption(next);
    if (isThere) this.#at++;
    else if (value.required) throw usageProblem(`${flag} takes a <${value.label}>`, this.#help());
    this.#put(option, isThere ? next : true);
  }

  /** An argument that is an option of this command is not the value of the option before it. */
  #isOption(arg: string): boolean {
    if (arg === "--") return true;
    return isFlag(arg) && this.#byFlag.has(arg.startsWith("--") ? arg.replace(/=.*/s, "") : arg);
  }

  #put(option: KnownOption, given: string | true): void {
    const { spec, means } = option;
    const advice =
      spec === undefined || typeof given !== "string"
        ? undefined
        : adviceFor(this.#spec, spec, given);
    if (advice !== undefined) {
      throw usageProblem(`--${option.flags.name} does not take "${String(given)}"`, advice);
    }
    if (spec?.hasNoEffect) this.warnings.push(`--${option.flags.name} has no effect`);
    if (means === "nothing") return;
    if (means === "argument") {
      // The second name would become another argument, such as a value of `produce`.
      if (this.#hasNamedArgument && !this.#spec.args?.[0]?.name.includes("..."))
        throw usageProblem(`${this.#spec.args?.[0]?.name} can be given only once`);
      this.#hasNamedArgument = true;
      if (this.#spec.args?.[1]?.name === "[value...]") this.#checkValueBefore(String(given));
      this.args.unshift(String(given));
      return;
    }
    const name = means ?? spec?.sameAs ?? option.flags.name;
    const value = option.value ?? spec?.implies ?? given;
    const target = this.#byFlag.get(`--${name}`) ?? option;
    const before = this.values.get(name);
    if (target.repeatable && value !== true) {
      this.values.set(name, typeof before === "object" ? [...before, value] : [value]);
      return;
    }
    if (typeof before === "string" && before !== value) this.#replace(target);
    this.values.set(name, value);
  }

  /** An argument before the flag that names the topic is a value, but it may be meant as the topic. */
  #checkValueBefore(topic: string): void {
    const [first] = this.args;
    if (first === undefined) return;
    const advice = "name the topic once, and put the values after it";
    if (first === topic) throw usageProblem(`the topic ${topic} is given twice`, advice);
    this.warnings.push(`"${first}" is sent as a value to the topic ${topic}; ${advice}`);
  }

  /** A later value may replace an earlier one, as after a shell alias, but a selection would lose a part. */
  #replace({ flags: { name, value }, spec }: KnownOption): void {
    const advice = value?.label.endsWith(",…") ? "separate the values with commas" : undefined;
    if (spec?.selects) throw usageProblem(`--${name} can be given only once`, advice);
    this.warnings.push(`--${name} is given twice, and its first value has no effect`);
  }

  #unknown(flag: string): Problem {
    const known = [...this.#byFlag.keys()].filter((one) => one.startsWith("--"));
    // Flags such as --console take a port or an address, although their names do not say so.
    const stem = flag.replace(/-(?:port|host|address)$/, "");
    const meant = flag === "--key" ? ["--key-is", "--cert-key"] : [stem];
    const near = flag.startsWith("--")
      ? (meant.find((one) => known.includes(one)) ?? nearest(flag, known))
      : undefined;
    return usageProblem(
      `"moldau ${this.#spec.name}" has no ${flag}`,
      near === undefined ? this.#help() : `did you mean: ${near}`,
    );
  }

  #help(): string {
    return `see: moldau ${this.#spec.name} --help`;
  }
}

function checkArguments(spec: CommandSpec, args: readonly string[]): void {
  let min = 0;
  let max = 0;
  for (const { name } of spec.args ?? []) {
    const bounds = argumentBounds(name);
    min += bounds.min;
    max += bounds.max;
  }
  const usage = `usage: ${usageLine(spec)}`;
  if (args.length < min) {
    const missing = (spec.args ?? []).slice(args.length).find(({ name }) => name.startsWith("<"));
    throw usageProblem(`${missing?.name ?? "an argument"} is missing`, usage);
  }
  if (args.length > max) throw usageProblem(`unexpected argument "${args[max]}"`, usage);
}

/** `moldau topic create <topic...> [options]`. */
export function usageLine({ name, args = [], options }: CommandSpec): string {
  const words = ["moldau", name, ...args.map((argument) => argument.name)];
  return [...words, ...(options.length > 0 ? ["[options]"] : [])].join(" ");
}
