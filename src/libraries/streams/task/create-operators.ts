import { Gate } from "../operators/gate.ts";
import { MapAsync } from "../operators/map-async.ts";
import type { Operator, Place, TaskContext } from "../operators/operator.ts";
import { Sorter } from "../operators/sorter.ts";
import {
  allInputsOf,
  reachable,
  recordInputsOf,
  upstreamOf,
  type Step,
} from "../topology/graph.ts";
import { receivesMove } from "../topology/joint-effects.ts";
import type { Plan, StepStart } from "../topology/plan.ts";
import type { SorterPlan } from "../topology/step-order.ts";

interface StepOperators {
  readonly operator: Operator;
  /** The sorter before the step and its outputs, if the step has one. */
  readonly sorting: readonly Operator[];
}

/** Creates and connects the operators of a stage. */
export function createOperators(
  task: TaskContext,
  steps: readonly Step[],
  starts?: Plan["starts"],
): Map<Step, StepOperators> {
  const created = new Map<Step, StepOperators>();
  for (const step of steps) {
    const { id, key: keyCodec, feedsTime, order, topic } = step;
    const start = starts?.get(id);
    const skips = skipperOf(step, start);
    const inputs = step.inputs.flatMap((input) => created.get(input)?.operator ?? []);
    const place: Place = {
      task,
      id,
      inputs,
      keyCodec,
      feedsTime,
      order,
      topic,
      completeFrom: start?.time,
      hasFirstRows: step.firstRows !== undefined,
    };
    const sorter = order.sorter && connected(createSorter(step, place, order.sorter), skips);
    const operator = connected(
      step.create({ ...place, inputs: sorter?.outputs ?? inputs }),
      sorter ? undefined : skips,
    );
    created.set(step, { operator, sorting: sorter ? [sorter, ...sorter.outputs] : [] });
  }
  connectGates(created);
  return created;
}

/**
 * Lets all inputs of a step begin at the same time. From history, windows and joins take the earlier records too, because
 * they know which results are complete. A `process` cannot know that of its timers.
 */
function skipperOf({ kind, skips }: Step, start: StepStart | undefined): Step["skips"] {
  if (start === undefined || (start.from === "history" && kind !== "process")) return skips;
  return (item, side) => item.time < start.time || skips?.(item, side) === true;
}

function createSorter({ gate }: Step, place: Place, plan: SorterPlan): Sorter {
  return gate === undefined ? new Sorter(place, plan) : new Gate(place, plan, gate);
}

/** Lets each gate wait instead of the sorters downstream of it. */
function connectGates(created: ReadonlyMap<Step, StepOperators>): void {
  const steps = [...created.keys()];
  const operatorsOf = (some: readonly Step[]): Operator[] =>
    some.map((step) => created.get(step)!.operator);
  for (const [step, { sorting }] of created) {
    const [sorter] = sorting;
    if (!(sorter instanceof Sorter)) continue;
    const path = [
      ...reachable([step], (next) => (next.inputs.length > 0 ? recordInputsOf(next) : [])),
    ];
    const tables = step.traits.passes === "first" ? upstreamOf(step.inputs.slice(1)) : [];
    sorter.gates = (step.gate ? steps : path)
      .flatMap((other) => created.get(other)!.sorting)
      .filter((other) => other instanceof Gate);
    const delays = (input: Step): boolean =>
      input.traits.emits === "lagging"
        ? tables.includes(input) || !path.includes(input)
        : input.inputs.length === 0 && !receivesMove(input);
    sorter.delays = operatorsOf(
      step.gate
        ? steps.filter((other) => mayAwait(step, other))
        : upstreamOf([step]).filter(delays),
    );
    sorter.earlier = [...new Set([...path, ...tables])]
      .flatMap((other) => (other === step || other.gate ? [] : created.get(other)!.sorting))
      .filter((other) => other instanceof Sorter);
    sorter.calls = operatorsOf(path).filter((other) => other instanceof MapAsync);
  }
}

/** A gate must not wait for a step whose progress may depend on the records that the gate holds. */
function mayAwait({ gate }: Step, other: Step): boolean {
  if (receivesMove(other)) return true;
  const { emits } = other.traits;
  if (!other.order.feedsSorter || (emits !== "mixed" && emits !== "lagging")) return false;
  const local = upstreamOf([other]);
  const comesFirst = (step: Step): boolean =>
    step.gate!.isTable && !gate!.isTable && local.includes(step);
  return [...reachable([other], allInputsOf)].every(
    (step) => step.traits.defers === "never" && (step.gate === undefined || comesFirst(step)),
  );
}

function connected<T extends Operator>(operator: T, skips: Step["skips"]): T {
  operator.place.inputs.forEach((input, side) => input.connect({ operator, side, skips }));
  return operator;
}

/** Whether the bounds or due rows of a step must be checked before each job. */
export function needsTime({ traits, inputs, feedsTime, order }: Step): boolean {
  if (traits.usesTime || traits.committed === "both") return true;
  return inputs.length > 0 && (feedsTime || order.feedsSorter);
}
