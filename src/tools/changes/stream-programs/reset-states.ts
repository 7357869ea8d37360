import type { StepReset } from "./reset-steps.ts";
import { difference, type Change } from "../plan.ts";

interface StateReport {
  readonly changes: readonly Change[];
  /** Lines for the plan. */
  readonly plan: string;
  /** The end of the question. */
  readonly although: string;
  readonly losses: readonly string[];
  readonly note: string | undefined;
}

/** Says what a reset does to each state. `losses` has all states, with the reasons that prevent a rebuild. */
export function describeStates(
  losses: ReadonlyMap<string, readonly string[]>,
  part: StepReset | undefined,
): StateReport {
  const changes: Change[] = [];
  const lines: string[] = [];
  const lost = new Map<string, string>();
  for (const [name, reasons] of losses) {
    const change = { kind: "state", name, action: "reset", differences: [] } as const;
    if (part?.rebuilt.includes(name) === false) {
      changes.push({ ...change, settled: { result: "unchanged" } });
      lines.push(`keep state ${name}`);
    } else if (reasons.length === 0) {
      if (part !== undefined) changes.push(change);
      lines.push(`rebuild state ${name}`);
    } else {
      const why = `cannot be rebuilt in full: ${reasons.join("; ")}`;
      changes.push({ ...change, differences: [difference("content", null, why)] });
      lines.push(`delete state ${name}, which ${why}`);
      lost.set(name, `The state ${name} ${why}.`);
    }
  }
  for (const name of part?.copied ?? []) lines.push(`run a copy of ${name} for the rebuilt steps`);
  const effects = new Set(
    part?.repeated.map(({ kind, topic = "its sinks" }) =>
      kind === "sink"
        ? `writes its results to ${topic} again`
        : "repeats the calls of mapAsync or forEach",
    ),
  );
  const names = [...lost.keys()].join(", ");
  return {
    changes,
    plan: lines.map((line) => `${line}\n`).join(""),
    although: names === "" ? "" : `, although the remaining input cannot rebuild ${names}`,
    losses: [...lost.values()],
    note: effects.size === 0 ? undefined : `the rebuild ${[...effects].join(", and ")}`,
  };
}
