import { ErrorCode } from "../../../common/protocol/error-code.ts";
import { fetchRequest, fetchResponse } from "../../../common/protocol/messages/fetch.ts";
import {
  offsetForLeaderEpochRequest,
  offsetForLeaderEpochResponse,
} from "../../../common/protocol/messages/offset-for-leader-epoch.ts";
import { apiCall } from "../../../common/wire/api-call.ts";
import { WireError } from "../../../common/wire/wire-error.ts";
import type { Partition } from "../partition/partition.ts";
import type { BrokerPeers } from "../peers/broker-peers.ts";
import { lossOf } from "./loss.ts";
import type { Supply } from "./repair-step.ts";

const fetchCall = apiCall(fetchRequest, fetchResponse);
const epochEndCall = apiCall(offsetForLeaderEpochRequest, offsetForLeaderEpochResponse);

/** With these answers to a fetch a follower gets on. */
const usual: ReadonlySet<number> = new Set([
  ErrorCode.NONE,
  ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE,
  ErrorCode.OFFSET_OUT_OF_RANGE,
]);
const ofDamage: ReadonlySet<number> = new Set([
  ErrorCode.CORRUPT_MESSAGE,
  ErrorCode.KAFKA_STORAGE_ERROR,
]);

interface Asker {
  readonly peers: Pick<BrokerPeers, "request">;
  readonly replicaId: number;
  readonly replicaEpoch: number;
}

/** `lacksRecords`: the leader may not have all committed records that this replica has had. */
export type LeaderAnswer = Supply & { readonly lacksRecords: boolean };

/**
 * Sends the fetch that would follow if the damaged segments were set aside. A Moldau leader refuses it if it knows of damage
 * anywhere after that offset. Resolves with `undefined` after a transient error.
 */
export async function askLeader(
  asker: Asker,
  replica: Partition,
): Promise<LeaderAnswer | undefined> {
  const { peers, replicaId, replicaEpoch } = asker;
  const { log, topic, topicId, partition, state } = replica;
  const { logStartOffset, highWatermark } = log;
  const asked = { partition, currentLeaderEpoch: state.leaderEpoch };
  const epochBefore = (offset: number): number =>
    offset > logStartOffset ? (log.epochOf(offset - 1) ?? -1) : -1;
  const endOfEpoch = async (leaderEpoch: number): Promise<number | undefined> => {
    const topics = [{ topic, partitions: [{ ...asked, leaderEpoch }] }];
    const response = await peers.request(state.leader, epochEndCall, { replicaId, topics });
    const answer = response.topics[0]?.partitions[0];
    return answer?.errorCode === ErrorCode.NONE ? answer.endOffset : undefined;
  };
  const fetchOffset = Math.max(logStartOffset, lossOf(log)?.keptTo ?? log.logEndOffset);
  const committedEpoch = epochBefore(highWatermark);
  const place = { fetchOffset, logStartOffset, lastFetchedEpoch: epochBefore(fetchOffset) };
  try {
    const response = await peers.request(state.leader, fetchCall, {
      replicaState: { replicaId, replicaEpoch },
      maxWaitMs: 0,
      minBytes: 0,
      topics: [{ topicId, partitions: [{ ...asked, ...place, partitionMaxBytes: 0 }] }],
    });
    const answer = response.responses[0]?.partitions[0];
    if (answer === undefined) return undefined;
    if (ofDamage.has(answer.errorCode)) return { kind: "refused", lacksRecords: true };
    if (!usual.has(answer.errorCode)) return undefined;
    const end = await endOfEpoch(state.leaderEpoch);
    const committedEnd = committedEpoch < 0 ? end : await endOfEpoch(committedEpoch);
    if (end === undefined || end < 0 || committedEnd === undefined) return undefined;
    const diverges = answer.divergingEpoch.endOffset >= 0 || fetchOffset > end;
    const lacksRecords = committedEnd < highWatermark;
    return { kind: "offered", endOffset: diverges ? Infinity : end, lacksRecords };
  } catch (error) {
    if (error instanceof WireError) return undefined;
    throw error;
  }
}
