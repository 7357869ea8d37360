import { catalog, entryOf, kafkaTools, loadCommands } from "./catalog.ts";
import { parseFlags, type CommandSpec, type OptionSpec } from "./command.ts";
import type { Completes, Given } from "./option.ts";
import { findPlainCommand, firstWord, parseFor, verbsOf } from "./parse.ts";
import type { Terminal } from "../terminal/terminal.ts";
import type { Candidate } from "./completion-values.ts";
import { unlessThrown } from "../../../common/core/errors.ts";

/** Completions: words, or the files that the shell finds. */
export type Completion =
  | { readonly kind: "words"; readonly candidates: readonly Candidate[] }
  | { readonly kind: "files" };

const NONE: Completion = { kind: "words", candidates: [] };

/** The output for the shell: a word per line, with a tab and an explanation, or `:files` to complete file names. */
export function completionText(completion: Completion): string {
  if (completion.kind === "files") return ":files\n";
  return completion.candidates.map(({ word, about }) => `${word}\t${about}\n`).join("");
}

/** Completes the last word; the words before it are complete. */
export async function complete(terminal: Terminal, words: readonly string[]): Promise<Completion> {
  const current = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const first = firstWord(before, []);
  if (first === undefined || first.word === "help") return wordsOf(firstWords(current), current);
  const entry = entryOf(first.word);
  if (entry === undefined) return NONE;
  const rest = before.toSpliced(first.at, 1);
  const found = await findPlainCommand(entry, rest);
  // A noun that is also a command, such as `cluster`, can still get a verb.
  if (found !== undefined && (found.spec.name !== entry.word || entry.verbs.size === 1))
    return withinCommand(terminal, found.spec, found.rest, current);
  const specs = await loadCommands(entry);
  const verb = firstWord(
    rest,
    specs.flatMap(({ options }) => options),
  );
  if (verb === undefined) {
    const verbs = verbsOf(specs).map((name) => ({
      word: name,
      about: specs.find((spec) => spec.name === `${entry.word} ${name}`)?.about ?? "",
    }));
    return wordsOf(verbs, current);
  }
  const spec = specs.find(({ name }) => name === `${entry.word} ${verb.word}`);
  if (spec === undefined) return NONE;
  return withinCommand(terminal, spec, rest.toSpliced(verb.at, 1), current);
}

function firstWords(current: string): Candidate[] {
  return catalog.filter((entry) => current !== "" || !kafkaTools.includes(entry));
}

function wordsOf(candidates: readonly Candidate[], current: string): Completion {
  return { kind: "words", candidates: candidates.filter(({ word }) => word.startsWith(current)) };
}

async function withinCommand(
  terminal: Terminal,
  spec: CommandSpec,
  before: readonly string[],
  current: string,
): Promise<Completion> {
  const glued = /^(--[a-z][\w.-]*)=(.*)$/s.exec(current);
  if (glued !== null) {
    const option = optionOf(spec, glued[1] ?? "");
    const found = await valuesFor(terminal, spec, before, option?.completes, glued[2] ?? "");
    return prefixed(found, `${glued[1]}=`);
  }
  const open = optionOf(spec, before.at(-1) ?? "");
  if (open !== undefined && parseFlags(open.flags).value?.required === true) {
    return valuesFor(terminal, spec, before.slice(0, -1), open.completes, current);
  }
  if (current.startsWith("-")) return wordsOf(flagsOf(spec, current), current);
  const given = parsedIn(spec, before).args.length;
  const args = spec.args ?? [];
  const argument =
    args[given] ?? (args.at(-1)?.name.includes("...") === true ? args.at(-1) : undefined);
  return valuesFor(terminal, spec, before, argument?.completes, current);
}

function prefixed(completion: Completion, prefix: string): Completion {
  if (completion.kind === "files") return completion;
  const candidates = completion.candidates.map(({ word, about }) => ({
    word: prefix + word,
    about,
  }));
  return { kind: "words", candidates };
}

function optionOf(spec: CommandSpec, word: string): OptionSpec | undefined {
  if (!word.startsWith("-")) return undefined;
  return spec.options.find(({ flags }) => {
    const { name, letter } = parseFlags(flags);
    return word === `--${name}` || (letter !== undefined && word === `-${letter}`);
  });
}

/** Long flags; rare ones for the connection only after their first letter is typed. */
function flagsOf(spec: CommandSpec, current: string): Candidate[] {
  const isTyped = current.length > "--".length;
  const options = spec.options.filter(({ hidden, rare, section }) =>
    section === "connection" ? isTyped || !(hidden || rare) : !hidden,
  );
  const flags = options.map(({ flags: of, about }) => ({
    word: `--${parseFlags(of).name}`,
    about,
  }));
  return [
    ...flags,
    { word: "--help", about: "print help" },
    { word: "--help-all", about: "print help with all options" },
  ];
}

/** The arguments and options among complete words; none if the words cannot be parsed yet. */
function parsedIn(spec: CommandSpec, before: readonly string[]) {
  const lenient = { ...spec, args: [{ name: "[any...]", about: "" }] };
  const parsed = unlessThrown(() => parseFor(lenient, before));
  return parsed?.kind === "run" ? parsed : { args: [], given: new Map<string, Given>() };
}

async function valuesFor(
  terminal: Terminal,
  spec: CommandSpec,
  before: readonly string[],
  completes: Completes | undefined,
  current: string,
): Promise<Completion> {
  if (completes === undefined) return NONE;
  if (completes === "files") return { kind: "files" };
  if (typeof completes !== "string") {
    return wordsOf(
      completes.map((word) => ({ word, about: "" })),
      current,
    );
  }
  const { valuesOf } = await import("./completion-values.ts");
  return wordsOf(await valuesOf(terminal, parsedIn(spec, before).given, completes), current);
}
