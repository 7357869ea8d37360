/** Resets some steps of a stopped program, and keeps the state of the others. */
import { checkOutcomes } from "../../../libraries/client/calls/outcome.ts";
import type { Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { invalidArgument } from "../../../libraries/client/options/options.ts";
import {
  alterGroupOffsets,
  deleteGroupOffsets,
} from "../../../libraries/client/calls/group-offsets.ts";
import type { PartitionOffset } from "../../../libraries/client/calls/log-positions.ts";
import {
  decideOffsets,
  decideScope,
  furthestOffsets,
  type RebuildScope,
} from "../../../libraries/client/admin/stream-programs/decide-rebuild.ts";
import {
  MANIFEST_KEY,
  RESET_KEY,
  type FoundProgram,
} from "../../../libraries/client/admin/stream-programs/find-programs.ts";
import {
  REBUILDS_VERSION,
  type Rebuilds,
} from "../../../libraries/client/admin/stream-programs/rebuild-format.ts";
import {
  processedOffsets,
  readGroupOffsets,
  rewindOffsets,
  topicIdOf,
} from "../../../libraries/client/admin/stream-programs/rebuild-offsets.ts";
import { ALREADY_GONE, deleteIfThere, lockOut, saveLimits } from "./reset-program.ts";
import { writeKeys } from "../../../libraries/client/admin/stream-programs/write-manifest.ts";
import { describeSplitFailures } from "../../../libraries/client/admin/stream-programs/split-failures.ts";
import {
  offsetCopyKey,
  readStoredManifest,
  type StoredManifest,
} from "../../../libraries/client/admin/stream-programs/stored-manifest.ts";

export interface StepReset extends RebuildScope {
  /** The steps that the operator has named. */
  readonly names: readonly string[];
  /** How the reset changes the handling of failed records. */
  readonly warnings: readonly string[];
  readonly manifest: StoredManifest;
  readonly keptTopics: readonly string[];
  readonly deletedTopics: readonly string[];
  /** How far the program has read its sources. */
  readonly offsets: readonly PartitionOffset[];
}

export async function planStepReset(
  cluster: Cluster,
  program: FoundProgram,
  names: readonly string[],
): Promise<StepReset> {
  const { name } = program;
  const manifest = await readStoredManifest(cluster, name);
  const refusal = (reason: string, remedy: string): Error =>
    invalidArgument({
      message: `single steps of ${name} cannot be reset, because ${reason}`,
      remedy,
    });
  if (program.isResetting && program.resettingSteps === undefined)
    throw refusal("a reset of all steps has not finished", "Repeat that reset without --step.");
  if (manifest === undefined) throw refusal("it has no state to keep", "Leave out --step.");
  if (manifest.version > REBUILDS_VERSION)
    throw refusal("a newer version of Moldau has written its state", "Upgrade Moldau.");
  if (manifest.steps === undefined)
    throw refusal(
      "its manifest does not list them",
      "Start the program once with this version of Moldau.",
    );
  // A suspended step may depend on a rebuilt one, and the manifest no longer says so.
  const [suspended] = manifest.suspended;
  if (suspended !== undefined)
    throw refusal(
      `a rollback has suspended "${suspended.step}"`,
      `Start the program once with that step, or with dropped: ["${suspended.step}"].`,
    );
  const scope = decideScope(manifest.steps, names, manifest.rebuilds);
  const keptTopics = manifest.topics.flatMap((old) =>
    scope.keptNames.has(old.name) ? old.topic : [],
  );
  const committed = await processedOffsets(
    cluster,
    manifest,
    await readGroupOffsets(cluster, name, false),
  );
  return {
    ...scope,
    names,
    warnings: describeSplitFailures(name, manifest.steps, scope),
    manifest,
    keptTopics,
    deletedTopics: program.internalTopics.filter((topic) => !keptTopics.includes(topic)),
    offsets: furthestOffsets(committed, manifest.rebuilds),
  };
}

/**
 * No instance starts between the first write and the last. The manifest records how far the kept steps have read
 * before the group's offsets move, so each write can be repeated.
 */
export async function resetSteps(
  cluster: Cluster,
  program: FoundProgram,
  plan: StepReset,
  targets: readonly PartitionOffset[],
): Promise<void> {
  const { name } = program;
  const { keptTopics, deletedTopics } = plan;
  await lockOut(cluster, program, { steps: plan.names, topics: deletedTopics });
  // The program may have run since the plan was made, and a crashed instance may have left a transaction.
  const group = await readGroupOffsets(cluster, name, true);
  const manifest = await readStoredManifest(cluster, name);
  if (manifest?.revision !== plan.manifest.revision)
    throw invalidArgument({
      message: `${name} has changed in the meantime`,
      remedy: "Repeat the command.",
    });
  const committed = await processedOffsets(cluster, manifest, group);
  const { rebuilds, offsets } = decideOffsets(plan, { committed, targets });
  await saveLimits(cluster, name, deletedTopics);
  const nowMs = Math.floor(cluster.platform.clock.nowMs());
  await writeKeys(cluster, name, { [MANIFEST_KEY]: nextManifest(plan, rebuilds, nowMs) });
  checkOutcomes(
    await alterGroupOffsets(cluster, name, rewindOffsets(manifest, group, offsets, keptTopics)),
  );
  const copies = offsets.map((place) => {
    const copy = { offset: place.offset, topicId: topicIdOf(manifest, place.topic), isFinal: true };
    return [offsetCopyKey(place), copy] as const;
  });
  await writeKeys(cluster, name, Object.fromEntries(copies));
  const obsolete = group.filter(({ topic }) => deletedTopics.includes(topic));
  if (obsolete.length > 0)
    checkOutcomes(await deleteGroupOffsets(cluster, name, obsolete), ALREADY_GONE);
  await deleteIfThere(cluster, deletedTopics);
  await writeKeys(cluster, name, { [RESET_KEY]: null });
}

function nextManifest(
  { manifest, keptTopics }: StepReset,
  rebuilds: Rebuilds,
  retiredMs: number,
): object {
  const stored = JSON.parse(String(manifest.values.get(MANIFEST_KEY))) as Record<
    "topics" | "retired",
    { topic: string }[]
  >;
  const deleted = stored.topics.filter(({ topic }) => !keptTopics.includes(topic));
  return {
    ...stored,
    version: REBUILDS_VERSION,
    revision: manifest.revision + 1,
    topics: stored.topics.filter((old) => !deleted.includes(old)),
    retired: [...stored.retired, ...deleted.map((old) => ({ ...old, retiredMs }))],
    rebuilds,
  };
}
