/** While a program reads its input again, each generation skips the records that it has already processed. */
import { callOptions } from "../../client/calls/requests/routes.ts";
import type { PartitionOffset } from "../../client/calls/log-positions.ts";
import { offsetIn } from "../../client/admin/stream-programs/decide-rebuild.ts";
import type { StepRun } from "../../client/admin/stream-programs/generations.ts";
import type { Rebuilds } from "../../client/admin/stream-programs/rebuild-format.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { smallest } from "../../../common/core/lists.ts";
import type { KnownTopic, Manifest } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import { readGroup } from "../manifest/program-group.ts";
import { resetRemedy } from "../manifest/refusal.ts";
import type { Step } from "../topology/graph.ts";
import type { Plan } from "../topology/plan.ts";
import type { TopicPartition } from "../../../common/core/topic-partition.ts";
import { resetCommand } from "../../client/admin/stream-programs/find-programs.ts";

/** The first offset that any of these generations needs, by topic and partition. */
export function firstOffsetsOf(generations: Rebuilds["generations"]): Map<string, number[]> {
  const firstOffsets = new Map<string, number[]>();
  for (const place of generations[0]?.from ?? []) {
    const offsets = firstOffsets.get(place.topic) ?? [];
    offsets[place.partition] = smallest(generations.map(({ from }) => offsetIn(from, place) ?? 0));
    firstOffsets.set(place.topic, offsets);
  }
  return firstOffsets;
}

/** Only the inputs that generations share need the check, and their items still have the offset of their record. */
export function skipperOf({ serves, inputs }: StepRun, { generations }: Rebuilds): Step["skips"] {
  const firstOffsets = firstOffsetsOf(generations.filter(({ id }) => serves.has(id)));
  const isShared = inputs.map(({ generation }) => generation === undefined);
  if (firstOffsets.size === 0 || !isShared.includes(true)) return undefined;
  return ({ origin }, side) =>
    isShared[side] === true &&
    origin !== undefined &&
    origin.offset < (firstOffsets.get(origin.topic)?.[origin.partition] ?? 0);
}

/**
 * Forgets the offsets that the group has passed. If a log is truncated or created again, they would make steps skip
 * its new records.
 */
export async function withoutPassedOffsets(
  preparation: Preparation,
  manifest: Manifest | undefined,
  topics: ReadonlyMap<string, KnownTopic>,
): Promise<Manifest | undefined> {
  const { rebuilds } = manifest ?? {};
  if (!manifest || !rebuilds?.generations.some(({ from }) => from.length > 0)) return manifest;
  const own = (await readGroup(preparation)).offsets.filter(({ metadata }) => metadata);
  const isReplaced = (name: string): boolean =>
    topics.has(name) &&
    manifest.inputs.some(
      ({ topic, topicId }) => topic === name && topicId !== topics.get(name)?.topicId,
    );
  const generations = rebuilds.generations.map(async (generation) => {
    const ahead = generation.from.filter(
      (place) => !isReplaced(place.topic) && place.offset > (offsetIn(own, place) ?? 0),
    );
    return { ...generation, from: await withinLogs(preparation, ahead) };
  });
  return { ...manifest, rebuilds: { ...rebuilds, generations: await Promise.all(generations) } };
}

async function withinLogs(
  { kafka, plan, deadline, acceptOffsets }: Preparation,
  offsets: readonly PartitionOffset[],
): Promise<PartitionOffset[]> {
  if (offsets.length === 0) return [];
  const ends = await kafka.admin.listOffsets(
    offsets.map(({ topic, partition }) => ({ topic, partition, at: "latest" })),
    { ...callOptions(deadline), readCommitted: false },
  );
  return offsets.map((place, index) => {
    const end = ends[index]?.value?.offset ?? Infinity;
    if (place.offset <= end) return place;
    if (acceptOffsets === true) return { ...place, offset: end };
    throw new MoldauError(
      `program ${plan.name} has read ${place.topic}-${place.partition} up to offset ${place.offset}, but the log ends at ${end}`,
      {
        code: "INPUT_LOST",
        remedy: `${resetRemedy(plan.name)} To keep the state, start once with acceptOffsets: true.`,
      },
    );
  });
}

/** The offset up to which a partition is read a second time, or 0. */
export function rebuildEndOf({ rebuilt }: Plan, place: TopicPartition): number {
  return rebuilt?.ends.get(place.topic)?.[place.partition] ?? 0;
}

/** The remedy for a gap in the input that only rebuilt steps would miss. A reset of all steps would lose more. */
export function rebuildRemedy(
  plan: Plan,
  start: PartitionOffset & { readonly doubt?: { readonly code: string } },
): string | undefined {
  if (start.doubt?.code !== "INPUT_LOST" || start.offset > rebuildEndOf(plan, start))
    return undefined;
  const { generations = [], steps = [] } = plan.rebuilt?.rebuilds ?? {};
  const behind = generations.filter(({ from }) => (offsetIn(from, start) ?? 0) < start.offset);
  const names = steps.flatMap(({ name, reset }) =>
    behind.some(({ id }) => id === reset) ? name : [],
  );
  if (names.length === 0) return undefined;
  return `Only the rebuilt steps need these records. To continue without them, start once with acceptOffsets: true, or run \`${resetCommand(plan.name, names)} --to earliest\`.`;
}
