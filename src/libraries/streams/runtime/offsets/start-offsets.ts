import { forgetCoordinator } from "../../../client/group/coordinator.ts";
import { fetchOffsets } from "../../../client/group/group-offsets.ts";
import type { OffsetToCommit } from "../../../client/group/membership.ts";
import { leaderEpochOf } from "../../../client/reading/leaders.ts";
import { MoldauError } from "../../../../common/core/errors.ts";
import { nameOfPartition, type TopicPartition } from "../../../../common/core/topic-partition.ts";
import { hasState } from "../../manifest/decide-manifest.ts";
import type { RuntimeContext } from "../context.ts";
import type { InputSpec, TaskSpec } from "../layout.ts";
import { endEpochs, highWatermarks, logStarts } from "../reading/log-bounds.ts";
import { byPartition } from "../reading/partition-map.ts";
import { pause, retry } from "../retries.ts";
import { decideStart, type StartDecision } from "./decide-start.ts";
import type { InputOffset, OffsetCopies } from "./offset-copies.ts";
import { decodeMetadata, type OffsetMetadata } from "./offset-metadata.ts";
import { rebuildRemedy } from "../../rebuild/skipped-input.ts";
import { withRestores } from "./restored-task.ts";
import { shortKey } from "../../../client/admin/stream-programs/rebuild-offsets.ts";

/**
 * A former coordinator or leader may briefly return stale offsets, so a suspicious start is checked this many
 * times.
 */
const DOUBT_ATTEMPTS = 4;
const DOUBT_PAUSE_MS = 1_000;

export interface InputStart extends InputSpec, InputOffset, StartDecision {
  readonly leaderEpoch: number;
  readonly committed: OffsetToCommit | undefined;
  readonly metadata: OffsetMetadata | undefined;
  /** Whether the program has never committed an offset of this partition. */
  readonly isNew: boolean;
  readonly endOffset: number;
  /** The times of the lookups that the task made before this input replaced a source. They show the rows that it missed. */
  readonly changedBeforeMove?: OffsetMetadata["changed"];
  /** See `NewLookups.unseenUpTo`. */
  readonly unseenUpTo?: number | undefined;
}

/**
 * Finds where a task continues, once the transactions of its former owners have ended.
 *
 * @throws MoldauError `OFFSETS_CHANGED` or `INPUT_LOST`
 */
export async function startOffsets(
  context: RuntimeContext,
  copies: OffsetCopies,
  spec: TaskSpec,
  signal: AbortSignal,
): Promise<InputStart[]> {
  const { cluster, plan, settings } = context;
  const find = (): Promise<InputStart[]> =>
    retry(context, "fetching offsets", signal, () => lookUp(context, copies, spec, signal));
  let starts = await find();
  for (
    let attempt = 1;
    attempt < DOUBT_ATTEMPTS && starts.some(({ doubt }) => doubt !== undefined);
    attempt++
  ) {
    forgetCoordinator(cluster, plan.name);
    await pause(cluster, DOUBT_PAUSE_MS, signal);
    starts = await find();
  }
  for (const start of starts) {
    const { doubt, offset, committed, isNew } = start;
    const where = `program ${plan.name}, partition ${nameOfPartition(start)}`;
    if (doubt !== undefined && !settings.acceptOffsets) {
      const remedy =
        rebuildRemedy(plan, start) ??
        `Compute all results again with: moldau streams reset ${plan.name} --to earliest. To keep the state and continue at offset ${offset}, start once with acceptOffsets: true.`;
      throw new MoldauError(`${where}: ${doubt.reason}`, { code: doubt.code, remedy });
    }
    if (doubt !== undefined) cluster.logger.warn(`${where}: ${doubt.reason}`, { goesOnAt: offset });
    else if (committed === undefined && !isNew && offset > 0) {
      cluster.logger.warn(
        `${where}: the group has no offset, so the task continues where it was closed`,
        { goesOnAt: offset },
      );
    }
  }
  if (!settings.acceptOffsets) return starts;
  // An accepted offset refers to the current leader's log. Without an epoch, a later loss would go unnoticed.
  const epochOf = await retry(context, "listing offsets", signal, () =>
    endEpochs(cluster, starts, signal),
  );
  return starts.map((start) => ({ ...start, leaderEpoch: epochOf(start) }));
}

async function lookUp(
  context: RuntimeContext,
  copies: OffsetCopies,
  spec: TaskSpec,
  signal: AbortSignal,
): Promise<InputStart[]> {
  const { cluster, plan } = context;
  const { inputs } = spec;
  // In this order, a concurrent commit or purge cannot put the offset outside the bounds.
  const startOf = await logStarts(cluster, inputs, signal);
  const query = { group: plan.name, partitions: inputs, requireStable: true };
  const offsets = await fetchOffsets(cluster, query, cluster.deadline({ signal }));
  const outdated = offsets.find(
    (committed) => committed.leaderEpoch > leaderEpochOf(cluster, committed),
  );
  const endOf = await highWatermarks(cluster, inputs, signal);
  if (outdated !== undefined && outdated.offset > endOf(outdated)) {
    await cluster.metadataOf([outdated.topic], { signal });
    throw new MoldauError(`partition ${nameOfPartition(outdated)} has a new leader`, {
      code: "FENCED_LEADER_EPOCH",
      retriable: true,
    });
  }
  const committedOf = byPartition(offsets);
  const found = await Promise.all(
    inputs.map(async (input) => {
      const { topicId } = await cluster.topic(input.topic, { signal });
      const known = { ...input, topicId, metadata: decodeMetadata(committedOf(input)?.metadata) };
      return { ...known, unseenUpTo: await context.newLookups.unseenUpTo(spec.stage, known) };
    }),
  );
  const areOwn = found.every(({ metadata, topicId }) => metadata?.topic === shortKey(topicId));
  const copyOf = areOwn ? undefined : await copies.read();
  const changesOf = await changesBeforeMoves(
    context,
    found.filter(({ metadata }) => !metadata),
    signal,
  );
  const histories = await withRestores(
    { context, spec, signal },
    found.map((input) => ({ ...input, copy: copyOf?.(input) })),
  );
  return histories.map(({ topicId, metadata, copy, restore, ...input }) => {
    const committed = committedOf(input);
    const decision = decideStart({
      kind: input.kind,
      topicId,
      logStart: startOf(input),
      logEnd: endOf(input),
      committed,
      copy,
      hasState: hasState(plan),
      restore,
    });
    return {
      ...input,
      ...decision,
      topicId,
      leaderEpoch: committed?.offset === decision.offset ? committed.leaderEpoch : -1,
      committed,
      // The times of a restored commit do not apply to another offset.
      metadata:
        restore === undefined || committed?.offset === decision.offset ? metadata : undefined,
      changedBeforeMove: changesOf(input),
      endOffset: endOf(input),
      isNew: metadata === undefined && copy === undefined,
    };
  });
}

/** Reads `changed` from the last commits of the sources that these inputs have replaced. */
async function changesBeforeMoves(
  { cluster, plan }: RuntimeContext,
  inputs: readonly TopicPartition[],
  signal: AbortSignal,
): Promise<(input: TopicPartition) => OffsetMetadata["changed"]> {
  const sourceOf = ({ topic, partition }: TopicPartition): TopicPartition | undefined => {
    const moved = plan.repartitions.find((planned) => planned.topic === topic)?.format["moves"];
    return typeof moved === "string" ? { topic: moved, partition } : undefined;
  };
  const query = { group: plan.name, partitions: inputs.flatMap((input) => sourceOf(input) ?? []) };
  const committedOf = byPartition(await fetchOffsets(cluster, query, cluster.deadline({ signal })));
  return (input) => {
    const source = sourceOf(input);
    return source && decodeMetadata(committedOf(source)?.metadata)?.changed;
  };
}
