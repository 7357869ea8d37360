import { writtenBytes } from "../byte-output.ts";
import type { MessageSchema, TopLevelBytes } from "../schema-format.ts";
import { SchemaProblem } from "../schema-problem.ts";

/** The schema for writing in this form. There is no default, because the form of a key decides its partition. */
export function inBytesForm(schema: MessageSchema, form?: TopLevelBytes): MessageSchema {
  const { encodeRaw } = schema;
  if (encodeRaw === undefined || form === "length-prefixed") return schema;
  if (form === "raw") return { ...schema, encode: encodeRaw };
  throw new SchemaProblem(
    "INVALID_SCHEMA",
    'records of the Avro schema "bytes" have two forms, and none was chosen',
    {
      remedy:
        'Send them with avro() and the option topLevelBytes: "raw" for the form of Confluent\'s serializers, or "length-prefixed" if the topic has records that Moldau wrote without this option.',
    },
  );
}

/** Removes the length from encoded `bytes`. */
export function withoutLength(encoded: Buffer): Buffer {
  return encoded.subarray(encoded.findIndex((byte) => byte < 0x80) + 1);
}

/** A message of the schema `bytes` in Avro's own encoding. An unknown form is raw unless it begins with the right length. */
export function withLength(message: Buffer, form: TopLevelBytes | undefined): Buffer {
  const hasLength =
    form === undefined ? prefixed(withoutLength(message)).equals(message) : form !== "raw";
  return hasLength ? message : prefixed(message);
}

function prefixed(bytes: Buffer): Buffer {
  return writtenBytes((output) => {
    output.zigzag(bytes.length);
    output.raw(bytes);
  });
}
