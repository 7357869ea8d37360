import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Instrumenter, type InstrumentResult } from "@stryker-mutator/instrumenter";
import { SimRandom } from "../../src/common/platform/simulated/random.ts";
import { root } from "../lib.ts";
import { switchAt, withSwitches } from "./added-switches.ts";

type StrykerMutant = InstrumentResult["mutants"][number];
type Location = StrykerMutant["location"];

/** One small change of a source file. */
export interface Mutant {
  readonly id: string;
  /** Unlike the id, it stays the same when other lines change. */
  readonly name: string;
  readonly file: string;
  readonly line: number;
  readonly original: string;
  readonly replacement: string;
}

export interface Sample {
  /** The number of mutants that the sample was drawn from. */
  readonly population: number;
  readonly mutants: readonly Mutant[];
  /** The text of each file, with a switch for each of its mutants. */
  readonly sources: Readonly<Record<string, string>>;
}

interface SampleOptions {
  readonly size: number | "all";
  readonly seed: number;
  /** Whether the mutants that begin in this line take part. */
  readonly isWanted?: (file: string, line: number) => boolean;
}

const no = (): boolean => false;
const nothing = (): void => undefined;
const instrumenter = new Instrumenter({
  isTraceEnabled: no,
  isDebugEnabled: no,
  isInfoEnabled: no,
  isWarnEnabled: no,
  isErrorEnabled: no,
  isFatalEnabled: no,
  trace: nothing,
  debug: nothing,
  info: nothing,
  warn: nothing,
  error: nothing,
  fatal: nothing,
});

const textOf = (file: string): string => readFileSync(join(root, file), "utf8");
const keyOf = ({ fileName, location, replacement }: StrykerMutant): string =>
  JSON.stringify([fileName, location.start, location.end, replacement]);

/** The lines of each file, with the added switches. */
type Texts = ReadonlyMap<string, readonly string[]>;

function instrument(
  texts: Texts,
  placesIn: (file: string) => true | Location[],
): Promise<InstrumentResult> {
  return instrumenter.instrument(
    Array.from(texts, ([name, lines]) => ({
      name,
      content: lines.join("\n"),
      mutate: placesIn(name),
    })),
    { plugins: null, excludedMutations: ["CallExpression"], ignorers: [], legacyDecorators: false },
  );
}

/** Stryker's kinds of mutants that change a condition or an assigned number, and no text, list or object. */
const DECISIONS = /^(?:ConditionalExpression|BooleanLiteral|MethodExpression|\w+Operator)$/;

/** Other mutants already make each comparison always true and always false, so only its boundary is new. */
function isDecision({ mutatorName, replacement }: StrykerMutant, original: string): boolean {
  if (mutatorName !== "EqualityOperator") return DECISIONS.test(mutatorName);
  const bare = (code: string): string => code.replaceAll(/[\s=()]/g, "");
  return bare(replacement) === bare(original);
}

/** Draws `size` of the mutants of these files, each with the same chance. `all` takes those of every condition and assignment. */
export async function drawSample(
  files: readonly string[],
  { size, seed, isWanted = () => true }: SampleOptions,
): Promise<Sample> {
  const texts = new Map(files.map((file) => [file, withSwitches(file, textOf(file)).split("\n")]));
  const all = (await instrument(texts, () => true)).mutants.filter((mutant) => {
    if (!isWanted(mutant.fileName, mutant.location.start.line + 1)) return false;
    const original = originalOf(mutant, texts);
    if (mutant.status === "Ignored" || /^x=>!?x$|^!x$/.test(original)) return false;
    return size !== "all" || isDecision(mutant, original);
  });
  const random = new SimRandom(seed, "mutants");
  const left = [...all];
  const drawn: StrykerMutant[] = [];
  while (left.length > 0 && (size === "all" || drawn.length < size)) {
    drawn.push(...left.splice(random.below(left.length), 1));
  }
  // Switches slow the code down, so only the places of the sample get one.
  const byFile = Map.groupBy(drawn, ({ fileName }) => fileName);
  const switched = await instrument(
    new Map([...texts].filter(([file]) => byFile.has(file))),
    (file) => byFile.get(file)?.map(({ location }) => location) ?? [],
  );
  const wanted = new Set(drawn.map(keyOf));
  const mutants = switched.mutants.filter((mutant) => wanted.delete(keyOf(mutant)));
  if (wanted.size > 0) throw new Error(`Stryker did not place ${[...wanted].join(", ")}`);
  return {
    population: all.length,
    mutants: mutants.map((mutant) => mutantOf(mutant, texts)),
    sources: Object.fromEntries(switched.files.map(({ name, content }) => [name, content])),
  };
}

function originalOf({ fileName, location: { start, end } }: StrykerMutant, texts: Texts): string {
  const lines = texts.get(fileName)!.slice(start.line, end.line + 1);
  const cut = (lines.at(-1)?.length ?? 0) - end.column;
  const text = lines.join("\n");
  return text.slice(start.column, text.length - cut);
}

function mutantOf(mutant: StrykerMutant, texts: Texts): Mutant {
  const {
    id,
    fileName: file,
    location: { start },
  } = mutant;
  const lines = texts.get(file)!;
  const line = lines[start.line]!;
  const effect = switchAt(line, start.column);
  const original =
    effect === undefined ? originalOf(mutant, texts) : textOf(file).split("\n")[start.line]!.trim();
  const replacement = effect ?? mutant.replacement;
  const sameLinesBefore = lines.slice(0, start.line).filter((other) => other === line).length;
  const name = JSON.stringify([file, line, sameLinesBefore, start.column, original, replacement]);
  return { id, name, file, line: start.line + 1, original, replacement };
}
