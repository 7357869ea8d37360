import { ErrorCode } from "../../../common/protocol/error-code.ts";
import {
  deleteRecordsRequest,
  deleteRecordsResponse,
  type DeleteRecordsRequest,
  type DeleteRecordsResponseInput,
} from "../../../common/protocol/messages/delete-records.ts";
import { isInternalTopic } from "../metadata/internal-topics.ts";
import { deleteOnAllReplicas } from "../partition/replicated-deletion.ts";
import type { Answer } from "../request/answer.ts";
import type { RequestContext } from "../request/request-context.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"clock" | "replicas" | "tiering">;

type Wanted = DeleteRecordsRequest["topics"][number]["partitions"][number];
type TopicAnswer = NonNullable<DeleteRecordsResponseInput["topics"]>[number];
type PartitionAnswer = NonNullable<TopicAnswer["partitions"]>[number];

/** An offset that means the high watermark. */
const HIGH_WATERMARK = -1;

/**
 * DeleteRecords, versions 0 to 2 (KIP-107). Raises the log start offset, and answers when all replicas have saved it.
 *
 * v2 flexible.
 */
function handle(
  request: DeleteRecordsRequest,
  _context: RequestContext,
  broker: Parts,
): Answer<DeleteRecordsResponseInput> {
  const waits: Promise<unknown>[] = [];
  const topics = Array.from(lastEntries(request), ([name, partitions]) => {
    const answers: PartitionAnswer[] = [];
    for (const [index, wanted] of [...partitions.values()].entries()) {
      const answer = deletePartitionRecords(broker, name, wanted, request.timeoutMs);
      if (answer instanceof Promise) waits.push(answer.then((done) => (answers[index] = done)));
      else answers[index] = answer;
    }
    return { name, partitions: answers };
  });
  return waits.length === 0 ? { topics } : Promise.all(waits).then(() => ({ topics }));
}

/** As in Kafka, only the last entry for a partition counts, so an earlier one with a larger offset deletes nothing. */
function lastEntries({ topics }: DeleteRecordsRequest): Map<string, Map<number, Wanted>> {
  const byTopic = new Map<string, Map<number, Wanted>>();
  for (const { name, partitions } of topics) {
    for (const wanted of partitions) {
      const entries = byTopic.get(name) ?? new Map<number, Wanted>();
      byTopic.set(name, entries.set(wanted.partitionIndex, wanted));
    }
  }
  return byTopic;
}

function deletePartitionRecords(
  broker: Parts,
  topic: string,
  wanted: Wanted,
  timeoutMs: number,
): PartitionAnswer | Promise<PartitionAnswer> {
  const run = () => deleteCommitted(broker, topic, wanted, timeoutMs);
  const partition = broker.replicas.partitionOf(topic, wanted.partitionIndex);
  return partition?.flushAcknowledged()?.then(run) ?? run();
}

function deleteCommitted(
  broker: Parts,
  topic: string,
  wanted: Wanted,
  timeoutMs: number,
): PartitionAnswer | Promise<PartitionAnswer> {
  const partition = broker.replicas.partitionOf(topic, wanted.partitionIndex);
  if (partition === undefined) {
    return refuse(wanted, broker.replicas.missingReplicaError(topic, wanted.partitionIndex));
  }
  if (isInternalTopic(topic)) return refuse(wanted, ErrorCode.INVALID_TOPIC_EXCEPTION);
  const check = partition.checkLeader(-1);
  if (check !== ErrorCode.NONE) return refuse(wanted, check);
  const { log } = partition;
  if (!log.config.delete) return refuse(wanted, ErrorCode.POLICY_VIOLATION);
  const offset = wanted.offset === HIGH_WATERMARK ? partition.highWatermark : wanted.offset;
  if (offset < 0 || offset > partition.highWatermark) {
    return refuse(wanted, ErrorCode.OFFSET_OUT_OF_RANGE);
  }
  const answer = (errorCode: ErrorCode): PartitionAnswer =>
    errorCode === ErrorCode.NONE
      ? {
          partitionIndex: wanted.partitionIndex,
          errorCode,
          lowWatermark: Math.max(
            offset,
            Math.min(partition.lowWatermark, partition.log.savedStart.offset),
          ),
        }
      : refuse(wanted, errorCode);
  const done = deleteOnAllReplicas(partition, offset, { clock: broker.clock, timeoutMs });
  const listed = broker.tiering?.confirmDeletion(partition, { offset, timeoutMs });
  if (listed !== undefined) return listed.then(() => done).then(answer);
  return done.then(answer);
}

function refuse(wanted: Wanted, errorCode: number): PartitionAnswer {
  return { partitionIndex: wanted.partitionIndex, errorCode, lowWatermark: -1 };
}

export const deleteRecords = route(deleteRecordsRequest, deleteRecordsResponse, handle);
