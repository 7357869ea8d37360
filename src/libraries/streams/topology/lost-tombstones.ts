import type { AnyTopic } from "../../client/topics/topic.ts";
import { reachable, recordInputsOf, type Step } from "./graph.ts";
import type { Plan } from "./plan.ts";
import { invalidTopology } from "./topology-error.ts";

const KEEP_KEYS = new Set(["filter", "map", "flatMap", "mapAsync", "merge", "lookup", "receive"]);

/**
 * Refuses a table or a compacted sink that gets the rows of a topic with tombstones through a stream that skips them.
 * `compacted` names the sources that are compacted, whatever their declarations say.
 */
export function refuseLostTombstones({ steps }: Plan, compacted: readonly string[] = []): void {
  for (const step of steps) {
    const { kind, inputs, declared, keepsKey, name = step.topic } = step;
    // A source passes its tombstones to a table that follows it directly.
    const holdsRows =
      kind === "table"
        ? inputs[0]!.kind !== "source"
        : kind === "sink" && keepsKey === true && isCompacted(declared!);
    if (!holdsRows) continue;
    for (const { kind: first, declared: source } of reachable(inputs, inputsWithSameKeys)) {
      if (first !== "source" || source === undefined) continue;
      if (source.tombstones !== true && !isCompacted(source) && !compacted.includes(source.name))
        continue;
      throw invalidTopology(
        `"${name}" would keep the deleted rows of "${source.name}", because a stream skips tombstones`,
        "Read the topic with app.table(topic), which has filter, map and join. Or use app.stream(topic, { tombstones: true }), and let each callback pass null on. To keep deleted rows, filter null out of that stream.",
      );
    }
  }
}

function inputsWithSameKeys(step: Step): readonly Step[] {
  return step.keepsKey === true || KEEP_KEYS.has(step.kind) ? recordInputsOf(step) : [];
}

function isCompacted({ config }: AnyTopic): boolean {
  return config["cleanup.policy"]?.includes("compact") === true;
}
