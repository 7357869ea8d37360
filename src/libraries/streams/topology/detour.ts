import { DetourEnd, DetourStart } from "../operators/detour.ts";
import { pairCodec, rawCodec, type AnyCodec, type RowCodec } from "../operators/row-codec.ts";
import type { Callback } from "../operators/stateless.ts";
import { reachable, recordInputsOf, type Step } from "./graph.ts";
import type { Handle, QueryHandle } from "./handle.ts";
import { invalidTopology } from "./topology-error.ts";

interface Detour {
  readonly name: string;
  readonly by: Callback;
  /** The codec of the field that `by` returns. */
  readonly key: AnyCodec;
  /** The codec of the values after the detour. */
  readonly result: RowCodec;
  /** Adds the steps that run in the task of the field. They get and emit `Carried` values. */
  readonly steps: (first: Step, codec: RowCodec) => Handle;
}

/** Runs steps by a field of the records. The results have their original keys, in the tasks of those keys. */
export function addDetour({ graph, step, codec }: Handle, detour: Detour): Step {
  const { name, by, key } = detour;
  const back = { topic: graph.repartitionTopic(`${name}-back`), key: step.key };
  const carried = pairCodec(rawCodec, codec);
  const first = graph.repartition({
    sender: { kind: "keyBy", name, suffix: "-by", inputs: [step], key: step.key, keepsKey: true },
    create: (place, route) => new DetourStart(place, route, { by, back }),
    key,
    value: carried,
  });
  return graph.repartition({
    sender: {
      kind: "keyBy",
      name,
      suffix: "-back",
      inputs: [detour.steps(first, carried).step],
      key,
      keepsKey: true,
    },
    create: (place, route) => new DetourEnd(place, route),
    key: step.key,
    value: detour.result,
  });
}

/** Lookups are not numbered, because one would get the records of another after an edit of the program. */
export function defaultLookupName({ graph, step }: Handle, table: QueryHandle): string {
  const [source] = [...reachable([step], recordInputsOf)]
    .flatMap(({ declared }) => declared?.name ?? [])
    .sort();
  const name = `${source}-in-${table.rows.step.id}`;
  if (!graph.steps.some(({ id }) => id === `${name}-by`)) return name;
  throw invalidTopology(
    `the records of "${source}" are looked up in "${table.rows.step.id}" by two fields`,
    'Give the second lookup a name for its topics: lookup(table, { name: "seller", by }).',
  );
}
