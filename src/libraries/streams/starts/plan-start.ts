/** Collects the facts for a start that creates state, and records its decision together with the manifest. */
import { nameOfPartition } from "../../../common/core/topic-partition.ts";
import { manifestTopicOf } from "../../client/admin/stream-programs/program-names.ts";
import { rewindOffsets } from "../../client/admin/stream-programs/rebuild-offsets.ts";
import { offsetCopyKey } from "../../client/admin/stream-programs/stored-manifest.ts";
import { formatStreamTime } from "../../client/admin/stream-programs/stream-times.ts";
import type { Transaction } from "../../client/producer/transactions/transaction.ts";
import { MoldauError } from "../../../common/core/errors.ts";
import { keptTopics } from "../manifest/decide-manifest.ts";
import { overtaken } from "../manifest/manifest-topic.ts";
import type { InternalTopic, KnownTopic, Manifest } from "../manifest/manifest.ts";
import type { Preparation } from "../manifest/preparation.ts";
import { readGroup, type StoredGroup } from "../manifest/program-group.ts";
import { resetRemedy } from "../manifest/refusal.ts";
import { placeSources } from "../placement/place-sources.ts";
import { withoutPassedOffsets } from "../rebuild/skipped-input.ts";
import { byPartition } from "../runtime/reading/partition-map.ts";
import type { Step } from "../topology/graph.ts";
import { refuseLostTombstones } from "../topology/lost-tombstones.ts";
import type { Plan } from "../topology/plan.ts";
import {
  closesResults,
  decideNewState,
  isRewound,
  lossWarnings,
  lostRows,
  missingChoice,
  newInputWarnings,
  ownChoice,
  unknownChoiceWarnings,
  type NewState,
  type StartWarning,
  type StateFacts,
} from "./decide-new-state.ts";
import { decideHistory, type History } from "./from-history.ts";
import { MissedTimes } from "./missed-times.ts";
import { checkNewGlobals } from "./new-globals.ts";
import { findRetentions, readPlaces } from "./source-places.ts";
import {
  findStartTimes,
  needsStartTime,
  downstreamWarnings,
  undecidedLoss,
} from "./start-times.ts";

export interface PlannedStart {
  readonly plan: Plan;
  readonly states: readonly NewState[];
  readonly warnings: readonly StartWarning[];
  /** The refusal for a missing choice. Other refusals come first, because a choice would not remedy them. */
  readonly refusal?: Error | undefined;
  /** Whether the decision needs the last offsets of instances that still run, and must be repeated after they have stopped. */
  readonly needsHandover?: boolean;
  readonly history?: History | undefined;
  /** The stopped group on whose offsets the decision relies. */
  readonly group?: StoredGroup | undefined;
}

export async function planStart(
  first: Preparation,
  stored: Manifest | undefined,
  topics: ReadonlyMap<string, KnownTopic>,
): Promise<PlannedStart> {
  const previous = await withoutPassedOffsets(first, stored, topics);
  await checkNewGlobals(first, previous);
  const placed = await placeWithState(first, previous, topics);
  const warnings = newInputWarnings(placed.plan, placed.kept, previous?.steps ?? []);
  if (placed.newSteps.length === 0) return { plan: placed.plan, states: [], warnings };
  const group = await readGroup(first);
  const needsBounds = placed.newSteps.some(
    (step) => closesResults(step) || ownChoice(placed.plan, step) !== undefined,
  );
  const places = await readPlaces(first, topics, { group, needsBounds });
  const retentions = await findRetentions(first, places);
  const found: StateFacts = {
    previous,
    newSteps: placed.newSteps,
    places,
    compacted: [...retentions].flatMap(([topic, { isCompacted }]) => (isCompacted ? topic : [])),
    hasInstances: group.hasInstances,
    history: undefined,
  };
  refuseLostTombstones(placed.plan.moved?.declared ?? placed.plan, found.compacted);
  const missed = new MissedTimes(first, retentions);
  const history =
    previous && decideHistory(placed.plan, { ...found, previous, nowMs: missed.nowMs });
  const { plan, newSteps } = history
    ? await placeWithState(first, history.manifest, topics)
    : placed;
  const facts = { ...found, newSteps, previous: history?.manifest ?? previous };
  const states = decideNewState(plan, { ...facts, history: history?.generation });
  // A reset has shown its losses before it was confirmed.
  const added = states.filter(({ step }) => !isRewound(step, previous));
  const refusal =
    missingChoice(plan, states) ??
    (history && doubtfulOffset(first, found)) ??
    (first.acceptOffsets === true ? undefined : lostRows(added, retentions));
  const needsOffsets =
    history !== undefined ||
    states.some((state) => state.consumed.length > 0 && needsStartTime(plan, state));
  const needsHandover = needsOffsets && group.hasInstances;
  if (refusal !== undefined || needsHandover)
    return { plan, states, warnings, history, refusal, needsHandover };
  const timed = { ...plan, starts: await findStartTimes(plan, states, missed) };
  return {
    plan: timed,
    states,
    // At a later start the doubtful results are withheld, because the running instances may have stopped for it.
    refusal:
      previous !== undefined || first.acceptOffsets === true
        ? undefined
        : await undecidedLoss(timed, states, missed),
    warnings: [
      ...warnings,
      ...unknownChoiceWarnings(plan),
      ...lossWarnings(timed, states),
      ...downstreamWarnings(timed, states),
    ],
    history,
    group: previous === undefined || group.hasInstances ? undefined : group,
  };
}

/** The plan with the starts of its kept steps, the changelogs of these steps by their ids, and the other steps with stores. */
async function placeWithState(
  preparation: Preparation,
  previous: Manifest | undefined,
  topics: ReadonlyMap<string, KnownTopic>,
): Promise<{ plan: Plan; kept: Map<string, InternalTopic>; newSteps: Step[] }> {
  const plan = await placeSources(preparation, previous, topics);
  const kept = new Map<string, InternalTopic>();
  for (const [{ name, role }, old] of keptTopics(plan, previous))
    if (role === "changelog") kept.set(name, old);
  const starts = new Map([...kept].flatMap(([id, { start }]) => (start ? [[id, start]] : [])));
  const newSteps = plan.steps.filter(
    ({ id, kind, stores }) => stores !== undefined && kind !== "globalTable" && !kept.has(id),
  );
  return { plan: { ...plan, starts }, kept, newSteps };
}

/** Rewinding would hide the doubt from the tasks, and the kept steps would count records twice or miss them. */
function doubtfulOffset(
  { plan, acceptOffsets }: Preparation,
  { places }: StateFacts,
): Error | undefined {
  const place = places.find(({ doubt }) => doubt !== undefined);
  if (place?.doubt === undefined || acceptOffsets === true) return undefined;
  return new MoldauError(
    `program ${plan.name}, partition ${nameOfPartition(place)}: ${place.doubt.reason}`,
    {
      code: place.doubt.code,
      remedy: `${resetRemedy(plan.name)} To keep the state and continue at offset ${place.offset}, start once with acceptOffsets: true. After a restore from the backup, first run the previous version once.`,
    },
  );
}

/**
 * Completes the transaction that writes the manifest. The rewound offsets are part of it, so a crash leaves either
 * both or neither, and a slower instance cannot rewind the group a second time.
 */
export async function recordStart(
  preparation: Preparation,
  start: PlannedStart,
  { transaction, next }: { readonly transaction: Transaction; readonly next: Manifest },
): Promise<void> {
  const { plan, group, history } = start;
  if (group !== undefined) await confirmStopped(preparation, group);
  if (history !== undefined) {
    const kept = next.topics.flatMap(({ topic, topicId }) => (topicId === undefined ? [] : topic));
    const offsets = rewindOffsets(next, group!.stored, history.offsets, kept);
    await transaction.commitOffsets({
      metadata: { group: plan.name, memberId: "", generationId: -1, instanceId: null },
      offsets: offsets.map((place) => ({ ...place, leaderEpoch: place.leaderEpoch ?? -1 })),
    });
    const copies = history.offsets.map((place) => {
      const { topicId } = next.inputs.find(({ topic }) => topic === place.topic)!;
      const value = JSON.stringify({ offset: place.offset, topicId, isFinal: true });
      return { key: offsetCopyKey(place), value, partition: 0 };
    });
    await transaction.sendAll(manifestTopicOf(plan.name), copies);
  }
  // After the commit no start finds these steps new, so a crash would lose a later warning.
  logStart(preparation, start);
}

/** An old instance may have run since the decision. One that joins after this check waits for the new manifest. */
async function confirmStopped(preparation: Preparation, before: StoredGroup): Promise<void> {
  const { hasInstances, stored } = await readGroup(preparation);
  const earlier = byPartition(before.stored);
  const hasMoved = stored.some(
    (place) =>
      place.offset !== earlier(place)?.offset || place.metadata !== earlier(place)?.metadata,
  );
  if (hasInstances || hasMoved) throw overtaken(preparation.plan.name);
}

function logStart({ kafka }: Preparation, { plan, states, warnings }: PlannedStart): void {
  const logger = kafka.cluster.logger.child({ program: plan.name });
  for (const { message, remedy } of warnings) logger.warn(message, { remedy });
  for (const { step, from } of states) {
    const time = plan.starts?.get(step.id)?.time;
    const fields = time === undefined ? {} : { withholdsBefore: formatStreamTime(time) };
    if (from !== undefined) logger.info(`the step "${step.name}" starts from ${from}`, fields);
  }
}
