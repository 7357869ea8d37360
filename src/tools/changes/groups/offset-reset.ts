import { doneNoteOf, withDoneNote, type DoneNote } from "../../../common/records/done-note.ts";
import { withDeadLetterMarks } from "../../../libraries/client/calls/letter-offsets.ts";
import { alterGroupOffsets } from "../../../libraries/client/calls/group-offsets.ts";
import { PartitionIndex } from "../../../libraries/client/calls/requests/partition-index.ts";
import { alterShareGroupOffsets } from "../../../libraries/client/calls/share-offsets.ts";
import type { CallOptions, Cluster } from "../../../libraries/client/cluster/cluster.ts";
import { pushAll } from "../../../common/core/lists.ts";
import { countText } from "../../../common/core/quantity-text.ts";
import { difference, openChanges, type Outcome, type Plan } from "../plan.ts";
import { internalTopicsOfGroup, withInternalTopics } from "./internal-topics.ts";
import {
  planOffsetMoves,
  type OffsetMove,
  type OffsetTarget,
  type WantedOffset,
} from "./offset-moves.ts";
import { memberWarnings, movedRanges, moveWarnings, programNames } from "./offset-warnings.ts";
import {
  isShareGroup,
  readGroups,
  type FoundGroup,
  type GroupChange,
  type GroupPosition,
} from "./read-groups.ts";
import { readLogs } from "./record-tally.ts";
import { listLogBounds } from "../../../libraries/client/calls/log-positions.ts";
import { outdated } from "../confirmation.ts";
import { commandLine, requestOf, type Undo } from "../declared/declaration.ts";
import { seekOffsets, seekText } from "../declared/groups.ts";

export interface OffsetReset {
  readonly group: FoundGroup;
  readonly wanted: readonly WantedOffset[];
  /** Internal topics of a streams group, which are deleted after its offsets have moved. */
  readonly deletedTopics?: readonly string[];
}

export interface OffsetResetOptions extends CallOptions {
  readonly action?: "reset" | "seek";
  /** Also commits the offsets that stay, as Kafka's tools do. That postpones their expiry. */
  readonly commitsUnchanged?: boolean;
  /** Also commits the offsets that stay if they report a failure. That removes the note, with its count for `retry.giveUpMax`. */
  readonly clearsFailures?: boolean;
}

export interface OffsetChange extends GroupChange, OffsetMove {}

export interface OffsetResetPlan extends Plan<GroupChange> {
  /** The changes of offsets, by group, topic and partition. Deletions of topics follow them in `changes`. */
  readonly moves: readonly OffsetChange[];
}

/** Plans new committed offsets, or new start offsets of share groups. A group need not exist yet. */
export async function planOffsetReset(
  cluster: Cluster,
  resets: readonly OffsetReset[],
  options: OffsetResetOptions = {},
): Promise<OffsetResetPlan> {
  const { action = "reset", commitsUnchanged = false, clearsFailures = false, ...call } = options;
  const parts: (OffsetReset & { readonly changes: readonly OffsetChange[] })[] = [];
  for (const reset of resets) {
    const { name, positions, offsetsError } = reset.group;
    if (offsetsError !== undefined) throw offsetsError;
    const present = new PartitionIndex(positions);
    const targets = new PartitionIndex(reset.wanted);
    const changes = (await planOffsetMoves(cluster, positions, reset.wanted, call))
      .map((move) =>
        present.get(move.topic, move.partition)?.isUnstarted ? { ...move, committed: null } : move,
      )
      .map((move) => {
        const { topic, partition } = move;
        const { kind } = targets.get(topic, partition)!.target;
        const notes = { position: present.get(topic, partition), kind, clearsFailures };
        return changeWithNotes(name, move, notes, { action, commitsUnchanged });
      });
    parts.push({ ...reset, changes });
  }
  const moves = parts.flatMap(({ changes }) => changes);
  const open = openChanges({ changes: moves });
  const [logOf, programs] = await Promise.all([
    readLogs(cluster, movedRanges(moves)),
    programNames(cluster),
  ]);
  const topics = new Map(
    resets.map(({ group, deletedTopics = [] }) => [group.name, deletedTopics]),
  );
  const topicCount = [...topics.values()].flat().length;
  const andDelete =
    topicCount === 0 ? "" : `, and delete ${countText(topicCount, "internal topic")}`;
  const plan: Plan<OffsetChange> = {
    changes: moves,
    warnings: parts.flatMap((part) => [
      ...moveWarnings(part.group, part.changes, logOf),
      ...keptStateWarnings(part, programs),
      ...memberWarnings(part.group),
    ]),
    question: `Move the offsets of ${[...topics.keys()].join(", ")} in ${countText(open.length, "partition")}${andDelete}?`,
    countsOffsets: true,
    isRoutine: topicCount === 0,
    empty: "There are no offsets to move.",
    subjectsOf: ({ group, topic }) => [{ kind: "group", name: group, topics: [topic] }],
    async replan() {
      const groups = await readGroups(cluster, [...topics.keys()], call);
      const again = groups.map((group, index) => ({ ...resets[index]!, group }));
      return planOffsetReset(cluster, again, options);
    },
    ...(topicCount === 0 && { rest: restOf, ...(resets.length === 1 && { undo: undoOf }) }),
    async apply() {
      await refuseDeletedOffsets(cluster, open, call);
      const outcomes: Outcome[] = [];
      for (const part of parts)
        pushAll(outcomes, await commit(cluster, part.group, openChanges(part), call));
      return outcomes;
    },
  };
  return { ...(await withInternalTopics(cluster, plan, topics)), moves };
}

function undoOf(made: readonly OffsetChange[]): Undo | undefined {
  const moved = made.filter(({ committed, offset }) => committed !== offset);
  const to = moved.flatMap((move) =>
    move.committed === null ? [] : seekText(move, move.committed),
  );
  if (to.length === 0) return undefined;
  const name = moved[0]!.group;
  const kept = to.length < moved.length ? " Partitions that had no offset keep their new one." : "";
  return {
    about: `Move the offsets of ${name} back in ${countText(to.length, "partition")}.${kept}`,
    request: requestOf(seekOffsets, { name, to }),
  };
}

function restOf(failed: readonly OffsetChange[]): string {
  const byGroup = Map.groupBy(failed, ({ group }) => group);
  return Array.from(byGroup, ([name, moves]) =>
    commandLine(seekOffsets, { name, to: moves.map((move) => seekText(move, move.offset)) }),
  ).join(" && ");
}

/** With an offset before its log, a group would follow `auto.offset.reset`, and could skip all records. */
async function refuseDeletedOffsets(
  cluster: Cluster,
  moves: readonly OffsetChange[],
  call: CallOptions,
): Promise<void> {
  const logs = await listLogBounds(cluster, moves, call);
  const lost = moves.find(({ offset }, index) => offset < (logs[index]?.value?.first ?? 0));
  if (lost !== undefined) throw outdated(lost, `the record at offset ${lost.offset} was deleted.`);
}

/** The note of the waiting keys after a move. **A skip repeats nothing that is done**; any other move but to `current` asks for a replay. */
function keptNote(
  { committed, offset: from }: OffsetMove,
  kind: OffsetTarget["kind"],
  metadata: string | null | undefined,
): DoneNote | undefined {
  const note = doneNoteOf({ offset: committed ?? -1, metadata });
  if (note === undefined || from >= note.to) return undefined;
  const isSkip = from > note.from && (kind === "offset" || kind === "shift");
  if (!isSkip && (kind !== "current" || from < note.from)) return undefined;
  const keys = note.keys.map((key) => ({ ...key, offset: Math.max(key.offset, from) }));
  return { ...note, from, keys };
}

/** An offset that stays is committed too, if that removes a note. */
function changeWithNotes(
  group: string,
  move: OffsetMove,
  notes: {
    position: GroupPosition | undefined;
    kind: OffsetTarget["kind"];
    clearsFailures: boolean;
  },
  options: OffsetResetOptions,
): OffsetChange {
  const { failure, waiting, metadata } = notes.position ?? {};
  const kept = keptNote(move, notes.kind, metadata);
  const cleared = [
    ...(notes.clearsFailures && failure ? [difference("attempts", failure.attempts, 0)] : []),
    ...(waiting && !kept ? [difference("waiting keys", waiting.keys.length, 0)] : []),
  ];
  const change = offsetChange(
    group,
    kept ? { ...move, metadata: withDoneNote("", kept) } : move,
    cleared.length > 0 ? { ...options, commitsUnchanged: true } : options,
  );
  return { ...change, differences: [...change.differences, ...cleared] };
}

export function offsetChange(
  group: string,
  move: OffsetMove,
  { action = "reset", commitsUnchanged = false }: OffsetResetOptions = {},
): OffsetChange {
  const isSame = move.committed === move.offset;
  return {
    ...move,
    group,
    kind: "offset",
    name: `${group} ${move.topic}-${move.partition}`,
    action,
    basis: { "the committed offset": move.committed, "the note of waiting keys": move.metadata },
    differences: isSame ? [] : [difference("committed", move.committed, move.offset)],
    ...(isSame && !commitsUnchanged && { settled: { result: "unchanged" } }),
  };
}

function keptStateWarnings(
  { group, deletedTopics = [] }: OffsetReset,
  programs: ReadonlySet<string>,
): string[] {
  const isProgram = programs.has(group.name);
  if (deletedTopics.length > 0 || (!isProgram && internalTopicsOfGroup(group).length === 0))
    return [];
  const effect = isProgram
    ? "which refuses to start with moved offsets if it has state"
    : "whose state does not move with its offsets";
  return [
    `The group ${group.name} belongs to a stream program, ${effect}. To reset both, use moldau streams reset.`,
  ];
}

async function commit(
  cluster: Cluster,
  group: FoundGroup,
  moves: readonly OffsetMove[],
  call: CallOptions,
): Promise<readonly Outcome[]> {
  if (moves.length === 0) return [];
  const offsets = moves.map(({ topic, partition, offset, metadata }) => ({
    topic,
    partition,
    offset,
    metadata,
  }));
  if (!isShareGroup(group))
    return await alterGroupOffsets(
      cluster,
      group.name,
      withDeadLetterMarks(group.positions, offsets),
      call,
    );
  const starts = offsets.map(({ topic, partition, offset }) => ({
    topic,
    partition,
    startOffset: offset,
  }));
  return await alterShareGroupOffsets(cluster, group.name, starts, call);
}
