/**
 * The rule: a step publishes no result that lacks a part of its input, unless the user has chosen that or is warned.
 * Complete results are not withheld, other steps are not affected, and each warning and refusal has a cause.
 */
import { valueAt } from "../expressions.ts";
import { lookup } from "../join-operations.ts";
import { formatRows, subtractRows } from "../results.ts";
import { TICK_MS, type Scenario, type Step } from "../scenario.ts";
import { keyBy } from "../stream-operations.ts";
import { LACKS_INPUT, type Verdict } from "../trial.ts";
import { Expectations, select, type Bounds } from "./bounds.ts";
import {
  isLookup,
  isStateless,
  lineage,
  newSteps,
  reaching,
  sourcesOf,
  type Observations,
  type Story,
} from "./story.ts";

const GLOBAL_RETENTION = "can lose rows to retention";
const MISPLACED_ROWS = /has its keys in \d+ partitions|rows (of "\w+" )?were placed by/;
const UNEQUAL_PARTITIONERS = "were written with different partitioners";
const UNEQUAL_PARTITIONS = "need the same number of partitions";
const NOT_MURMUR2 = "are not partitioned by murmur2";
const WAITING_LOOKUP = /records for a lookup in "\w+" may still wait/;
const WAITING_AT_SOURCE =
  /records for the step "(\w+)\.moved[\w-]*" may still wait in "[\w.-]+-gate-order-/;
const LACKING_TABLE = /the new table "\w+" would lack the records/;
const STOPS_AFTER_MOVE = "that fails after its automatic repartition will stop the program";
const UNSURE_OF_LOSS = "may lack a part of its input";
const LATE = "counted as late";

/** A reason for the program to warn about a step. */
interface Cause {
  readonly step: Step;
  /** Words of the warning. */
  readonly words: string;
  /** If not, the warning is only permitted. */
  readonly isRequired?: boolean;
  /** Whether SQL no longer defines the results of the step, once the user is warned. */
  readonly excusesResults?: boolean;
}

export function judge(story: Story, seen: Observations): Verdict {
  const { warnings } = seen;
  using expected = new Expectations(story, seen);
  if (!expected.isDefined)
    return { problems: [], warnings, reached: ["runs that SQL does not define"] };
  const causes = newSteps(story).flatMap((step) =>
    isLookup(step) ? causesOfLookup(step, story, seen) : causesOfState(step, seen, expected),
  );
  const warned = causes.filter(({ words }) => warnings.some((line) => line.includes(words)));
  const judged = story.scenario.outputs.filter(
    (output) =>
      !warned.some(({ step, excusesResults }) => excusesResults && lineage(output).includes(step)),
  );
  const problems = [
    ...judged.flatMap((step) =>
      compare(step, seen.results.get(step.name)!, expected.boundsOf(step)),
    ),
    ...causes
      .filter((cause) => cause.isRequired && !warned.includes(cause))
      .map(({ step, words }) => `a warning is missing: ${step.name}, "${words}"`),
    ...needlessWarnings(story, seen, causes),
    ...judgeRefusal(story, seen),
    ...judgeCounts(story, seen, expected),
  ];
  const isPartial = (step: Step): boolean =>
    step !== story.dropped &&
    seen.results.get(step.name)!.length < expected.whole.rows(step).length;
  const situations = {
    [seen.choice === undefined ? "starts without a choice" : `starts from ${seen.choice}`]: true,
    refusals: seen.refusal !== undefined,
    "runs with a warning": warned.length > 0,
    "runs with excused results": judged.length < story.scenario.outputs.length,
    "runs with withheld results": judged.some((step) => step.operation?.span && isPartial(step)),
    "runs with deleted input": seen.deleted.length > 0,
  };
  return {
    problems,
    warnings,
    reached: Object.keys(situations).filter((name) => situations[name]),
  };
}

/** Stored rows never move, so a new join is rightly refused if its sides have their keys in different partitions. */
export function judgeFailure(story: Story, message: string): Omit<Verdict, "warnings"> {
  if (story.plot.handover !== "close" && duplicatesLookup(story) && WAITING_LOOKUP.test(message))
    return { problems: [], reached: ["refusals to duplicate a waiting lookup"] };
  if (story.plot.handover !== "close" && endsWaitAt(WAITING_AT_SOURCE.exec(message)?.[1], story))
    return { problems: [], reached: ["refusals to drop a step whose records wait at the source"] };
  const joins = newSteps(story).filter(({ inputs }) => inputs.length > 1);
  const differIn = (property: "partitions" | "partitioner"): boolean =>
    joins.some((join) => {
      const names = lineage(join).map(({ name }) => name);
      const topics = story.scenario.topics.filter(({ name }) => names.includes(name));
      return new Set(topics.map((topic) => topic[property])).size > 1;
    });
  const isMisplaced =
    (!isPlacedAlike(story) && MISPLACED_ROWS.test(message)) ||
    (differIn("partitioner") && message.includes(UNEQUAL_PARTITIONERS)) ||
    (differIn("partitions") && message.includes(UNEQUAL_PARTITIONS));
  return story.oldOutputs.length > 0 && joins.length > 0 && isMisplaced
    ? { problems: [], reached: ["refusals to move rows"] }
    : { problems: [`the program stopped: ${message}`] };
}

/**
 * If a program skips failures, a record with several effects waits for time order at its repartitioned source. Without the dropped
 * step it would not wait there, so the old version must first stop.
 */
function endsWaitAt(source: string | undefined, { scenario, dropped }: Story): boolean {
  const reads = (step: Step): boolean => sourcesOf(step).some(({ name }) => name === source);
  return (
    scenario.deployment.skipsFailures === true &&
    dropped !== undefined &&
    reads(dropped) &&
    scenario.outputs.some((step) => step !== dropped && reads(step))
  );
}

function isPlacedAlike({ scenario: { topics } }: Story): boolean {
  return topics.every(
    ({ partitions, partitioner }) =>
      partitions === topics[0]!.partitions && partitioner === "murmur2",
  );
}

/**
 * The manual asks for a stop before a second waiting lookup with the same table and sources is added.
 * A lookup never waits if both sides are sources that are placed alike.
 */
function duplicatesLookup(story: Story): boolean {
  const old = story.oldOutputs.flatMap(lineage).filter(isLookup);
  const sourceNames = (step: Step): string =>
    [...new Set(sourcesOf(step).map(({ name }) => name))].sort().join();
  return newSteps(story)
    .filter(isLookup)
    .filter(
      ({ inputs }) =>
        !isPlacedAlike(story) || inputs.some(({ operation }) => operation !== undefined),
    )
    .some((added) =>
      old.some(
        (other) => other.inputs[1] === added.inputs[1] && sourceNames(other) === sourceNames(added),
      ),
    );
}

/**
 * A new step from history commits apart from the other branches of its source, so `onError` cannot undo a record in all of them.
 * That includes a table that it only looks up, because it gets a copy of its own.
 */
function splitSources(story: Story, { choice }: Observations): string[] {
  const { scenario, oldOutputs } = story;
  if (scenario.deployment.skipsFailures !== true || choice !== "history") return [];
  const outputs = [...new Set([...oldOutputs, ...scenario.outputs])];
  return newSteps(story)
    .filter((step) => !isStateless(step))
    .flatMap(lineage)
    .filter((step) => step.operation === undefined)
    .filter((source) => outputs.filter((output) => lineage(output).includes(source)).length > 1)
    .map(({ name }) => name);
}

function needlessWarnings(story: Story, seen: Observations, causes: readonly Cause[]): string[] {
  const { scenario } = story;
  const { warnings } = seen;
  const permitted = causes.map(({ words }) => words);
  for (const name of splitSources(story, seen)) permitted.push(`"${name}" ${STOPS_AFTER_MOVE}`);
  if (scenario.steps.some(({ isOrdered }) => !isOrdered)) permitted.push(LATE);
  // A topic that is empty at the start shows its partitioner only later.
  for (const { name, partitioner } of scenario.topics)
    if (partitioner !== "murmur2") permitted.push(`the keys of "${name}" ${NOT_MURMUR2}`);
  // The other instances follow the one that has found the misplaced key.
  if (scenario.deployment.instances > 1 && warnings.some((line) => line.includes(NOT_MURMUR2)))
    permitted.push("another instance has repartitioned a source");
  return warnings
    .filter((line) => !permitted.some((words) => line.includes(words)))
    .map((line) => `a warning has no cause: ${line}`);
}

function compare(
  { name }: Step,
  rows: readonly string[],
  alternatives: readonly Bounds[],
): string[] {
  const problems = alternatives.map(({ required, allowed }) => {
    const [surplus, missing] = [subtractRows(rows, allowed), subtractRows(required, rows)];
    return [
      ...(surplus.length > 0
        ? [`results are wrong or repeated: ${name}, ${formatRows(surplus)}`]
        : []),
      ...(missing.length > 0
        ? [`complete results are missing: ${name}, ${formatRows(missing)}`]
        : []),
    ];
  });
  return problems.find(({ length }) => length === 0) ?? problems[0]!;
}

function causesOfState(step: Step, seen: Observations, expected: Expectations): Cause[] {
  if (isStateless(step)) return [];
  const words = `"${step.name}" ${LACKS_INPUT}`;
  const beginsInTheMiddle =
    seen.choice === undefined && reaching(step, seen.maybeConsumed).length > 0;
  // A program cannot know when the results of a new session or timer upstream become complete.
  const hasNoBound = expected.completeFrom(step) === Infinity;
  if (beginsInTheMiddle || hasNoBound) return [{ step, words, excusesResults: true }];
  if (expected.lostFor(step).length === 0) return [];
  return [{ step, words, isRequired: seen.choice !== "now" }];
}

function causesOfLookup(step: Step, story: Story, seen: Observations): Cause[] {
  const table = step.inputs[1]!;
  if (table.shape === "global table") {
    const hasRetention = !story.plot.compacted.includes(table.name);
    const late = { step, words: LATE };
    return hasRetention ? [late, { step, words: GLOBAL_RETENTION, isRequired: true }] : [late];
  }
  const isTableAhead = seen.choice !== "history" && reaching(table, seen.maybeConsumed).length > 0;
  return isTableAhead ? [{ step, words: LATE, excusesResults: true }] : [];
}

/** The number of lookups `a` that find no row, although their key has a later record `b` that meets the condition. */
function countEarly(step: Step, { remaining }: Expectations, condition = "TRUE"): number {
  return select(
    remaining,
    step,
    ({ left, right }) => `
      SELECT * FROM ${left} a WHERE ${valueAt(right, "a.k")} IS NULL
        AND EXISTS (SELECT * FROM ${right} b WHERE b.k = a.k AND b.t > a.t AND ${condition})`,
  ).length;
}

function judgeRefusal(
  story: Story,
  { refusal, choice, consumed, maybeConsumed, deleted }: Observations,
): string[] {
  const added = newSteps(story).filter((step) => !isStateless(step));
  const undecided = added.find(
    (step) => step.operation?.span && reaching(step, consumed).length > 0,
  );
  if (choice === undefined && undecided !== undefined)
    return [`a refusal is missing: ${undecided.name} begins in the middle of its input`];
  if (story.oldOutputs.length === 0 && refusal?.includes(UNSURE_OF_LOSS) === true)
    return added.some((step) => step.operation?.span && reaching(step, deleted).length > 0)
      ? []
      : [`a refusal has no cause: ${refusal}`];
  const hasCause = added.some(
    (step) =>
      (step.operation?.span ||
        step.inputs[0]!.shape !== "stream" ||
        (step.operation?.label === "toTable" && LACKING_TABLE.test(refusal ?? ""))) &&
      reaching(step, maybeConsumed).length > 0,
  );
  return refusal === undefined || hasCause ? [] : [`a refusal has no cause: ${refusal}`];
}

function judgeCounts(
  { scenario, plot, oldOutputs }: Story,
  { counts }: Observations,
  expected: Expectations,
): string[] {
  const problems = counts.dropped > 0 ? [`punctual records are dropped: ${counts.dropped}`] : [];
  // An instance counts only for as long as it has a task.
  const hasOneOwner =
    scenario.deployment.instances === 1 && plot.isLive && plot.killAfterMs === undefined;
  const step = scenario.steps.find(isLookup);
  if (step !== undefined && step.operation !== lookup) return problems;
  const early = step === undefined ? 0 : countEarly(step, expected);
  const least = step === undefined ? 0 : countSurelyEarly(step, scenario, expected);
  if (hasOneOwner && oldOutputs.length === 0 && (counts.early < least || counts.early > early))
    problems.push(`the count of early lookups is wrong: ${counts.early} instead of ${early}`);
  return problems;
}

/** The counter may miss a lookup whose key has other bytes than a later record of that key. */
function countSurelyEarly(step: Step, { topics }: Scenario, expected: Expectations): number {
  const isSecond = (input: Step, time: string): string => {
    const hasOwnKeys = lineage(input).some(({ operation }) => operation === keyBy);
    const topic = topics.find(({ name }) => name === sourcesOf(input)[0]!.name)!;
    if (hasOwnKeys || topic.keyFormat !== "json") return "FALSE";
    if (topic.encoding === "both") return `(${time} % ${2 * TICK_MS} = ${TICK_MS})`;
    return topic.encoding === "second" ? "TRUE" : "FALSE";
  };
  const otherBytes = `${isSecond(step.inputs[0]!, "a.t")} != ${isSecond(step.inputs[1]!, "b.t")}`;
  return countEarly(step, expected) - countEarly(step, expected, otherBytes);
}
