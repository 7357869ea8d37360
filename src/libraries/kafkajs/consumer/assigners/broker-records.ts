// `fetch` and `produce` of an assigner's broker. As in kafkajs, each is one request without retries.

import { fetchByNameCall } from "../../../client/consumer/fetching/fetch-request.ts";
import { throwOnError } from "../../../client/errors/errors.ts";
import { beforeImplicit as produceCall } from "../../../client/producer/sending/produce-request.ts";
import { batchesIn } from "../../../../common/records/record-batch.ts";
import { WideBatchView } from "../../../../common/records/wide-timestamps.ts";
import { integerOf } from "../../admin/arguments.ts";
import type { AdminCall } from "../../admin/call.ts";
import { decompressResponse } from "../../codecs.ts";
import { encodeSet } from "../../producer/encode-set.ts";
import { readCall, type Batch } from "../../producer/send-call.ts";
import type { Message } from "../../producer/types.ts";
import { contextOf, headersOf } from "../message-fields.ts";

/** A request that waits at the broker must not hold up those of the consumer. */
const CHANNEL = "assigner";
const FETCH_WAIT_MS = 5000;
const FETCH_BYTES_MAX = 10 * 1024 * 1024;

export interface FetchQuery {
  readonly isolationLevel?: number;
  readonly maxWaitTime?: number;
  readonly minBytes?: number;
  readonly maxBytes?: number;
  readonly rackId?: string;
  readonly topics: readonly {
    topic: string;
    partitions: { partition: number; fetchOffset: string; maxBytes: number }[];
  }[];
}

export interface Production extends Omit<Batch, "topicMessages"> {
  readonly transactionalId?: string;
  readonly producerId?: number | string;
  readonly producerEpoch?: number;
  readonly topicData: readonly {
    topic: string;
    partitions: { partition: number; firstSequence?: number; messages: Message[] }[];
  }[];
}

/** The result has whole batches, with their markers and aborted records. */
export async function fetchAt(
  { cluster, deadline, logger }: AdminCall,
  nodeId: number,
  query: FetchQuery,
): Promise<object> {
  const { isolationLevel = 1, minBytes = 1, maxBytes = FETCH_BYTES_MAX, rackId = "" } = query;
  const maxWaitMs = Number(query.maxWaitTime ?? FETCH_WAIT_MS);
  const topics = query.topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map((entry) => ({
      partition: Number(entry.partition),
      fetchOffset: integerOf(entry.fetchOffset, "fetchOffset"),
      partitionMaxBytes: Number(entry.maxBytes ?? 0),
    })),
  }));
  const connection = await cluster.connectionTo(nodeId, deadline, CHANNEL);
  const body = { isolationLevel, maxWaitMs, minBytes, maxBytes, rackId, topics };
  const response = await connection.request(fetchByNameCall, body, {
    timeoutMs: cluster.requestTimeoutMs + maxWaitMs,
  });
  const { errorCode, sessionId, throttleTimeMs: clientSideThrottleTime } = response;
  throwOnError(errorCode, { nodeId });
  await decompressResponse(response, logger);
  const responses = response.responses.map(({ topic, partitions }) => ({
    topicName: topic,
    partitions: partitions.map((data) => {
      throwOnError(data.errorCode, { topic, partition: data.partitionIndex });
      return {
        partition: data.partitionIndex,
        errorCode: data.errorCode,
        highWatermark: String(data.highWatermark),
        lastStableOffset: String(data.lastStableOffset),
        lastStartOffset: String(data.logStartOffset),
        abortedTransactions: (data.abortedTransactions ?? []).map((aborted) => ({
          producerId: String(aborted.producerId),
          firstOffset: String(aborted.firstOffset),
        })),
        preferredReadReplica: data.preferredReadReplica,
        messages: data.records === null ? [] : [...messagesIn(data.records)],
      };
    }),
  }));
  return { throttleTime: 0, clientSideThrottleTime, errorCode, sessionId, responses };
}

function* messagesIn(bytes: Buffer): Generator<object> {
  for (const { at } of batchesIn(bytes)) {
    const batch = new WideBatchView(bytes, at);
    const shared = {
      magicByte: 2,
      attributes: 0,
      isControlRecord: batch.isControl,
      batchContext: contextOf(batch),
    };
    for (const cursor = batch.cursor(); cursor.next();) {
      const { offset, key, value, headers } = cursor.view();
      const timestamp = String(batch.timestampAt(cursor));
      yield {
        ...shared,
        timestamp,
        offset: String(offset),
        key,
        value,
        headers: headersOf(headers),
      };
    }
  }
}

/** There is no result with `acks: 0`. */
export async function produceAt(
  { cluster, deadline }: AdminCall,
  nodeId: number,
  production: Production,
): Promise<object | undefined> {
  const { transactionalId = null, producerId = -1, producerEpoch = 0 } = production;
  const nowMs = cluster.platform.clock.nowMs();
  const { acks, settings } = readCall(production, false, nowMs);
  const options = {
    compression: settings.compression,
    isTransactional: Boolean(transactionalId),
    producerId: integerOf(producerId, "producerId"),
    producerEpoch,
  };
  const encoded = production.topicData.map(async ({ topic, partitions }) => {
    const batches = partitions.map(async ({ partition, messages, firstSequence = 0 }) => {
      const { records } = readCall({ topicMessages: [{ topic, messages }] }, false, nowMs)
        .topics[0]!;
      return {
        index: Number(partition),
        records: await encodeSet(records, { ...options, baseSequence: firstSequence }),
      };
    });
    return { name: topic, partitionData: await Promise.all(batches) };
  });
  const topicData = await Promise.all(encoded);
  const body = { transactionalId, acks, timeoutMs: settings.replicationTimeoutMs, topicData };
  const connection = await cluster.connectionTo(nodeId, deadline, CHANNEL);
  if (acks === 0) {
    connection.post(produceCall, body);
    await deadline.within(connection.posted());
    return undefined;
  }
  const response = await connection.request(produceCall, body, cluster.bounds(deadline));
  const topics = response.responses.map(({ name: topic, partitionResponses }) => ({
    topicName: topic,
    partitions: partitionResponses.map(({ index: partition, errorCode, ...result }) => {
      throwOnError(errorCode, { topic, partition }, result.errorMessage);
      return {
        partition,
        errorCode,
        baseOffset: String(result.baseOffset),
        logAppendTime: String(result.logAppendTimeMs),
        logStartOffset: String(result.logStartOffset),
      };
    }),
  }));
  return { topics, throttleTime: 0, clientSideThrottleTime: response.throttleTimeMs };
}
