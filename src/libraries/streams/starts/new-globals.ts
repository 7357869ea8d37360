import { logBounds } from "../../client/calls/log-positions.ts";
import { callOptions } from "../../client/calls/requests/routes.ts";
import { readRetentions } from "../../client/calls/topic-retention.ts";
import type { Manifest } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import { lostRowsOf } from "./decide-new-state.ts";

/** Refuses a global table that is new to the program, if its topic has lost rows. */
export async function checkNewGlobals(
  { kafka: { cluster }, plan, deadline, acceptOffsets }: Preparation,
  previous: Manifest | undefined,
): Promise<void> {
  if (acceptOffsets === true || (previous !== undefined && previous.steps === undefined)) return;
  const call = callOptions(deadline);
  const added = plan.globals
    .map(({ inputs }) => inputs[0]!.topic)
    .filter((topic) => !previous?.steps?.some((step) => step.topic === topic));
  for (const [topic, { isCompacted }] of await readRetentions(cluster, added, call)) {
    if (isCompacted) continue;
    const { partitions } = await cluster.topic(topic, call);
    const places = partitions.map((_, partition) => ({ topic, partition }));
    const bounds = await logBounds(cluster, places, { ...call, readCommitted: false });
    if (bounds.some(({ first }) => first > 0)) throw lostRowsOf(topic);
  }
}
