import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, bool, int16, int32, int64, int8, string, struct } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/** v2 version of the transaction protocol (KIP-1228). */
export const writeTxnMarkersRequest = request(ApiKey.WRITE_TXN_MARKERS, {
  markers: array(
    "0+",
    struct("WritableTxnMarker", {
      producerId: int64("0+", { entityType: "producerId" }),
      producerEpoch: int16("0+"),
      transactionResult: bool("0+"),
      topics: array(
        "0+",
        struct("WritableTxnMarkerTopic", {
          name: string("0+", { entityType: "topicName" }),
          partitionIndexes: array("0+", "int32"),
        }),
      ),
      coordinatorEpoch: int32("0+"),
      transactionVersion: int8("2+", { default: 0, ignorable: true }),
    }),
  ),
});
export type WriteTxnMarkersRequest = ValueOf<typeof writeTxnMarkersRequest>;

export const writeTxnMarkersResponse = response(ApiKey.WRITE_TXN_MARKERS, {
  markers: array(
    "0+",
    struct("WritableTxnMarkerResult", {
      producerId: int64("0+", { entityType: "producerId" }),
      topics: array(
        "0+",
        struct("WritableTxnMarkerTopicResult", {
          name: string("0+", { entityType: "topicName" }),
          partitions: array(
            "0+",
            struct("WritableTxnMarkerPartitionResult", {
              partitionIndex: int32("0+"),
              errorCode: int16("0+"),
            }),
          ),
        }),
      ),
    }),
  ),
});
export type WriteTxnMarkersResponse = ValueOf<typeof writeTxnMarkersResponse>;
