import type { Operator, Place, TaskContext } from "../operators/operator.ts";
import { Sorter } from "../operators/sorter.ts";
import type { Step } from "../topology/graph.ts";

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
  for (const step of steps) {
    const { id, key: keyCodec, feedsTime, order, topic, skips } = step;
    const inputs = step.inputs.flatMap((input) => created.get(input)?.operator ?? []);
    const place: Place = { task, id, inputs, keyCodec, feedsTime, order, topic };
    const sorter = order.sorter && connected(new Sorter(place, order.sorter), skips);
    const operator = connected(
      step.create({ ...place, inputs: sorter?.outputs ?? inputs }),
      sorter ? undefined : skips,
    );
    created.set(step, { operator, sorting: sorter ? [sorter, ...sorter.outputs] : [] });
  }
  return created;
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
