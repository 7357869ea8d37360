/** Finds the sources whose records a move could leave half processed after a failure. */
import { reachable, recordInputsOf, type Step } from "./graph.ts";
import type { Plan } from "./plan.ts";

export function continuesAfterFailure({ options }: Plan): boolean {
  return (options.onError ?? "throw") !== "throw";
}

/** Whether a record of the source has several effects, of which one would wait for time order after a move. */
export function needsGate(declared: Plan, source: string): boolean {
  if (!continuesAfterFailure(declared)) return false;
  const { steps } = declared;
  const first = steps.filter(({ kind, topic }) => kind === "source" && topic === source);
  const readersOf = (input: Step): Step[] =>
    steps.filter((step) => step.inputs.includes(input) && recordInputsOf(step).includes(input));
  const passed = [...reachable(first, readersOf)];
  return (
    passed.filter(hasEffect).length > 1 &&
    passed.some(({ traits }) => traits.needs === "results" || traits.needs === "history")
  );
}

function hasEffect({ kind, stores }: Step): boolean {
  return stores !== undefined || ["sink", "keyBy", "send", "mapAsync"].includes(kind);
}
