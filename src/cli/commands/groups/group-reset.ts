import {
  withDeadLetterMarks,
  withoutDeadLetterTopics,
} from "../../../client/admin/dead-letters/letter-offsets.ts";
import { describeGroups } from "../../../client/admin/describe-groups.ts";
import { alterGroupOffsets, listGroupOffsets } from "../../../client/admin/group-offsets.ts";
import { valueOf, type PartitionOutcome } from "../../../client/admin/outcome.ts";
import {
  alterShareGroupOffsets,
  listShareGroupOffsets,
} from "../../../client/admin/share-offsets.ts";
import type { Cluster } from "../../../client/cluster/cluster.ts";
import type { TopicPartition } from "../../../core/topic-partition.ts";
import { deleteInternalTopics, internalTopicsByGroup, topicDeletion } from "./internal-topics.ts";
import type { Options } from "../../specs/command-spec.ts";
import type { ChangeOptions } from "../../specs/common.ts";
import type { groupReset, groupSeek } from "../../specs/group.ts";
import { withCluster } from "../../connection/with-cluster.ts";
import { ExitCode } from "../../terminal/exit-code.ts";
import { readInput } from "../../files/read-file.ts";
import { countText } from "../../../core/quantity-text.ts";
import { noOffsets, offsetsCsv, parseOffsetsCsv } from "../../files/offsets-csv.ts";
import { mayWriteTo, writeText } from "../../files/write-file.ts";
import type { PartitionOffset } from "../../../client/admin/log-positions.ts";
import {
  planOffsetMoves,
  type OffsetMove,
  type OffsetTarget,
  type WantedOffset,
} from "../../../changes/groups/offset-moves.ts";
import { groupsWithLag, refuseOtherTypes } from "../../resources/groups.ts";
import { parsePosition } from "../../parsing/log-position.ts";
import { Problem, usageProblem } from "../../terminal/problem.ts";
import { renderTable } from "../../output/table.ts";
import { paintFor, type Paint, type Terminal } from "../../terminal/terminal.ts";
import { partitionsOf } from "../../resources/topics.ts";
import { carryOutWithUndo } from "../undo.ts";
import { offsetRisks } from "../../../changes/risks/copy-risks.ts";
import { difference, type Change, ownSubject } from "../../../changes/plan.ts";

/** `moldau group reset`. */
export function runReset(
  terminal: Terminal,
  [group = ""]: readonly string[],
  options: Options<typeof groupReset>,
): Promise<ExitCode> {
  const target = targetOf(options, terminal.platform.clock.nowMs());
  return withCluster(terminal, options, (cluster) =>
    resetGroup(terminal, options, cluster, group, target),
  );
}

/** With `type` it also deletes the internal topics. */
export async function resetGroup(
  terminal: Terminal,
  options: Options<typeof groupReset>,
  cluster: Cluster,
  group: string,
  target: OffsetTarget | undefined,
  type?: "Streams",
): Promise<ExitCode> {
  const file = options["from-file"];
  const offsets =
    type === undefined
      ? await groupOffsetsOf(cluster, group)
      : await streamsOffsetsOf(cluster, group);
  const wanted =
    file === undefined
      ? await targetsFor(cluster, group, offsets, options.topic, target)
      : wantedIn(await readInput(terminal, file), file, group);
  if (wanted.length === 0 && file !== undefined) throw noOffsets(file, group);
  return moveGroup(terminal, options, cluster, group, wanted, "reset", offsets);
}

/** The offsets in a file of `topic,partition,offset` lines. */
export function wantedIn(text: string, file: string, group: string): WantedOffset[] {
  return parseOffsetsCsv(text, file, group).map(({ topic, partition, offset }) => ({
    topic,
    partition,
    target: { kind: "offset", offset },
  }));
}

/** `moldau group seek`. */
export function runSeek(
  terminal: Terminal,
  [group = "", ...texts]: readonly string[],
  options: Options<typeof groupSeek>,
): Promise<ExitCode> {
  const nowMs = terminal.platform.clock.nowMs();
  const seeks = texts.map((text) => {
    const match = /^(.+:[\d,-]+)=(.+)$/.exec(text);
    if (match === null) {
      throw usageProblem(
        `"${text}" has no position`,
        "write topic:partition=position, such as orders:0=120",
      );
    }
    return { partitions: match[1] ?? "", target: parseTarget(match[2] ?? "", nowMs) };
  });
  return withCluster(terminal, options, async (cluster) => {
    const wanted: WantedOffset[] = [];
    for (const { partitions, target } of seeks) {
      for (const of of await partitionsOf(cluster, [partitions])) wanted.push({ ...of, target });
    }
    const offsets = await groupOffsetsOf(cluster, group);
    return moveGroup(terminal, options, cluster, group, wanted, "seek", offsets);
  });
}

/** `undefined` with `--from-file`. */
export function targetOf(
  options: Options<typeof groupReset>,
  nowMs: number,
): OffsetTarget | undefined {
  const to = options.to;
  const shift = options.shift;
  if (to !== undefined && shift !== undefined)
    throw usageProblem("use only one of --to and --shift");
  if (((to ?? shift) === undefined) === (options["from-file"] === undefined)) {
    throw usageProblem("use one of --to, --shift and --from-file");
  }
  if (shift !== undefined) return { kind: "shift", count: shift };
  return to === undefined ? undefined : parseTarget(to, nowMs);
}

function parseTarget(text: string, nowMs: number): OffsetTarget {
  return text === "current" ? { kind: "current" } : parsePosition(text, nowMs, "to");
}

/** The committed offsets of a group; empty if it does not exist. */
export async function committedOf(
  cluster: Cluster,
  group: string,
): Promise<readonly PartitionOffset[]> {
  const [found] = await listGroupOffsets(cluster, [group]);
  if (found?.error?.code === "GROUP_ID_NOT_FOUND") return [];
  return found === undefined ? [] : valueOf(found);
}

/** The offsets of a group, and how to change them. */
interface GroupOffsets {
  /** Partitions that the group has read, except those of its dead letter topic. */
  readonly partitions: readonly TopicPartition[];
  readonly committed: readonly PartitionOffset[];
  set(positions: readonly PartitionOffset[]): Promise<readonly PartitionOutcome[]>;
  /** Topics that are deleted when the offsets have moved. */
  readonly internalTopics?: readonly string[];
}

/** The offsets of a Kafka Streams program in its source topics. */
async function streamsOffsetsOf(cluster: Cluster, group: string): Promise<GroupOffsets> {
  const [described] = await groupsWithLag(cluster, [group]);
  if (described !== undefined) refuseOtherTypes([described.description], "Streams");
  const offsets = await groupOffsetsOf(cluster, group);
  const internalTopics = (await internalTopicsByGroup(cluster, [group])).get(group) ?? [];
  const isSource = ({ topic }: TopicPartition): boolean => !internalTopics.includes(topic);
  return { ...offsets, partitions: offsets.partitions.filter(isSource), internalTopics };
}

/** The offsets of a group. Those of a share group are its start offsets. */
async function groupOffsetsOf(cluster: Cluster, group: string): Promise<GroupOffsets> {
  const [described] = await describeGroups(cluster, [group]);
  if (described?.value?.type !== "Share") {
    const committed = await committedOf(cluster, group);
    const set: GroupOffsets["set"] = (positions) =>
      alterGroupOffsets(cluster, group, withDeadLetterMarks(committed, positions));
    return { partitions: withoutDeadLetterTopics(committed), committed, set };
  }
  const [found] = await listShareGroupOffsets(cluster, [group]);
  const partitions = found === undefined ? [] : valueOf(found);
  return {
    partitions,
    committed: partitions.flatMap(({ topic, partition, startOffset }) =>
      startOffset === null ? [] : [{ topic, partition, offset: startOffset }],
    ),
    set: (positions) =>
      alterShareGroupOffsets(
        cluster,
        group,
        positions.map(({ topic, partition, offset }) => ({
          topic,
          partition,
          startOffset: offset,
        })),
      ),
  };
}

/** The partitions of the topics, or by default all with a committed offset. */
async function targetsFor(
  cluster: Cluster,
  group: string,
  offsets: GroupOffsets,
  topics: readonly string[],
  target: OffsetTarget | undefined,
): Promise<WantedOffset[]> {
  if (target === undefined) return [];
  if (topics.length === 0 && offsets.partitions.length === 0) {
    throw new Problem("MLD3011", `${group} has no committed offsets`, {
      remedy: "name the topics: -t orders",
    });
  }
  const partitions = topics.length === 0 ? offsets.partitions : await partitionsOf(cluster, topics);
  return partitions.map(({ topic, partition }) => ({ topic, partition, target }));
}

interface GroupMove extends Change, OffsetMove {}

type MoveOptions = ChangeOptions & Partial<Pick<Options<typeof groupReset>, "to-file">>;

/** Writes the file of `--to-file`. Returns false if the user keeps an existing one. */
export async function saveMoves(
  terminal: Terminal,
  options: MoveOptions,
  moves: readonly OffsetMove[],
): Promise<boolean> {
  const file = options["to-file"];
  if (file === undefined) return true;
  if (!(await mayWriteTo(terminal, options, file))) return false;
  writeText(file, offsetsCsv(moves));
  return true;
}

export function changesOf(
  group: string,
  moves: readonly OffsetMove[],
  action: "reset" | "seek",
): GroupMove[] {
  return moves.map((move): GroupMove => {
    const isSame = move.committed === move.offset;
    return {
      ...move,
      kind: "offset",
      name: `${group} ${move.topic}-${move.partition}`,
      action,
      differences: isSame ? [] : [difference("committed", move.committed, move.offset)],
      ...(isSame ? { settled: { result: "unchanged" } } : {}),
    };
  });
}

export function deletionsText(topics: readonly string[]): string {
  return topics.map((topic) => `delete topic ${topic}\n`).join("");
}

async function moveGroup(
  terminal: Terminal,
  options: MoveOptions,
  cluster: Cluster,
  group: string,
  wanted: readonly WantedOffset[],
  action: "reset" | "seek",
  offsets: GroupOffsets,
): Promise<ExitCode> {
  const moves = await planOffsetMoves(cluster, offsets.committed, wanted);
  if (!(await saveMoves(terminal, options, moves))) return ExitCode.failed;
  const changes = changesOf(group, moves, action);
  if (!options["dry-run"]) await refuseMembers(cluster, group);
  const count = changes.filter(({ settled }) => settled === undefined).length;
  const topics = offsets.internalTopics ?? [];
  const andDelete =
    topics.length === 0 ? "" : `, and delete ${countText(topics.length, "internal topic")}`;
  return carryOutWithUndo<Change | GroupMove>(terminal, options, cluster, {
    changes: [...changes, ...topics.map(topicDeletion)],
    subjectsOf: (change) =>
      "topic" in change
        ? [{ kind: "group", name: group, topics: [change.topic] }]
        : ownSubject(change),
    warnings: offsetRisks(moves),
    question: `Move the offsets of ${group} in ${countText(count, "partition")}${andDelete}?`,
    countsOffsets: true,
    view: (wide) => movesTable(terminal, moves, wide) + deletionsText(topics),
    empty: "There are no offsets to move.",
    apply: async (open) => {
      const wantedMoves = changes.filter((change) => open.includes(change));
      const moved = wantedMoves.length === 0 ? [] : await offsets.set(wantedMoves);
      const failure = moved.find(({ error }) => error !== undefined);
      const deleted =
        failure === undefined
          ? await deleteInternalTopics(cluster, topics)
          : topics.map(() => ({ error: failure.error }));
      return [...moved, ...deleted];
    },
  });
}

/** Refuses a group with members: they would overwrite the new offsets with their own. */
export async function refuseMembers(cluster: Cluster, group: string): Promise<void> {
  const [described] = await describeGroups(cluster, [group]);
  const { value, error } = described ?? {};
  if (error?.code === "GROUP_ID_NOT_FOUND" || value === undefined) return;
  if (value.members.length === 0) return;
  const clients = [...new Set(value.members.map(({ clientId, host }) => `${clientId} (${host})`))];
  const who = `${clients.slice(0, NAMED_MAX).join(", ")}${clients.length > NAMED_MAX ? ", …" : ""}`;
  throw new Problem(
    "MLD3013",
    `group ${group} is ${value.state} with ${countText(value.members.length, "member")}: ${who}`,
    { remedy: "stop its members first: they would overwrite the new offsets" },
  );
}

const NAMED_MAX = 3;

/** A table of old and new offsets, with the lag before and after. */
export function movesTable(
  terminal: Terminal,
  moves: readonly OffsetMove[],
  wide: boolean,
): string {
  const colorOf = ({ committed, offset }: OffsetMove): keyof Paint | undefined => {
    if (committed === offset) return "dim";
    return offset < (committed ?? 0) ? "yellow" : "green";
  };
  const sum = moves.reduce((all, { end, offset }) => all + end - offset, 0);
  const before = moves.reduce((all, { end, committed }) => all + end - (committed ?? end), 0);
  const table = renderTable(
    terminal,
    {
      items: moves,
      columns: [
        { title: "topic", of: ({ topic }) => topic, shrinks: true },
        { title: "partition", of: ({ partition }) => partition, right: true },
        { title: "committed", of: ({ committed }) => committed, right: true },
        { title: "new", of: ({ offset }) => offset, color: colorOf, right: true },
        { title: "change", of: changeText, color: colorOf, right: true },
        { title: "end", of: ({ end }) => end, right: true },
        { title: "lag after", of: ({ end, offset }) => end - offset, right: true },
      ],
    },
    wide,
  );
  const { dim } = paintFor(terminal, terminal.stdout);
  return `${table}${dim(`lag ${before} → ${sum}`)}\n`;
}

function changeText({ committed, offset }: OffsetMove): string {
  if (committed === null) return "new";
  const by = offset - committed;
  return by === 0 ? "none" : by > 0 ? `+${by}` : String(by);
}
