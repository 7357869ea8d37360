import { Gate } from "../operators/gate.ts";
import type { Operator, Place, TaskContext } from "../operators/operator.ts";
import { Sorter } from "../operators/sorter.ts";
import { reachable, recordInputsOf, upstreamOf, type Step } from "../topology/graph.ts";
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
): Map<Step, StepOperators> {
  const created = new Map<Step, StepOperators>();
  const moved: { receivers: Operator[]; gates: Gate[] } = { receivers: [], gates: [] };
  const createSorter = (step: Step, place: Place, plan: SorterPlan): Sorter => {
    if (step.gate !== undefined) return new Gate(place, plan, moved, step.gate === "table");
    const ids = gatesBefore(step)?.map(({ id }) => id);
    return new Sorter(
      place,
      plan,
      ids && moved.gates.filter((gate) => ids.includes(gate.place.id)),
    );
  };
  for (const step of steps) {
    const { id, key: keyCodec, feedsTime, order, topic, skips } = step;
    const inputs = step.inputs.flatMap((input) => created.get(input)?.operator ?? []);
    const place: Place = { task, id, inputs, keyCodec, feedsTime, order, topic };
    const sorter = order.sorter && connected(createSorter(step, place, order.sorter), skips);
    const operator = connected(
      step.create({ ...place, inputs: sorter?.outputs ?? inputs }),
      sorter ? undefined : skips,
    );
    if (sorter instanceof Gate) moved.gates.push(sorter);
    if (receivesMove(step)) moved.receivers.push(operator);
    created.set(step, { operator, sorting: sorter ? [sorter, ...sorter.outputs] : [] });
  }
  return created;
}

function receivesMove({ format }: Step): boolean {
  return format?.["moves"] !== undefined;
}

/** The gates that all records of a step have passed, unless something other than a move delays an input. */
function gatesBefore(step: Step): Step[] | undefined {
  const delays = ({ traits }: Step): boolean =>
    traits.defers !== "never" || traits.emits === "lagging" || traits.emits === "mixed";
  if (upstreamOf(step.inputs).some((input) => delays(input) && !receivesMove(input)))
    return undefined;
  const path = [...reachable([step], (next) => (next.gate ? [] : recordInputsOf(next)))];
  return path.some(({ inputs }) => inputs.length === 0)
    ? undefined
    : path.filter(({ gate }) => gate);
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
