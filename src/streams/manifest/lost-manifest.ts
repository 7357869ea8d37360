import { noteForReset } from "../../client/admin/stream-programs/reset-program.ts";
import { shortKey } from "../runtime/offsets/offset-metadata.ts";
import type { Manifest } from "./manifest.ts";
import type { Preparation } from "./preparation.ts";
import { readGroup } from "./program-group.ts";
import { findTopics } from "./program-topics.ts";
import { refusal, resetRemedy } from "./refusal.ts";

/**
 * Without its manifest a program looks new, and would continue at its offsets with empty state.
 * The metadata of the offsets shows whether it had internal topics. A reset removes that metadata.
 */
export async function refuseLostManifest(preparation: Preparation, next: Manifest): Promise<void> {
  const { kafka, plan } = preparation;
  const { offsets } = await readGroup(preparation);
  const used = new Set(
    offsets.flatMap(({ metadata }) => Object.keys({ ...metadata?.ends, ...metadata?.sent })),
  );
  if (used.size === 0) return;
  const remaining = await findTopics(
    preparation,
    next.topics.map(({ topic }) => topic),
  );
  // The reset that the remedy names must find the program, and those of its topics that remain.
  await noteForReset(kafka.cluster, {
    name: plan.name,
    sources: next.inputs.map(({ topic }) => topic),
    tableSources: next.tableSources,
    internalTopics: [...remaining.values()]
      .filter(({ topic, topicId = "" }) => used.has(shortKey(topicId)) || used.has(shortKey(topic)))
      .map(({ topic }) => topic),
  });
  throw refusal(
    "STATE_LOST",
    `the manifest of "${plan.name}" was deleted, so the program would continue at its offsets without its state`,
    resetRemedy(plan.name),
  );
}
