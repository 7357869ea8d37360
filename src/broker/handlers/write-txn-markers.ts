import { ErrorCode } from "../../protocol/error-code.ts";
import type { InputOf, ValueOf } from "../../protocol/schema.ts";
import { markersOrStepRequest, markersOrStepResponse } from "../backup/step-messages.ts";
import type { RequestContext } from "../request/request-context.ts";
import { writeMarker } from "../transactions/write-marker.ts";
import { route, type Uses } from "./route.ts";

type Parts = Uses<"backup" | "clock" | "groups" | "logger" | "metadata" | "observer" | "replicas">;

/**
 * WriteTxnMarkers, versions 1 and 2: ends transactions on partitions that this broker leads. From coordinators, and
 * from `kafka-transactions abort`, which ends transactions that no coordinator knows.
 *
 * v2 the version of the transaction protocol (KIP-1228). A tagged field carries the steps of a recovery point.
 */
async function handle(
  { markers, backup }: ValueOf<typeof markersOrStepRequest>,
  _context: RequestContext,
  broker: Parts,
): Promise<InputOf<typeof markersOrStepResponse>> {
  if (backup.step !== 0) return { backup: await broker.backup?.steps.serve(backup) };
  const results = markers.map(async (marker) => {
    const { producerId, producerEpoch, coordinatorEpoch, transactionVersion } = marker;
    const end = { producerId, producerEpoch, coordinatorEpoch, transactionVersion };
    const write = async (topic: string, partitionIndex: number) => {
      const isKnown = broker.metadata.image.partition(topic, partitionIndex) !== undefined;
      const errorCode = isKnown
        ? await writeMarker(
            broker,
            { topic, partition: partitionIndex },
            { ...end, commit: marker.transactionResult },
          )
        : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
      return { partitionIndex, errorCode };
    };
    const topics = marker.topics.map(async ({ name, partitionIndexes }) => ({
      name,
      partitions: await Promise.all(partitionIndexes.map((index) => write(name, index))),
    }));
    return { producerId, topics: await Promise.all(topics) };
  });
  return { markers: await Promise.all(results) };
}

export const writeTxnMarkers = route(markersOrStepRequest, markersOrStepResponse, handle);
