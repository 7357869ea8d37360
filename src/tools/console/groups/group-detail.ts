import { deadLetterTopicsOf } from "../../../libraries/client/calls/letter-offsets.ts";
import type { FailingRecord } from "../../../libraries/client/admin/dead-letters/list-letters.ts";
import type { AnyGroupDescription } from "../../../libraries/client/calls/describe-groups.ts";
import { listLogBounds } from "../../../libraries/client/calls/log-positions.ts";
import {
  tasksBySubtopology,
  type StreamsGroupDescription,
  type StreamsNode,
} from "../../../libraries/client/calls/streams-groups.ts";
import { remedyFor } from "../../../libraries/client/failures/failure-text.ts";
import { nameOfPartition, type TopicPartition } from "../../../common/core/topic-partition.ts";
import type {
  GroupDetail,
  GroupPartition,
  GroupRow,
  MemberRow,
  Subtopology,
} from "../shared/group-api.ts";
import type { ConsoleState } from "../state/console-state.ts";
import {
  lastFetchMs,
  type ClientAddress,
  type CommitPlace,
  type FetchAnswer,
  type FetchQuestion,
} from "../sampling/broker-insight.ts";
import { groupType } from "../sampling/group-sampler.ts";
import { decodedRow } from "../messages/decoded-rows.ts";
import { HIDDEN_ERROR } from "../messages/masks.ts";
import { partitionLag, totalOf } from "../../../common/core/counts/lag.ts";
import { only } from "../../../libraries/client/calls/outcome.ts";
import { ifAllowed } from "../sessions/if-allowed.ts";
import { groupOffsetsOf, type GroupOffsets } from "./group-positions.ts";
import { memberAmong, shareVerdictOf, verdictOf, type ReadingFacts } from "./verdict.ts";
import { shareLettersVersion } from "./dead-letters.ts";
import type { Count, CountedLog } from "../../../common/core/counts/record-counts.ts";
import { countLogs } from "../../admin/counting/count-logs.ts";
import { countOf, lagFields } from "../state/group-lag.ts";
import { COUNT_WAIT_MS } from "../sampling/count-sampler.ts";
import type { GroupPosition } from "../../changes/groups/read-groups.ts";

const CALL_MAX_MS = 10_000;
/** Partitions for which the record or the producer that blocks a group is fetched. */
const BLOCKED_MAX = 3;
/** Limit for the key and the value of that record. The page asks for it every two seconds. */
const BLOCKING_BYTES_MAX = 16 * 1024;

/** A group with its members, its progress in each partition, and the reason if it makes none. */
export async function groupDetail(state: ConsoleState, name: string): Promise<GroupDetail> {
  const { admin } = state.kafka;
  const bounds = { timeoutMs: CALL_MAX_MS };
  await state.firstSample();
  const description = await admin.describeGroup(name, { ...bounds, includeTopology: true });
  const found = await groupOffsetsOf(state.kafka, [description], bounds);
  const { positions: offsets, unstarted, rerunTopics } = only(found);
  const positions = new Map(offsets.map((offset) => [nameOfPartition(offset), offset]));
  const known = await state.insight?.group(name, description.members);
  const memberRows = description.members.map((member, index) =>
    memberOf(member, known?.software[index]),
  );
  const readers = readersByPartition(memberRows);
  const assigned = memberRows.flatMap(({ assignment }) => assignment);
  const sorted = inOrderOfNames([...offsets, ...unstarted, ...assigned]);
  const ends = await endsOf(state, sorted);
  const waitingFor = waitedFor(description, known?.waitedFor);
  const commits = sorted.map(({ topic, partition }) => known?.commitOf(topic, partition));
  const asked = sorted.flatMap((one, index) =>
    readersOf(readers.get(nameOfPartition(one)), commits[index], known?.joined).map(
      ({ clientId, host }) => ({ ...one, clientId, host }),
    ),
  );
  const fetches = await fetchesOf(state, asked);
  const memberMovedMs = movesOf(state, name, memberRows);
  const times = state.view.nextRecordTimes(name);
  const stalledSince = stallTimes(state, name);
  const deadLetterTopics = deadLetterTopicsOf(offsets);
  const partitionRows = sorted.map((partition, index): GroupPartition => {
    const key = nameOfPartition(partition);
    const position = positions.get(key);
    const log = ends.get(key);
    if (log === undefined) return withoutEnds(partition, position);
    const timing = { movedMs: stalledSince(partition), nextRecordMs: times.get(key) };
    const shown = { of: partition, position, ends: log, ...timing };
    if (description.type === "Share")
      return sharedPartitionOf(state, shown, memberRows, rerunTopics);
    const reader = readers.get(key);
    return partitionOf(state, shown, {
      groupState: description.state,
      isRestarting: state.view.groupRow(name)?.isRestarting,
      memberMovedMs: memberMovedMs.get(reader?.memberId ?? "") ?? state.sinceMs,
      waitingFor,
      isDeadLetterTopic: deadLetterTopics.includes(partition.topic),
      reader,
      commit: commits[index],
      fetched: fetches?.get(key),
    });
  });
  const rows = withRemedies(name, partitionRows, positions);
  return {
    name,
    type: groupType(description.type),
    state: description.state,
    members: memberRows.length,
    topics: [...new Set(sorted.map(({ topic }) => topic))],
    ...(rerunTopics !== null && lagFields(lagOf(rows))),
    ...progressOf(state.view.groupRow(name)),
    protocol: description.protocolType,
    assignor: description.assignor ?? "",
    coordinator: description.coordinatorId,
    memberRows,
    partitionRows: await withProducers(state, await withRecords(state, rows)),
    ...shareLettersVersion(state, name),
    ...(description.type === "Streams" ? { subtopologies: subtopologiesOf(description) } : {}),
  };
}

function readersByPartition(members: readonly MemberRow[]): Map<string, MemberRow> {
  return new Map(
    members.flatMap((member) => member.assignment.map((one) => [nameOfPartition(one), member])),
  );
}

function lagOf(rows: readonly GroupPartition[]): Count | undefined {
  return totalOf(rows.filter((row) => !row.isDeadLetterTopic).map(countOf));
}

/** The failure that a commit reports. Its message can quote a hidden field, so a console with masks shows none. */
function failureAt(
  { masks }: ConsoleState,
  position: GroupPosition | undefined,
): FailingRecord | undefined {
  if (position?.failure === undefined) return undefined;
  const { topic, partition, failure } = position;
  return { topic, partition, ...failure, ...(masks !== undefined && { message: HIDDEN_ERROR }) };
}

/** Adds the remedy to the verdicts of the partitions that report a failure. */
function withRemedies(
  group: string,
  rows: readonly GroupPartition[],
  positions: ReadonlyMap<string, GroupPosition>,
): GroupPartition[] {
  const deadLetterTopics = deadLetterTopicsOf([...positions.values()]);
  return rows.map((row) => {
    const failure = positions.get(nameOfPartition(row))?.failure;
    if (failure === undefined) return row;
    const remedy = remedyFor(group, { ...row, ...failure }, deadLetterTopics);
    return { ...row, verdict: { ...row.verdict, remedy } };
  });
}

/** Since when a group has made no progress in a partition. Time without lag does not count. */
function stallTimes(state: ConsoleState, group: string): (place: TopicPartition) => number {
  const { view, sinceMs } = state;
  const waiting = view.waitingSince(group);
  return (place) =>
    Math.max(
      view.movedMs(group, place.topic, place.partition) ?? sinceMs,
      waiting.get(nameOfPartition(place)) ?? view.sample.atMs,
    );
}

/** Each partition once, by topic and number. */
function inOrderOfNames(partitions: readonly TopicPartition[]): TopicPartition[] {
  const distinct = new Map(partitions.map((one) => [nameOfPartition(one), one]));
  return [...distinct.values()]
    .map(({ topic, partition }) => ({ topic, partition }))
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

function withoutEnds(of: TopicPartition, position: GroupPosition | undefined): GroupPartition {
  const text =
    "The end of this partition is unknown: it has no leader, or you may not describe its topic.";
  return {
    ...of,
    ...(position === undefined ? {} : { committed: position.offset }),
    verdict: { kind: "unknown", text },
  };
}

/** What is known of a partition for all types of groups. */
interface PartitionFacts {
  readonly of: TopicPartition;
  readonly position: GroupPosition | undefined;
  readonly ends: Ends;
  readonly movedMs: number;
  readonly nextRecordMs: number | undefined;
}

/** The fields that the rows of all types of groups have. */
function rowOf(
  { of, position, ends, nextRecordMs }: PartitionFacts,
  reader: MemberRow | undefined,
): Omit<GroupPartition, "verdict"> {
  return {
    ...of,
    startOffset: ends.startOffset,
    endOffset: ends.endOffset,
    ...(position && { committed: position.offset }),
    ...(reader && { memberId: reader.memberId, clientId: reader.clientId }),
    ...(nextRecordMs === undefined ? {} : { nextRecordMs }),
  };
}

/** Several members of a share group read the same partition. */
function sharedPartitionOf(
  state: ConsoleState,
  facts: PartitionFacts,
  members: readonly MemberRow[],
  rerunTopics: GroupOffsets["rerunTopics"],
): GroupPartition {
  const { of, position, ends, movedMs } = facts;
  const hasReruns = rerunTopics?.includes(of.topic) === true;
  const readers = members.filter(
    ({ assignment }) =>
      hasReruns ||
      assignment.some(({ topic, partition }) => partition === of.partition && topic === of.topic),
  );
  const [reader] = readers;
  const count = partitionLag({
    log: ends,
    committed: position?.offset,
    shareLag: position?.shareLag,
    mayHaveBegun: true,
  });
  const lag = count?.records;
  const verdict = shareVerdictOf({
    ...ends,
    nowMs: state.kafka.cluster.platform.clock.nowMs(),
    hasMember: reader !== undefined,
    committed: position?.offset,
    lag,
    movedMs,
  });
  return {
    ...rowOf(facts, reader),
    ...lagFields(count),
    ...(hasReruns && { hasReruns }),
    readers: readers.length,
    verdict,
  };
}

/** What only the samples over time say. A new group has no row yet. */
function progressOf(
  row: GroupRow | undefined,
): Omit<GroupRow, "name" | "type" | "state" | "topics"> {
  return {
    ...(row?.lagTrend === undefined ? {} : { lagTrend: row.lagTrend }),
    isStuck: row?.isStuck ?? false,
    ...(row?.isStalled && { isStalled: true }),
    isRestarting: row?.isRestarting ?? false,
    ...(row?.oldestMs === undefined ? {} : { oldestMs: row.oldestMs }),
    isLate: row?.isLate ?? false,
    ...(row?.failure && { failure: row.failure }),
    ...(row?.program && { program: row.program }),
    ...(row?.capture && { capture: row.capture }),
  };
}

function subtopologiesOf(description: StreamsGroupDescription): Subtopology[] {
  const described = new Map(
    description.topology?.subtopologies.map(({ subtopologyId, nodes }) => [subtopologyId, nodes]),
  );
  return tasksBySubtopology(description).map((part) => ({
    ...part,
    nodes: inOrder(described.get(part.subtopologyId) ?? []).map((node) => ({
      name: node.name,
      topics: node.sinkTopic === null ? node.sourceTopics : [node.sinkTopic],
      stores: node.stores,
      successors: node.successors,
    })),
  }));
}

/** The nodes in the order in which records pass them. Clients send them by name. */
function inOrder(nodes: readonly StreamsNode[]): readonly StreamsNode[] {
  const byName = new Map(nodes.map((node) => [node.name, node]));
  const next = nodes.filter(({ kind }) => kind === "source").reverse();
  const ordered = new Set<StreamsNode>();
  for (let node = next.pop(); node !== undefined; node = next.pop()) {
    if (ordered.has(node)) continue;
    ordered.add(node);
    for (const name of node.successors) {
      const successor = byName.get(name);
      if (successor !== undefined) next.push(successor);
    }
  }
  return [...ordered, ...nodes.filter((node) => !ordered.has(node))];
}

function memberOf(
  member: AnyGroupDescription["members"][number],
  software: string | undefined,
): MemberRow {
  const { memberId, instanceId, clientId, host } = member;
  return {
    memberId,
    ...(instanceId === null ? {} : { instanceId }),
    clientId,
    host,
    ...(software === undefined ? {} : { software }),
    assignment: member.assignment,
  };
}

interface Ends extends CountedLog {
  readonly lastStableOffset: number;
}

async function endsOf(
  { kafka: { cluster }, counter }: ConsoleState,
  wanted: readonly TopicPartition[],
): Promise<Map<string, Ends>> {
  const bounds = { timeoutMs: CALL_MAX_MS };
  const logs = await countLogs(cluster, counter, wanted, { ...bounds, waitMs: COUNT_WAIT_MS });
  const stable = await listLogBounds(cluster, [...logs.values()], {
    ...bounds,
    readCommitted: true,
  });
  return new Map(
    [...logs].map(([name, log], index) => [
      name,
      { ...log, lastStableOffset: stable[index]?.value?.end ?? log.endOffset },
    ]),
  );
}

interface MemberFacts extends Pick<
  ReadingFacts,
  "groupState" | "isRestarting" | "memberMovedMs" | "waitingFor" | "isDeadLetterTopic"
> {
  readonly reader: MemberRow | undefined;
  readonly commit: CommitPlace | undefined;
  readonly fetched: FetchAnswer | undefined;
}

function partitionOf(
  state: ConsoleState,
  facts: PartitionFacts,
  { reader, commit, fetched, ...group }: MemberFacts,
): GroupPartition {
  const { position, ends, movedMs } = facts;
  const committed = position?.offset;
  const nowMs = state.kafka.cluster.platform.clock.nowMs();
  const next = committed ?? ends.startOffset;
  const fetch = fetched?.place && memberAmong(fetched.place.readers, next, nowMs);
  const verdict = verdictOf({
    ...group,
    ...ends,
    nowMs,
    hasMember: reader !== undefined,
    committed,
    fetch,
    movedMs,
    observedSinceMs: Math.max(state.sinceMs, fetched?.sinceMs ?? 0),
    failure: failureAt(state, position),
    waiting: position?.waiting,
  });
  return {
    ...rowOf(facts, reader),
    ...lagFields(partitionLag({ log: ends, committed })),
    ...(reader && fetch && { fetchOffset: fetch.offset, lastFetchMs: fetch.lastMs }),
    ...(group.isDeadLetterTopic && { isDeadLetterTopic: true }),
    ...(commit && { lastCommitMs: commit.lastMs }),
    verdict,
  };
}

/**
 * The clients that may read a partition. A consumer that crashes and restarts is often missing from the group. Then it is
 * the last that committed there, or one of the last that joined the group.
 */
function readersOf(
  member: MemberRow | undefined,
  commit: CommitPlace | undefined,
  joined: readonly ClientAddress[] = [],
): readonly ClientAddress[] {
  if (member !== undefined) return [member];
  return commit === undefined ? joined : [commit, ...joined];
}

/** How clients fetch, by partition; of several in one, the last that fetched. `undefined` if the brokers do not report it. */
async function fetchesOf(
  { insight }: ConsoleState,
  asked: readonly FetchQuestion[],
): Promise<ReadonlyMap<string, FetchAnswer> | undefined> {
  const answers = await insight?.fetches(asked);
  if (answers === undefined) return undefined;
  const found = new Map<string, FetchAnswer>();
  for (const [index, answer] of answers.entries()) {
    const key = nameOfPartition(asked[index]!);
    const before = found.get(key);
    if (before === undefined || lastFetchMs(answer.place) > lastFetchMs(before.place))
      found.set(key, answer);
  }
  return found;
}

/** When a partition of each member was last seen to move, by member id. */
function movesOf(
  state: ConsoleState,
  group: string,
  members: readonly MemberRow[],
): ReadonlyMap<string, number> {
  const moves = new Map<string, number>();
  for (const { memberId, assignment } of members) {
    for (const { topic, partition } of assignment) {
      const movedMs = state.view.movedMs(group, topic, partition) ?? 0;
      moves.set(memberId, Math.max(moves.get(memberId) ?? 0, movedMs));
    }
  }
  return moves;
}

/** Members that a rebalance waits for, by client id and host. */
function waitedFor(
  description: AnyGroupDescription,
  memberIds: readonly string[] = [],
): readonly string[] {
  const byId = new Map(description.members.map((member) => [member.memberId, member]));
  const nameOf = (memberId: string): string => {
    const member = byId.get(memberId);
    return member === undefined ? memberId : `${member.clientId} (${member.host})`;
  };
  if (description.type === "Consumer") {
    // The group waits for members whose assignment differs from their target assignment.
    return description.members
      .filter(({ assignment, targetAssignment }) => !samePartitions(assignment, targetAssignment))
      .map(({ memberId }) => nameOf(memberId));
  }
  return memberIds.map(nameOf);
}

function samePartitions(a: readonly TopicPartition[], b: readonly TopicPartition[]): boolean {
  const keys = new Set(a.map(nameOfPartition));
  return a.length === b.length && b.every((one) => keys.has(nameOfPartition(one)));
}

/** Adds the producer of an open transaction to the verdict. */
async function withProducers(
  { kafka }: ConsoleState,
  rows: readonly GroupPartition[],
): Promise<readonly GroupPartition[]> {
  const wanted = rows
    .filter(({ verdict }) => verdict.kind === "open-transaction")
    .slice(0, BLOCKED_MAX);
  if (wanted.length === 0) return rows;
  const bounds = { timeoutMs: CALL_MAX_MS };
  // Brokers without KIP-664 cannot answer this. The verdict is still useful then.
  const found = await kafka.admin.describeProducers(wanted, bounds).catch(() => []);
  const nowMs = kafka.cluster.platform.clock.nowMs();
  return rows.map((row) => {
    if (row.verdict.kind !== "open-transaction") return row;
    const producers =
      found.find((one) => nameOfPartition(one) === nameOfPartition(row))?.value ?? [];
    const open = producers
      .filter(({ currentTransactionStartOffset }) => currentTransactionStartOffset !== null)
      .sort((a, b) => a.lastTimestamp - b.lastTimestamp)[0];
    if (open === undefined) return row;
    const seconds = Math.max(0, Math.round((nowMs - open.lastTimestamp) / 1000));
    const producer = ` Producer ${open.producerId} opened it and wrote its last record ${seconds} s ago.`;
    return { ...row, verdict: { ...row.verdict, text: row.verdict.text + producer } };
  });
}

/** Adds the record at which the group stands to the verdict, if the user may read it. */
async function withRecords(
  state: ConsoleState,
  rows: readonly GroupPartition[],
): Promise<readonly GroupPartition[]> {
  const wanted = rows.filter(({ verdict }) => verdict.offset !== undefined).slice(0, BLOCKED_MAX);
  if (wanted.length === 0) return rows;
  const records = await Promise.all(
    wanted.map(async ({ topic, partition, verdict: { offset = 0 } }) => {
      const record = await ifAllowed(state.reader.record(topic, partition, offset), undefined);
      return record && decodedRow(state, record, BLOCKING_BYTES_MAX);
    }),
  );
  const found = new Map(wanted.map((row, index) => [row, records[index]]));
  return rows.map((row) => {
    const record = found.get(row);
    return record === undefined ? row : { ...row, verdict: { ...row.verdict, record } };
  });
}
