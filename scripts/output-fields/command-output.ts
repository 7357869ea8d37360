/** The fields that commands print for programs. */
import { recordShape } from "../../src/tools/cli/records/record-json.ts";
import { restoreChangeShape } from "../../src/tools/cli/commands/topics/topic-restore.ts";
import {
  field,
  nullable,
  optional,
  type Field,
  type Fields,
} from "../../src/tools/cli/output/shape.ts";
import type { CommandSpec } from "../../src/tools/cli/command-line/command.ts";
import { assert } from "../../src/common/core/assert.ts";

const { any, boolean, choice, integer, list, object, text } = field;

function each(kind: (about: string) => Field<unknown>, names: string): Fields {
  return Object.fromEntries(names.split(" ").map((name) => [name, kind("")]));
}

function dumpEntry(kind: string, integers: string, others: Fields = {}): Fields {
  return { file: text(""), kind: choice([kind], ""), ...each(integer, integers), ...others };
}

function restoreDifference(): Fields {
  const { type } = restoreChangeShape.fields.restoreDifferences;
  assert(type.kind === "list" && type.of.type.kind === "object", "differences must be objects");
  return type.of.type.fields;
}

const { topic: _topic, partition: _partition, ...recordFields } = recordShape.fields;
const storedContent = {
  type: text(""),
  version: optional(integer("")),
  key: optional(any("")),
  value: optional(any("")),
  error: optional(text("")),
};

/**
 * The kinds of items of the commands that print JSON, but have no `--schema`. For files of properties and of state,
 * `log dump` prints the names that the file has.
 */
const WITHOUT_SCHEMA: Readonly<Record<string, readonly Fields[]>> = {
  format: [
    {
      ...each(text, "path clusterId metadataVersion"),
      directoryId: optional(text("")),
      result: choice(["formatted", "already formatted"], ""),
    },
  ],
  restore: [
    {
      ...each(text, "topic point"),
      ...each(integer, "tieredBytes downloadBytes"),
      upTo: nullable(text("")),
      endOffsets: list(integer(""), ""),
    },
    restoreDifference(),
  ],
  "log dump": [
    dumpEntry("batch", "position sizeBytes magic baseOffset lastOffset count crc maxTimestamp", {
      ...each(integer, "leaderEpoch producerId producerEpoch baseSequence"),
      ...each(boolean, "isValid isTransactional isControl"),
      ...each(text, "compression timestampType"),
    }),
    dumpEntry("record", "sequence", recordFields),
    dumpEntry("record", "offset timestamp sequence", { content: object(storedContent, "") }),
    dumpEntry("tail", "position sizeBytes", { reason: text("") }),
    dumpEntry("offset", "offset position"),
    dumpEntry("time", "timestamp offset"),
    dumpEntry("aborted-transaction", "producerId firstOffset lastOffset lastStableOffset"),
    dumpEntry(
      "producer",
      "producerId epoch lastSequence lastOffset offsetDelta timestamp coordinatorEpoch currentTxnFirstOffset",
    ),
    dumpEntry("epoch", "epoch startOffset"),
    dumpEntry("checkpoint", "partition offset", { topic: text("") }),
  ],
};

/** The fields of each kind of item that a command prints. A command that prints only text has none. */
export function itemKindsOf({ name, shape }: CommandSpec): readonly Fields[] {
  return shape === undefined ? (WITHOUT_SCHEMA[name] ?? []) : [shape.fields];
}

/** A line for each field with its type, such as `members[].rack?: text or null`, and one for each value of a choice. */
export function fieldLines(fields: Fields, prefix = ""): string[] {
  return Object.entries(fields).flatMap(([name, inner]) => linesOf(prefix + name, inner));
}

function linesOf(path: string, { type, isOptional, isNullable }: Field<unknown>): string[] {
  const line = `${path}${isOptional ? "?" : ""}: ${type.kind}${isNullable ? " or null" : ""}`;
  if (type.kind === "choice") return [line, ...type.choices.map((value) => `${path} = ${value}`)];
  if (type.kind === "list") return [line, ...linesOf(`${path}[]`, type.of)];
  if (type.kind === "map") return [line, ...linesOf(`${path}.*`, type.of)];
  return type.kind === "object" ? [line, ...fieldLines(type.fields, `${path}.`)] : [line];
}
