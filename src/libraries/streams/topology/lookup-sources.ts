import type { FirstRowSource } from "../operators/later-rows.ts";
import { reachable, recordInputsOf, type Step } from "./graph.ts";
import type { StoredRows } from "./handle.ts";
import { invalidTopology } from "./topology-error.ts";

/** The sources whose records reach a step. */
export function streamSourcesOf(stream: Step): Step[] {
  return [...reachable([stream], recordInputsOf)].filter(({ kind }) => kind === "source");
}

/**
 * The sources from which a lookup gets its rows. It leaves out the inputs of aggregates and the stream's own sources,
 * because it is normal that these have no row yet.
 */
export function rowSourcesOf({ stream, table }: Record<"stream" | "table", Step>): Step[] {
  const own = streamSourcesOf(stream);
  const inputsOf = (step: Step): readonly Step[] =>
    ["aggregate", "window", "process", "streamJoin"].includes(step.kind)
      ? []
      : recordInputsOf(step);
  return [...reachable([table], inputsOf)].filter(
    (step) => step.kind === "source" && !own.includes(step),
  );
}

/** Only the first rows of a topic can be read ahead, because those of other tables are not computed yet. */
export function firstRowsOf({ step, codec, view, declareFirstRows }: StoredRows): FirstRowSource {
  if (declareFirstRows !== undefined) return { store: declareFirstRows().id, codec, view };
  throw invalidTopology(
    `orFirstRow needs a table that is read from a topic, but the program computes "${step.id}"`,
    "Look up app.table(topic), or a filter or map of it. Instead of a join of tables, look up each of them. Or let another program write the table to a topic first.",
  );
}

/** The id of the global table with the first rows of a topic. */
export function firstRowsIdOf(topic: string): string {
  return `first-rows-${topic}`;
}

/** The lookups in the tables of topics, by these topics. */
export function lookupsByTable(steps: readonly Step[]): Map<string, Step[]> {
  const found = new Map<string, Step[]>();
  for (const step of steps) {
    let table = step.kind === "lookup" ? step.inputs[1] : undefined;
    while (table?.traits.output === "view") table = table.inputs[0];
    if (table === undefined || !steps.some(({ declared }) => declared?.name === table.id)) continue;
    found.set(table.id, [...(found.get(table.id) ?? []), step]);
  }
  return found;
}
