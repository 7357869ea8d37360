import { callOptions } from "../../client/calls/requests/routes.ts";
import { TimeoutError } from "../../client/errors/errors.ts";
import { tablesWithoutFirstRows } from "../manifest/choose-first-rows.ts";
import { planInOrder } from "../manifest/choose-order.ts";
import { overtaken } from "../manifest/manifest-topic.ts";
import { layoutOf, type KnownTopic, type Manifest } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import { readGroup } from "../manifest/program-group.ts";
import { withMoves } from "../topology/moved-sources.ts";
import type { Plan } from "../topology/plan.ts";
import { decideMoves, storedMoves } from "./decide-moves.ts";
import { deviates, samplePartitioner, type Partitioner } from "./partitioner-sample.ts";
import { withRebuilds } from "../rebuild/rebuilt-plan.ts";

/** An unavailable partition must not fail the start. `SourceWatch` takes the sample later. */
const SAMPLE_MS_MAX = 15_000;

/** The plan that a program runs, given the partitions of its sources. */
export async function placeSources(
  preparation: Preparation,
  previous: Manifest | undefined,
  topics: ReadonlyMap<string, KnownTopic>,
): Promise<Plan> {
  const declared = preparation.plan.moved?.declared ?? preparation.plan;
  const stored = storedMoves(declared, previous);
  const sampled = declared.keyGroups
    .flatMap(({ sources }) => sources.map(({ name }) => topics.get(name)!))
    .filter(
      ({ topic, partitions }) => partitions > 1 && !stored.some((move) => move.topic === topic),
    );
  const offsets = sampled.length === 0 ? [] : (await readGroup(preparation)).offsets;
  // Without the metadata of its offsets, nothing says where the rows of a source without a join are.
  const lacksMetadata = ({ topic }: KnownTopic): boolean =>
    !declared.copartitions.flat().includes(topic) &&
    previous?.inputs.some((input) => input.topic === topic) === true &&
    !offsets.some((committed) => committed.topic === topic && committed.metadata);
  const hasRows = sampled.some(lacksMetadata) && (await mayHaveRows(preparation, previous!));
  const samples = sampled
    .filter((source) => !hasRows || !lacksMetadata(source))
    .map(async (source) => {
      const isRewound = previous?.rebuilds?.generations.some(({ pending }) =>
        pending?.includes(source.topic),
      );
      const isRead =
        isRewound !== true &&
        offsets.some(
          ({ topic, offset, metadata }) => topic === source.topic && offset > 0 && metadata,
        );
      return [source.topic, await sample(preparation, source, isRead ? "newest" : "both")] as const;
    });
  const partitioners = new Map(await Promise.all(samples));
  const { moves, watched } = decideMoves(declared, {
    previous,
    partitioners,
    partitionsOf: (topic) => topics.get(topic)!.partitions,
    notCrc32: offsets.flatMap(({ topic, metadata }) => (metadata && !metadata.crc32 ? topic : [])),
    misplaced: offsets.flatMap(({ topic, metadata }) => (metadata?.misplaced ? topic : [])),
  });
  const withoutFirstRows = tablesWithoutFirstRows(declared, previous);
  const plan = planInOrder(declared.options, previous, (order) =>
    withRebuilds(withMoves(declared, moves, { ...order, withoutFirstRows }), previous),
  );
  return {
    ...plan,
    order: { ...plan.order, withoutFirstRows },
    watched: watched.map(({ topic, hash }) => ({
      topic,
      hash,
      isConfirmed: partitioners.get(topic) === hash,
    })),
  };
}

async function mayHaveRows(
  { kafka, deadline }: Preparation,
  { topics }: Manifest,
): Promise<boolean> {
  const places = topics
    .filter(({ role, topicId }) => role === "changelog" && topicId !== undefined)
    .flatMap(({ topic, partitions: length }) =>
      Array.from({ length }, (_, partition) => ({ topic, partition, at: "latest" as const })),
    );
  if (places.length === 0) return false;
  const ends = await kafka.admin.listOffsets(places, {
    ...callOptions(deadline),
    readCommitted: false,
  });
  return ends.some(({ value }) => value?.offset !== 0);
}

async function sample(
  { kafka: { cluster }, deadline: { signal }, misplacedSource }: Preparation,
  source: KnownTopic,
  ends: "newest" | "both",
): Promise<Partitioner> {
  const deadline = cluster.deadline({ timeoutMs: SAMPLE_MS_MAX, signal });
  const found = await samplePartitioner(cluster, source, ends, deadline).catch(
    (thrown: unknown) => {
      if (thrown instanceof TimeoutError) return "unknown" as const;
      throw thrown;
    },
  );
  const isContradicted =
    source.topic === misplacedSource?.topic && !deviates(found, misplacedSource.hash);
  return isContradicted ? "mixed" : found;
}

/**
 * Decides again while a new move is being recorded. An instance with a later sample may have found that the
 * producers agree, and would store rows where the move does not look for them.
 */
export async function confirmMoves(
  preparation: Preparation,
  previous: Manifest,
  topics: ReadonlyMap<string, KnownTopic>,
): Promise<void> {
  const { name, moved } = preparation.plan;
  if (moved === undefined || moved.moves.length === storedMoves(moved.declared, previous).length)
    return;
  if (layoutOf(await placeSources(preparation, previous, topics)) !== layoutOf(preparation.plan))
    throw overtaken(name);
}
