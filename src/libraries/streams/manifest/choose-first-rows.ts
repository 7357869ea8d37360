import type { OutlineStep } from "../../client/admin/stream-programs/rebuild-format.ts";
import { firstRowsIdOf, lookupsByTable } from "../topology/lookup-sources.ts";
import type { Plan } from "../topology/plan.ts";
import type { Manifest } from "./manifest.ts";

/**
 * The tables in which a lookup without the option has no `orFirstRow`. A table keeps that for as long as it has its
 * state, so that no upgrade changes results. Returns `undefined` if the program looks up no table of a topic.
 */
export function tablesWithoutFirstRows(
  declared: Plan,
  previous: Pick<Manifest, "topics" | "steps" | "withoutFirstRows"> | undefined,
): string[] | undefined {
  const tables = [...lookupsByTable(declared.steps)];
  if (tables.length === 0) return undefined;
  return tables.flatMap(([table, lookups]) => {
    const options = lookups.map(({ orFirstRow }) => orFirstRow);
    if (!options.includes(undefined)) return options.includes(true) ? [] : table;
    if (previous?.topics.some(({ name }) => name === table) !== true) return [];
    const { steps, withoutFirstRows } = previous;
    if (withoutFirstRows !== undefined) return withoutFirstRows.includes(table) ? table : [];
    if (steps !== undefined && !looksUp(steps, table)) return [];
    // Up to 0.6.0 the option was off by default. The steps show whether a lookup has passed it.
    const hadOption = steps?.some(({ id }) => id === firstRowsIdOf(table)) === true;
    return hadOption && !options.includes(true) ? [] : table;
  });
}

function looksUp(steps: readonly OutlineStep[], table: string): boolean {
  const views = new Set<string | undefined>([table]);
  for (const { id, kind, inputs } of steps)
    if ((kind === "filter" || kind === "map") && views.has(inputs[0])) views.add(id);
  return steps.some(({ kind, inputs }) => kind === "lookup" && views.has(inputs[1]));
}
