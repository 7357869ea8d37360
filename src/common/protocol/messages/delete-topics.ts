import { request, response } from "../api-message.ts";
import { ApiKey } from "../apis.ts";
import { array, int16, int32, string, struct, uuid } from "../schema.ts";
import type { ValueOf } from "../schema.ts";

/**
 * v3 TOPIC_DELETION_DISABLED (KIP-322). v5 error messages, THROTTLING_QUOTA_EXCEEDED (KIP-599). v6
 * topic ids (KIP-516).
 */
export const deleteTopicsRequest = request(ApiKey.DELETE_TOPICS, {
  topics: array(
    "6+",
    struct("DeleteTopicState", {
      name: string("6+", { nullableVersions: "6+", default: null, entityType: "topicName" }),
      topicId: uuid("6+"),
    }),
  ),
  topicNames: array("0-5", "string", { ignorable: true, entityType: "topicName" }),
  timeoutMs: int32("0+"),
});
export type DeleteTopicsRequest = ValueOf<typeof deleteTopicsRequest>;

export const deleteTopicsResponse = response(ApiKey.DELETE_TOPICS, {
  throttleTimeMs: int32("1+", { ignorable: true }),
  responses: array(
    "0+",
    struct("DeletableTopicResult", {
      name: string("0+", { nullableVersions: "6+", entityType: "topicName", mapKey: true }),
      topicId: uuid("6+", { ignorable: true }),
      errorCode: int16("0+"),
      errorMessage: string("5+", { nullableVersions: "5+", default: null, ignorable: true }),
    }),
  ),
});
export type DeleteTopicsResponse = ValueOf<typeof deleteTopicsResponse>;
