/** Decides which steps get a sorter, so that their results do not depend on the speed of tasks. */
import { murmur2OfText } from "../../core/murmur2.ts";
import { allInputsOf, reachable, recordInputsOf, upstreamOf, type Step } from "./graph.ts";
import type { SortedSide, SorterPlan, StepOrder } from "./step-order.ts";

/** The steps must be in topological order. */
export function planOrder(steps: readonly Step[]): Map<Step, StepOrder> {
  const needsOrder = reachable(steps.filter(dependsOnOrder), (step) =>
    step.kind === "final" ? [] : allInputsOf(step),
  );
  // The history of a table is exact only if the steps that derive it wait too.
  const strictTables = steps.filter(isStrict).map(({ inputs }) => inputs[1]!);
  const derivingStrict = reachable(strictTables, allInputsOf);
  const waitsForResults = (step: Step): boolean =>
    isStrict(step) || (derivingStrict.has(step) && step.inputs.some(hasDelayedResults));
  const unordered = new Set<Step>();
  const sorted: Step[] = [];
  for (const step of steps) {
    if (
      step.inputCodecs &&
      needsOrder.has(step) &&
      (waitsForResults(step) || lacksOrder(step, unordered))
    )
      sorted.push(step);
    else if (emitsUnordered(step, unordered)) unordered.add(step);
  }
  const feeding = reachable(
    sorted.flatMap(({ inputs }) => inputs),
    allInputsOf,
  );
  const feedingStrict = reachable(sorted.filter(isStrict), allInputsOf);
  return new Map(
    steps.map((step) => [
      step,
      {
        sorter: sorted.includes(step)
          ? {
              ...sorterName(step, sorted),
              sides: planSortedSides(step, unordered, waitsForResults(step)),
              isStrict: isStrict(step),
            }
          : undefined,
        feedsSorter: feeding.has(step),
        feedsStrictSorter: feedingStrict.has(step),
        isUnordered: unordered.has(step),
        getsChanges: stepsBefore(step).some(
          (earlier) => isTableChange(earlier) || earlier.kind === "process",
        ),
        hasDelayedTable:
          step.traits.passes === "first" &&
          !waitsForResults(step) &&
          step.inputs.slice(1).some(hasDelayedResults),
        goesByTime: goesByTime(step, sorted.includes(step)),
      },
    ]),
  );
}

function dependsOnOrder({ kind, traits, inputs }: Step): boolean {
  if (kind === "updates") return findBackingTable(inputs[0]!)?.traits.usesTime === true;
  return traits.needs === "results" || (traits.needs === "history" && kind !== "hold");
}

function isStrict({ inOrder }: Step): boolean {
  return inOrder === true;
}

/** Whether a step, or one upstream of it, keeps results until later input releases them. */
function hasDelayedResults(step: Step): boolean {
  return [...reachable([step], allInputsOf)].some(({ traits }) => traits.defers !== "never");
}

/** Whether records reach these steps with a delay, through a repartition or `mapAsync`. */
function areDelayed(steps: readonly Step[]): boolean {
  return upstreamOf(steps).some(
    ({ traits }) => traits.emits === "mixed" || traits.emits === "lagging",
  );
}

function lacksOrder({ inputs, traits }: Step, unordered: ReadonlySet<Step>): boolean {
  if (inputs.length === 1) return unordered.has(inputs[0]!);
  if (traits.passes === "all") return areDelayed(inputs);
  if (areDelayed(inputs.slice(1))) return true;
  // A versioned table serves records in any order, and the task lets any table wait for `mapAsync`.
  return !traits.usesTime && upstreamOf(inputs).some((step) => step.traits.emits === "mixed");
}

function emitsUnordered(step: Step, unordered: ReadonlySet<Step>): boolean {
  if (step.traits.emits === "mixed") return true;
  if (step.traits.emits === "sorted") return false;
  const inputs = recordInputsOf(step);
  return inputs.length > 1 ? areDelayed(inputs) : inputs.some((input) => unordered.has(input));
}

/** The steps that the records of the first input have passed, since time last released them. */
function stepsBefore({ inputs }: Step): Step[] {
  const earlier = (step: Step) => (step.traits.emits === "sorted" ? [] : recordInputsOf(step));
  return [...reachable(inputs.slice(0, 1), earlier)];
}

/** A stream with tombstones also starts with a step of the kind `updates`. */
function isTableChange({ traits }: Step): boolean {
  return traits.output === "changes" || traits.output === "table";
}

function goesByTime(step: Step, hasSorter: boolean): boolean {
  if (step.traits.needs !== "results") return false;
  // The table moves on while a producer, a window or a timer delays a record.
  if (step.traits.passes === "first") return true;
  const before = stepsBefore(step);
  const mayBeOvertaken = hasSorter || before.some(({ traits }) => traits.defers === "outOfOrder");
  return mayBeOvertaken && !before.some(isTableChange);
}

/** The step that stores the rows if `step` is a table, or a view of one. */
function findBackingTable(step: Step): Step | undefined {
  if (step.traits.output === "view") return findBackingTable(step.inputs[0]!);
  return step.traits.output === "table" ? step : undefined;
}

function planSortedSides(
  step: Step,
  unordered: ReadonlySet<Step>,
  waitsForResults: boolean,
): SortedSide[] {
  return step.inputs.map((input, side) => {
    const codec = step.inputCodecs![side]!;
    const isAwaited =
      waitsForResults && hasDelayedResults(input) && !(isStrict(step) && side === 0);
    if (findBackingTable(input) !== undefined)
      return { kind: step.traits.usesTime ? "versioned" : "table", codec, isAwaited };
    return {
      kind: unordered.has(input) || isStrict(step) || isAwaited ? "unordered" : "ordered",
      codec,
      isAwaited,
    };
  });
}

/**
 * The name of the store ends with a hash of everything that determines the meaning of its records. A lookup
 * has no name, so its table and the sources of its stream identify it. If several lookups share both, adding
 * one renames them all, so that none gets the records of another.
 */
function sorterName(step: Step, sorted: readonly Step[]): Pick<SorterPlan, "store" | "owner"> {
  const hash = (text: string): string => (murmur2OfText(text) >>> 0).toString(36);
  const codecs = step.inputCodecs!.map(({ name }) => name).join();
  if (step.name !== undefined)
    return { store: `${step.id}-order-${hash(codecs)}`, owner: step.name };
  const table = findBackingTable(step.inputs[1]!)!;
  const sources = upstreamSourceNames(step);
  const alike = sorted.filter(
    (other) =>
      other.traits.passes === "first" &&
      findBackingTable(other.inputs[1]!) === table &&
      upstreamSourceNames(other) === sources,
  );
  const identity = `${codecs} ${sources} ${alike.indexOf(step)}/${alike.length}`;
  return { store: `${table.id}-lookup-${hash(identity)}`, owner: table.id };
}

function upstreamSourceNames(step: Step): string {
  return [...reachable([step], recordInputsOf)]
    .flatMap(({ declared }) => declared?.name ?? [])
    .sort()
    .join();
}
