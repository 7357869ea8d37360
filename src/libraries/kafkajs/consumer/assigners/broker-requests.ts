import { listOffsets, OffsetSpec } from "../../../client/consumer/positions/list-offsets.ts";
import { throwOnError } from "../../../client/errors/errors.ts";
import {
  offsetCommitRequest,
  offsetCommitResponse,
} from "../../../../common/protocol/messages/offset-commit.ts";
import { apiCall } from "../../../../common/wire/api-call.ts";
import type { OptionsOf } from "../../admin/arguments.ts";
import { runWith, type Run } from "../../admin/call.ts";
import { describeConfigs } from "../../admin/configs.ts";
import {
  alterPartitionReassignments,
  listPartitionReassignments,
} from "../../admin/reassignments.ts";
import type { ClientOwner } from "../../connection/client-owner.ts";
import type { TopicOffsets } from "../../producer/types.ts";
import { readPosition } from "../arguments.ts";
import { fetchAt, produceAt, type FetchQuery, type Production } from "./broker-records.ts";

// Until version 9, a request names its topics.
const offsetCommitCall = apiCall(offsetCommitRequest, offsetCommitResponse, 9);

interface OffsetsQuery {
  readonly isolationLevel?: number;
  readonly topics: readonly {
    topic: string;
    partitions: { partition: number; timestamp?: number | string }[];
  }[];
}

interface Commit {
  readonly groupId: string;
  readonly groupGenerationId: number;
  readonly memberId: string;
  readonly topics: readonly TopicOffsets[];
}

/** Further requests of the brokers that an assigner gets, with the arguments and results of kafkajs. */
export function brokerRequests(owner: ClientOwner, nodeId: number): object {
  const run = runWith(owner);
  return {
    apiVersions: () =>
      run(async ({ cluster, deadline }) => {
        const { versions } = await cluster.connectionTo(nodeId, deadline);
        return Object.fromEntries(
          Array.from(versions, ([key, [minVersion, maxVersion]]) => [
            key,
            { minVersion, maxVersion },
          ]),
        );
      }),
    listOffsets: (query: OffsetsQuery) => offsetsAt(owner, query),
    offsetCommit: (commit: Commit) => offsetCommit(run, nodeId, commit),
    fetch: (query: FetchQuery) => run((call) => fetchAt(call, nodeId, query)),
    produce: (production: Production) => run((call) => produceAt(call, nodeId, production)),
    async alterPartitionReassignments(options: OptionsOf<"alterPartitionReassignments">) {
      await alterPartitionReassignments(run, options);
      const responses = options.topics.map(({ topic, partitionAssignment }) => ({
        topic,
        partitions: partitionAssignment.map(({ partition }) => ({ partition, errorCode: 0 })),
      }));
      return { throttleTime: 0, errorCode: 0, responses };
    },
    describeConfigs: (options: OptionsOf<"describeConfigs">) => describeConfigs(run, options),
    listPartitionReassignments: (options: OptionsOf<"listPartitionReassignments">) =>
      listPartitionReassignments(run, options),
  };
}

function offsetsAt(
  owner: ClientOwner,
  { topics, isolationLevel = 1 }: OffsetsQuery,
): Promise<object> {
  return owner.call(async ({ cluster }, bounds) => {
    const options = { ...bounds, readCommitted: isolationLevel === 1 };
    const responses = topics.map(async ({ topic, partitions }) => {
      const lookups = partitions.map(async ({ partition, timestamp = OffsetSpec.latest }) => {
        const [found] = await listOffsets(
          cluster,
          [{ topic, partition }],
          Number(timestamp),
          options,
        );
        return {
          partition,
          errorCode: 0,
          timestamp: String(found?.timestamp ?? -1),
          offset: String(found?.offset ?? -1),
        };
      });
      return { topic, partitions: await Promise.all(lookups) };
    });
    return { responses: await Promise.all(responses) };
  });
}

function offsetCommit(run: Run, nodeId: number, commit: Commit): Promise<object> {
  return run(async ({ cluster, deadline }) => {
    const { groupId, memberId, groupGenerationId: generationIdOrMemberEpoch } = commit;
    const topics = commit.topics.map(({ topic, partitions }) => ({
      name: topic,
      partitions: partitions.map((entry) => {
        const {
          partition,
          offset,
          metadata = null,
        } = readPosition({ ...entry, topic }, OffsetSpec.earliest);
        return { partitionIndex: partition, committedOffset: offset, committedMetadata: metadata };
      }),
    }));
    const connection = await cluster.connectionTo(nodeId, deadline);
    const body = { groupId, memberId, generationIdOrMemberEpoch, topics };
    const response = await connection.request(offsetCommitCall, body, cluster.bounds(deadline));
    return {
      responses: response.topics.map(({ name: topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partitionIndex: partition, errorCode }) => {
          throwOnError(errorCode, { group: groupId, topic, partition });
          return { partition, errorCode };
        }),
      })),
    };
  });
}
