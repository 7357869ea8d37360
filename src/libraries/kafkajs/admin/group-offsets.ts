import { alterGroupOffsets } from "../../client/calls/group-offsets.ts";
import { valueOf, valuesOf } from "../../client/calls/outcome.ts";
import { byCoordinator, callOptions } from "../../client/calls/requests/routes.ts";
import { resultOf } from "../../client/calls/requests/settle.ts";
import { ListOffsetsTimestamp } from "../../../common/protocol/constants.ts";
import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  offsetFetchRequest,
  offsetFetchResponse,
} from "../../../common/protocol/messages/offset-fetch.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { KafkaJSNonRetriableError } from "../errors/errors.ts";
import {
  checkName,
  checkPartitions,
  integerOf,
  invalid,
  refuse,
  type OptionsOf,
} from "./arguments.ts";
import type { AdminCall, Call, Run } from "./call.ts";
import { describeGroups, findCoordinators } from "./groups.ts";
import { isCommitNote } from "../../client/failures/commit-note.ts";
import { partitionsOf } from "./metadata.ts";
import { offsetRanges } from "./topic-offsets.ts";
import type { CommittedOffsets, SeekEntry } from "./types.ts";

// The client's own function leaves out negative offsets, which kafkajs commits to mean the start or the end.
// Until version 7, a request is about one group.
const offsetFetchCall = apiCall(offsetFetchRequest, offsetFetchResponse, 7);
const { EARLIEST, LATEST } = ListOffsetsTimestamp;

/** Reads committed offsets. As in kafkajs, `resolveOffsets` also commits the resolved offsets. */
export async function fetchOffsets(
  run: Run,
  options: OptionsOf<"fetchOffsets">,
): Promise<CommittedOffsets[]> {
  const { groupId, resolveOffsets } = options;
  const topics = options.topics || [];
  checkName(groupId, "groupId");
  if (!Array.isArray(topics)) refuse("Expected topics array to be set");
  for (const topic of topics) checkName(topic, "topic");
  return run(async (call) => {
    const committed = await committedOffsets(call, groupId, topics);
    if (!resolveOffsets) return committed;
    const resolved = await Promise.all(committed.map((offsets) => resolve(call, offsets)));
    for (const { topic, partitions } of resolved) {
      await commit(call, { groupId, topic }, offsetsByPartition(partitions));
    }
    return resolved;
  });
}

/** The offsets of all partitions of the topics, with -1 where there is none. Without topics, all that are committed. */
async function committedOffsets(
  call: Call,
  groupId: string,
  names: readonly string[],
): Promise<CommittedOffsets[]> {
  const { cluster, deadline } = call;
  await findCoordinators(call, [groupId]);
  const topics = await Promise.all(
    names.map(async (name) => ({ name, partitionIndexes: await partitionsOf(call, name) })),
  );
  const settled = await byCoordinator<string, CommittedOffsets[]>({
    cluster,
    deadline,
    items: [groupId],
    keyOf: () => groupId,
    contextOf: () => ({ api: "OffsetFetch", group: groupId }),
    async ask(connection, _groups, settle) {
      const body = { groupId, topics: topics.length === 0 ? null : topics };
      const response = await connection.request(offsetFetchCall, body, cluster.bounds(deadline));
      const results = [response, ...response.topics.flatMap(({ partitions }) => partitions)];
      const failed = results.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
      settle.answered(groupId, { errorCode: failed?.errorCode ?? ErrorCode.NONE }, () =>
        response.topics.map(({ name, partitions }) => ({
          topic: name,
          partitions: partitions.map(({ partitionIndex, committedOffset, metadata }) => ({
            partition: partitionIndex,
            offset: String(committedOffset),
            metadata: isCommitNote(metadata) ? null : metadata || null,
          })),
        })),
      );
    },
  });
  return valueOf(resultOf(settled, groupId));
}

/** Replaces -2 by the start of the partition, and -1 by its end. */
async function resolve(
  call: AdminCall,
  { topic, partitions }: CommittedOffsets,
): Promise<CommittedOffsets> {
  const ranges = new Map((await offsetRanges(call, topic)).map((one) => [one.partition, one]));
  const resolved = partitions.map((entry) => {
    const range = ranges.get(entry.partition);
    if (range === undefined) return entry;
    if (Number(entry.offset) === EARLIEST) return { ...entry, offset: range.low };
    return Number(entry.offset) === LATEST ? { ...entry, offset: range.high } : entry;
  });
  return { topic, partitions: resolved };
}

/** Commits -2 or -1 for all partitions of a topic, so that the group continues at their start or at their end. */
export async function resetOffsets(
  run: Run,
  { groupId, topic, earliest }: OptionsOf<"resetOffsets">,
): Promise<void> {
  checkName(groupId, "groupId");
  checkName(topic, "topic");
  const offset = earliest ? EARLIEST : LATEST;
  await run(async (call) => {
    const partitions = await partitionsOf(call, topic);
    await commit(call, { groupId, topic }, new Map(partitions.map((index) => [index, offset])));
  });
}

/** Commits offsets for a group without members. */
export async function setOffsets(
  run: Run,
  { groupId, topic, partitions }: OptionsOf<"setOffsets">,
): Promise<void> {
  checkName(groupId, "groupId");
  checkName(topic, "topic");
  checkPartitions(partitions);
  const offsets = offsetsByPartition(partitions);
  await run(async (call) => {
    const existing = new Set(await partitionsOf(call, topic));
    for (const partition of offsets.keys()) {
      if (existing.has(partition)) continue;
      // kafkajs skips such a partition too, and sets the others.
      call.logger.warn("The partition does not exist, so it gets no offset", { topic, partition });
      offsets.delete(partition);
    }
    await commit(call, { groupId, topic }, offsets);
  });
}

/** Reads the offsets to commit. Of two entries for one partition, the last one counts. */
function offsetsByPartition(entries: readonly SeekEntry[]): Map<number, number> {
  return new Map(
    entries.map((entry) => {
      const partition = integerOf(entry.partition, "Each partition");
      const what = `The offset of partition ${partition}`;
      const offset = integerOf(entry.offset, what);
      if (offset < EARLIEST)
        throw invalid(
          `Offset must not be a negative number. ${what}`,
          "-2, -1, or not negative",
          entry.offset,
        );
      return [partition, offset];
    }),
  );
}

async function commit(
  call: Call,
  { groupId, topic }: { readonly groupId: string; readonly topic: string },
  offsets: ReadonlyMap<number, number>,
): Promise<void> {
  const { cluster, deadline } = call;
  // Members would continue at their own positions. If one joins after this check, the coordinator refuses the commit.
  for (const { state } of (await describeGroups(call, [groupId])).groups) {
    if (state === "Empty" || state === "Dead") continue;
    const message = `The consumer group must have no running instances, current state: ${state}`;
    throw new KafkaJSNonRetriableError(message);
  }
  const changes = Array.from(offsets, ([partition, offset]) => ({ topic, partition, offset }));
  valuesOf(await alterGroupOffsets(cluster, groupId, changes, callOptions(deadline)));
}
