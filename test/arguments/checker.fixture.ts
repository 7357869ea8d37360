/** Adds flags and arguments to a sample command line, and finds those that change nothing without a word. */
import assert from "node:assert/strict";
import { allCommands } from "../../src/tools/cli/command-line/catalog.ts";
import {
  argumentBounds,
  parseFlags,
  type CommandSpec,
  type OptionSpec,
} from "../../src/tools/cli/command-line/command.ts";
import { ExitCode } from "../../src/tools/cli/terminal/exit-code.ts";
import { Observer, type Observation } from "./observe.fixture.ts";
import { linesOf, NOT_SHOWN, SERVERS } from "./samples.fixture.ts";
import { INPUT, isExcused, valuesOf } from "./values.fixture.ts";
import { WORLDS } from "./worlds.fixture.ts";

type Words = readonly string[];

/** A flag or an argument, with the ways to add it to a command line. */
interface Addition {
  readonly name: string;
  readonly forms: readonly Words[];
}

/** `untrue` is a warning about a flag that does have an effect. */
export type Verdict = "effect" | "refused" | "warned" | "ignored" | "untrue";

const WARNING = /^warning: .* no effect.*\n/gm;
/** What users get. Only these count against a warning, because requests may differ without a consequence. */
const RESULTS = ["code", "stdout", "stderr", "state"];

/** `test/dry-run` shows their effects in every command. Where nothing would change or be asked, they hold anyway. */
const SAFEGUARDS: readonly string[] = ["--dry-run", "--yes", "--force", "--allow-no-undo"];

/** Without the servers, and without the commands that are another name of a command. */
export const commands = (await allCommands()).filter(
  ({ name, prefer }) => name !== `record ${prefer}` && !SERVERS.includes(name),
);

const worlds = Object.keys(WORLDS).filter((name): name is keyof typeof WORLDS => name in WORLDS);

export const samples = worlds.flatMap((world) => linesOf(world).map((line) => ({ world, line })));

/** Checks all samples of some commands. Returns the faults, and the flags whose effect no sample shows. */
export async function faultsOf(
  chosen: readonly CommandSpec[],
  { isThorough }: { readonly isThorough: boolean },
): Promise<string[]> {
  const faults: string[] = [];
  const shown = new Set<string>();
  for (const world of worlds) {
    await using checker = new Checker(world);
    for (const line of linesOf(world)) {
      const spec = commandOfLine(line);
      if (!chosen.includes(spec)) continue;
      const isFirst = samples.find((one) => commandOfLine(one.line) === spec)?.line === line;
      await checker.check(line, { pairs: isThorough, connection: isThorough && isFirst });
    }
    for (const fault of checker.faults) faults.push(fault);
    for (const flag of checker.shown) shown.add(flag);
  }
  const unshown = chosen.flatMap((spec) =>
    spec.options
      .map(flagOf)
      .filter((flag) => !SAFEGUARDS.includes(flag) && !isConnection(spec, flag))
      .map((flag) => `${spec.name} ${flag}`)
      .filter((flag) => !shown.has(flag) && !NOT_SHOWN.has(flag)),
  );
  return [...faults, ...unshown.map((flag) => `no sample shows an effect of ${flag}`)];
}

export function commandOfLine(line: string): CommandSpec {
  const matching = commands.filter(({ name }) => `${line} `.startsWith(`${name} `));
  return matching.sort((a, b) => b.name.length - a.name.length)[0] ?? assert.fail(line);
}

export function flagOf({ flags }: OptionSpec): string {
  return `--${parseFlags(flags).name}`;
}

export class Checker implements AsyncDisposable {
  /** Each is a sentence about one command line. */
  readonly faults = new Set<string>();
  /** `topic list --sort`, for each flag that has had an effect or a true warning. */
  readonly shown = new Set<string>();
  readonly #observer: Observer;
  readonly #observed = new Map<string, Observation>();
  readonly #repeated = new Map<string, Observation>();

  constructor(world: keyof typeof WORLDS) {
    this.#observer = new Observer(WORLDS[world]);
  }

  /** Tries each argument, and each flag of these sections, alone. With `pairs`, also beside each other one. */
  async check(sample: string, { connection = false, pairs = false } = {}): Promise<void> {
    const [line = "", only] = sample.replace(/ !$/, "").split(" ? ");
    const spec = commandOfLine(line);
    const base = line.split(" ");
    const { code, stderr } = await this.#observe(this.#stages(base)[0] ?? base);
    if (only !== undefined) return this.#checkOnly(spec, base, only.split(" "));
    if (code !== ExitCode.ok || stderr.search(WARNING) >= 0) {
      this.faults.add(`${line}: a sample must succeed: ${stderr}`);
      return;
    }
    await this.#checkGiven(spec, base);
    const working: Addition[] = [];
    for (const addition of additionsOf(spec, base, connection)) {
      const verdict = await this.#try(base, addition);
      if (verdict === "effect" || verdict === "warned")
        this.shown.add(`${spec.name} ${addition.name}`);
      const isPaired = !isConnection(spec, addition.name) && addition.name !== "--schema";
      if (verdict === "effect" && isPaired && working.at(-1)?.name !== addition.name)
        working.push(addition);
    }
    if (!pairs || sample.endsWith(" !")) return;
    for (const addition of working)
      for (const other of working)
        if (
          other.name !== addition.name &&
          (other.name !== "--template" || addition.name === "--output")
        )
          await this.#try(base, addition, other);
  }

  async #checkOnly(spec: CommandSpec, base: Words, names: Words): Promise<void> {
    for (const addition of additionsOf(spec, base, true)) {
      if (!names.includes(addition.name)) continue;
      const verdict = await this.#try(base, addition, undefined, true);
      if (verdict === "effect") this.shown.add(`${spec.name} ${addition.name}`);
      else this.faults.add(`${base.join(" ")}: ${addition.name} is ${verdict}, but must work`);
    }
  }

  /** Leaves out each word of the sample, or replaces it. */
  async #checkGiven(spec: CommandSpec, base: Words): Promise<void> {
    for (let at = spec.name.split(" ").length; at < base.length; at++) {
      const word = base[at] ?? "";
      if (SAFEGUARDS.includes(word)) continue;
      const isFlag = word.startsWith("--") && (base[at + 1]?.startsWith("--") ?? true);
      const changed = isFlag ? base.toSpliced(at, 1) : base.with(at, `${word}9`);
      if (word.startsWith("--") && !isFlag) this.shown.add(`${spec.name} ${word}`);
      else if ((await this.#differences(base, changed)).size > 0)
        this.shown.add(`${spec.name} ${word}`);
      else if (!isExcused(base, word)) this.faults.add(`${base.join(" ")}: ignores ${word}`);
    }
  }

  async #try(
    base: Words,
    addition: Addition,
    other?: Addition,
    isNeeded = false,
  ): Promise<Verdict> {
    const mayBeIdle = isExcused(base, addition.name, other?.name);
    if (mayBeIdle && other !== undefined) return "ignored";
    const verdicts: Verdict[] = [];
    for (const beside of other?.forms ?? [[]]) {
      if (other !== undefined && (await this.#leavesNothing(base, beside))) continue;
      for (const form of addition.forms) {
        const verdict = await this.verdict([...base, ...beside], form, mayBeIdle && !isNeeded);
        if (verdict === "effect") return verdict;
        verdicts.push(verdict);
      }
    }
    const worst = (["untrue", "ignored", "warned"] as const).find((one) => verdicts.includes(one));
    const line = [...base, ...(other === undefined ? [] : [other.name])].join(" ");
    if (worst === "untrue") this.faults.add(`${line}: warns of ${addition.name}, which works`);
    if (worst === "ignored" && !mayBeIdle)
      this.faults.add(
        `${line}: ignores ${addition.name === "--output" ? addition.forms.flat().join(" ") : addition.name}`,
      );
    return worst ?? "refused";
  }

  /** Whether the added words make the command fail or print nothing, so that another flag has nothing to change. */
  async #leavesNothing(base: Words, added: Words): Promise<boolean> {
    const run = (words: Words) => this.#observe(this.#stages(words)[0] ?? words);
    const [before, { code, facts }] = [await run(base), await run([...base, ...added])];
    const isEmptied = facts.get("stdout") === "" && before.facts.get("stdout") !== "";
    return code !== ExitCode.ok || isEmptied;
  }

  /** What happens if these words are added to a command line. */
  async verdict(base: Words, added: Words, isDryOnly = false): Promise<Verdict> {
    const longer = [...base, ...added];
    // A dry run does not tell which properties the real run would read.
    const [first = longer] = added[0] === "-X" ? [] : this.#stages(longer);
    const { code, stderr } = await this.#observe(first);
    if (code === ExitCode.usage) return "refused";
    const warnings = stderr.match(WARNING) ?? [];
    // In a pair, the warning may be about the other flag.
    const isNamed = warnings.some((text) => text.startsWith(`warning: ${added[0]} `));
    const differences = await this.#differences(base, longer, isDryOnly || warnings.length > 0);
    if (warnings.length > 0)
      return isNamed && RESULTS.some((kind) => differences.has(kind)) ? "untrue" : "warned";
    return differences.size > 0 ? "effect" : "ignored";
  }

  /** The dry run comes first, because the world has to start again after a change. */
  #stages(words: Words): Words[] {
    const { options } = commandOfLine(words.join(" "));
    const hasDryRun = options.some((option) => flagOf(option) === "--dry-run");
    const isDecided = words.includes("--dry-run") || words.includes("--reset-offsets");
    const isReading = /^(?:record )?consume|--list|--describe|--generate/.test(words.join(" "));
    return hasDryRun && !isDecided && !isReading ? [[...words, "--dry-run"], words] : [words];
  }

  /** The kinds of facts in which two command lines differ, and in which two runs of the first one agree. */
  async #differences(one: Words, other: Words, isDryOnly = false): Promise<Set<string>> {
    const [ones, others] = [this.#stages(one), this.#stages(other)];
    const count = isDryOnly ? 1 : ones.length;
    const stages: [Words, Words][] =
      ones.length === others.length
        ? ones.slice(0, count).map((words, at) => [words, others[at] ?? other])
        : [[one, other]];
    // Sizes and ages change with time, which must not look like the effect of a flag with a warning.
    const repeated = isDryOnly ? new Map<string, Observation>() : this.#repeated;
    for (const [first, second] of stages) {
      const before = await this.#observe(first);
      const after = await this.#observe(second);
      if (differing(before, before, after).size === 0) continue;
      const kinds = differing(before, await this.#observe(first, repeated), after);
      if (kinds.size > 0) return kinds;
    }
    return new Set();
  }

  async #observe(words: Words, known = this.#observed): Promise<Observation> {
    const key = words.join(" ");
    const input = words.includes("--tombstone") ? "" : INPUT;
    const observation = known.get(key) ?? (await this.#observer.observe(words, input));
    known.set(key, observation);
    return observation;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#observer[Symbol.asyncDispose]();
  }
}

/** The kinds of facts that `other` changes. Lines that differ between the two runs of the first command line do not count. */
function differing(one: Observation, again: Observation, other: Observation): Set<string> {
  const kinds = ["stderr", ...one.facts.keys(), ...other.facts.keys()].filter((kind) => {
    const [first = "", second = "", changed = ""] = [one, again, other].map(({ facts, stderr }) =>
      kind === "stderr" ? stderr.replace(WARNING, "") : facts.get(kind),
    );
    if (first === second) return first !== changed;
    const [repeated, kept] = [new Set(second.split("\n")), new Set(changed.split("\n"))];
    return first.split("\n").some((line) => line !== "" && repeated.has(line) && !kept.has(line));
  });
  return new Set(kinds);
}

function isConnection({ options }: CommandSpec, name: string): boolean {
  const isKafkas =
    /^--(?:bootstrap-|(?:command|producer|consumer)[.-](?:config|prop))|^\[name=value/.test(name);
  return isKafkas || options.some((one) => flagOf(one) === name && one.section === "connection");
}

/** The flags that a sample lacks, and one more argument if the command takes it. */
function additionsOf(spec: CommandSpec, base: Words, withConnection: boolean): Addition[] {
  const flags = spec.options
    .map((option) => ({ name: flagOf(option), forms: formsOf(spec, option) }))
    // Each format must have an effect of its own.
    .flatMap((one) =>
      one.name === "--output" ? one.forms.map((form) => ({ ...one, forms: [form] })) : [one],
    )
    .filter(({ name }) => !base.includes(name) && !SAFEGUARDS.includes(name))
    .filter(({ name }) => withConnection || !isConnection(spec, name));
  const firstFlag = base.findIndex((word) => word.startsWith("--"));
  const count = (firstFlag < 0 ? base.length : firstFlag) - spec.name.split(" ").length;
  const last = spec.args?.at(-1);
  const next = spec.args?.[count] ?? (last && argumentBounds(last.name).max > 1 ? last : undefined);
  if (next === undefined) return flags;
  const forms = valuesOf(spec.name, next.name, next.name).map((value) => [value]);
  return [...flags, { name: next.name, forms }];
}

export function formsOf(spec: CommandSpec, option: OptionSpec): Words[] {
  const flag = flagOf(option);
  const { value } = parseFlags(option.flags);
  if (value === undefined) return [[flag]];
  return valuesOf(spec.name, flag, value.label, option.completes).map((one) => [flag, one]);
}
