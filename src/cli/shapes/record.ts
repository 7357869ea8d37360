import { any, integer, list, nullable, object, optional, shape, text } from "./shape.ts";

const headerFields = {
  key: text("name of the header; names can repeat"),
  value: optional(nullable(text("value as text"))),
  valueBase64: optional(text("instead of value if it is not UTF-8")),
};

const schemaFields = {
  format: text("AVRO, PROTOBUF or JSON"),
  id: optional(integer("id in the registry")),
  guid: optional(text("if the record names its schema by a GUID")),
  subject: optional(text("a subject with this schema, if possible that of the topic")),
  version: optional(integer("version in that subject")),
  messageIndexes: optional(list(integer(""), "message type of Protobuf, unless it is the first")),
};

export const recordShape = shape("Record", "one record, as produce -f ndjson reads it", {
  topic: text("name of the topic"),
  partition: integer("number of the partition"),
  offset: integer("offset in the partition"),
  timestamp: integer("milliseconds since 1970; -1 for none"),
  key: optional(any("text or null; another type with --decode")),
  keyBase64: optional(text("instead of key if it is not UTF-8; beside it if it has a schema")),
  keyError: optional(text("why decoding failed")),
  keySchema: optional(object(schemaFields, "the schema that key was decoded with")),
  keyChecksum: optional(text("checksum of the decoded key, so that produce notices a change")),
  value: optional(any("text, or null for a tombstone; another type with --decode")),
  valueBase64: optional(text("instead of value if it is not UTF-8; beside it if it has a schema")),
  valueError: optional(text("why decoding failed")),
  valueSchema: optional(object(schemaFields, "the schema that value was decoded with")),
  valueChecksum: optional(text("checksum of the decoded value, so that produce notices a change")),
  headers: list(object(headerFields, ""), "headers in order"),
});

export const sentShape = shape("Sent", "one record that was written", {
  topic: text("name of the topic"),
  partition: integer("number of the partition"),
  offset: integer("offset in the partition; -1 with acks 0"),
  timestamp: integer("milliseconds since 1970"),
});
